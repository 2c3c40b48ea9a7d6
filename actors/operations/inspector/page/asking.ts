/**
 * Asks the server about maps, queues and locks.
 *
 * The token arrives in the address's fragment, which no server or proxy gets. The page takes it out of the address at
 * once, and keeps it in the tab's storage, which no other origin can read.
 */
import type { PageAction, PageRequests } from '../data.js';

/** The server wants a token, or another one. The message says where to get it. */
export class TokenNeeded extends Error {}

const storageKey = 'token';
let token = '';

/** Has the event `change` when the page gets another token. */
export const tokenEvents = new EventTarget();

/** The header with the token. A header cannot hold all characters, and no token has the others. */
export function tokenHeader(): Record<string, string> {
  return { 'x-inspector-token': token.replace(/[^!-~]/g, ' ') };
}

/** The token as the subprotocols of a WebSocket, whose names allow even fewer characters. */
export function tokenProtocols(): string[] {
  const digits = Array.from(new TextEncoder().encode(token), (byte) => byte.toString(16).padStart(2, '0'));
  return token === '' ? [] : [`token.${digits.join('')}`];
}

/** Uses this token from now on. Also takes a whole address with a token. */
export function useToken(text: string): void {
  token = text.includes('#token=') ? (new URLSearchParams(text.slice(text.indexOf('#') + 1)).get('token') ?? '') : text;
  try {
    sessionStorage.setItem(storageKey, token);
  } catch {
    // a browser that forbids storage needs the token again after a reload
  }
  tokenEvents.dispatchEvent(new Event('change'));
}

/** Takes the token from the page's address, or else the one that this tab has had. */
export function findToken(): void {
  if (location.hash.startsWith('#token=')) {
    useToken(location.hash);
    return history.replaceState(null, '', location.pathname + location.search);
  }
  try {
    token = sessionStorage.getItem(storageKey) ?? '';
  } catch {
    // as above
  }
}

/** Asks for an action in one group. Rejects with words for the user. */
export type PageAsk = <A extends PageAction>(
  action: A,
  args: PageRequests[A]['args'],
) => Promise<PageRequests[A]['answer']>;

const noAnswer = 'The inspector does not answer. If you asked for a change, it may have been made: look first.';

/** The way to a group through a node of the inspector's process. */
export function askerOf(node: string | null, group: string | null): PageAsk {
  return async (action, args) => {
    const { status, text } = await post(JSON.stringify({ node, group, action, args })).catch((cause: unknown) => {
      throw new Error(noAnswer, { cause });
    });
    if (status === 200) return JSON.parse(text) as never;
    throw status === 401 ? new TokenNeeded(text) : new Error(status >= 500 ? noAnswer : text);
  };
}

async function post(body: string): Promise<{ readonly status: number; readonly text: string }> {
  const response = await fetch('/ask', {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...tokenHeader() },
    // under the page's own policy some browsers name no origin
    referrerPolicy: 'same-origin',
    body,
  });
  return { status: response.status, text: (await response.text()).trim() };
}

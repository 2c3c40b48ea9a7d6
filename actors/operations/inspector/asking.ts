/**
 * The inspector's token, and `POST /ask`, by which a page reads and changes users' data.
 *
 * Users' data needs the token, on every address. Loopback proves nothing: other users of the machine reach it, and
 * so does everybody behind a proxy or a tunnel. The token travels in a header of its own. Unlike a cookie, no browser
 * adds that by itself, or shows it to another port. Unlike `Authorization`, it leaves room for a proxy's login. A
 * page cannot add a header to a WebSocket, so it names the token there as a subprotocol, in hexadecimal digits.
 */
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { messageOf } from '../../../transport/errors.js';
import { ifPossible } from '../../storage/disk/failures.js';
import { RequestFailed } from '../../groups/admin/requests.js';
import { InvalidOption } from '../../groups/errors/errors.js';
import type { PageRequest } from './data.js';

/** A server's way to users' data. */
export interface Data {
  readonly token: string;
  /** How the user gets the token. */
  readonly tokenAdvice: string;
  /** Rejects with words for the user. */
  readonly answer: (request: PageRequest) => Promise<unknown>;
}

/** The server answers with this status, and with the message as words for the user. */
export class Refusal extends Error {
  constructor(
    readonly status: number,
    why: string,
  ) {
    super(why);
  }
}

/** The variable of the environment that sets the token. */
export const tokenVariable = 'NACT_GROUPS_INSPECTOR_TOKEN';
/** The largest body of a request. It bounds the memory, and is more than anybody pastes into a page. */
const bodyBytesMax = 16 * 1024 * 1024;

/** The given token, else that of the environment, else a random one. Throws {@link InvalidOption}. */
export function chooseToken(given: unknown, env: NodeJS.ProcessEnv): string {
  const token = given ?? (env[tokenVariable] || randomBytes(24).toString('base64url'));
  // a header holds only these characters unchanged; the error must not show a secret
  if (typeof token === 'string' && /^[!-~]{16,512}$/.test(token)) return token;
  throw new InvalidOption(
    `${token === given ? 'token' : tokenVariable} must be 16 to 512 ASCII characters without spaces: ` +
      '`openssl rand -hex 24` makes one',
  );
}

/** True if the request shows this token. */
export function hasToken({ headers }: IncomingMessage, token: string): boolean {
  const digits = /^token\.([\da-f]+)$/.exec(headers['sec-websocket-protocol'] ?? '')?.[1] ?? '';
  return isSame(String(headers['x-inspector-token'] ?? Buffer.from(digits, 'hex')), token);
}

/** The JSON for a request from one of the server's own pages, or from a program. Rejects with a {@link Refusal}. */
export async function replyTo(request: IncomingMessage, { token, tokenAdvice, answer }: Data): Promise<string> {
  if (!hasToken(request, token))
    throw new Refusal(401, `Objects, keys, jobs and locks need the inspector's token. ${tokenAdvice}`);
  const asked = await requestIn(request);
  try {
    return JSON.stringify((await answer(asked)) ?? null);
  } catch (error) {
    // no status from 500 on, since proxies replace the words of those
    throw new Refusal(error instanceof RequestFailed && error.code === 'refused' ? 403 : 422, messageOf(error));
  }
}

/** Compares in a time that tells nothing about the token. */
function isSame(given: string, token: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(given), digest(token));
}

/** It reads on to the end of a body that is too large, since a browser takes no answer while it sends. */
async function requestIn(body: AsyncIterable<Buffer>): Promise<PageRequest> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body) if ((bytes += chunk.length) <= bodyBytesMax) chunks.push(chunk);
  if (bytes > bodyBytesMax) throw new Refusal(413, `The inspector takes at most ${bodyBytesMax / 2 ** 20} MiB.`);
  const isName = (value: unknown): value is string | null => value === null || typeof value === 'string';
  const json = ifPossible(() => JSON.parse(Buffer.concat(chunks).toString()) as Record<string, unknown> | null);
  const { node = null, group = null, action, args = null } = json ?? {};
  if (isName(node) && isName(group) && typeof action === 'string') return { node, group, action, args };
  throw new Refusal(400, 'The request must be JSON with an action, a group and args.');
}

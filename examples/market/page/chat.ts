/** The chat of a listing: its lines, who else is there, and who types. */
import { presence } from 'nact-groups/client';
import type { Line } from '../objects/chat.js';
import { client, type Visit } from './client.js';
import { dollars, field, form, h, messageOf } from './elements.js';
import { followLines, type Transcript } from './transcript.js';

function bubble({ at, from, said }: Line, me: string | null): HTMLElement {
  const time = new Date(at).toLocaleTimeString([], { timeStyle: 'short' });
  return h(
    'div',
    { id: `line-${at}`, className: from === me ? `${said.kind} mine` : said.kind },
    h('span', { className: 'note' }, `${from} · ${time}`),
    h('p', {}, said.kind === 'text' ? said.text : `Private offer to ${said.to}: ${dollars(said.price)}`),
  );
}

/** Leaves known lines in place, so that a screen reader tells only the new ones. */
function showLines(log: HTMLElement, lines: Line[], me: string | null): void {
  const wasAtEnd = log.scrollHeight - log.scrollTop - log.clientHeight < 40;
  const missing = new Map(lines.map((line) => [`line-${line.at}`, line]));
  for (const child of [...log.children]) if (!missing.delete(child.id)) child.remove();
  for (const line of missing.values()) log.insertBefore(bubble(line, me), log.children.item(lines.indexOf(line)));
  if (wasAtEnd) log.scrollTop = log.scrollHeight;
}

/** A member with several tabs is named once. */
function namesOf(pages: readonly { user: string | null }[]): string {
  return [...new Set(pages.map(({ user }) => user ?? 'guests'))].sort().join(', ');
}

function composer(say: (text: string) => Promise<void>, setTyping: (isTyping: boolean) => void): HTMLElement {
  const message = h('input', { maxLength: 500, required: true, autocomplete: 'off' });
  let wasTyping = false;
  const tell = (isTyping: boolean): void => {
    if (isTyping !== wasTyping) setTyping(isTyping);
    wasTyping = isTyping;
  };
  message.oninput = () => tell(message.value !== '');
  message.onblur = () => tell(false);
  return form('row', [field('Message', message), h('button', {}, 'Send')], async () => {
    const text = message.value;
    message.value = '';
    tell(false);
    try {
      await say(text);
    } catch (error) {
      message.value ||= text;
      throw error;
    }
  });
}

/** Guests may read along. */
export function chatPanel(key: string, { me, signal }: Visit): HTMLElement {
  const chat = client.chats.of(key, { signal });
  const log = h('div', { role: 'log', ariaLabel: 'Lines of the chat', tabIndex: 0 });
  const alert = h('p', { role: 'alert' });
  const fail = (error: unknown) => alert.replaceChildren(`Reload the page: ${messageOf(error)}`);
  const earlier = h('button', { className: 'quiet', hidden: true }, 'Earlier lines');
  const show = ({ lines, hasEarlier }: Transcript): void => {
    earlier.hidden = !hasEarlier;
    showLines(log, lines, me);
  };
  const addEarlier = followLines(chat, show, fail);
  earlier.onclick = () => {
    log.scrollTop = 0;
    addEarlier();
  };

  const here = h('p', { id: 'here', className: 'note' });
  const typing = h('p', { id: 'typing', className: 'note' });
  const pages = presence(chat, { isTyping: false });
  const leave = pages.subscribe((all = []) => {
    const others = all.filter(({ user }) => !me || user !== me);
    const typists = others.filter(({ value }) => value.isTyping);
    here.textContent = others.length > 0 ? `Also here: ${namesOf(others)}` : 'Nobody else is here';
    typing.textContent = typists.length > 0 ? `Typing: ${namesOf(typists)}` : '';
  });
  signal.addEventListener('abort', leave);

  // without the signal, a line is still sent if the user goes to another view
  const { say } = client.chats.of(key);
  const foot = me
    ? composer(say, (isTyping) => void pages.set({ isTyping }).catch(fail))
    : h('p', { className: 'note' }, 'Sign in to join the chat.');
  return h('section', { className: 'panel stack' }, h('h2', {}, 'Chat'), here, earlier, log, typing, alert, foot);
}

/**
 * Joins a chat's history with its events. It listens first and reads then, so no line falls between the two. A line that
 * comes both ways counts once.
 */
import { emitted } from 'nact-groups/client';
import type { Line } from '../chats.js';
import type { client } from './client.js';

/** A chat as the client has it. */
export type Chat = ReturnType<typeof client.chats.of>;

/** A page that stays open drops older lines. */
const linesMax = 500;

/** Gives `show` all lines in order after each change, until the chat's signal aborts. */
export function followLines(chat: Chat, show: (lines: Line[]) => void, fail: (error: unknown) => void): void {
  let lines = Promise.resolve<Line[]>([]);
  emitted(
    chat,
    (item) => {
      // the history is read at the start and after a gap; events wait for it
      const next = item.kind === 'event' ? lines.then((known) => withLine(known, item.event)) : chat.recent();
      lines = next;
      next.then((all) => next === lines && show(all), fail);
    },
    fail,
  );
}

function withLine(known: Line[], line: Line): Line[] {
  const isNew = line.at > (known.at(-1)?.at ?? 0);
  return isNew ? [...known, line].slice(-linesMax) : known;
}

/**
 * Joins a chat's history with its events. It listens first and reads then, so no line falls between the two. A line that
 * comes both ways counts once.
 */
import { emitted } from 'nact-groups/client';
import type { Line } from '../objects/chat.js';
import type { client } from './client.js';

/** A chat as the client has it. */
export type Chat = ReturnType<typeof client.chats.of>;

/** The lines that a page has, in order. */
export type Transcript = Awaited<ReturnType<Chat['history']>>;

/** A page that stays open drops older lines. */
const linesMax = 500;

/** Calls `show` after each change, until the chat's signal aborts. Returns a function that adds earlier lines. */
export function followLines(chat: Chat, show: (all: Transcript) => void, fail: (error: unknown) => void): () => void {
  let latest = Promise.resolve<Transcript>({ lines: [], hasEarlier: false });
  const become = (next: Promise<Transcript>): void => {
    latest = next;
    next.then((all) => next === latest && show(all), fail);
  };
  emitted(
    chat,
    // the history is read at the start and after a gap; events wait for it
    (item) => become(item.kind === 'event' ? latest.then((known) => withLine(known, item.event)) : chat.history()),
    fail,
  );
  return () => become(latest.then((known) => withEarlier(known, chat)));
}

function withLine(known: Transcript, line: Line): Transcript {
  const { lines, hasEarlier } = known;
  if (line.at <= (lines.at(-1)?.at ?? 0)) return known;
  return { lines: [...lines, line].slice(-linesMax), hasEarlier: hasEarlier || lines.length >= linesMax };
}

async function withEarlier(known: Transcript, chat: Chat): Promise<Transcript> {
  const { lines, hasEarlier } = await chat.history(known.lines[0]?.at);
  return { lines: [...lines, ...known.lines], hasEarlier };
}

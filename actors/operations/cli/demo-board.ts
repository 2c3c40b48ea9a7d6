/** The replicated state of the demo: a departure board. */
import { airportOf, delayOf, type DemoEvent } from './demo-input.js';

/** What the board has for one airport. */
export interface BoardLine {
  flights: number;
  /** Sum over all flights, in minutes. */
  delay: number;
  /** A hash of the ids in the order of their application. */
  chain: number;
}

/**
 * The board changes in place: a copy for every event would cost more than the event. So the group needs a `snapshot`
 * function.
 */
export interface Board {
  readonly airports: Map<string, BoardLine>;
  /** How often each id was applied; the bytes hold 0 to 255. */
  readonly counts: Uint8Array;
  applied: number;
}

/** A message to the board: an event, or the order to begin a new board for so many events. */
export type BoardMessage = DemoEvent | { readonly total: number };

/** A board without events. */
export function emptyBoard({ total }: { readonly total: number }): Board {
  return { airports: new Map(), counts: new Uint8Array(total), applied: 0 };
}

/** Applies a message. */
export function apply(board: Board, message: BoardMessage): Board {
  if ('total' in message) return emptyBoard(message);
  const { id, record } = message;
  const line = board.airports.getOrInsertComputed(airportOf(record), () => ({ flights: 0, delay: 0, chain: 0 }));
  line.flights += 1;
  line.delay += delayOf(record);
  line.chain = Math.imul(line.chain ^ id, 16_777_619) >>> 0;
  board.counts[id] = (board.counts[id] ?? 0) + 1;
  board.applied += 1;
  return board;
}

/** The lines of a board, by airport. */
export function rowsOf<Line>(lines: ReadonlyMap<string, Line>): (Line & { readonly airport: string })[] {
  return [...lines].sort(([a], [b]) => (a < b ? -1 : 1)).map(([airport, line]) => ({ airport, ...line }));
}

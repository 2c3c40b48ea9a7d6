/**
 * Incarnation numbers. Each distinguishes one run of a node from all others.
 *
 * If two incarnations had the same number, the protocol would confuse them. A clock alone cannot prevent that: it may be wrong, or show
 * the same time on two machines. So each number is random, from a range that moves with the clock.
 *
 *   - Every number is a safe integer (below 2^53) above 0, whatever the clock shows.
 *   - Within a process the numbers rise, even if somebody sets the clock back.
 *   - Processes that start at the same moment draw from millions of numbers. So do machines whose clocks all begin in 1970.
 *   - A later process gets a larger number if the clock has moved on by more than the width of the range. This helps other nodes to notice
 *     sooner that the former incarnation at an address is over. No guarantee depends on it.
 */

/** A period of time. Its numbers do not overlap with those of the next period. */
interface Era {
  /** Milliseconds since 1970. */
  readonly from: number;
  /** The lowest number of this period. */
  readonly first: number;
  /** How far the range moves in a millisecond. */
  readonly perMilli: number;
  /** The width of the range. */
  readonly range: number;
}

/** The time at which the numbers of correct clocks begin. Stored votes and logs compare incarnations, so it never changes. */
const epoch = Date.UTC(2020, 0, 1);
const perMilli = 2 ** 14;
/** The time when this code was written. A clock that shows an earlier time is wrong. */
const written = Date.UTC(2026, 11, 1);
/** A time shortly before the numbers would exceed the safe integers, in 2037. */
const late = Date.UTC(2036, 0, 1);

const at = (millis: number): number => (millis - epoch) * perMilli;

/**
 * All periods, latest first. Those of wrong clocks have a wide range, because machines without a correct clock may show the same time at
 * every start.
 */
const eras: readonly Era[] = [
  { from: late, first: at(late) + 2 ** 24, perMilli: 2 ** 6, range: 2 ** 24 },
  { from: written, first: at(written), perMilli, range: 2 ** 22 },
  { from: 0, first: 1, perMilli: 2 ** 10, range: 2 ** 24 },
];

/** The start of the last range. The numbers above it leave room for a million further incarnations of a process. */
const drawnMax = Number.MAX_SAFE_INTEGER - 2 ** 44;

/**
 * Returns a function that makes the numbers of one process. `clock` gives the milliseconds since 1970. `draw` gives a random whole number
 * from 0 up to, but not including, its argument.
 */
export function createIncarnations(clock: () => number, draw: (limit: number) => number): () => number {
  let last = 0;
  return () => {
    const now = Math.max(0, Math.floor(clock()) || 0);
    const { from, first, perMilli: rate, range } = eras.find((era) => now >= era.from) as Era;
    const lowest = Math.min(first + (now - from) * rate, drawnMax);
    // draw again even if the clock was set back: otherwise two processes in that situation could make the same numbers
    last = Math.max(lowest, last + 1) + draw(range);
    return last;
  };
}

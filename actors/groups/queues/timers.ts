/**
 * The pending timers of a replicated actor: a binary heap by deadline, then by creation, with an index by name.
 */
import { heapByTime, place } from '../../../lib/heap.js';

/** One timer. Only `place` ever changes, so a snapshot may keep it while the heap goes on. */
export class PendingTimer {
  /** Its index in the heap. */
  [place] = -1;
  /** The period of a timer that repeats. Other timers lack the field, which saves eight bytes each. */
  declare readonly every?: number | undefined;

  constructor(
    /**
     * The deadline in the group's time. A timer whose delay has not started yet, as in `onView`, has -1 minus the
     * delay.
     */
    readonly at: number,
    /** Counts the timers of the group from 1. */
    readonly number: number,
    readonly name: string | undefined,
    /** The encoded message, one character for each byte. An array of bytes would take a hundred bytes more. */
    readonly message: string,
    every?: number,
  ) {
    if (every !== undefined) this.every = every;
  }
}

/** The bytes of a timer that count against a limit. */
export function weightOfTimer(name: string | undefined, messageBytes: number): number {
  return messageBytes + (name?.length ?? 0);
}

/** A priority queue of timers. */
export class Timers {
  /** The number of the last timer that was made. */
  made = 0;
  /** The sum of {@link weightOfTimer}. */
  weight = 0;
  /** A sum over deadlines, numbers and periods, for digests. */
  checksum = 0;
  readonly #heap = heapByTime<PendingTimer>();
  readonly #named = new Map<string, PendingTimer>();

  get size(): number {
    return this.#heap.size;
  }

  /** The timer that fires next. */
  get first(): PendingTimer | undefined {
    return this.#heap.first;
  }

  named(name: string): PendingTimer | undefined {
    return this.#named.get(name);
  }

  /** All timers as they are now, in an order in which they are quickly added again. */
  all(): readonly PendingTimer[] {
    return this.#heap.items.slice();
  }

  /** Adds a timer. No other one may have its name. */
  add(timer: PendingTimer): void {
    if (timer.name !== undefined) this.#named.set(timer.name, timer);
    this.#count(timer, 1);
    this.#heap.add(timer);
  }

  /** Removes a pending timer. */
  remove(timer: PendingTimer): void {
    if (timer.name !== undefined) this.#named.delete(timer.name);
    this.#count(timer, -1);
    this.#heap.remove(timer);
  }

  /** The number of timers that are due at this time, but at most `most`. */
  countDue(time: number, most: number): number {
    return this.#heap.countWhile(({ at }) => at <= time, most);
  }

  #count({ at, number, name, message, every }: PendingTimer, sign: 1 | -1): void {
    this.weight += sign * weightOfTimer(name, message.length);
    this.checksum ^= Math.imul(at ^ message.length ^ (every ? 1 + (every % 2 ** 30) : 0), 2 * number + 1);
  }
}

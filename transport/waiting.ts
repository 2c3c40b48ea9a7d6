/**
 * Timeouts that tolerate stalls of this process, and exponential back-off.
 *
 * After a stall the overdue timers fire before the process reads what arrived meanwhile. A plain timeout would then
 * give up on a peer whose answer lies unread. So these timeouts count turns of the event loop as well.
 */
import { setTimeout as sleep } from 'node:timers/promises';

/** One turn of the event loop shortens a wait by this much at most: a wait of 2 s lasts 40 turns, however long each takes. */
const partMillis = 50;

/** A wait that can be called off. */
export interface CancellableWait {
  clear(): void;
}

/** Calls `run` after this time. A stall of the event loop counts as 50 ms at most. */
export function afterAwake(millis: number, run: () => void): CancellableWait {
  let left = Math.ceil(millis / partMillis);
  const timer = setInterval(() => {
    left -= 1;
    if (left > 0) return;
    clearInterval(timer);
    run();
  }, partMillis);
  return { clear: () => clearInterval(timer) };
}

/** The result of a promise, or `otherwise` if the promise takes longer than this, measured as by {@link afterAwake}. */
export function within<T>(millis: number, promise: Promise<T>, otherwise: T): Promise<T> {
  return new Promise((resolve, reject) => {
    const patience = afterAwake(millis, () => resolve(otherwise));
    promise.then(resolve, reject).finally(() => patience.clear());
  });
}

/** Polls until a condition holds, or for this long, measured as by {@link afterAwake}. For opening and closing only. */
export async function pollUntil(millis: number, holds: () => boolean): Promise<void> {
  let isLate = false;
  const patience = afterAwake(millis, () => (isLate = true));
  while (!isLate && !holds()) await sleep(1);
  patience.clear();
}

/** Exponential back-off: each wait is twice as long as the one before, up to a limit. */
export class Backoff {
  #millis: number;

  constructor(
    private readonly millisMin: number,
    private readonly millisMax: number,
  ) {
    this.#millis = millisMin;
  }

  /** The next wait, in milliseconds. */
  next(): number {
    const millis = this.#millis;
    this.#millis = Math.min(this.millisMax, millis * 2);
    return millis;
  }

  /** It worked: the next wait is the shortest again. */
  reset(): void {
    this.#millis = this.millisMin;
  }
}

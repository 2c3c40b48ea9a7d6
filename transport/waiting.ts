/**
 * Timeouts that tolerate stalls of this process.
 *
 * After a stall the overdue timers fire before the process reads what arrived meanwhile. A plain timeout would then
 * give up on a peer whose answer lies unread. So these timeouts count turns of the event loop as well.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { silentMillisMax } from '../lib/limits.js';

/** One turn of the event loop shortens a wait by this much at most: a wait of 2 s lasts 40 turns, however long each takes. */
const partMillis = 50;

/** Calls `run` after this time, unless the timer is cleared. A stall of the event loop counts as 50 ms at most. */
export function afterAwake(millis: number, run: () => void): NodeJS.Timeout {
  let left = Math.ceil(millis / partMillis);
  const timer = setInterval(() => {
    left -= 1;
    if (left > 0) return;
    clearInterval(timer);
    run();
  }, partMillis);
  return timer;
}

/** The result of a promise, or `otherwise` if the promise takes longer than this, measured as by {@link afterAwake}. */
export function within<T>(millis: number, promise: Promise<T>, otherwise: T): Promise<T> {
  return new Promise((resolve, reject) => {
    const patience = afterAwake(millis, () => resolve(otherwise));
    promise.then(resolve, reject).finally(() => clearInterval(patience));
  });
}

/** Polls until a condition holds, or for this long, measured as by {@link afterAwake}. For opening and closing only. */
export async function pollUntil(millis: number, holds: () => boolean): Promise<void> {
  let isLate = false;
  const patience = afterAwake(millis, () => (isLate = true));
  while (!isLate && !holds()) await sleep(1);
  clearInterval(patience);
}

/** The time between two ticks of the timer by which connections, sessions and streams measure silence. */
export const tickMillis = 1000;

/** So many ticks without a sign of life end one. */
export const silentTicksMax = silentMillisMax / tickMillis;

/** A tick that is later than this shows that the process is busy. */
const lateMillis = 50;
const lateWeight = 1 / 8;

/**
 * Calls `tick` until the timer is cleared. `weight` says how much the tick counts as silence. A late one counts little: a
 * busy process needs many turns to reach an answer that waits behind megabytes.
 */
export function startTicks(tick: (weight: number) => void): NodeJS.Timeout {
  let last = performance.now();
  return setInterval(() => {
    const now = performance.now();
    const isLate = now - last > tickMillis + lateMillis;
    last = now;
    tick(isLate ? lateWeight : 1);
  }, tickMillis).unref();
}

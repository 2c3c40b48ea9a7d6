/** The timer by which NATS sessions and streams measure silence. */

/** The time between two ticks. */
export const tickMillis = 1000;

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

/** A subscription outlasts a failure that says nothing about its user's right. */

/** The pause after the first failure, and the longest, in milliseconds. */
export const retryMillis = { first: 250, last: 4000 };

/** The pause after so many failed tries. */
export function pauseAfter(tries: number): number {
  return Math.min(retryMillis.last, retryMillis.first * 2 ** (tries - 1));
}

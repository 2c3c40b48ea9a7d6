/** A subscription outlasts a failure that says nothing about its user's right. */
import { backoff } from '../../../../lib/backoff.js';

/** The pause after the first failure, and the longest, in milliseconds. */
export const retryMillis = { first: 250, last: 4000 };

/** The pause after so many failed tries. */
export function pauseAfter(tries: number): number {
  return backoff(retryMillis.first, retryMillis.last, tries - 1);
}

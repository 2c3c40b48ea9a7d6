/**
 * A token bucket limits how often something happens. It is full at first, and fills evenly: after a burst has emptied it, the next token
 * comes in a moment, not with the next second.
 */

/** A bucket. */
export class TokenBucket {
  #tokens = 0;
  #filledAt = -Infinity;

  /** `perSecond`: how many tokens come within a second; `atOnce`: how many the bucket holds. */
  constructor(
    private readonly perSecond: number,
    private readonly atOnce: number,
  ) {}

  /** Takes a token; false if there is none. `now`: milliseconds by any clock, but always the same. */
  take(now: number): boolean {
    this.#tokens = Math.min(this.atOnce, this.#tokens + ((now - this.#filledAt) * this.perSecond) / 1000);
    this.#filledAt = now;
    if (this.#tokens < 1) return false;
    this.#tokens -= 1;
    return true;
  }
}

/**
 * Rate limit for encrypted handshakes. Each costs a third of a millisecond for its key agreement, and anybody can
 * replay a recorded first message. No address gets more than a share of the rate, so a replaying one cannot starve the
 * others.
 */
import { greetingAddressesMax, greetingsAtOnceMax, greetingsPerSecondMax, greetingShares } from '../../lib/limits.js';
import { setRecent } from '../../lib/lists.js';
import { TokenBucket } from '../token-bucket.js';

/** The budget of all connections that come to one port. */
export class GreetingBudget {
  readonly #all = new TokenBucket(greetingsPerSecondMax, greetingsAtOnceMax);
  /** By the address of the other end, the oldest first. */
  readonly #shares = new Map<string, TokenBucket>();

  /** True if a greeting from this address may be answered. `now`: in milliseconds. */
  take(address: string, now = performance.now()): boolean {
    return this.#shareOf(address).take(now) && this.#all.take(now);
  }

  #shareOf(address: string): TokenBucket {
    const known = this.#shares.get(address);
    if (known !== undefined) return known;
    const share = new TokenBucket(greetingsPerSecondMax / greetingShares, greetingsAtOnceMax / greetingShares);
    setRecent(this.#shares, address, share, greetingAddressesMax);
    return share;
  }
}

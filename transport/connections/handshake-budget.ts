/**
 * Rate limit for encrypted handshakes. Each costs a third of a millisecond for its key agreement, and anybody can
 * replay a recorded first message. No address gets more than a share of the rate, so a replaying one cannot starve the
 * others.
 */
import {
  handshakeAddressesMax,
  handshakesAtOnceMax,
  handshakesPerSecondMax,
  handshakeShares,
} from '../../lib/limits.js';
import { setRecent } from '../../lib/lists.js';
import { TokenBucket } from '../token-bucket.js';

/** The budget of all connections that come to one port. */
export class HandshakeBudget {
  readonly #all = new TokenBucket(handshakesPerSecondMax, handshakesAtOnceMax);
  /** By the address of the other end, the oldest first. */
  readonly #shares = new Map<string, TokenBucket>();

  /** True if a handshake from this address may be answered. `now`: in milliseconds. */
  take(address: string, now = performance.now()): boolean {
    const share =
      this.#shares.get(address) ??
      new TokenBucket(handshakesPerSecondMax / handshakeShares, handshakesAtOnceMax / handshakeShares);
    if (!this.#shares.has(address)) setRecent(this.#shares, address, share, handshakeAddressesMax);
    return share.take(now) && this.#all.take(now);
  }
}

/**
 * The stability matrix of one view. A row is the ack vector of one member (`observer`), a column is a sender. An entry
 * is the highest contiguous seqno of the sender that the member is known to have received. A multicast is stable once
 * it is in every row: then nobody ever needs it again from this node.
 *
 * Invariant: entries only grow, and `stable[c]` is the least entry of column c. Ack vectors may be lost, repeated or
 * arrive in any order. Merging them by maximum makes that harmless. A stable watermark raises `stable[c]` alone, so an
 * entry counts as at least that.
 */
import type { Rank, Seqno } from '../ids.js';
import { zeros } from '../lists.js';

/** The matrix of one view. */
export class Stability {
  /** Null while all entries are zero: many views end without a multicast. */
  #entries: number[] | null = null;
  readonly #stable: number[];

  constructor(readonly size: number) {
    this.#stable = zeros(size);
  }

  /** What `observer` is known to have received of `sender`. */
  received(observer: Rank, sender: Rank): Seqno {
    const entry = this.#entries === null ? 0 : (this.#entries[observer * this.size + sender] as number);
    return Math.max(entry, this.#stable[sender] as number);
  }

  /** Up to where `sender`'s stream is stable. */
  stable(sender: Rank): Seqno {
    return this.#stable[sender] as number;
  }

  /** The first member that is not known to have more of `sender`'s stream than what is stable. */
  slowest(sender: Rank): Rank {
    let observer = 0;
    while (observer < this.size - 1 && this.received(observer, sender) > this.stable(sender)) observer++;
    return observer;
  }

  /** Notes that `observer` has received `sender`'s stream up to `seqno`. True if that makes more of it stable. */
  raise(observer: Rank, sender: Rank, seqno: Seqno): boolean {
    this.#entries ??= zeros(this.size * this.size);
    const at = observer * this.size + sender;
    const before = this.#entries[at] as number;
    const stable = this.#stable[sender] as number;
    if (seqno <= before) return false;
    this.#entries[at] = seqno;
    if (before > stable) return false;
    let least = seqno;
    for (let entry = sender; entry < this.#entries.length && least > stable; entry += this.size) {
      if ((this.#entries[entry] as number) < least) least = this.#entries[entry] as number;
    }
    return this.raiseAll(sender, least);
  }

  /** Notes that all have received `sender`'s stream up to `seqno`. True if that makes more of the stream stable. */
  raiseAll(sender: Rank, seqno: Seqno): boolean {
    if (seqno <= (this.#stable[sender] as number)) return false;
    this.#stable[sender] = seqno;
    return true;
  }
}

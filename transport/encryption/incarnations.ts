/**
 * The keys under which a node encrypts datagrams. Each belongs to a sender incarnation: a random id of 96 bits, from
 * which, with the domain's key and name, the key is derived. The nonce is a counter. So no nonce is reused with a key,
 * even across restarts.
 *
 * Before a key reaches its usage limit, the node moves to a new id and key. The new id announces itself while the old
 * one still sends, so the others have authenticated it by the time of the switch.
 */
import { randomBytes } from 'node:crypto';
import { blocksOf } from './aes-gcm.js';
import { authenticatedBytes, incarnationBytes, SenderIncarnation } from './frame.js';

/** When a key has reached this share of its usage limit, the next incarnation announces itself. */
const successionShare = 3 / 4;

/** The sender incarnations of one node. A node's own incarnation may use several. */
export class Incarnations {
  #current: SenderIncarnation;
  /** The successor, which has announced itself. */
  #next: SenderIncarnation | undefined;
  /** The predecessor, whose frames may still come back. */
  #former: SenderIncarnation | undefined;

  /** `announce` makes the next incarnation known to the other nodes. */
  constructor(
    private readonly tag: Uint8Array,
    private readonly blocksMax: number,
    private readonly announce: (next: SenderIncarnation) => void,
  ) {
    this.#current = this.#begin();
  }

  /** True if this node itself sends, or has just sent, under this id. */
  has(id: string): boolean {
    return this.find(id) !== undefined || this.#former?.id === id;
  }

  /** The incarnation with this id, if it is the current or the next one. */
  find(id: string): SenderIncarnation | undefined {
    return [this.#current, this.#next].find((each) => each?.id === id);
  }

  /**
   * The incarnation that encrypts these bytes: `wanted` if that is the next one. Announces the next one, or switches to
   * it, before the current key reaches its usage limit.
   */
  senderOf(bytes: Uint8Array, wanted?: SenderIncarnation): SenderIncarnation {
    if (wanted !== undefined && wanted === this.#next) return wanted;
    if (this.#current.blocks + blocksOf(bytes.length, authenticatedBytes) > this.blocksMax) {
      this.#former = this.#current;
      this.#current = this.#next ?? this.#begin();
      this.#next = undefined;
    } else if (this.#next === undefined && this.#current.blocks > this.blocksMax * successionShare) {
      this.#next = this.#begin();
      this.announce(this.#next);
    }
    return this.#current;
  }

  #begin(): SenderIncarnation {
    return new SenderIncarnation(this.tag, randomBytes(incarnationBytes).toString('hex'));
  }
}

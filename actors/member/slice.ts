/**
 * Says when a member's batch has had its time.
 *
 * On a busy machine the system takes the processor away in the middle of a batch. If that time counted, the node would
 * read frames faster than its member applies them. They would grow old in the mailbox, which costs a third of the rate.
 *
 * Invariant: all batches of a node together leave the event loop its turns. They share one allowance for interruptions,
 * and the more members have a backlog, the shorter are their batches.
 */
import type { Round } from '../host/round.js';

/** A batch ends after this many milliseconds, because the transport has to send acknowledgements and signs of life. */
export const sliceMillis = 5;
/** While items are quick, the actor looks at the clock only once for this many. */
const stride = 32;
/** Items are slow if they take longer than this between two looks. */
const slowMillis = 1;
/** If a slow stride follows one that was as quick as this, it was interrupted. */
const quickMillis = 0.1;

/** The time of one batch. */
export class Slice {
  /** The number of items until the next look at the clock. */
  items: number;
  #lookedAt: number;
  #until: number;
  #wasQuick = false;

  constructor(
    from: number,
    private readonly round: Round,
  ) {
    this.#lookedAt = from;
    const { shareMillis } = round;
    this.#until = from + Math.min(sliceMillis, shareMillis);
    // a whole stride of slow items would take many short shares
    this.items = shareMillis < sliceMillis ? 1 : stride;
  }

  /** Takes a look at the clock, after `items` items. True if the batch has to end. */
  isOver(now: number): boolean {
    const taken = now - this.#lookedAt;
    const isSlow = taken > slowMillis;
    if (isSlow && this.#wasQuick) this.#until += this.round.excuse(taken);
    this.#wasQuick = this.items === stride && taken < quickMillis;
    const fitting = taken > 0 ? Math.ceil((this.items * (this.#until - now)) / taken) : stride;
    // a few quick items say little about the next ones
    this.items = isSlow ? 1 : Math.min(stride, fitting, 2 * this.items);
    this.#lookedAt = now;
    if (now < this.#until) return false;
    this.round.noteBusy();
    return true;
  }
}

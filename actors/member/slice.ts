/**
 * Says when a member's batch has had its time.
 *
 * On a busy machine the system takes the processor away in the middle of a batch. If that time counted, the node would
 * read frames faster than its member applies them. They would grow old in the mailbox, which costs a third of the rate.
 */

/** A batch ends after this many milliseconds, because the transport has to send acknowledgements and signs of life. */
export const sliceMillis = 5;
/** Interruptions make a batch this long at most. */
const millisMax = 25;
/** While items are quick, the actor looks at the clock only once for this many. */
const stride = 32;
/** Items are slow if they take longer than this between two looks. */
const slowMillis = 1;
/** If a slow stride follows one that was as quick as this, it was interrupted. */
const quickMillis = 0.1;

/** The time of one batch. */
export class Slice {
  /** The number of items until the next look at the clock. */
  items = stride;
  #lookedAt: number;
  #until: number;
  #wasQuick = false;

  constructor(private readonly from: number) {
    this.#lookedAt = from;
    this.#until = from + sliceMillis;
  }

  /** Takes a look at the clock, after `items` items. True if the batch has to end. */
  isOver(now: number): boolean {
    const taken = now - this.#lookedAt;
    const isSlow = taken > slowMillis;
    if (isSlow && this.#wasQuick) this.#until = Math.min(this.#until + taken, this.from + millisMax);
    this.#wasQuick = this.items === stride && taken < quickMillis;
    this.items = isSlow ? 1 : stride;
    this.#lookedAt = now;
    return now >= this.#until;
  }
}

/** The time that the members of a node share in one round of the event loop. */

/** Members with a backlog divide so many milliseconds among them. */
const sharedMillis = 100;
/** So many milliseconds of a round may count as interruptions. A slow call of a user's function looks like one, too. */
const excusedMillisMax = 20;

/** The accounts of the running round. They cost nothing while every member keeps up. */
export class Round {
  /** Batches that ran out of time, in this round and in the one before. */
  #busy = 0;
  #busyBefore = 0;
  #excused = 0;
  #isOpen = false;

  /** The share of one batch, in milliseconds; Infinity while nobody has a backlog. */
  get shareMillis(): number {
    return sharedMillis / Math.max(this.#busy, this.#busyBefore);
  }

  /** Notes a batch that has run out of time. */
  noteBusy(): void {
    this.#busy += 1;
    this.#open();
  }

  /** Notes an interruption. Returns how many of its milliseconds a batch may make up for. */
  excuse(millis: number): number {
    const excused = Math.min(millis, excusedMillisMax - this.#excused);
    this.#excused += excused;
    this.#open();
    return excused;
  }

  #open(): void {
    if (!this.#isOpen) setImmediate(() => this.#close());
    this.#isOpen = true;
  }

  #close(): void {
    this.#busyBefore = this.#busy;
    this.#busy = this.#excused = 0;
    this.#isOpen = false;
    if (this.#busyBefore > 0) this.#open();
  }
}

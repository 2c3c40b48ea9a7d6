/**
 * Multicasts by this node's user that have a number but are held back by flow control. No other node can have seen
 * them.
 *
 * Only their bytes are kept, which the core holds for as long anyway. Numbers count up and the oldest leave first, so a
 * ring buffer is enough: a multicast costs two stores on its way in and one on its way out.
 */
import { zeros } from '../../lib/lists.js';
import { Queue } from '../../lib/queue.js';
import { type MulticastBatch, payloadsOf } from '../../lib/multicasts/batch.js';

/** A batch, with the number of its first multicast. It stands for the payload of each of them. */
export interface NumberedBatch extends MulticastBatch {
  readonly first: number;
  /** Called at most once, when the {@link WaitingRoom} has none of the batch's multicasts any more. */
  release(): void;
}

type WaitingSlot = Uint8Array | NumberedBatch | undefined;

/** A multicast that waits. */
export interface WaitingMulticast {
  readonly number: number;
  readonly payload: Uint8Array;
  /** Its order and uniformity, as a class of receipts.ts. */
  readonly kind: number;
}

/** The shared empty array of all waiting rooms that have had no multicast yet. */
const unused: never[] = [];

/** The waiting multicasts. The library's own messages have numbers too, but no place here. */
export class WaitingRoom {
  #payloads: WaitingSlot[] = unused;
  #kinds: number[] = unused;
  /** All entries have numbers from `#first` to `#last`. */
  #first = 1;
  #last = 0;
  /** The batches of which a multicast may still be here, oldest first. */
  readonly #batches = new Queue<NumberedBatch>();

  /** Adds a multicast. Its number must be above all earlier ones. */
  add(number: number, payload: Uint8Array | NumberedBatch, kind: number): void {
    if (number - this.#first >= this.#payloads.length) this.#grow(number);
    const place = number & (this.#payloads.length - 1);
    this.#payloads[place] = payload;
    this.#kinds[place] = kind;
    this.#last = number;
  }

  /** As {@link add}, for the multicast that was just added to this batch. */
  addEntry(number: number, batch: NumberedBatch, kind: number): void {
    if (number === batch.first) this.#batches.push(batch);
    this.add(number, batch, kind);
  }

  /** Removes the multicasts up to this number: they are accepted or have failed. */
  release(number: number): void {
    this.#clear(this.#first, number);
    if (number >= this.#first) this.#first = number + 1;
    this.#shiftBatches();
  }

  /** The multicasts with the numbers `from` to `to`, oldest first. */
  between(from: number, to: number): WaitingMulticast[] {
    const found: WaitingMulticast[] = [];
    const mask = this.#payloads.length - 1;
    /** The last batch, which is split only once. */
    let split: { readonly batch: NumberedBatch; readonly payloads: readonly Uint8Array[] } | undefined;
    for (let number = Math.max(from, this.#first); number <= Math.min(to, this.#last); number++) {
      const place = this.#payloads[number & mask];
      const isBatch = place !== undefined && 'first' in place;
      if (isBatch && split?.batch !== place) split = { batch: place, payloads: payloadsOf(place) };
      const payload = isBatch ? split?.payloads[number - place.first] : place;
      if (payload) found.push({ number, payload, kind: this.#kinds[number & mask] as number });
    }
    return found;
  }

  /** The number of messages among them. A read also takes a place in the order, but has no bytes. */
  countBetween(from: number, to: number): number {
    return this.between(from, to).filter(({ payload }) => payload.length > 0).length;
  }

  /** Removes the multicasts with the numbers `from` to `to`. */
  drop(from: number, to: number): void {
    this.#clear(from, to);
    this.#shiftBatches();
  }

  /** Forgets the oldest batches whose last multicast is gone. If that was dropped, earlier ones may still be here. */
  #shiftBatches(): void {
    for (let batch = this.#batches.first; batch; batch = this.#batches.first) {
      const last = batch.first + batch.count - 1;
      if (last < this.#first) batch.release();
      else if (this.#payloads[last & (this.#payloads.length - 1)] === batch) return;
      this.#batches.shift();
    }
  }

  #clear(from: number, to: number): void {
    const mask = this.#payloads.length - 1;
    const last = Math.min(to, this.#last);
    for (let n = Math.max(from, this.#first); n <= last; n++) this.#payloads[n & mask] = undefined;
  }

  #grow(number: number): void {
    let length = this.#payloads.length || 1;
    while (number - this.#first >= length) length *= 2;
    const payloads = new Array<WaitingSlot>(length).fill(undefined);
    const kinds = zeros(length);
    const mask = this.#payloads.length - 1;
    for (let n = this.#first; n <= this.#last; n++) {
      payloads[n & (length - 1)] = this.#payloads[n & mask];
      kinds[n & (length - 1)] = this.#kinds[n & mask] as number;
    }
    this.#payloads = payloads;
    this.#kinds = kinds;
  }
}

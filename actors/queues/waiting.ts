/**
 * Multicasts by this node's user that have a number but are held back by flow control. No other node can have seen
 * them.
 *
 * Only their bytes are kept, which the core holds for as long anyway. Numbers count up and the oldest leave first, so
 * an array with reused places is enough: a multicast costs two stores on its way in and one on its way out.
 */
import { zeros } from '../../lib/lists.js';

/** A multicast that waits. */
export interface Waiting {
  readonly number: number;
  readonly payload: Uint8Array;
  /** Its order and uniformity, as a class of receipts.ts. */
  readonly kind: number;
}

/** The waiting multicasts. The library's own messages have numbers too, but no place here. */
export class WaitingRoom {
  #payloads: (Uint8Array | undefined)[] = [];
  #kinds: number[] = [];
  /** All entries have numbers from `#first` to `#last`. */
  #first = 1;
  #last = 0;

  /** Adds a multicast. Its number must be above all earlier ones. */
  add(number: number, payload: Uint8Array, kind: number): void {
    if (number - this.#first >= this.#payloads.length) this.#grow(number);
    const place = number & (this.#payloads.length - 1);
    this.#payloads[place] = payload;
    this.#kinds[place] = kind;
    this.#last = number;
  }

  /** Removes the multicasts up to this number: they are accepted or have failed. */
  release(number: number): void {
    this.drop(this.#first, number);
    if (number >= this.#first) this.#first = number + 1;
  }

  /** The multicasts with the numbers `from` to `to`, oldest first. */
  between(from: number, to: number): Waiting[] {
    const found: Waiting[] = [];
    const mask = this.#payloads.length - 1;
    for (let number = Math.max(from, this.#first); number <= Math.min(to, this.#last); number++) {
      const payload = this.#payloads[number & mask];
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
    const mask = this.#payloads.length - 1;
    const last = Math.min(to, this.#last);
    for (let n = Math.max(from, this.#first); n <= last; n++) this.#payloads[n & mask] = undefined;
  }

  #grow(number: number): void {
    let length = this.#payloads.length || 1;
    while (number - this.#first >= length) length *= 2;
    const payloads = new Array<Uint8Array | undefined>(length).fill(undefined);
    const kinds = zeros(length);
    for (const { number: n, payload, kind } of this.between(this.#first, this.#last)) {
      payloads[n & (length - 1)] = payload;
      kinds[n & (length - 1)] = kind;
    }
    this.#payloads = payloads;
    this.#kinds = kinds;
  }
}

/**
 * The sends of one source to one target that the target has not confirmed, as entries of codec/send-batch.ts in one
 * array of bytes.
 *
 * Invariant: bytes are never overwritten. So a snapshot or a batch may hold a part of them while the log goes on.
 */
import { kindSent } from '../codec/internal.js';
import { lengthAt, lengthBytes, prefixBytes, writeLength } from '../codec/send-batch.js';
import { isTraced, tracedBytes } from '../codec/trace-context.js';
import { Marker } from '../codec/wire-format.js';

const capacityMin = 256;
/** Up to this length a loop copies more quickly than a native call. */
const shortBytes = 48;

/** Consecutive entries of a log. */
export interface Entries {
  readonly bytes: Uint8Array;
  readonly count: number;
}

/** The bytes of a message that count against a limit. Its trace context does not: replicas may differ in that. */
export function weightOf(bytes: Uint8Array, start = 0, end = bytes.length): number {
  return end - start - (isTraced(bytes, start) ? tracedBytes : 0);
}

/** A queue of numbered sends. */
export class SendLog {
  /** The number of the last send. */
  last: number;
  /** The sum of {@link weightOf} over the messages. */
  weight = 0;
  /** Set once the founding has ended: its last view in this state, and the founding that follows. */
  end: { readonly view: number; readonly successor: string } | undefined;
  #bytes = new Uint8Array(0);
  #start = 0;
  #end = 0;
  /** The place after the entries that {@link after} returned last, and the number of the last of them. */
  #read = { number: -1, at: 0 };

  constructor(
    readonly founding: string,
    /** All sends up to this number are confirmed, and not in the log any more. */
    public confirmed: number,
  ) {
    this.last = confirmed;
  }

  /** The number of sends in the log. */
  get count(): number {
    return this.last - this.confirmed;
  }

  /** All entries as they are now. */
  get entries(): Uint8Array {
    return this.#bytes.subarray(this.#start, this.#end);
  }

  /** Adds an encoded message as the next send. */
  append(message: Uint8Array): void {
    const { length } = message;
    if (this.#end + lengthBytes + prefixBytes + length > this.#bytes.length) this.#grow(length);
    const bytes = this.#bytes;
    writeLength(bytes, this.#end, prefixBytes + length);
    let at = this.#end + lengthBytes;
    bytes[at++] = Marker.internal;
    bytes[at++] = kindSent;
    if (length > shortBytes) bytes.set(message, at);
    else for (let i = 0; i < length; i++) bytes[at + i] = message[i] as number;
    this.#end = at + length;
    this.last += 1;
    this.weight += weightOf(message);
  }

  /** Drops the sends up to this number. */
  confirm(number: number): void {
    for (; this.confirmed < Math.min(number, this.last); this.confirmed++) {
      const next = this.#next(this.#start);
      this.weight -= weightOf(this.#bytes, this.#start + lengthBytes + prefixBytes, next);
      this.#start = next;
    }
  }

  /** The entries after `number`, up to the number `last`. They have at most `bytesMax` bytes, unless they are one. */
  after(number: number, last: number, bytesMax: number): Entries {
    const from = this.#placeAfter(number);
    let at = from;
    let count = 0;
    for (; number + count < last; count++) {
      const next = this.#next(at);
      if (count > 0 && next - from > bytesMax) break;
      at = next;
    }
    this.#read = { number: number + count, at };
    return { bytes: this.#bytes.subarray(from, at), count };
  }

  #placeAfter(number: number): number {
    if (this.#read.number === number) return this.#read.at;
    let at = this.#start;
    for (let n = this.confirmed; n < number; n++) at = this.#next(at);
    return at;
  }

  #next(at: number): number {
    return at + lengthBytes + lengthAt(this.#bytes, at);
  }

  #grow(length: number): void {
    const { entries } = this;
    this.#bytes = new Uint8Array(Math.max(capacityMin, 2 * entries.length + lengthBytes + prefixBytes + length));
    this.#bytes.set(entries);
    this.#read.at -= this.#start;
    this.#start = 0;
    this.#end = entries.length;
  }
}

/**
 * A retransmission buffer for `ctx.send`: the sends of one source group that one target has not confirmed. They are
 * entries of storage/codec/send-batch.ts in one array of bytes.
 *
 * Invariant: bytes are never overwritten. So a snapshot or a batch may hold a part of them while the log goes on.
 */
import { kindSent } from '../../storage/codec/internal.js';
import { blocksOf, lengthAt, lengthBytes, prefixBytes, writeLength } from '../../storage/codec/send-batch.js';
import { isTraced, tracedBytes } from '../../storage/codec/trace-context.js';
import { FirstByte } from '../../storage/codec/wire-format.js';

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

const hashes = 2 ** 16;

/** Identifies a send by the position that has caused it, and by its message. A send in an old snapshot may have the tag 0. */
export function tagOf(cause: number, hash: number): number {
  return cause * hashes + (hash & (hashes - 1));
}

/** The position in a tag. */
export function causeIn(tag: number): number {
  return Math.floor(tag / hashes);
}

/** A queue of numbered sends. */
export class SendLog {
  /** The number of the last send. */
  last: number;
  /** The sum of {@link weightOf} over the messages. */
  weight = 0;
  /** Set once the epoch has ended: its last view in this state, and the epoch that follows. */
  end: { readonly view: number; readonly successor: string } | undefined;
  /**
   * True if the sends come from a restored backup. A target refuses them until an operator has released its own work
   * from that backup.
   */
  isOfBackup = false;
  #bytes = new Uint8Array(0);
  /** Ends with the tag of the last send. */
  #tags: number[] = [];
  #start = 0;
  #end = 0;
  /** The place after the entries that {@link after} returned last, and the number of the last of them. */
  #read = { number: -1, at: 0 };

  constructor(
    public epoch: string,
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

  /** The tag of a send in the log; 0 beyond its end. */
  tagAt(number: number): number {
    return this.#tags[this.#tags.length - 1 - this.last + number] ?? 0;
  }

  /** The tags after a number, up to the first whose cause is beyond a position. */
  tagsAfter(number: number, position = Infinity): number[] {
    const from = this.#tags.length - this.last + number;
    let to = from;
    while (to < this.#tags.length && causeIn(this.#tags[to] as number) <= position) to++;
    return this.#tags.slice(from, to);
  }

  /** Puts other sends in place of so many after a number. The later ones move up. */
  replace(number: number, count: number, sends: readonly { tag: number; message: Uint8Array }[]): void {
    const tags = this.tagsAfter(this.confirmed);
    const old = blocksOf(this.entries).map((payload, i) => ({ tag: tags[i], message: payload.subarray(prefixBytes) }));
    const at = number - this.confirmed;
    [this.last, this.weight, this.#start, this.#tags, this.#read.number] = [this.confirmed, 0, this.#end, [], -1];
    for (const { tag, message } of [...old.slice(0, at), ...sends, ...old.slice(at + count)]) this.append(message, tag);
  }

  /** Adds an encoded message as the next send. An empty one only takes a number. */
  append(message: Uint8Array, tag = 0): void {
    this.#tags.push(tag);
    const { length } = message;
    if (this.#end + lengthBytes + prefixBytes + length > this.#bytes.length) this.#grow(length);
    const bytes = this.#bytes;
    writeLength(bytes, this.#end, prefixBytes + length);
    let at = this.#end + lengthBytes;
    bytes[at++] = FirstByte.internal;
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
    if (this.#tags.length > 2 * this.count) this.#tags = this.tagsAfter(this.confirmed);
  }

  /**
   * The entries after `number`, up to the number `last`. They have at most `bytesMax` bytes, unless they are one. The
   * sends that one message has caused stay together, unless they come first and exceed that limit: after a failover, a
   * replica with another function might supply different ones for the rest.
   */
  after(number: number, last: number, bytesMax: number): Entries {
    const from = this.#placeAfter(number);
    let at = from;
    let count = 0;
    for (; number + count < last; count++) {
      const next = this.#next(at);
      if (count > 0 && next - from > bytesMax) break;
      at = next;
    }
    const whole =
      number + count < last ? this.tagsAfter(number, causeIn(this.tagAt(number + count + 1)) - 1).length : 0;
    if (whole > 0 && whole < count) return this.after(number, number + whole, bytesMax);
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

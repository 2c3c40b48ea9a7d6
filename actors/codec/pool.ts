/**
 * Cuts small byte arrays from larger ones: a separate array costs more than a hundred bytes of content.
 *
 * A piece is given out once and never reused, so it belongs to its receiver. It keeps its slab in memory, as Node's own
 * small Buffers do. Slabs cannot be transferred to another thread, as that would take the other pieces along.
 */
import { markAsUntransferable } from 'node:worker_threads';
import type { Deliveries } from '../../lib/events.js';
import { recordHeaderBytesMax } from '../../lib/multicasts/record.js';
import { noteAllocated } from './scavenging.js';
import { copyWords, isShort } from './words.js';

const slabBytes = 64 * 1024;
/** Larger pieces are separate arrays: pooling would save little and waste most of a slab. */
const pieceBytesMax = 16 * 1024;

/** Up to this length bytes are copied one by one, because a view of them costs more. */
const shortBytes = 64;

let slab = new Uint8Array(0);
/** The getters `buffer` and `byteOffset` of an array cost as much as a new view, so this file calls them seldom. */
let slabBuffer = slab.buffer;
let slabWords = new DataView(slabBuffer);
let used = 0;

/** The bytes with one more in front. */
export function withFirst(first: number, bytes: Uint8Array): Uint8Array {
  if (bytes.length >= pieceBytesMax) return alone(first, bytes);
  const at = reserveMessage(bytes.length + 1);
  slab[at] = first;
  slab.set(bytes, at + 1);
  return (lastMessage = new Uint8Array(slabBuffer, at, bytes.length + 1));
}

/** The last encoded message, and its record. The slab has room for the record's head before the message. */
let lastMessage: Uint8Array | undefined;
const lastRecord = { bytes: slab, start: 0, end: 0 };

/** As {@link reserve}, with room before for the head of a record: one byte, and a length of one or two. */
function reserveMessage(length: number): number {
  const headBytes = length < 0x80 ? 2 : 3;
  lastRecord.start = reserve(headBytes + length);
  lastRecord.end = used;
  if (lastRecord.bytes !== slab) lastRecord.bytes = slab;
  return used - length;
}

/**
 * Makes a record of the message that was encoded last, where it lies. So messages that are encoded in a row become
 * adjacent records. Undefined for any other bytes, and the second time. The result is valid until the next message is encoded.
 */
export function asRecord(first: number, message: Uint8Array): Readonly<typeof lastRecord> | undefined {
  const { length } = message;
  if (message !== lastMessage || length >= pieceBytesMax) return undefined;
  // a user's codec may return the same bytes for a multicast of another order
  lastMessage = undefined;
  const { bytes, start } = lastRecord;
  bytes[start] = first;
  if (length < 0x80) bytes[start + 1] = length;
  else {
    bytes[start + 1] = length | 0x80;
    bytes[start + 2] = length >> 7;
  }
  return lastRecord;
}

/** The records of a train that lie in the slab. */
interface Records {
  readonly bytes: Uint8Array;
  end: number;
}

/** True if the slab has room for the record of a message of this length, directly behind these records. */
export function canExtend({ bytes, end }: Records, length: number): boolean {
  return end === used && bytes === slab && end + 3 + length <= bytes.length;
}

/** Adds a record for which {@link canExtend} holds. Its message is the bytes with a marker in front. */
export function extend(records: Records, first: number, marker: number, message: Uint8Array): void {
  const { bytes } = records;
  const length = message.length + 1;
  let at = records.end;
  bytes[at++] = first;
  if (length >= 0x80) bytes[at++] = length | 0x80;
  bytes[at++] = length >= 0x80 ? length >> 7 : length;
  bytes[at] = marker;
  bytes.set(message, at + 1);
  used = records.end = at + length;
}

function alone(first: number, bytes: Uint8Array): Uint8Array {
  noteAllocated(bytes.length);
  const { buffer } = Buffer.allocUnsafeSlow(bytes.length + 1);
  const all = new Uint8Array(buffer);
  all[0] = first;
  all.set(bytes, 1);
  return all;
}

/** The last shared bytes. */
let shared: { readonly bytes: Uint8Array; readonly buffer: ArrayBufferLike; readonly offset: number } | undefined;

/**
 * The bytes from `start` to `end` of a buffer that nobody changes any more. Others share the buffer, so it cannot be
 * transferred.
 */
export function sharedOf(bytes: Uint8Array, start: number, end: number): Uint8Array {
  if (shared?.bytes !== bytes) {
    shared = { bytes, buffer: bytes.buffer, offset: bytes.byteOffset };
    markAsUntransferable(shared.buffer);
  }
  return new Uint8Array(shared.buffer, shared.offset + start, end - start);
}

/** True if the last call of {@link sharedOf} has given out a part of these bytes. */
export function isShared(bytes: Uint8Array): boolean {
  return shared?.bytes === bytes;
}

/** The last batch of multicasts that was copied, and the place where its bytes begin in the copy. */
let copied: Deliveries | undefined;
let copy = slab;
let origin = 0;

/**
 * A copy of the bytes from `start` to `end` of a batch from which one multicast was just taken. The first call copies
 * the rest of the batch; later calls take their bytes from that copy.
 */
export function copyAmong(among: Deliveries, start: number, end: number): Uint8Array {
  if (end - start > pieceBytesMax) return copyOf(among.bytes, start, end);
  if (among !== copied) {
    const left = end - start + among.payloadBytes + among.count * recordHeaderBytesMax;
    const to = Math.min(among.bytes.length, start + left);
    const at = reserve(to - start);
    slab.set(among.bytes.subarray(start, to), at);
    copied = among;
    copy = slab;
    origin = at - start;
  }
  if (among.count === 0) copied = undefined;
  return new Uint8Array(copy.buffer, origin + start, end - start);
}

/** A copy of the bytes without the first. */
export function withoutFirst(bytes: Uint8Array): Uint8Array {
  return copyOf(bytes, 1, bytes.length);
}

/** A copy of the bytes from `start` to `end`. */
export function copyOf(bytes: Uint8Array, start: number, end: number): Uint8Array {
  if (end - start > pieceBytesMax) {
    noteAllocated(end - start);
    // `slice` would fill the memory with zeros first
    const all = new Uint8Array(Buffer.allocUnsafeSlow(end - start).buffer);
    all.set(bytes.subarray(start, end));
    return all;
  }
  const length = end - start;
  const at = reserve(length);
  if (length > shortBytes) slab.set(bytes.subarray(start, end), at);
  else for (let i = 0; i < length; i++) slab[at + i] = bytes[start + i] as number;
  return new Uint8Array(slabBuffer, at, length);
}

/** As {@link copyOf}, for a message that was just encoded. `words` is a view of the same bytes, for short copies. */
export function copyMessage(bytes: Uint8Array, words: DataView, start: number, end: number): Uint8Array {
  const length = end - start;
  if (length > pieceBytesMax) return copyOf(bytes, start, end);
  const at = reserveMessage(length);
  if (isShort(length)) copyWords(words, start, slabWords, at, length);
  else if (length > shortBytes) slab.set(bytes.subarray(start, end), at);
  else for (let i = 0; i < length; i++) slab[at + i] = bytes[start + i] as number;
  return (lastMessage = new Uint8Array(slabBuffer, at, length));
}

/** The place in the slab for this many bytes. Starts a new slab if they do not fit. */
function reserve(length: number): number {
  if (used + length > slab.length) {
    // allocated without zeros, as every byte is written before it is given out
    noteAllocated(slabBytes);
    slab = new Uint8Array(Buffer.allocUnsafeSlow(Math.max(slabBytes, length)).buffer);
    slabBuffer = slab.buffer;
    slabWords = new DataView(slabBuffer);
    markAsUntransferable(slabBuffer);
    used = 0;
  }
  used += length;
  return used - length;
}

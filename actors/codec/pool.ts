/**
 * Cuts small byte arrays from larger ones: a separate array costs more than a hundred bytes of content.
 *
 * A piece belongs to its receiver, who alone may {@link discard} it. It keeps its slab in memory, as Node's own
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
  const at = reserve(bytes.length + 1);
  slab[at] = first;
  slab.set(bytes, at + 1);
  return (lastMessage = new Uint8Array(slabBuffer, at, bytes.length + 1));
}

/** The last encoded message, while nothing lies behind it in the slab. */
let lastMessage: Uint8Array | undefined;

/** Frees the place of a message that was just encoded. Nobody may refer to its bytes any more. */
export function discard(message: Uint8Array): void {
  if (message !== lastMessage) return;
  used -= message.length;
  lastMessage = undefined;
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
  const at = reserve(length);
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
  lastMessage = undefined;
  used += length;
  return used - length;
}

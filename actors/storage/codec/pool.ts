/**
 * Byte arrays that share their memory with others: small copies come from a common slab, and a delivered message
 * may be a part of its frame. Shared memory cannot be transferred to another thread, as that would take the rest along.
 *
 * A copy of each delivered message would take 1.6 times the processor time (`npm run bench -- rates --sizes 100,1k`).
 *
 * All results are plain Uint8Arrays, because on a Buffer `slice` does not copy.
 */
import { Buffer } from 'node:buffer';
import { markAsUntransferable } from 'node:worker_threads';

/** Copies of up to half of this share a slab. Node's own pool would do, but finding an array in it doubles their cost. */
const slabBytes = 8 * 1024;
/** Up to this length a loop copies more quickly than a native call. */
const shortBytes = 64;

let slab: ArrayBufferLike = new ArrayBuffer(0);
let used = slabBytes;

/** Memory for so many bytes. It is not filled with zeros. */
function pooled(length: number): Uint8Array {
  if (length > slabBytes / 2) return new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
  if (used + length >= slabBytes) {
    slab = Buffer.allocUnsafeSlow(slabBytes).buffer;
    markAsUntransferable(slab);
    used = 0;
  }
  const bytes = new Uint8Array(slab, used, length);
  // users may lay a view of wider numbers over their bytes
  used += (length + 7) & ~7;
  return bytes;
}

/** A copy of the bytes from `start` to `end`. */
export function copyOf(bytes: Uint8Array, start = 0, end = bytes.length): Uint8Array {
  const copy = pooled(end - start);
  if (end - start > shortBytes) copy.set(bytes.subarray(start, end));
  else for (let i = start; i < end; i++) copy[i - start] = bytes[i] as number;
  return copy;
}

/** A copy of the bytes with one more in front. */
export function withFirst(first: number, bytes: Uint8Array): Uint8Array {
  const copy = pooled(bytes.length + 1);
  copy[0] = first;
  copy.set(bytes, 1);
  return copy;
}

/** The last shared bytes. Their getters cost as much as a new view, so they are read once for each frame. */
let shared: { readonly bytes: Uint8Array; readonly buffer: ArrayBufferLike; readonly offset: number } | undefined;

/** A view of the bytes from `start` to `end` of a frame that the library does not read or change any more. */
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

/**
 * Makes V8 collect short-lived arrays while they are few.
 *
 * A frame is an array outside of V8's heap that lives for some milliseconds. By itself V8 collects dead ones when they
 * amount to 32 MB. But in a process that has run for a while, 7 MB of them make it mark the whole heap. At 200 MB/s of
 * frames this happens ten times a second and takes half of the processor time (measured on Node.js 20.20). A minor
 * collection before that point takes less than a millisecond.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** Bytes of new arrays between two collections. With half as many, the collections cost a quarter of the rate. */
const bytesMax = 6 * 1024 * 1024;
/** Collections that are less than so many milliseconds apart belong to a burst. */
const burstMillis = 50;
/** More than a collection frees, and below the 32 MB up to which glibc adapts. */
const blockBytes = 16 * 1024 * 1024;

let hasFreedBlock = false;
let allocated = 0;
let collectedAt = 0;
let collect: ((options: { readonly type: 'minor' }) => void) | undefined | null;

/** Notes memory that was allocated for frames, or that arrived with them. */
export function noteAllocated(bytes: number): void {
  allocated += bytes;
}

/** Collects if enough memory has gathered. Call it while the stack holds few references. */
export function maybeCollect(): void {
  if (allocated < bytesMax) return;
  const now = performance.now();
  if (now - collectedAt < burstMillis) keepFreedMemory();
  collectedAt = now;
  allocated = 0;
  if (collect === undefined) collect = collector();
  collect?.({ type: 'minor' });
}

/** A smaller array is not worth its move. */
const movedBytesMin = 32 * 1024;

/**
 * Moves an array into V8's young generation, without a copy. The old array is empty afterwards. An array that has
 * waited through two collections would otherwise stay until V8 marks the whole heap. A small array, or a part of a larger
 * one, stays as it is.
 */
export function madeYoung(bytes: Uint8Array): Uint8Array {
  if (bytes.length < movedBytesMin || bytes.length !== bytes.buffer.byteLength) return bytes;
  const buffer = bytes.buffer as ArrayBuffer;
  // some test runners take the function away, or bring one that cannot transfer
  const moved = typeof structuredClone === 'function' ? structuredClone(buffer, { transfer: [buffer] }) : buffer;
  return buffer.byteLength === 0 ? new Uint8Array(moved) : bytes;
}

/**
 * Makes the allocator keep the memory that a collection frees. Otherwise it goes back to the system, and the next frames
 * fetch it again page by page. glibc keeps twice the largest block that was ever freed: see `M_MMAP_THRESHOLD` in
 * mallopt(3). This block is never written, so it takes no memory.
 */
function keepFreedMemory(): void {
  if (!hasFreedBlock) Buffer.allocUnsafeSlow(blockBytes);
  hasFreedBlock = true;
}

/**
 * V8's own function. A flag exposes it to contexts that are created while the flag is set. Null if it does not exist.
 */
function collector(): typeof collect {
  try {
    setFlagsFromString('--expose-gc');
    return runInNewContext('gc') as typeof collect;
  } catch {
    return null;
  } finally {
    setFlagsFromString('--no-expose-gc');
  }
}

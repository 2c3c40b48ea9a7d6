/**
 * Makes V8 collect short-lived arrays while they are few.
 *
 * A frame is an array outside of V8's heap that lives for some milliseconds. By itself V8 collects dead ones when they
 * amount to 32 MB. But above 16 MB, or above the growth of its heap, each check of its limits makes it mark the whole
 * heap. At 200 MB/s of frames this happens ten times a second and takes half of the processor time (measured on Node.js
 * 20.20). A minor collection before that point took one to three milliseconds, on two cores that four processes shared.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** Bytes of new arrays between two collections. */
const bytesMax = 8 * 1024 * 1024;
/**
 * With a small heap V8 begins to mark at 7 MB. So fewer bytes suffice if the last collection is so long ago that the
 * messages which waited then are gone.
 */
const early = { bytes: 2 * 1024 * 1024, millis: 50 };

/** So many messages, sent or delivered, fill V8's young generation by themselves. */
const messagesMax = 64 * 1024;
/** With fewer bytes than this for each message, V8 comes before an early collection. */
const smallBytes = 256;
/** The bytes between two collections for such messages. Their frames come slowly, so few of them live through two. */
const bytesMaxOfSmall = bytesMax / 2;

/** More than a collection frees, and below the 32 MB up to which glibc adapts. */
const blockBytes = 2 * bytesMax;

let hasFreedBlock = false;
let allocated = 0;
let messages = 0;
let collectedAt = 0;
let collect: ((options: { readonly type: 'minor' }) => void) | undefined | null;

/** Notes memory that was allocated for frames, or that arrived with them. */
export function noteAllocated(bytes: number): void {
  allocated += bytes;
}

/** Notes messages. With small ones V8 collects often enough, and a second collection would only age those that wait. */
export function noteMessages(count: number): void {
  messages += count;
  if (messages >= messagesMax) messages = allocated = 0;
}

/** Collects if enough memory was noted. Call it while the stack holds few references. */
export function maybeCollect(): void {
  if (allocated < early.bytes) return;
  const now = performance.now();
  const areSmall = allocated < messages * smallBytes;
  if (areSmall ? allocated < bytesMaxOfSmall : allocated < bytesMax && now - collectedAt < early.millis) return;
  if (now - collectedAt < early.millis) keepFreedMemory();
  collectedAt = now;
  messages = allocated = 0;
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
 * V8's own function; null if it cannot be had. A flag exposes it to contexts that are created while the flag is set. The
 * flag belongs to the whole process, and only a new context shows whether it is set: if so, it stays as it is.
 */
function collector(): typeof collect {
  const exposed = (): Record<string, unknown> => runInNewContext('({ ...globalThis })') as Record<string, unknown>;
  try {
    const before = exposed();
    if (typeof before['gc'] === 'function') return before['gc'] as typeof collect;
    setFlagsFromString('--expose-gc');
    const { gc } = exposed();
    // `--expose-gc-as` has set the flag before, and gives the function another name
    if (typeof gc !== 'function') return null;
    setFlagsFromString('--no-expose-gc');
    return gc as typeof collect;
  } catch {
    return null;
  }
}

/** What rows take in memory. The constants are those of V8 with pointers of eight bytes; a test compares them with the heap. */
import type { Packed } from '../volume.js';

/** An entry of the cache, with its places in a map and a list. */
const entryBytes = 120;
const stringBytes = 24;
/** A `Uint8Array`, its buffer and the allocator's share. */
const arrayBytes = 240;

/** A change with its place in a map. */
export const changeBytes = 112;

const wide = /[\u0100-\uffff]/;

/** The memory of a value. Short texts are not worth the search for wide characters. */
export function weightOf(value: Packed | null | undefined): number {
  if (typeof value === 'string') return stringBytes + value.length * (value.length > 64 && wide.test(value) ? 2 : 1);
  if (typeof value === 'number') return 16;
  return value ? arrayBytes + value.length : 0;
}

/** The memory of a row in the cache. */
export function rowWeight(key: string, value: Packed | null): number {
  return entryBytes + weightOf(key) + weightOf(value);
}

/** About the size of a row in a file or a message. */
export function rowSize(key: string, value: Packed | null): number {
  return key.length + (typeof value === 'number' ? 8 : (value?.length ?? 0));
}

/** The value, or a copy if it would keep a much larger buffer alive. */
export function detached<Value extends Packed | null>(value: Value): Value | Uint8Array {
  return value instanceof Uint8Array && value.buffer.byteLength > value.length + 64 ? new Uint8Array(value) : value;
}

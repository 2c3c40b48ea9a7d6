/**
 * Serializes users' values for the tools. A call encodes its value at once, so a bad value fails only that call, and
 * later changes of the object reach no replica. Only a process that reads a value decodes it.
 */
import type { Codec } from './own-codec.js';

/**
 * A number or a string unchanged, or any other value encoded. A short encoding is a Latin-1 string after a NUL, which
 * takes less memory than a `Uint8Array`.
 */
export type Packed = number | string | Uint8Array;

const scratch = Buffer.alloc(1024);

/** Packs a value. Throws `NotEncodable`. */
export function pack(codec: Codec, value: unknown): Packed {
  if (typeof value === 'number') return value;
  if (typeof value === 'string' && !value.startsWith('\0') && value.isWellFormed()) return value;
  const bytes = codec.encode(value);
  if (bytes.length >= scratch.length) return bytes;
  scratch.set(bytes, 1);
  return scratch.toString('latin1', 0, bytes.length + 1);
}

/** Returns a new copy of the value. */
export function unpack(codec: Codec, data: Packed): unknown {
  if (typeof data === 'object') return codec.decode(data);
  if (typeof data === 'number' || !data.startsWith('\0')) return data;
  return codec.decode(new Uint8Array(scratch.buffer, 1, scratch.write(data, 'latin1') - 1));
}

/** The encoding of a packed value. Do not change it. */
export function bytesOf(codec: Codec, data: Packed): Uint8Array {
  if (typeof data === 'object') return data;
  return typeof data === 'string' && data.startsWith('\0') ? Buffer.from(data.slice(1), 'latin1') : codec.encode(data);
}

/** What a value counts towards a `maxBytes`. A character of text counts as one byte. */
export function sizeOf(data: Packed): number {
  return typeof data === 'number' ? 8 : data.length;
}

/** True if two packed values are equal. */
export function isSame(one: Packed, other: Packed): boolean {
  return typeof one === 'object' && typeof other === 'object' ? Buffer.compare(one, other) === 0 : one === other;
}

/** Freezes a value and its parts. Returns false if a part, such as a Date or a Buffer, can still be changed. */
export function freeze(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return true;
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return false;
  return Object.values(Object.freeze(value)).every(freeze);
}

/**
 * Keys and values as the engine gets them. A stored value is its *mark*, a letter for its type, and its bytes. The mark
 * is a checksum of key and value, and the row's size.
 */
import { crc32 } from 'node:zlib';
import type { Packed } from '../volume.js';

/** The length of a mark. */
export const markLength = 8;

const escape = 0xd7ff;
const scratch = Buffer.alloc(16 * 1024);

/** A key without surrogates, so that its UTF-8 has the order of `<`. */
export function encodeKey(key: string): string {
  return key.replace(/[\ud7ff-\uffff]/g, (unit) => String.fromCharCode(escape, unit.charCodeAt(0) - escape));
}

/** The reverse of {@link encodeKey}. */
export function decodeKey(stored: string): string {
  return stored.replace(/\ud7ff./gs, (pair) => String.fromCharCode(escape + pair.charCodeAt(1)));
}

function bodyOf(value: Packed): string {
  if (typeof value === 'number') return Object.is(value, -0) ? 'n-0' : `n${value}`;
  if (typeof value === 'object')
    return `b${Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1')}`;
  if (!/[\u0100-\uffff]/.test(value)) return `l${value}`;
  if (!/\p{Surrogate}/u.test(value)) return `u${Buffer.from(value).toString('latin1')}`;
  return `w${Buffer.from(value, 'utf16le').toString('latin1')}`;
}

function checksumOf(key: string, body: string): number {
  const length = 2 * key.length + body.length;
  const bytes = length <= scratch.length ? scratch.subarray(0, length) : Buffer.allocUnsafe(length);
  bytes.write(body, bytes.write(key, 'utf16le'), 'latin1');
  return crc32(bytes, key.length);
}

function wordOf(number: number): string {
  return String.fromCharCode(number & 255, (number >>> 8) & 255, (number >>> 16) & 255, number >>> 24);
}

function wordAt(text: string, at: number): number {
  const low = text.charCodeAt(at) | (text.charCodeAt(at + 1) << 8);
  return (low | (text.charCodeAt(at + 2) << 16) | (text.charCodeAt(at + 3) << 24)) >>> 0;
}

/** The checksum in a mark. */
export function checksumIn(mark: string): number {
  return wordAt(mark, 0);
}

/** The size in a mark: the length of the key and of the value, where a number counts 8. */
export function sizeIn(mark: string): number {
  return wordAt(mark, 4);
}

/** A row's mark, and what follows it. */
export function encodeValue(key: string, value: Packed): { readonly mark: string; readonly body: string } {
  const body = bodyOf(value);
  const size = key.length + (typeof value === 'number' ? 8 : value.length);
  return { mark: wordOf(checksumOf(key, body)) + wordOf(size), body };
}

/** The value of a stored row; undefined if it does not match its checksum. */
export function decodeValue(key: string, stored: string): Packed | undefined {
  if (checksumOf(key, stored.slice(markLength)) !== checksumIn(stored)) return undefined;
  const type = stored[markLength];
  const text = stored.slice(markLength + 1);
  if (type === 'l') return text;
  if (type === 'n') return Number(text);
  if (type !== 'b') return Buffer.from(text, 'latin1').toString(type === 'u' ? 'utf8' : 'utf16le');
  // a slice of Buffer's pool would keep all of it in the cache
  const bytes = new Uint8Array(text.length);
  Buffer.from(bytes.buffer).write(text, 'latin1');
  return bytes;
}

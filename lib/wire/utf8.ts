/**
 * UTF-8 for names and addresses. Lone surrogates become U+FFFD on the way out. Bytes that are not UTF-8 are
 * {@link Malformed} on the way in.
 */
import { Malformed } from './bytes.js';

// The core is compiled without ambient types. Every runtime has these two classes, and both are deterministic.
declare const TextEncoder: new () => { encode(text: string): Uint8Array };
declare const TextDecoder: new (label: string, options: object) => { decode(bytes: Uint8Array): string };

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Encodes a string. */
export function encodeUtf8(text: string): Uint8Array {
  return encoder.encode(text);
}

const notAscii = /[^\0-\x7f]/;

/** True if each character of a text is one byte. */
export function isAscii(text: string): boolean {
  return !notAscii.test(text);
}

/** The number of bytes that {@link encodeUtf8} gives. */
export function utf8Length(text: string): number {
  return isAscii(text) ? text.length : encodeUtf8(text).length;
}

/** Decodes bytes that must be UTF-8 in its shortest form. */
export function decodeUtf8(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch {
    throw new Malformed('not UTF-8');
  }
}

/**
 * UTF-8 for a core that is compiled without ambient types. It serves only for names and addresses.
 *
 * Lone surrogates become U+FFFD on the way out. Bytes that are not UTF-8 are {@link Malformed} on the way in.
 */
import { Malformed } from './bytes.js';

/** Encodes a string. */
export function encodeUtf8(text: string): Uint8Array {
  const out: number[] = [];
  for (const character of text) {
    let c = character.codePointAt(0) as number;
    if (c >= 0xd800 && c <= 0xdfff) c = 0xfffd;
    if (c < 0x80) out.push(c);
    else if (c < 0x800) out.push(0xc0 | (c >> 6), 0x80 | (c & 63));
    else if (c < 0x10000) out.push(0xe0 | (c >> 12), 0x80 | ((c >> 6) & 63), 0x80 | (c & 63));
    else out.push(0xf0 | (c >> 18), 0x80 | ((c >> 12) & 63), 0x80 | ((c >> 6) & 63), 0x80 | (c & 63));
  }
  return Uint8Array.from(out);
}

const notAscii = /[^\0-\x7f]/;

/** True if each letter of a text is one byte. */
export function isAscii(text: string): boolean {
  return !notAscii.test(text);
}

/** The number of bytes that {@link encodeUtf8} gives. */
export function utf8Length(text: string): number {
  return isAscii(text) ? text.length : encodeUtf8(text).length;
}

/** A call may have this many arguments in any engine. */
const shortMax = 1024;

/** The text from `start` to `end`, if it is short and ASCII. It is made in one piece, and so keeps no parts in memory. */
export function shortAscii(bytes: Uint8Array, start: number, end: number): string | undefined {
  if (end - start > shortMax) return undefined;
  const codes = new Array<number>(end - start);
  for (let i = start; i < end; i++) if ((codes[i - start] = bytes[i] as number) >= 0x80) return undefined;
  return String.fromCharCode.apply(null, codes);
}

/** Decodes bytes that must be UTF-8 in its shortest form. */
export function decodeUtf8(bytes: Uint8Array): string {
  const short = shortAscii(bytes, 0, bytes.length);
  if (short !== undefined) return short;
  let text = '';
  for (let i = 0; i < bytes.length;) {
    const first = bytes[i++] as number;
    if (first < 0x80) {
      text += String.fromCharCode(first);
      continue;
    }
    const more =
      first >= 0xf0 && first < 0xf5 ? 3 : first >= 0xe0 && first < 0xf0 ? 2 : first >= 0xc2 && first < 0xe0 ? 1 : 0;
    if (more === 0 || i + more > bytes.length) throw new Malformed('not UTF-8');
    let c = first & (0x3f >> more);
    for (let k = 0; k < more; k++) {
      const next = bytes[i++] as number;
      if ((next & 0xc0) !== 0x80) throw new Malformed('not UTF-8');
      c = (c << 6) | (next & 0x3f);
    }
    const least = more === 1 ? 0x80 : more === 2 ? 0x800 : 0x10000;
    if (c < least || c > 0x10ffff || (c >= 0xd800 && c <= 0xdfff)) throw new Malformed('not UTF-8');
    text += String.fromCodePoint(c);
  }
  return text;
}

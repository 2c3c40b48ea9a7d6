/**
 * Reads text from the files that users bring, as people and their programs save it. A byte order mark names the
 * encoding, UTF-8 or UTF-16, and is no part of the text. Without a mark the text is UTF-8. Lines may end with `\n`,
 * `\r\n` or `\r`; the text that is read has only `\n`.
 *
 * The reader guesses nothing else. Bytes that are wrong are a fault with its line, and never become other characters.
 */

/** The platform's `TextDecoder`, since the language itself has none. */
export type TextDecoderClass = new (
  encoding: string,
  options: { readonly fatal: boolean; readonly ignoreBOM?: boolean },
) => { decode(bytes: Uint8Array, options: { readonly stream: boolean }): string };

declare const TextEncoder: new () => { encode(text: string): Uint8Array };

/** What is wrong, and what to do. */
export interface TextFault {
  /** The number of the line, from 1. */
  readonly line: number;
  readonly why: string;
  /** The text before the first byte that is wrong. A caller must not show it if the file is secret. */
  readonly before: string;
}

/** The text, or the reason why there is none. */
export type UserText = { readonly ok: true; readonly text: string } | { readonly ok: false; readonly fault: TextFault };

/** A fault shows at most this many characters before the wrong byte. */
const beforeMax = 30;
const remedy = 'save it as UTF-8';

/**
 * Reads the text of a file. If the last character is cut off, it is left out: the end of the text around it is missing
 * anyway.
 */
export function readUserText(bytes: Uint8Array, Decoder: TextDecoderClass): UserText {
  const [first, second, third, fourth] = bytes;
  if (first === 0xff && second === 0xfe && third === 0 && fourth === 0) return refuse(`it is UTF-32: ${remedy}`);
  if (first === 0 || second === 0) return refuse(`it is UTF-16 without a byte order mark, or no text: ${remedy}`);
  const encoding =
    first === 0xff && second === 0xfe ? 'utf-16le' : first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
  try {
    const text = new Decoder(encoding, { fatal: true }).decode(bytes, { stream: true });
    return { ok: true, text: withPlainLines(text) };
  } catch {
    return encoding === 'utf-8'
      ? notUtf8(bytes, Decoder)
      : refuse(`it is no whole ${encoding.toUpperCase()}: ${remedy}`);
  }
}

/**
 * Reads the text of a file in which only ASCII counts, such as a list of keys or addresses. Its comments may be in any
 * encoding that contains ASCII.
 */
export function readAsciiText(bytes: Uint8Array, Decoder: TextDecoderClass): UserText {
  const read = readUserText(bytes, Decoder);
  if (read.ok || bytes.includes(0)) return read;
  return { ok: true, text: withPlainLines(new Decoder('latin1', { fatal: false }).decode(bytes, { stream: false })) };
}

/** A fault in a line, in the words of an error. */
export function formatTextFault(file: string, { line, why, before }: TextFault): string {
  return `${file}:${line}: ${why}${before === '' ? '' : `; it stands after '${before}'`}`;
}

function withPlainLines(text: string): string {
  return text.includes('\r') ? text.replace(/\r\n?/g, '\n') : text;
}

function refuse(why: string): UserText {
  return { ok: false, fault: { line: 1, why, before: '' } };
}

function notUtf8(bytes: Uint8Array, Decoder: TextDecoderClass): UserText {
  const at = wrongByte(bytes, Decoder);
  const text = new Decoder('utf-8', { fatal: false }).decode(bytes.subarray(0, at), { stream: true });
  const lines = text.split(/\r\n?|\n/);
  const byte = (bytes[at] ?? 0).toString(16).padStart(2, '0');
  const why = `the byte ${byte} is not UTF-8: ${remedy}, or convert it, as with iconv -f CP1252 -t UTF-8 (CP1250 in Central Europe)`;
  return { ok: false, fault: { line: lines.length, why, before: (lines.at(-1) ?? '').slice(-beforeMax) } };
}

/** The place of the first character that is not UTF-8. */
function wrongByte(bytes: Uint8Array, Decoder: TextDecoderClass): number {
  const text = new Decoder('utf-8', { fatal: false, ignoreBOM: true }).decode(bytes, { stream: false });
  const mended = new TextEncoder().encode(text);
  const differsAt = bytes.findIndex((byte, i) => byte !== mended[i]);
  // that is within the replacement character, whose first byte is 0xef
  return mended.lastIndexOf(0xef, differsAt);
}

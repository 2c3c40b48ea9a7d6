/**
 * Reads text from the files that users bring. A byte order mark names the encoding, UTF-8 or UTF-16, and is no part of
 * the text. Without a mark the text is UTF-8. Lines may end with `\n`, `\r\n` or `\r`.
 *
 * The reader guesses nothing else. Bytes that are wrong are a fault with its line, and never become other characters.
 */

// every runtime has these two, but the language itself does not
declare const TextEncoder: new () => { encode(text: string): Uint8Array };
declare const TextDecoder: new (
  encoding: Encoding,
  options?: { readonly fatal?: boolean; readonly ignoreBOM?: boolean },
) => { decode(bytes?: Uint8Array, options?: { readonly stream: boolean }): string };

/** The encodings that a file may have. */
export type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be';

/** A file has a fault in a line. */
export class LineFault extends Error {
  /** `line` counts from 1. `why` says what is wrong, and what to do. */
  constructor(
    file: string,
    line: number,
    readonly why: string,
  ) {
    super(`${file}:${line}: ${why}`);
  }
}

/** The end of a line. */
export const lineBreak = /\r\n?|\n/g;
/** {@link encodingOf} needs so many bytes. */
export const signatureBytes = 4;
/** A fault shows at most this many characters before the wrong byte. */
const beforeMax = 30;

const saveSheet = 'save the sheet as "CSV UTF-8", or unpack the file';
/** The first bytes of files that cannot be read, in hexadecimal. */
const refusals = [
  [/^1f8b/, 'it is compressed with gzip: unpack it first, or pipe it in through zcat'],
  [/^504b0304/, `it is a ZIP file or a spreadsheet, not text: ${saveSheet}`],
  [/^d0cf11e0/, `it is an old or encrypted spreadsheet, not text: ${saveSheet}`],
  [/^fffe0000/, 'it is UTF-32: save it as UTF-8'],
  [/^(?:..)?00/, 'it is UTF-16 without a byte order mark, or no text: save it as UTF-8'],
] as const;

/** The encoding that the first bytes of a file show. Throws {@link LineFault} if it is no text. */
export function encodingOf(bytes: Uint8Array, file: string): Encoding {
  const start = bytes.subarray(0, signatureBytes).toHex();
  for (const [signature, why] of refusals) if (signature.test(start)) throw new LineFault(file, 1, why);
  return start.startsWith('fffe') ? 'utf-16le' : start.startsWith('feff') ? 'utf-16be' : 'utf-8';
}

/** The number of lines that end in a text. */
export function breaksIn(text: string): number {
  return text.match(lineBreak)?.length ?? 0;
}

/**
 * The text of a whole file, with `\n` at the ends of its lines. A last character that is cut off is left out, as in the
 * trace of a killed process. Throws {@link LineFault}.
 */
export function readUserText(bytes: Uint8Array, file: string): string {
  return new TextReader(file, encodingOf(bytes, file)).take(bytes).replace(/\r\n?/g, '\n');
}

/**
 * The same for a file in which only ASCII counts, such as a list of keys or addresses. Wrong bytes are replaced, so its
 * comments may be in any encoding that contains ASCII, and no fault shows what the file holds.
 */
export function readAsciiText(bytes: Uint8Array, file: string): string {
  return new TextDecoder(encodingOf(bytes, file)).decode(bytes).replace(/\r\n?/g, '\n');
}

/** Decodes one file of any size, piece by piece. It keeps the ends of lines. Its methods throw {@link LineFault}. */
export class TextReader {
  readonly #decoder: InstanceType<typeof TextDecoder>;
  /** A carriage return, which may still get its line feed. */
  #held = '';
  /** The last bytes, which may begin a character. */
  #tail: readonly number[] = [];
  #line = 1;

  constructor(
    private readonly file: string,
    private readonly encoding: Encoding,
  ) {
    this.#decoder = new TextDecoder(encoding, { fatal: true });
  }

  /** The text that these bytes complete. No piece ends between CR and LF. */
  take(bytes: Uint8Array): string {
    let text: string;
    try {
      text = this.#held + this.#decoder.decode(bytes, { stream: true });
    } catch {
      throw this.#faultIn(bytes);
    }
    this.#held = text.endsWith('\r') ? '\r' : '';
    const piece = this.#held ? text.slice(0, -1) : text;
    this.#line += breaksIn(piece);
    this.#tail = [...this.#tail, ...bytes.subarray(-3)].slice(-3);
    return piece;
  }

  /** The text that is left at the end of the file. */
  end(): string {
    try {
      return this.#held + this.#decoder.decode();
    } catch {
      const why = `it is cut off within a character, or is not ${this.encoding.toUpperCase()}: save it as UTF-8`;
      throw new LineFault(this.file, this.#line + breaksIn(this.#held), why);
    }
  }

  /** Finds the place at which the decoder has refused these bytes, since the decoder does not tell it. */
  #faultIn(refused: Uint8Array): LineFault {
    if (this.encoding !== 'utf-8') {
      const why = `from here on, not all of it is ${this.encoding.toUpperCase()}: save it as UTF-8`;
      return new LineFault(this.file, this.#line, why);
    }
    const start = this.#tail.findLastIndex((byte) => !isContinuation(byte));
    const begun = (this.#tail[start] ?? 0) >= 0x80 ? this.#tail.slice(start) : [];
    const bytes = new Uint8Array(begun.length + refused.length);
    bytes.set(begun);
    bytes.set(refused, begun.length);

    const at = firstWrongByte(bytes);
    const lines = (this.#held + new TextDecoder('utf-8').decode(bytes.subarray(0, at))).split(lineBreak);
    const before = (lines.at(-1) ?? '').slice(-beforeMax);
    const why =
      `the byte ${bytes.subarray(at, at + 1).toHex()} is not UTF-8: save it as UTF-8 ("CSV UTF-8" in Excel), ` +
      'or convert it, as with iconv -f CP1252 -t UTF-8 (CP1250 in Central Europe)';
    return new LineFault(
      this.file,
      this.#line + lines.length - 1,
      before ? `${why}; it stands after '${before}'` : why,
    );
  }
}

function isContinuation(byte: number): boolean {
  return byte >> 6 === 0b10;
}

/** The place of the first character that is not UTF-8. */
function firstWrongByte(bytes: Uint8Array): number {
  const mended = new TextEncoder().encode(new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes));
  const differsAt = bytes.findIndex((byte, i) => byte !== mended[i]);
  // that is within the replacement character, whose first byte is 0xef
  return mended.lastIndexOf(0xef, differsAt);
}

/** Reads a file of any size as pieces of text. Unlike `text-lines.ts`, it keeps the ends of lines, and holds no whole line. */
import { TextDecoder } from 'node:util';
import { readUserText } from '../../lib/user-text.js';
import { type Encoding, LineFault } from './text-lines.js';

/** The number of lines that end in a text. */
export function breaksIn(text: string): number {
  return text.match(/\r\n?|\n/g)?.length ?? 0;
}

/** For one file. Its methods throw {@link LineFault}. */
export class PieceReader {
  readonly #decoder: TextDecoder;
  /** A carriage return, which may still get its line feed. */
  #held = '';
  /** The last bytes, which may begin a character. */
  #tail: Uint8Array = Buffer.alloc(0);
  #line = 1;

  constructor(
    private readonly file: string,
    private readonly encoding: Encoding,
  ) {
    this.#decoder = new TextDecoder(encoding, { fatal: true });
  }

  /** The text that these bytes complete. Without bytes, the file has ended. No piece ends between CR and LF. */
  take(bytes?: Uint8Array): string {
    const text = this.#held + this.#decode(bytes);
    this.#held = bytes && text.endsWith('\r') ? '\r' : '';
    const piece = this.#held ? text.slice(0, -1) : text;
    this.#line += breaksIn(piece);
    if (bytes) this.#tail = Buffer.concat([this.#tail, bytes.subarray(-4)]).subarray(-4);
    return piece;
  }

  #decode(bytes: Uint8Array | undefined): string {
    try {
      return this.#decoder.decode(bytes, { stream: bytes !== undefined });
    } catch {
      const why = `it is cut off within a character, or is not ${this.encoding.toUpperCase()}: save it as UTF-8`;
      if (!bytes || this.encoding !== 'utf-8') throw new LineFault(this.file, this.#line, why);
      const begun = this.#tail.findLastIndex((byte) => byte < 0x80 || byte >= 0xc0);
      const last = begun >= 0 && (this.#tail[begun] as number) >= 0xc0 ? [this.#tail.subarray(begun)] : [];
      const read = readUserText(Buffer.concat([Buffer.from(`\ufeff${this.#held}`), ...last, bytes]), TextDecoder);
      if (read.ok) throw new LineFault(this.file, this.#line, why);
      const { line, why: cause, before } = read.fault;
      throw new LineFault(this.file, this.#line + line - 1, `${cause}; in Excel, choose "CSV UTF-8"`, before);
    }
  }
}

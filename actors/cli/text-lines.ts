/** Reads the lines of a file of any size, in the encodings of `lib/user-text.ts`. It holds one line at a time. */
import { formatTextFault, readUserText } from '../../lib/user-text.js';

/** No string holds much more. */
const lineBytesMax = 256 * 1024 * 1024;
const [feed, back] = [0x0a, 0x0d];
const notText = new Map([
  ['1f8b', 'it is compressed with gzip: unpack it first, or pipe it in through zcat'],
  ['504b0304', 'it is a ZIP file or a spreadsheet, not text'],
  ['d0cf11e0', 'it is an old or encrypted spreadsheet, not text'],
]);

/** A file has a fault in a line. */
export class LineFault extends Error {
  constructor(file: string, line: number, why: string, before = '') {
    super(formatTextFault(file, { line, why, before }));
  }
}

/** The encodings that a file may have. */
export type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be';

/** The encoding that the first bytes of a file show. Throws {@link LineFault} if it is no text. */
export function encodingOf(bytes: Buffer, file: string, ifSpreadsheet = ''): Encoding {
  const start = bytes.toString('hex', 0, 4);
  const packed = notText.get(start) ?? notText.get(start.slice(0, 4));
  if (packed !== undefined)
    throw new LineFault(file, 1, packed + (packed.includes('spreadsheet') ? ifSpreadsheet : ''));
  const read = readUserText(bytes.subarray(0, 4), TextDecoder);
  if (!read.ok) throw new LineFault(file, 1, read.fault.why);
  return start.startsWith('fffe') ? 'utf-16le' : start.startsWith('feff') ? 'utf-16be' : 'utf-8';
}

/** The lines with their numbers from 1, without ends and byte order marks. Throws {@link LineFault}. */
export async function* linesOf(
  source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  file: string,
): AsyncGenerator<readonly [number: number, text: string]> {
  const reader = new LineReader(file);
  for await (const chunk of source) yield* reader.take(chunk);
  yield* reader.end();
}

/** Cuts bytes into lines. */
export class LineReader {
  #encoding: Encoding | undefined;
  /** The bytes since the last end of a line that was read. */
  #held: Uint8Array[] = [];
  #heldBytes = 0;
  #lines = 0;

  constructor(private readonly file: string) {}

  /** The lines that these bytes complete. */
  *take(chunk: Uint8Array): Generator<readonly [number, string]> {
    this.#held.push(chunk);
    this.#heldBytes += chunk.length;
    if (this.#heldBytes > lineBytesMax) throw this.#fault(`the line has more than ${lineBytesMax} bytes`);
    if (this.#heldBytes < 4 || (this.#encoding && !chunk.includes(feed) && !chunk.includes(back))) return;
    const bytes = Buffer.concat(this.#held);
    const end = endOfLastLine(bytes, (this.#encoding ??= encodingOf(bytes, this.file)));
    this.#held = [bytes.subarray(end)];
    this.#heldBytes = bytes.length - end;
    yield* this.#split(this.#decode(bytes.subarray(0, end)));
  }

  /** The lines that are left. The last one needs no end. */
  *end(): Generator<readonly [number, string]> {
    const bytes = Buffer.concat(this.#held);
    const encoding = (this.#encoding ??= encodingOf(bytes, this.file));
    const text = this.#decode(bytes);
    const isWhole =
      encoding === 'utf-8'
        ? readUserText(Buffer.concat([bytes, Buffer.of(feed)]), TextDecoder).ok
        : bytes.length % 2 === 0;
    yield* this.#split(text === '' || text.endsWith('\n') ? text : `${text}\n`, !isWhole);
  }

  *#split(text: string, isCut = false): Generator<readonly [number, string]> {
    const lines = text.split('\n').slice(0, -1);
    if (isCut) throw this.#fault('it is cut off within a character, or is not UTF-8', Math.max(1, lines.length));
    // concatenated files have a byte order mark at each beginning
    for (const line of lines) yield [++this.#lines, line.startsWith('\ufeff') ? line.slice(1) : line];
  }

  /** Half a surrogate pair in UTF-16 stays as it is, and the reader of the line refuses it. */
  #decode(bytes: Buffer): string {
    if (this.#encoding === 'utf-8') {
      // this byte order mark keeps the first bytes of a later line from passing for that of UTF-16
      const read = readUserText(Buffer.concat([Buffer.from('\ufeff'), bytes]), TextDecoder);
      if (read.ok) return read.text;
      throw this.#fault(read.fault.why, read.fault.line, read.fault.before);
    }
    const units = Buffer.from(bytes.subarray(0, bytes.length & ~1));
    return (this.#encoding === 'utf-16be' ? units.swap16() : units).toString('utf16le').replace(/\r\n?/g, '\n');
  }

  #fault(why: string, line = 1, before = ''): LineFault {
    return new LineFault(this.file, this.#lines + line, why, before);
  }
}

/** The offset behind the last end of a line. A carriage return at the very end may still get its line feed. */
function endOfLastLine(bytes: Buffer, encoding: Encoding): number {
  const size = encoding === 'utf-8' ? 1 : 2;
  const whole = bytes.length - (bytes.length % size);
  for (let end = whole; end > 0; end -= size) {
    const unit = encoding === 'utf-16be' ? bytes.readUInt16BE(end - size) : bytes.readUIntLE(end - size, size);
    if (unit === feed || (unit === back && end < whole)) return end;
  }
  return 0;
}

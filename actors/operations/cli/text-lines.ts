/** Reads the text of a file of any size, as pieces or as lines. It holds one of them at a time. */
import { encodingOf, lineBreak, LineFault, signatureBytes, TextReader } from '../../../lib/user-text.js';

/** The bytes of a file, in chunks. */
export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** No string holds much more. */
const lineLengthMax = 256 * 1024 * 1024;

/** The text in pieces, none of which ends between CR and LF. Throws {@link LineFault}. */
export async function* piecesOf(chunks: Chunks, file: string): AsyncGenerator<string> {
  let reader: TextReader | undefined;
  for await (const chunk of withWholeSignature(chunks)) {
    reader ??= new TextReader(file, encodingOf(chunk, file));
    yield reader.take(chunk);
  }
  if (reader) yield reader.end();
}

/** The same bytes, in chunks of which the first is long enough to show the encoding, or is the whole file. */
async function* withWholeSignature(chunks: Chunks): AsyncGenerator<Uint8Array> {
  let head = Buffer.alloc(0);
  for await (const chunk of chunks) {
    if (head.length >= signatureBytes) {
      yield chunk;
    } else {
      head = Buffer.concat([head, chunk]);
      if (head.length >= signatureBytes) yield head;
    }
  }
  if (head.length < signatureBytes) yield head;
}

/** The lines with their numbers from 1, without ends and byte order marks. Throws {@link LineFault}. */
export async function* linesOf(chunks: Chunks, file: string): AsyncGenerator<readonly [number: number, text: string]> {
  let open = '';
  let number = 1;
  for await (const piece of piecesOf(chunks, file)) {
    const [rest = '', ...begun] = piece.split(lineBreak);
    open += rest;
    if (open.length > lineLengthMax)
      throw new LineFault(file, number, `the line has more than ${lineLengthMax} characters`);
    for (const next of begun) {
      yield [number++, withoutMark(open)];
      open = next;
    }
  }
  if (open !== '') yield [number, withoutMark(open)];
}

/** Concatenated files have a byte order mark at each beginning. */
function withoutMark(line: string): string {
  return line.startsWith('\ufeff') ? line.slice(1) : line;
}

/** Rows as bytes, for a backup's answers and files. Each key and each value is a *cell*: a letter, a length and bytes. */
import { Malformed } from '../../../../lib/wire/bytes.js';
import type { KeyRange, Packed, Page, Row } from '../../../storage/store/volume.js';

const cellHeadBytes = 5;
const numberBytes = 8;

/** One read asks for at most so many rows. */
export const rowsMax = 4096;

function typeOf(cell: Packed): 'n' | 'b' | 'l' | 'w' {
  if (typeof cell === 'string') return /[\u0100-\uffff]/.test(cell) ? 'w' : 'l';
  return typeof cell === 'number' ? 'n' : 'b';
}

function lengthOf(cell: Packed): number {
  return typeof cell === 'number' ? numberBytes : cell.length * (typeOf(cell) === 'w' ? 2 : 1);
}

/** The bytes of a page. */
export function encodeRows(rows: readonly Row[]): Buffer {
  const cells = rows.flat();
  const bytes = Buffer.alloc(cells.reduce<number>((sum, cell) => sum + cellHeadBytes + lengthOf(cell), 0));
  let at = 0;
  for (const cell of cells) {
    const type = typeOf(cell);
    const length = lengthOf(cell);
    bytes[at] = type.charCodeAt(0);
    at = bytes.writeUInt32LE(length, at + 1);
    if (typeof cell === 'number') bytes.writeDoubleLE(cell, at);
    else if (typeof cell === 'string') bytes.write(cell, at, type === 'w' ? 'utf16le' : 'latin1');
    else bytes.set(cell, at);
    at += length;
  }
  return bytes;
}

/** The rows of a page, which share no memory with it. Throws `Malformed`. */
export function decodeRows(page: Uint8Array): Row[] {
  const bytes = Buffer.from(page.buffer, page.byteOffset, page.length);
  const rows: Row[] = [];
  let end = 0;
  const nextCell = (): Packed => {
    const type = String.fromCharCode(bytes[end] ?? 0);
    const start = end + cellHeadBytes;
    end = start > bytes.length ? start : start + bytes.readUInt32LE(end + 1);
    if (end > bytes.length) throw new Malformed('a row is cut off');
    if (type === 'l' || type === 'w') return bytes.toString(type === 'w' ? 'utf16le' : 'latin1', start, end);
    if (type === 'b') return new Uint8Array(bytes.subarray(start, end));
    if (type === 'n' && end - start === numberBytes) return bytes.readDoubleLE(start);
    throw new Malformed('a row has an unknown type');
  };
  while (end < bytes.length) {
    const key = nextCell();
    if (typeof key !== 'string') throw new Malformed('the key of a row is no string');
    rows.push([key, nextCell()]);
  }
  return rows;
}

/** A tablet or a volume. */
export interface RowSource {
  rows(range: KeyRange, most: number): Promise<Page<Row>>;
}

/** All pages of a range, upwards. */
export async function* pagesOf(source: RowSource, range: KeyRange = { from: '' }): AsyncIterable<readonly Row[]> {
  for (let { from } = range; ;) {
    const { items, isLast } = await source.rows({ ...range, from }, rowsMax);
    yield items;
    if (isLast) return;
    from = `${(items.at(-1) as Row)[0]}\0`;
  }
}

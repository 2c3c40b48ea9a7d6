/** Cuts the text of a CSV file into records, with the lines on which they begin. It holds one piece of text at a time. */
import { CsvError, parse } from 'csv-parse';
import { breaksIn } from '../../lib/user-text.js';
import type { Cell } from './csv-cells.js';
import type { Layout } from './row-layout.js';
import { faultAt, rowLengthMax } from './rows.js';

/** The cells of one row, or of the header. */
export interface CsvRecord {
  readonly line: number;
  readonly cells: readonly Cell[];
}

const quoting = 'put the whole cell in quotes, and write each quote in it twice';

/** The records in these pieces of text. `columnAt` names a column in errors. Throws `LineFault`. */
export async function* recordsOf(
  pieces: AsyncIterable<string>,
  file: string,
  layout: Layout,
  columnAt: (at: number) => string | number,
): AsyncGenerator<CsvRecord> {
  // a stream that fails drops what it has not handed out, but the records before a fault may have an earlier fault
  const records: CsvRecord[] = [];
  let cells: Cell[] = [];
  let line = 1;
  const parser = parse({
    delimiter: layout.separator,
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
    ltrim: layout.isSpaced,
    cast: (text, { quoting: isQuoted }) => cells.push({ text, isQuoted }),
    on_record: () => {
      records.push({ line, cells });
      // the parser counts CRLF in a cell as two lines
      line += cells.reduce((lines, cell) => lines + (cell.isQuoted ? breaksIn(cell.text) : 0), 1);
      cells = [];
      return null;
    },
  });
  // the callbacks of `write` and `end` get the error too
  parser.on('error', () => undefined);
  const faultInCell = (why: string): Error => faultAt(file, { line }, `${why}: ${quoting}`, columnAt(cells.length));

  /** Parses a piece, or without one the rest. */
  async function* feed(piece?: string): AsyncGenerator<CsvRecord> {
    const error = await new Promise<Error | null | undefined>((resolve) =>
      piece === undefined ? parser.end(resolve) : parser.write(piece, resolve),
    );
    yield* records.splice(0);
    if (!error) return;
    if (!(error instanceof CsvError)) throw error;
    throw faultInCell(
      error.code === 'CSV_QUOTE_NOT_CLOSED'
        ? 'its quote is never closed, so the file may be cut off'
        : 'it has a quote that neither begins nor ends the cell',
    );
  }

  let rowLength = 0;
  for await (const piece of pieces) {
    const before = line;
    yield* feed(piece);
    rowLength = line === before ? rowLength + piece.length : 0;
    if (rowLength > rowLengthMax)
      throw faultInCell(`the row has more than ${rowLengthMax} characters, so a quote may never be closed`);
  }
  yield* feed();
}

/** Cuts the text of a CSV file into records, with the lines on which they begin. It holds one piece of text at a time. */
import { CsvError, parse, type Parser } from 'csv-parse';
import { breaksIn } from '../../../lib/user-text.js';
import type { Cell } from './csv-cells.js';
import type { Layout } from './row-layout.js';
import { faultAt, rowLengthMax } from './rows.js';

/** The cells of one row, or of the header. */
export interface CsvRecord {
  readonly line: number;
  readonly cells: readonly Cell[];
}

/** What a stream gives the callback of a write. */
type Failure = Error | null | undefined;

const quoting = 'put the whole cell in quotes, and write each quote in it twice';

/** The records in these pieces of text. `columnAt` names a column in errors. Throws `LineFault`. */
export async function* recordsOf(
  pieces: AsyncIterable<string>,
  file: string,
  layout: Layout,
  columnAt: (at: number) => string | number,
): AsyncGenerator<CsvRecord> {
  const cutter = new RecordCutter(file, layout, columnAt);
  for await (const piece of pieces) yield* cutter.take(piece);
  yield* cutter.end();
}

/**
 * Feeds the parser, and collects its records through its callbacks. Reading it as a stream would not do: a stream that fails
 * drops what it has not handed out, but the records before a fault may have an earlier fault.
 */
class RecordCutter {
  readonly #parser: Parser;
  /** Those that are complete, and not handed out yet. */
  readonly #records: CsvRecord[] = [];
  /** The record that is being read. Its length counts only whole pieces. */
  #open = { line: 1, cells: [] as Cell[], length: 0 };

  constructor(
    private readonly file: string,
    layout: Layout,
    private readonly columnAt: (at: number) => string | number,
  ) {
    this.#parser = parse({
      delimiter: layout.separator,
      record_delimiter: ['\r\n', '\n', '\r'],
      relax_column_count: true,
      ltrim: layout.isSpaced,
      cast: (text, { quoting: isQuoted }) => this.#open.cells.push({ text, isQuoted }),
      on_record: () => this.#endRecord(),
    });
    // the callbacks of `write` and `end` get the error too
    this.#parser.on('error', () => undefined);
  }

  /** The records that this piece completes. */
  async *take(piece: string): AsyncGenerator<CsvRecord> {
    this.#open.length += piece.length;
    yield* this.#handOut(await new Promise<Failure>((resolve) => this.#parser.write(piece, resolve)));
    if (this.#open.length > rowLengthMax)
      throw this.#faultInCell(`the row has more than ${rowLengthMax} characters, so a quote may never be closed`);
  }

  /** The last record, which needs no line break. */
  async *end(): AsyncGenerator<CsvRecord> {
    yield* this.#handOut(await new Promise<Failure>((resolve) => this.#parser.end(resolve)));
  }

  /** Returns null, so that the parser keeps nothing. */
  #endRecord(): null {
    const { line, cells } = this.#open;
    this.#records.push({ line, cells });
    // the parser's own count takes CRLF in a cell for two lines
    const breaks = cells.reduce((sum, { text, isQuoted }) => sum + (isQuoted ? breaksIn(text) : 0), 0);
    this.#open = { line: line + breaks + 1, cells: [], length: 0 };
    return null;
  }

  /** Yields the complete records, and then throws the parser's error, if it has one. */
  *#handOut(error: Failure): Generator<CsvRecord> {
    yield* this.#records.splice(0);
    if (!error) return;
    if (!(error instanceof CsvError)) throw error;
    if (error.code === 'CSV_QUOTE_NOT_CLOSED')
      throw this.#faultInCell('its quote is never closed, so the file may be cut off');
    throw this.#faultInCell('it has a quote that neither begins nor ends the cell');
  }

  #faultInCell(why: string): Error {
    const { line, cells } = this.#open;
    return faultAt(this.file, { line }, `${why}: ${quoting}`, this.columnAt(cells.length));
  }
}

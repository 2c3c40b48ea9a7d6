/** Cuts the text of a CSV file into records, with the lines on which they begin. It holds one piece of text at a time. */
import { CsvError, parse } from 'csv-parse/sync';
import type { Cell } from './csv-cells.js';
import { type Layout, separatorLine } from './row-layout.js';
import { faultAt, rowLengthMax } from './rows.js';
import { breaksIn } from './text-pieces.js';

/** The cells of one row, or of the header. */
export interface CsvRecord {
  readonly line: number;
  readonly cells: readonly Cell[];
}

const quoting = 'put the whole cell in quotes, and write each quote in it twice';

/** For one file. Its methods throw `LineFault`. */
export class CsvRecords {
  /** The text since the last end of a record. */
  #held = '';
  #isQuoting = false;
  #hasBegun = false;
  #line = 1;

  /** `columnAt` names a column in errors. */
  constructor(
    private readonly file: string,
    private readonly layout: Layout,
    private readonly columnAt: (at: number) => string | number,
  ) {}

  /** The records that this text completes. A line break ends one if an even number of quotes stands before it. */
  *take(text: string): Iterable<CsvRecord> {
    let end = 0;
    for (let at = 0; at < text.length; at++) {
      if (text[at] === '"') this.#isQuoting = !this.#isQuoting;
      else if (!this.#isQuoting && (text[at] === '\n' || text[at] === '\r')) end = at + 1;
    }
    if (end > 0) yield* this.#parse(this.#held + text.slice(0, end));
    this.#held = end > 0 ? text.slice(end) : this.#held + text;
    if (this.#held.length <= rowLengthMax) return;
    if (this.#isQuoting) yield* this.end();
    throw faultAt(this.file, { line: this.#line }, `the row has more than ${rowLengthMax} characters`);
  }

  /** The last record needs no line break. */
  end(): Iterable<CsvRecord> {
    return this.#parse(this.#held);
  }

  /** Gives the records before a fault too, so that an earlier fault comes first. */
  *#parse(text: string): Iterable<CsvRecord> {
    const records: CsvRecord[] = [];
    let cells: Cell[] = [];
    let fault: CsvError | undefined;
    const table = this.#hasBegun ? text : text.replace(/\S[^]*/, (rest) => rest.replace(separatorLine, ''));
    this.#hasBegun ||= /\S/.test(text);
    try {
      parse(table, {
        delimiter: this.layout.separator,
        record_delimiter: ['\r\n', '\n', '\r'],
        relax_column_count: true,
        ltrim: this.layout.isSpaced,
        cast: (cell, { quoting: isQuoted }) => cells.push({ text: cell, isQuoted }),
        on_record: () => {
          records.push({ line: this.#line, cells });
          // the parser counts CRLF in a cell as two lines
          this.#line += cells.reduce((lines, cell) => lines + (cell.isQuoted ? breaksIn(cell.text) : 0), 1);
          cells = [];
          return null;
        },
      });
    } catch (error) {
      if (!(error instanceof CsvError)) throw error;
      fault = error;
    }
    yield* records;
    if (!fault) return;
    const why =
      fault.code === 'CSV_QUOTE_NOT_CLOSED'
        ? 'its quote is never closed, so the file may be cut off'
        : 'it has a quote that neither begins nor ends the cell';
    throw faultAt(this.file, { line: this.#line }, `${why}: ${quoting}`, this.columnAt(cells.length));
  }
}

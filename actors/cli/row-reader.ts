/** Reads the plain rows in the bytes of a file. It loads the CSV parser, which no other command needs. */
import { CsvRows } from './csv-rows.js';
import { JsonRows } from './json-rows.js';
import type { Layout, RowFlags } from './row-layout.js';
import type { Doubt, Row, RowCutter } from './rows.js';
import { LineFault } from './text-lines.js';
import { PieceReader } from './text-pieces.js';

/** For one file. It throws {@link LineFault}. */
export class RowReader {
  readonly #pieces: PieceReader;
  readonly #cutter: RowCutter;

  constructor(file: string, layout: Layout, flags: RowFlags, doubt?: Doubt) {
    const isJson = layout.format === 'json' || layout.format === 'array';
    if (isJson && flags.keyColumn === undefined)
      throw new LineFault(file, 1, 'it is a JSON array: name the field that has the keys with --key-column NAME');
    const isSavedAgain = layout.format === 'export' && !layout.isUntouched;
    if (layout.format !== 'csv' && (flags.null ?? (isSavedAgain ? undefined : flags.decimal)) !== undefined)
      throw new LineFault(file, 1, 'its values have their types already: leave out --decimal and --null');
    this.#pieces = new PieceReader(file, layout.encoding);
    this.#cutter = isJson ? new JsonRows(file, flags) : new CsvRows(file, flags, layout, doubt);
  }

  /** The rows that these bytes complete. Without bytes, the file has ended. */
  *take(bytes?: Uint8Array): Iterable<Row> {
    yield* this.#cutter.take(this.#pieces.take(bytes));
    if (!bytes) yield* this.#cutter.end();
  }
}

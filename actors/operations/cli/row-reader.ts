/** Reads the plain rows in the bytes of a file. It loads the CSV parser, which no other command needs. */
import { LineFault } from '../../../lib/user-text.js';
import { CsvRows } from './csv-rows.js';
import { JsonRows } from './json-rows.js';
import type { Layout, RowFlags } from './row-layout.js';
import type { Doubt, Row } from './rows.js';
import { type Chunks, piecesOf } from './text-lines.js';

/** The rows of one file. Throws {@link LineFault}. */
export function rowsOf(
  chunks: Chunks,
  file: string,
  layout: Layout,
  flags: RowFlags,
  doubt?: Doubt,
): AsyncIterable<Row> {
  const isJson = layout.format === 'json' || layout.format === 'array';
  if (isJson && flags.keyColumn === undefined)
    throw new LineFault(file, 1, 'it is a JSON array: name the field that has the keys with --key-column NAME');
  const isSavedAgain = layout.format === 'export' && !layout.isUntouched;
  if (layout.format !== 'csv' && (flags.null ?? (isSavedAgain ? undefined : flags.decimal)) !== undefined)
    throw new LineFault(file, 1, 'its values have their types already: leave out --decimal and --null');
  const reader = isJson ? new JsonRows(file, flags) : new CsvRows(file, flags, layout, doubt);
  return reader.read(piecesOf(chunks, file));
}

/** The tables in which a replicated actor describes its state to people. */

/**
 * A table that the prop `summary` returns. The library shows 4 tables of a group at most, each with 8 columns, 20 rows
 * and 80 characters in a cell.
 *
 * @example
 * ```ts
 * const summary = (state: Stock): SummaryTable[] => [
 *   { title: 'In stock', columns: ['article', 'left'], rows: Object.entries(state) },
 * ];
 * spawnReplicated(system, apply, 'stock', { initialState: {}, summary });
 * ```
 */
export interface SummaryTable {
  readonly title: string;
  readonly columns: readonly string[];
  /** The most important rows first. The library reads only as many as it shows, so a generator saves work. */
  readonly rows: Iterable<readonly (string | number)[]>;
  /** The number of all rows. Default: the length of `rows` if that is an array, or else the number of rows shown. */
  readonly total?: number | undefined;
}

/**
 * A {@link SummaryTable} that the library has cut to size.
 *
 * @example
 * ```ts
 * const print = ({ title, rows, total }: ShownTable) => console.log(`${title}: ${rows.length} of ${total}`, rows);
 * explain(stock).summary?.forEach(print);
 * ```
 */
export interface ShownTable extends SummaryTable {
  readonly rows: readonly (readonly (string | number)[])[];
  readonly total: number;
}

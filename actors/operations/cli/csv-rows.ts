/** Reads plain rows from CSV. The first record that is not empty names the columns. */
import type { LineFault } from '../../../lib/user-text.js';
import type { PlainField } from '../../groups/admin/object-records.js';
import { checkedKey } from '../../sharding/keys.js';
import { type Cell, exportedMeaningOf, meaningOf } from './csv-cells.js';
import { type CsvRecord, recordsOf } from './csv-records.js';
import { textIn } from './csv.js';
import { excerpt } from './entry-lines.js';
import { counted } from './output.js';
import type { Layout, RowFlags } from './row-layout.js';
import { type Doubt, faultAt, keyIn, listed, readAt, rounded, type Row } from './rows.js';

const isBlank = ({ text }: Cell): boolean => text.trim() === '';

/** For one file. */
export class CsvRows {
  #heads: readonly string[] | undefined;

  constructor(
    private readonly file: string,
    private readonly flags: RowFlags,
    private readonly layout: Layout,
    private readonly doubt?: Doubt,
  ) {}

  /** The rows in these pieces of text. Throws `LineFault`. */
  async *read(pieces: AsyncIterable<string>): AsyncIterable<Row> {
    let isSeparatorNext = this.layout.hasSeparatorLine;
    for await (const record of recordsOf(pieces, this.file, this.layout, (at) => this.#heads?.[at] || at + 1)) {
      if (record.cells.every(isBlank)) continue;
      if (isSeparatorNext) isSeparatorNext = false;
      else if (!this.#heads) this.#heads = this.#headsIn(record);
      else {
        this.#checkCells(record, this.#heads);
        this.#checkTexts(record, this.#heads);
        yield this.layout.format === 'export' ? this.#exportedRow(record, this.#heads) : this.#row(record, this.#heads);
      }
    }
  }

  #headsIn(record: CsvRecord): string[] {
    const { file, flags, layout } = this;
    const isExport = layout.format === 'export';
    const heads = record.cells.map(({ text }) => (isExport ? textIn(text, layout.separator) : text.trim()));
    const { keyColumn = isExport ? 'key' : undefined } = flags;
    if (keyColumn === undefined && heads.slice(0, 3).join() === 'key,row,version')
      throw faultAt(file, record, 'these are the rows of a collection: export and import them as JSON Lines');
    if (keyColumn === undefined) {
      const why = `it looks like CSV with the columns ${listed(heads)}: name that of the keys with --key-column NAME`;
      throw faultAt(file, record, why);
    }
    if (!heads.includes(keyColumn)) {
      const remedy = 'give one of them to --key-column, or make the first line name the columns';
      throw faultAt(file, record, `there is no column ${excerpt(keyColumn)}, but ${listed(heads)}: ${remedy}`);
    }
    // the layout is only a guess from the header's first characters
    if (isExport && !heads.includes('version') && !flags.skipColumn?.includes('version'))
      throw faultAt(file, record, `there is no column "version", but ${listed(heads)}: ${this.#remedyOfVersion()}`);
    const seen = new Set<string>();
    for (const [at, head] of heads.entries()) {
      if (seen.has(head))
        throw faultAt(file, record, `column ${heads.indexOf(head) + 1} is ${excerpt(head)} too: rename one`, at + 1);
      if (head === keyColumn || (head !== '' && !flags.skipColumn?.includes(head))) seen.add(head);
    }
    return heads;
  }

  /** The way on for a file that looks like an export, but lacks its versions. */
  #remedyOfVersion(): string {
    if (this.layout.isUntouched) return 'mend it, or give --skip-column version';
    return 'if these are plain rows, give --key-column key';
  }

  /** Spreadsheets add empty cells without a head. */
  #checkCells(record: CsvRecord, heads: readonly string[]): void {
    const { file, flags, layout } = this;
    const { cells } = record;
    const sizes = `the row has ${counted(cells.length, 'cell')}, and the header has ${heads.length}`;
    const lacking = heads.findIndex((head, at) => at >= cells.length && (head !== '' || head === flags.keyColumn));
    if (lacking >= 0)
      throw faultAt(
        file,
        record,
        `${sizes}: add the others, even if they are empty, or delete the row`,
        heads[lacking],
      );
    const extra = cells.findIndex((cell, at) => at >= heads.length && !isBlank(cell));
    if (extra >= 0)
      throw faultAt(file, record, `${sizes}: put a cell in quotes if it has ${excerpt(layout.separator)}`, extra + 1);
    const nameless = cells.findIndex((cell, at) => heads[at] === '' && !isBlank(cell));
    if (nameless >= 0 && flags.keyColumn !== '' && !flags.skipColumn?.includes(''))
      throw faultAt(file, record, `it has no name: write one in the header, or give --skip-column ""`, nameless + 1);
    if (heads.length > 1 && heads.every((head, at) => head === cells[at]?.text.trim()))
      throw faultAt(file, record, 'the header comes again, as in files that were joined: delete this line');
  }

  /** Databases dump text with tabs, backslash escapes and `\N`, in which a quote is an ordinary character. */
  #checkTexts({ line, cells }: CsvRecord, heads: readonly string[]): void {
    const { file, flags, layout } = this;
    const remark = (why: string, fits: (cell: Cell) => boolean): LineFault | undefined => {
      const head = heads.find(
        (name, at) => name !== '' && fits(cells[at] as Cell) && !flags.skipColumn?.includes(name),
      );
      return head === undefined ? undefined : faultAt(file, { line }, why, head);
    };
    const short = remark(
      'a spreadsheet may have rounded it: format the column as text, and fill it again',
      ({ text }) => rounded.test(text),
    );
    if (short) this.doubt?.('rounded', short);
    if (layout.separator !== '\t' || layout.format !== 'csv') return;
    const isDump = flags.null === '\\N';
    const why =
      "import does not read the escapes and quotes of a database's text format: write CSV with commas, as COPY does with FORMAT csv";
    const escape = remark(why, ({ text, isQuoted }) => (isDump && isQuoted) || /\\(?:[\\0bfnrtvZ]|$)/.test(text));
    if (escape && isDump) throw escape;
    if (escape) this.doubt?.('escape', escape);
  }

  #row({ line, cells }: CsvRecord, heads: readonly string[]): Row {
    const { file, flags, layout } = this;
    const { text, isQuoted } = cells[heads.indexOf(flags.keyColumn ?? '')] as Cell;
    const key = readAt(file, { line }, flags.keyColumn, () => keyIn(!isQuoted && text === flags.null ? null : text));
    const fields = heads.flatMap((name, at): PlainField[] =>
      name === '' || flags.skipColumn?.includes(name)
        ? []
        : [{ name, isKey: name === flags.keyColumn, ...meaningOf(cells[at] as Cell, layout, flags) }],
    );
    return { line, key, origin: 'csv', fields };
  }

  /** The column `state` has a state without fields. `state.` marks a field that is named like a fixed column. */
  #exportedRow({ line, cells }: CsvRecord, heads: readonly string[]): Row {
    const { file, flags, layout } = this;
    const { keyColumn = 'key', skipColumn = [] } = flags;
    const textAt = (head: string): string => textIn((cells[heads.indexOf(head)] as Cell).text, layout.separator);
    const version = skipColumn.includes('version') ? undefined : textAt('version');
    if (version !== undefined && !/^\d{1,15}$/.test(version))
      throw faultAt(
        file,
        { line },
        `${excerpt(version)} is no version of export: ${this.#remedyOfVersion()}`,
        'version',
      );
    const keyOf = layout.isUntouched && keyColumn === 'key' ? checkedKey : keyIn;
    const key = readAt(file, { line }, keyColumn, () => keyOf(textAt(keyColumn)));
    const all = heads.flatMap((head, at): PlainField[] => {
      if (['', 'version', ...skipColumn].includes(head) || (at === 0 && keyColumn === 'key')) return [];
      const name = head === 'state' ? undefined : head.replace(/^state\./, '');
      return [{ name, isKey: head === keyColumn, ...exportedMeaningOf(cells[at] as Cell, layout, flags) }];
    });
    const whole = all.find(({ name, isEmpty }) => name === undefined && (!isEmpty || all.length === 1));
    const fields = whole ? [whole] : all.filter(({ name }) => name !== undefined);
    return { line, key, ...(version && { version: Number(version) }), origin: 'export', fields };
  }
}

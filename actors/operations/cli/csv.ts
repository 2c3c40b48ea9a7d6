/** Writes values as a table for spreadsheets, in the CSV of RFC 4180. No text becomes a formula, a number or a date there. */
import { jsonOf } from '../../groups/admin/json.js';
import { excerpt } from './entry-lines.js';
import { isPlain } from './object-lines.js';
import { counted } from './output.js';
import { Spool } from './spool.js';

/** Spreadsheets take no more. */
const columnsMax = 16_384;
const spoolBytesMax = 8 * 1024 * 1024;
/** Spreadsheets keep 15 digits. */
const digitsMax = 15;
const exactMax = 10n ** BigInt(digitsMax);
/** Excel takes no number outside this range, no longer cell, and no more rows. */
const [magnitudeMin, magnitudeMax] = [2.2251e-308, 9.99999999999999e307];
const cellLengthMax = 32_767;
const rowsMax = 1_048_576;

const months =
  'j[aä]n|ene|gen|f[eé][bv]|m[aä]r|mr[tz]|a[bpv]r|m[ae][giy]|ju[iln]|giu|lug|a[gou][goû]|se[pt]|o[cktu]t|nov|d[eéi][cz]';
/** What spreadsheets convert although it begins with a letter: truth values, dates such as MAR1, and amounts. */
const converted = [
  /^(?:true|false|wahr|falsch|vrai|faux|verdadei?ro|vero|falso|(?:on)?waar)\s*$/i,
  new RegExp(
    `^(?:(?:mon|tue|wed|thu|fri|sat|sun)\\p{L}{0,6}[ ,]+)?(?:${months})\\p{L}{0,7}[ .,/-]*\\d[\\d\\s.,/:apm-]*$`,
    'iu',
  ),
  /^(?:[A-Z]{3}|[A-Z]{1,2}\$|R|kr\.?|Fr\.?) ?-?\d[\d\s.,']*$/,
];

/** A comma goes with a decimal point, and a semicolon with a decimal comma. */
export type Separator = ',' | ';';

/**
 * A spreadsheet that expects another separator misses the quotes. It begins a cell behind its own separator or a line
 * break. These find the start of a formula there, with the apostrophes that it already has. LibreOffice skips NUL.
 */
const innerFormulas = {
  ',': /([;\t\r\n][ "\0]*)('*[=+@＝＋－＠-])/g,
  ';': /([,\t\r\n][ "\0]*)('*[=+@＝＋－＠-])/g,
};
/** A string in JSON, with the comma before it. */
const jsonStrings = /,?"[^"\\]*(?:\\.[^"\\]*)*"/g;

function quoted(text: string): string {
  return `"${text.replaceAll('"', '""')}"`;
}

/** Quotes alone keep nothing from being converted. A program gets the text back by dropping the added apostrophes. */
function textCell(text: string, separator: Separator): string {
  const isSafe = /^(?:\p{L}|$)/u.test(text) && !converted.some((form) => form.test(text));
  return quoted((isSafe ? text : `'${text}`).replace(innerFormulas[separator], "$1'$2"));
}

/** The text of such a cell, without the apostrophes that were added. */
export function textIn(cell: string, separator: string): string {
  const unmarked = (_: string, before: string, start: string): string => before + start.replace(/^'/, '');
  return cell.replace(innerFormulas[separator === ';' ? ';' : ','], unmarked).replace(/^'/, '');
}

/** JSON has escapes, so its value stays the same. */
function jsonCell(value: unknown, separator: Separator): string {
  const escape = (_: string, before: string, start: string): string =>
    `${before}\\u${start.charCodeAt(0).toString(16).padStart(4, '0')}${start.slice(1)}`;
  return quoted(jsonOf(value).replace(jsonStrings, (text) => text.replace(innerFormulas[separator], escape)));
}

/** A number never has quotes, even with an apostrophe. So `import` can tell it from text. */
function cellOf(value: unknown, separator: Separator): string {
  if (value === undefined || value === null) return '';
  if (typeof value === 'string') return textCell(value, separator);
  if (typeof value === 'boolean') return String(value);
  if (typeof value === 'bigint') return -exactMax < value && value < exactMax ? String(value) : `'${value}`;
  if (value instanceof Date && value.toJSON()) return quoted(value.toJSON());
  if (typeof value !== 'number') return jsonCell(value, separator);
  const text = separator === ';' ? String(value).replace('.', ',') : String(value);
  return isKept(value) ? text : `'${text}`;
}

/** False for a number that a spreadsheet would round, or not take at all. */
function isKept(number: number): boolean {
  const size = Math.abs(number);
  return size === 0 || (size >= magnitudeMin && size <= magnitudeMax && Number(size.toPrecision(digitsMax)) === size);
}

function isCut(cell: string): boolean {
  return cell.length > cellLengthMax && cell.slice(1, -1).replaceAll('""', '"').length > cellLengthMax;
}

/** One row: the cells of the fixed columns, and a value whose fields get the others. */
export type TableRow = readonly [fixed: readonly unknown[], value: unknown];

/** The names of the fixed columns, and that of a value without fields. */
export interface Heads {
  readonly fixed: readonly string[];
  readonly value: string;
}

/** The cells of a value by their heads. A field never takes the head of another column. */
function cellsIn(value: unknown, heads: Heads): [string, unknown][] {
  if (!isPlain(value)) return [[heads.value, value]];
  const isTaken = (name: string): boolean => heads.fixed.includes(name) || `${name}.`.startsWith(`${heads.value}.`);
  return Object.entries(value).map(([name, cell]) => [isTaken(name) ? `${heads.value}.${name}` : name, cell]);
}

/** The text of a table. The last row may add a column, so all wait in a spool. `warn` hears what a spreadsheet would lose. */
export async function* csvOf(
  pages: AsyncIterable<readonly TableRow[]>,
  heads: Heads,
  separator: Separator,
  warn: (text: string) => void = () => undefined,
): AsyncIterable<string> {
  const tally = { rows: 1, cut: 0, firstCut: '' };
  const columns = new Map(heads.fixed.map((head, at) => [head, at]));
  const lineOf = ([fixed, value]: TableRow): [text: string, width: number] => {
    const cells = fixed.map((cell) => cellOf(cell, separator));
    for (const [head, cell] of cellsIn(value, heads)) {
      if (!columns.has(head) && columns.set(head, columns.size).size > columnsMax)
        throw new Error(`the fields need more than ${columnsMax} columns, which no spreadsheet has: export JSON Lines`);
      const text = (cells[columns.get(head) as number] = cellOf(cell, separator));
      if (isCut(text) && tally.cut++ === 0) tally.firstCut = `${excerpt(head)} of ${excerpt(fixed[0])}`;
    }
    tally.rows += 1;
    return [cells.join(separator), cells.length];
  };
  const spool = new Spool(spoolBytesMax);
  try {
    for await (const rows of pages) await spool.add(Buffer.from(JSON.stringify(rows.map(lineOf))));
    const remedy = 'the file is whole, so do not save it from there; or export JSON Lines';
    const others = tally.cut > 1 ? ` and ${counted(tally.cut - 1, 'other')}` : '';
    if (tally.cut > 0)
      warn(`a spreadsheet may cut the cell ${tally.firstCut}${others} after 32,767 characters: ${remedy}`);
    if (tally.rows > rowsMax) warn(`a spreadsheet shows only 1,048,576 of the ${tally.rows} rows: ${remedy}`);
    // without the byte order mark, Excel does not take the file for UTF-8
    yield `\ufeff${Array.from(columns.keys(), (head) => textCell(head, separator)).join(separator)}\r\n`;
    for await (const block of spool) {
      const lines = JSON.parse(new TextDecoder().decode(block)) as ReturnType<typeof lineOf>[];
      yield lines.map(([text, width]) => `${text}${separator.repeat(columns.size - width)}\r\n`).join('');
    }
  } finally {
    await spool.close();
  }
}

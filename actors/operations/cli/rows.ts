/** What the readers of plain rows share: a row, its key, and the words of a fault. */
import { LineFault } from '../../../lib/user-text.js';
import type { PlainField, PlainRow } from '../../groups/admin/object-records.js';
import { NoValue } from '../json-reading.js';
import { checkedKey } from '../../sharding/keys.js';
import { InvalidOption } from '../../groups/errors/errors.js';
import { excerpt } from './entry-lines.js';

/** A reader holds no more of one row. So a quote or a bracket that is never closed does not fill the memory. */
export const rowLengthMax = 64 * 1024 * 1024;

/** How a spreadsheet writes a long number, such as an EAN. */
export const rounded = /^-?\d(?:[.,]\d+)?E\+\d\d$/;

/** Where a row begins. `item` counts the rows, and is given if the line has several. */
export interface Place {
  readonly line: number;
  readonly item?: number | undefined;
}

/** A row of a file. */
export interface Row extends Place, Omit<PlainRow, 'fields'> {
  readonly fields: readonly PlainField[];
}

/** Hears of a cell that may not be what it seems. */
export type Doubt = (kind: 'rounded' | 'escape', remark: LineFault) => void;

/** A fault in a row. `column` is a name, or counts from 1. */
export function faultAt(file: string, { line, item }: Place, why: string, column?: string | number): LineFault {
  const within = [item !== undefined && `row ${item}`, column !== undefined && `column ${excerpt(column)}`];
  return new LineFault(file, line, [within.filter(Boolean).join(', '), why].filter(Boolean).join(': '));
}

/** Runs `read`, and gives its {@link NoValue} a place. */
export function readAt<T>(file: string, place: Place, column: string | undefined, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof NoValue || error instanceof InvalidOption
      ? faultAt(file, place, error.message, column)
      : error;
  }
}

/** Some names, as an error lists them. */
export function listed(names: readonly string[]): string {
  return names.slice(0, 20).map(excerpt).join(', ') + (names.length > 20 ? ', …' : '') || 'none';
}

/** The key for a value of the key's column. Throws {@link NoValue} or `InvalidOption`. */
export function keyIn(value: unknown): string {
  if (typeof value === 'bigint' || Number.isSafeInteger(value)) return String(value);
  if (value === null || (typeof value === 'string' && value.trim() === ''))
    throw new NoValue('the key is empty: give the row a key, or delete it');
  if (typeof value !== 'string') throw new NoValue(`the key is ${excerpt(value)}: it has to be text or a whole number`);
  if (rounded.test(value))
    throw new NoValue(`a spreadsheet has rounded the key to ${value}: format the column as text, and fill it again`);
  return checkedKey(value);
}

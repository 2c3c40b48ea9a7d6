/** Users' values as the columns of a table: one for each field. */
import type { ShownValue } from '../data.js';
import { el } from './dom.js';
import { labelOf, textOf } from './spelling.js';

/** Values with more fields between them are no records, and stay in one column. */
const columnsMax = 40;
/** Text that needs quotes and escapes. Unlike a key, it may have the joiners of emoji and of some scripts. */
const unplain = /^$|^["\s]|\s$|[\p{Cc}\p{Bidi_Control}]/u;

/** The heads of some columns, and the cells of each row below them. */
export interface Columns {
  readonly heads: readonly HTMLElement[];
  readonly cells: readonly (readonly HTMLElement[])[];
}

/** The head of a column. */
export function head(text: string, isNumber = false): HTMLElement {
  return el('th', { scope: 'col', class: isNumber && 'number' }, text);
}

/** The columns of these values. If they have no fields, there is one with the head `whole`. */
export function columnsOf(values: readonly ShownValue[], whole: string): Columns {
  const names = [...new Set(values.flatMap(({ fields = [] }) => fields.map(([name]) => name)))];
  if (names.length === 0 || names.length > columnsMax) {
    const isNumber = values.length > 0 && values.every(({ json }) => isNumeric(json));
    return { heads: [head(whole, isNumber)], cells: values.map((value) => [wholeCell(value, 1, isNumber)]) };
  }
  const records = values.map(({ fields }) => fields && new Map(fields));
  const areNumbers = names.map((name) => {
    const all = records.flatMap((record) => record?.get(name) ?? []).filter((json) => json !== 'null');
    return all.length > 0 && all.every(isNumeric);
  });
  const cells = values.map((value, row) => {
    const record = records[row];
    if (!record) return [wholeCell(value, names.length, false)];
    return names.map((name, i) => cellOf(record.get(name) ?? '', areNumbers[i] === true));
  });
  return { heads: names.map((name, i) => head(labelOf(name), areNumbers[i])), cells };
}

function isNumeric(json: string): boolean {
  return /^-?\d/.test(json);
}

function wholeCell(value: ShownValue, colspan: number, isNumber: boolean): HTMLElement {
  const cell = value.isCut ? el('td', { class: 'json' }, textOf(value)) : cellOf(value.json, isNumber);
  cell.setAttribute('colspan', String(colspan));
  return cell;
}

/** A string loses its quotes, unless it could be mistaken for another. All else stays JSON, in its own font. */
function cellOf(json: string, isNumber: boolean): HTMLElement {
  if (json.startsWith('"')) {
    const text = JSON.parse(json) as string;
    return el('td', {}, unplain.test(text) ? labelOf(text, Infinity) : text);
  }
  const [, date] = /^\{"\$Date":"([^"]+)"\}$/.exec(json) ?? [];
  const text = json === '{"$undefined":true}' ? 'undefined' : (date ?? json);
  return el('td', { class: isNumber ? 'json number' : 'json' }, text);
}

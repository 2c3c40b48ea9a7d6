/** What the user can do about a field of a plain row that the schema refuses. */
import type { PlainField, PlainRow } from '../../groups/admin/object-records.js';
import { truthIn } from './import-coercion.js';

/** For a text that databases and spreadsheets write in place of a value. */
export function nullRemedy(value: unknown): string | undefined {
  if (typeof value !== 'string' || !/^(?:NULL|null|\\N|NA|#N\/A)$/.test(value)) return undefined;
  return `if it stands for no value, give --null '${value}'`;
}

/** For a text such as 1,234. */
export function ambiguity({ readings, mark }: PlainField): string {
  const text = readings.at(-1) as string;
  if (mark === 'other') return `${text} has another decimal mark than --decimal says: mend the cell, or the flag`;
  return `the decimal mark of ${text} is not clear: give --decimal point or --decimal comma, as the file has it`;
}

/** `takes` tells whether the schema would take another value for the field. */
export function remedyOf(field: PlainField, origin: PlainRow['origin'], takes: (value: unknown) => boolean): string {
  const [text] = field.readings;
  const general = 'mend the value, or the schema';
  if (field.isEmpty)
    return 'the cell is empty, and the schema needs a value: fill it, or make the field optional, nullable or give it a default';
  if (text === null) return 'give a value, leave the field out, or make it nullable in the schema';
  if (typeof text !== 'string' || origin === 'export') return general;
  const kind = takes('1') ? undefined : samplesFor(text, field.numeral).find(([, sample]) => takes(sample))?.[0];
  const cause = origin === 'csv' ? 'CSV has only text, so' : 'to take text,';
  if (field.numeral === null && takes('1')) return ambiguity(field);
  if (kind !== undefined) return `${cause} the schema has to coerce it, as z.coerce.${kind}() does`;
  return (origin === 'csv' ? nullRemedy(text) : undefined) ?? general;
}

/** A value of each kind that the text looks like. */
function samplesFor(text: string, numeral: PlainField['numeral']): [kind: string, sample: unknown][] {
  const number = numeral === null ? 1 : Number(numeral ?? text);
  const samples: [string, unknown][] = [
    ['number', Number.isNaN(number) ? undefined : number],
    ['bigint', /^-?\d+$/.test(text) ? BigInt(text) : undefined],
    ['boolean', truthIn(text)],
    ['date', /^\d{4}-\d\d-\d\d/.test(text) ? new Date(text) : undefined],
  ];
  return samples.filter(([, sample]) => sample !== undefined);
}

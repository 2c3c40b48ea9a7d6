/** What a cell of CSV may mean. The node takes the first of these readings that fits the type. */
import type { PlainField } from '../../groups/admin/object-records.js';
import { jsonIn, NoValue, timeIn, valueIn } from '../json-reading.js';
import { textIn } from './csv.js';
import type { Layout, RowFlags } from './row-layout.js';

/** A cell without its quotes. */
export interface Cell {
  readonly text: string;
  readonly isQuoted: boolean;
}

type Meaning = Omit<PlainField, 'name' | 'isKey'>;

/** Numbers with each decimal mark, and perhaps with groups of thousands. */
const notations = {
  point: /^[+-]?(?:\d*|[1-9]\d{0,2}(?:[,'’ \u00a0\u202f]\d{3})+)(?:\.\d+)?(?:e[+-]?\d+)?$/i,
  comma: /^[+-]?(?:\d*|[1-9]\d{0,2}(?:[.'’ \u00a0\u202f]\d{3})+)(?:,\d+)?(?:e[+-]?\d+)?$/i,
};

/** For a cell that somebody else has written. PostgreSQL writes NULL as nothing, and empty text as two quotes. */
export function meaningOf({ text, isQuoted }: Cell, { separator }: Layout, flags: RowFlags): Meaning {
  if (!isQuoted && text === flags.null) return { readings: [null, undefined], isEmpty: true };
  if (text.trim() === '') {
    const isText = isQuoted || text !== '' || flags.null !== undefined;
    return { readings: isText ? [text, null, undefined] : [null, undefined, ''], isEmpty: true };
  }
  if (/^[[{]/.test(text)) return { readings: [text, ...parsed(text, jsonIn)] };
  return { readings: [text], ...numeralOf(text.trim(), separator, flags.decimal) };
}

/** For a cell that `export` has written. Text that looks like something else has an apostrophe there. */
export function exportedMeaningOf(
  { text, isQuoted }: Cell,
  { separator, isUntouched }: Layout,
  flags: RowFlags,
): Meaning {
  if (text === '' && isQuoted && isUntouched) return { readings: [''] };
  if (text === '') return { readings: isUntouched ? [null, undefined] : [null, undefined, ''], isEmpty: true };
  const own = textIn(text, separator);
  const { numeral, mark } = isUntouched ? {} : numeralOf(text, separator, flags.decimal);
  if (numeral === null) return { readings: [own], numeral, mark };
  if (numeral !== undefined || mark) return { readings: [Number(numeral ?? text), own], mark };
  const digits = separator === ',' ? own : own.replace(',', '.');
  const numbers = [
    ...(String(Number(digits)) === digits || /^-?\d(?:\.\d+)?E[+-]\d+$/.test(digits) ? [Number(digits)] : []),
    ...(/^-?[1-9]\d*$|^0$/.test(digits) ? [BigInt(digits)] : []),
  ];
  // an untouched file has quotes around all text, and may have them around these numbers too
  const isText = isUntouched && isQuoted && !/^-?(?:\d{16,}|Infinity|NaN)$/.test(own);
  const orText = (values: unknown[]): Meaning => ({
    readings: isUntouched && values.length > 0 ? values : [...values, own],
  });
  if (/^(?:true|false)$/i.test(text)) return orText([text.toLowerCase() === 'true']);
  if (/^[[{]/.test(text)) return orText(parsed(text, valueIn));
  if (/^['\p{L}]/u.test(text) && (isQuoted || !isUntouched)) return { readings: isText ? [own] : [own, ...numbers] };
  return orText([...numbers, ...(Number.isNaN(timeIn(text)) ? [] : [new Date(timeIn(text))])]);
}

function parsed(text: string, parse: (text: string) => unknown): unknown[] {
  try {
    return [parse(text)];
  } catch (error) {
    if (error instanceof NoValue) return [];
    throw error;
  }
}

/** See {@link PlainField.numeral}. Only those who write decimal commas separate by semicolons. */
function numeralOf(text: string, separator: string, decimal: RowFlags['decimal']): Pick<Meaning, 'numeral' | 'mark'> {
  if (!/\d/.test(text) || !/[.,'’\s]/.test(text)) return {};
  const point = notations.point.test(text) ? text.replace(/[,'’\s]/g, '') : undefined;
  const comma = notations.comma.test(text) ? text.replace(/[.'’\s]/g, '').replace(',', '.') : undefined;
  if (point === undefined && comma === undefined) return {};
  const isOpen = point !== undefined && comma !== undefined && point !== comma;
  const guess = isOpen ? (separator !== ';' && point === text ? point : null) : (point ?? comma);
  const numeral = decimal === undefined ? guess : ({ point, comma }[decimal] ?? null);
  const seen = point === undefined ? 'comma' : isOpen ? 'guessed' : undefined;
  const mark = decimal === undefined ? seen : numeral === null ? 'other' : undefined;
  return { ...(numeral !== text && { numeral }), ...(mark && { mark }) };
}

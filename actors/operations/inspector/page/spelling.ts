/** Users' keys, values and texts in a form that people can read, and that a browser lays out quickly. */
import type { ShownValue } from '../data.js';

/** Characters of a key or an id in a list or a sentence. */
const labelCharsMax = 120;
/** Deeper levels of a value get no more indentation, which would outgrow the value. */
const levelsMax = 16;
/** Characters that cannot be seen, or that reorder the text around them. */
const unseen = /[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/gu;

const digits = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });

/** A whole number with thousands separators. */
export const whole = (value: number): string => digits.format(value);

/** A number with its noun. */
export function counted(count: number, noun: string): string {
  return `${whole(count)} ${noun}${count === 1 ? '' : 's'}`;
}

/** The beginning of a long text. */
export function cutTo(text: string, chars: number): string {
  return text.length > chars ? `${text.slice(0, chars).replace(/[\ud800-\udbff]$/, '')}…` : text;
}

/** A value on one line. */
export function textOf({ json, isCut }: ShownValue): string {
  return isCut ? `${json}…` : json;
}

/** A key or an id. It gets quotes and escapes if it could be mistaken for another. A long one keeps both its ends. */
export function labelOf(key: string, chars = labelCharsMax): string {
  const short = key.length > chars ? `${key.slice(0, chars / 2)}…${key.slice(-chars / 2)}` : key;
  if (!/^$|^[" ]| $| {2}/.test(short) && short.replaceAll(' ', '').search(unseen) < 0) return short;
  return JSON.stringify(short).replace(unseen, (char) =>
    char === ' ' ? char : `\\u{${(char.codePointAt(0) ?? 0).toString(16)}}`,
  );
}

/** One line of JSON, with a line for each item. It parses nothing, so it changes no value and takes a beginning too. */
export function indented(json: string): string {
  let level = 0;
  const line = (): string => `\n${'  '.repeat(Math.min(level, levelsMax))}`;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*(?:"|\\?$)|\{\}|\[\]|[{}[\],:]/g, (token) => {
    if (token === '{' || token === '[') return ((level += 1), token + line());
    if (token === '}' || token === ']') return ((level -= 1), line() + token);
    return token === ',' ? token + line() : token === ':' ? ': ' : token;
  });
}

/** A time by the browser's zone. */
export function timeOf(millis: number): string {
  return new Date(millis).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'long' });
}

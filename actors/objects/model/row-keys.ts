/**
 * Turns typed keys into strings whose order by `<` is the keys' natural order, and back. Files hold these strings.
 *
 * Invariant: no encoded key begins with another, so keys may follow each other.
 */
import { types } from 'node:util';
import { invalidData } from '../../groups/errors/checks.js';
import type { IndexValue } from './index-types.js';

/** The first character of each type. `end` closes a string or an array. */
const tags = { end: '\0', number: '1', date: '2', string: '3', array: '4' };
/** The keys that only indexes have, each of which is one character. */
const constants = new Map<unknown, string>([
  [null, '-'],
  [false, '.'],
  [true, '/'],
]);
const constantsByTag = new Map(Array.from(constants, ([key, tag]) => [tag, key as boolean | null]));
/** Of an encoded key. It also bounds the nesting. */
const lengthMax = 2048;
const digits = 16;
const scratch = Buffer.alloc(8);

/** The bits of a negative double fall as it rises, and its sign would put it last. */
function flip(isNegative: boolean): void {
  if (!isNegative) scratch[0] = (scratch[0] as number) ^ 0x80;
  else for (let at = 0; at < scratch.length; at++) scratch[at] = ~(scratch[at] as number);
}

function encodeNumber(number: number): string {
  scratch.writeDoubleBE(number === 0 ? 0 : number);
  flip(number < 0);
  return scratch.toString('hex');
}

function decodeNumber(text: string): number {
  scratch.write(text, 'hex');
  flip(text < '8');
  return scratch.readDoubleBE();
}

function append(text: string, key: unknown, what: string, isOfIndex: boolean): string {
  if (text.length > lengthMax) return text;
  if (typeof key === 'number' && !Number.isNaN(key)) return text + tags.number + encodeNumber(key);
  if (typeof key === 'string' && key.isWellFormed())
    return text + tags.string + key.replaceAll('\x01', '\x01\x02').replaceAll('\0', '\x01\x01') + tags.end;
  if (types.isDate(key) && !Number.isNaN(key.getTime())) return text + tags.date + encodeNumber(key.getTime());
  if (isOfIndex && constants.has(key)) return text + (constants.get(key) as string);
  if (!Array.isArray(key)) {
    const more = isOfIndex ? ', a boolean, null' : '';
    throw invalidData(what, `a well-formed string, a number, a valid date${more} or an array of those`, key);
  }
  text += tags.array;
  for (const item of key) text = append(text, item, what, isOfIndex);
  return text + tags.end;
}

/** Throws `InvalidOption`, in which `what` names the key. */
export function encodeKey(key: unknown, what = 'a key', isOfIndex = false): string {
  const text = append('', key, what, isOfIndex);
  if (text.length <= lengthMax) return text;
  throw invalidData(what, `shorter than about ${lengthMax} characters, of which a number or a date takes 17`, key);
}

/** What the encodings of all keys with this prefix begin with. Throws `InvalidOption`. */
export function encodePrefix(prefix: unknown, what: string, isOfIndex = false): string {
  if (typeof prefix !== 'string' && !Array.isArray(prefix)) throw invalidData(what, 'a string or an array', prefix);
  return encodeKey(prefix, what, isOfIndex).slice(0, -1);
}

/** True if one of the keys in a text is `null`, or has that as a part. */
export function hasNull(text: string): boolean {
  const isIn = (key: IndexValue): boolean => key === null || (Array.isArray(key) && key.some(isIn));
  return text.includes(constants.get(null) as string) && decodeKeys(text).some(isIn);
}

/** The keys whose encodings follow each other in a text. */
export function decodeKeys(text: string): IndexValue[] {
  let at = 0;
  const next = (): IndexValue => {
    const tag = text[at++] as string;
    if (constantsByTag.has(tag)) return constantsByTag.get(tag) as boolean | null;
    if (tag === tags.array) return items();
    const from = at;
    at = tag === tags.string ? text.indexOf(tags.end, from) + 1 : from + digits;
    if (tag === tags.string)
      return text
        .slice(from, at - 1)
        .replaceAll('\x01\x01', '\0')
        .replaceAll('\x01\x02', '\x01');
    const number = decodeNumber(text.slice(from, at));
    return tag === tags.date ? new Date(number) : number;
  };
  const items = (): IndexValue[] => {
    const found: IndexValue[] = [];
    while (at < text.length && text[at] !== tags.end) found.push(next());
    at += 1;
    return found;
  };
  return items();
}

/** The first text above all that begin with this one. */
export function endOfPrefix(prefix: string): string {
  let last = prefix.length - 1;
  while (prefix[last] === '\uffff') last -= 1;
  return prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
}

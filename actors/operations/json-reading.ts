/** Parses the JSON that `json.ts` or a person has written. It refuses input that it cannot read exactly. */
import { jsonOf } from '../groups/admin/json.js';
import { ShownRef } from '../groups/admin/values.js';

/** The text is not a valid value. The message says why, and what to write instead. */
export class NoValue extends Error {}

/** No message holds more levels, and each may take three in JSON. */
export const depthMax = 320;
const integer = /^-?\d+$/;

/** The value of a text. Throws {@link NoValue}. */
export function valueIn(text: string): unknown {
  return revive(jsonIn(text));
}

/** Parses JSON, and leaves its tags as they are. Throws {@link NoValue}. */
export function jsonIn(text: string): unknown {
  const json = parse(text);
  checkTokens(text, checkNumber);
  return json;
}

/** Parses JSON that another program has written. An integer beyond 2^53 becomes a bigint. Throws {@link NoValue}. */
export function plainJsonIn(text: string): unknown {
  // a reviver is slow, and shorter integers are exact
  const json = parse(text, /\d{16}/.test(text) ? reviveInteger : undefined);
  checkTokens(text, checkPlainNumber);
  return json;
}

function parse(text: string, reviver?: typeof reviveInteger): unknown {
  try {
    return JSON.parse(text, reviver);
  } catch (error) {
    throw new NoValue(`it is not JSON: ${(error as Error).message}`, { cause: error });
  }
}

function reviveInteger(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  const digits = context?.source ?? '';
  return integer.test(digits) && !Number.isSafeInteger(value) ? BigInt(digits) : value;
}

/** Finds in valid JSON what `JSON.parse` changes in silence: numbers that it rounds, and keys that come twice. */
function checkTokens(text: string, checkDigits: (digits: string) => void): void {
  const token = /["{}]|-?\d[\d.eE+-]*/g;
  const colon = /\s*:/y;
  const objects: Set<string>[] = [];
  for (let found = token.exec(text); found; found = token.exec(text)) {
    if (found[0] === '{') objects.push(new Set());
    else if (found[0] === '}') objects.pop();
    else if (found[0] !== '"') checkDigits(found[0]);
    else {
      colon.lastIndex = token.lastIndex = endOfString(text, found.index);
      if (colon.test(text)) addKey(objects.at(-1), text.slice(found.index, token.lastIndex));
    }
  }
}

function endOfString(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); ; at = text.indexOf('"', at + 1)) {
    let before = at - 1;
    while (text[before] === '\\') before -= 1;
    if ((at - before) % 2 === 1) return at + 1;
  }
}

function addKey(keys: Set<string> | undefined, quoted: string): void {
  const key = quoted.includes('\\') ? (JSON.parse(quoted) as string) : quoted.slice(1, -1);
  if (keys?.has(key)) throw new NoValue(`an object has the field ${cut(quoted)} twice: keep one`);
  keys?.add(key);
}

function checkNumber(digits: string): void {
  const number = Number(digits);
  if (Number.isSafeInteger(number) && (number !== 0 || !/^[^eE]*[1-9]/.test(digits))) return;
  if (!Number.isFinite(number) || number === 0)
    throw new NoValue(`the number ${cut(digits)} is out of range: write it as a string`);
  const whole = /^(-?\d+)(?:\.0+)?$/.exec(digits)?.[1];
  // an export writes the shortest digits that give the same number
  if (whole === undefined || String(number) === whole || BigInt(number) === BigInt(whole)) return;
  throw new NoValue(
    `the integer ${cut(digits)} would become ${String(number)}: write it as a string, or as {"$bigint":"${cut(whole)}"}`,
  );
}

function checkPlainNumber(digits: string): void {
  if (integer.test(digits)) return;
  if (/^-?\d+\.\d*[1-9]0*$/.test(digits) && Math.abs(Number(digits)) > Number.MAX_SAFE_INTEGER)
    throw new NoValue(`the number ${cut(digits)} would become ${Number(digits)}: write it in quotes`);
  checkNumber(digits);
}

function cut(text: string): string {
  return text.length > 60 ? `${text.slice(0, 60)}…` : text;
}

/** Turns parsed JSON into the value for which it stands. Throws {@link NoValue}. */
export function revive(json: unknown, depth = 0): unknown {
  if (typeof json !== 'object' || json === null) return json;
  if (depth > depthMax) throw new NoValue('it has more levels than a message can hold');
  if (Array.isArray(json)) return json.map((item) => revive(item, depth + 1));
  const fields = Object.entries(json);
  const tag = fields.find(([key]) => key.startsWith('$') && !key.startsWith('$$'));
  if (tag === undefined)
    return Object.fromEntries(fields.map(([key, item]) => [key.replace(/^\$/, ''), revive(item, depth + 1)]));
  const kind = fields.length === 1 ? tags.get(tag[0].slice(1)) : undefined;
  if (kind === undefined)
    throw new NoValue(
      `the field ${cut(jsonOf(tag[0]))} names no type here: write ${cut(jsonOf(`$${tag[0]}`))} for a field of that name`,
    );
  const contents = revive(tag[1], depth + 1);
  if (kind.fits(contents)) return kind.read(contents as never);
  throw new NoValue(`${tag[0]} takes ${kind.takes}, not ${cut(JSON.stringify(tag[1]))}`);
}

/** A time in the form of ISO 8601 with its zone, in milliseconds since 1970; NaN for anything else. */
export function timeIn(text: string): number {
  const form = /^((?:[+-]\d\d)?\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(?:Z|([+-]\d\d)(?::?(\d\d))?)$/;
  const [, day = '', time = '', hours = '+00', minutes = '00'] = form.exec(text) ?? [];
  // Date.parse takes the 31st of any month
  return new Date(day).getUTCDate() === Number(day.slice(-2)) ? Date.parse(`${day}T${time}${hours}:${minutes}`) : NaN;
}

/** A type that JSON lacks. `read` gets only contents that fit. */
interface Tag {
  readonly takes: string;
  readonly fits: (contents: unknown) => boolean;
  readonly read: (contents: never) => unknown;
}

function ofText(takes: string, form: RegExp, read: (text: string) => unknown): Tag {
  return { takes, fits: (text) => typeof text === 'string' && form.test(text), read };
}

function ofBytes(size: number, read: (bytes: ArrayBuffer) => unknown): Tag {
  return {
    takes: size === 1 ? 'base64' : `base64 of a multiple of ${size} bytes`,
    fits: (text) => typeof text === 'string' && isBase64(text) && Buffer.byteLength(text, 'base64') % size === 0,
    read: (text: string) => read(new Uint8Array(Buffer.from(text, 'base64')).buffer),
  };
}

const date: Tag = {
  takes: 'a time with its zone, such as "2030-01-31T12:00:00Z"',
  fits: (text) => text === null || (typeof text === 'string' && !Number.isNaN(timeIn(text))),
  read: (text: string | null) => new Date(text === null ? NaN : timeIn(text)),
};
/** `Buffer.from` skips what it cannot read. */
const isBase64 = (text: string): boolean => Buffer.from(text, 'base64').toString('base64') === text;
const isPair = (item: unknown): boolean => Array.isArray(item) && item.length === 2;
const arePairs = (list: unknown): boolean => Array.isArray(list) && list.every(isPair);
const arrays = [
  ...[Uint8Array, Uint8ClampedArray, Uint16Array, Uint32Array, BigUint64Array],
  ...[Int8Array, Int16Array, Int32Array, BigInt64Array, Float32Array, Float64Array],
] as readonly { readonly name: string; readonly BYTES_PER_ELEMENT: number; new (bytes: ArrayBuffer): unknown }[];

const tags = new Map<string, Tag>([
  ['undefined', { takes: 'true', fits: (contents) => contents === true, read: () => undefined }],
  ['bigint', ofText('digits in a string', /^-?\d+$/, BigInt)],
  ['number', ofText('"NaN", "Infinity" or "-Infinity"', /^(?:NaN|-?Infinity)$/, Number)],
  ['Date', date],
  ['Map', { takes: 'a list of [key, value]', fits: arePairs, read: (list) => new Map(list) }],
  ['Set', { takes: 'a list', fits: Array.isArray, read: (list) => new Set(list) }],
  ['ref', { takes: 'a list, as an export has it', fits: Array.isArray, read: (list) => new ShownRef(list) }],
  ['Buffer', ofBytes(1, (bytes) => Buffer.from(bytes))],
  ['ArrayBuffer', ofBytes(1, (bytes) => bytes)],
  ['DataView', ofBytes(1, (bytes) => new DataView(bytes))],
  ...arrays.map((Kind) => [Kind.name, ofBytes(Kind.BYTES_PER_ELEMENT, (bytes) => new Kind(bytes))] as const),
]);

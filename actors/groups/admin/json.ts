/**
 * Writes any value that a message can hold as JSON; operations/json-reading.ts reads it back. What JSON has no form for
 * becomes an object with one key that begins with `$`, such as `{"$Map":[[key,value]]}`. A user's key that begins with
 * `$` gets a second `$`.
 */
import { ShownRef } from './values.js';

/** A multiple of 3, so that pieces of base64 fit together. */
const pieceLength = 3 * 32 * 1024;

/** The name and the contents of a value that JSON has no form for. */
function tagged(value: unknown): readonly [string, unknown] | undefined {
  if (value === undefined) return ['undefined', true];
  if (typeof value === 'bigint') return ['bigint', String(value)];
  if (typeof value === 'number' && !Number.isFinite(value)) return ['number', String(value)];
  if (value instanceof Date) return ['Date', value.toJSON()];
  if (value instanceof Map) return ['Map', [...value]];
  if (value instanceof Set) return ['Set', [...value]];
  return value instanceof ShownRef ? ['ref', value.packed] : undefined;
}

function* base64(value: ArrayBuffer | ArrayBufferView): Generator<string> {
  const bytes = ArrayBuffer.isView(value)
    ? Buffer.from(value.buffer, value.byteOffset, value.byteLength)
    : Buffer.from(value);
  yield `{"$${value.constructor.name}":"`;
  for (let at = 0; at < bytes.length; at += pieceLength) yield bytes.toString('base64', at, at + pieceLength);
  yield '"}';
}

function* contents(value: object): Generator<string> {
  const isList = Array.isArray(value);
  let comma = '';
  yield isList ? '[' : '{';
  for (const key of isList ? value.keys() : Object.keys(value)) {
    yield typeof key === 'number' ? comma : `${comma}${quoted(key.startsWith('$') ? `$${key}` : key)}:`;
    yield* jsonPieces(Reflect.get(value, key));
    comma = ',';
  }
  yield isList ? ']' : '}';
}

/** Also escapes what JSON leaves as it is, but a terminal obeys or an editor takes for a line break. */
function quoted(text: string): string {
  return JSON.stringify(text).replace(
    /[\u007f-\u009f\u2028\u2029\p{Bidi_Control}]/gu,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** The value as JSON, piece by piece: a state may be larger than a string. */
export function* jsonPieces(value: unknown): Generator<string> {
  const tag = tagged(value);
  if (tag) {
    yield `{"$${tag[0]}":`;
    yield* jsonPieces(tag[1]);
    yield '}';
  } else if (value instanceof ArrayBuffer || ArrayBuffer.isView(value)) yield* base64(value);
  else if (typeof value === 'object' && value !== null) yield* contents(value);
  else if (typeof value === 'string') yield quoted(value);
  else yield Object.is(value, -0) ? '-0' : (JSON.stringify(value) ?? 'null');
}

/** The value as one line of JSON, which is safe for a terminal. */
export function jsonOf(value: unknown): string {
  let text = '';
  for (const piece of jsonPieces(value)) text += piece;
  return text;
}

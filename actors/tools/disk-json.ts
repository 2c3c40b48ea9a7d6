/** Writes any value that a state can hold as one line of JSON, piece by piece: a state may be larger than a string. */
import { once } from 'node:events';

/** A multiple of 3, so that pieces of base64 fit together. */
const pieceLength = 3 * 32 * 1024;

/** A ref in a state or message, as the log has it. */
export class LoggedRef {
  constructor(readonly packed: unknown) {}
}

/** The name and the contents of a value that JSON has no form for. */
function tagged(value: unknown): readonly [string, unknown] | undefined {
  if (value === undefined) return ['undefined', true];
  if (typeof value === 'bigint') return ['bigint', String(value)];
  if (typeof value === 'number' && !Number.isFinite(value)) return ['number', String(value)];
  if (value instanceof Date) return ['Date', value.toJSON()];
  if (value instanceof Map) return ['Map', [...value]];
  if (value instanceof Set) return ['Set', [...value]];
  return value instanceof LoggedRef ? ['ref', value.packed] : undefined;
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
    yield typeof key === 'number' ? comma : `${comma}${JSON.stringify(key.startsWith('$') ? `$${key}` : key)}:`;
    yield* jsonPieces(Reflect.get(value, key));
    comma = ',';
  }
  yield isList ? ']' : '}';
}

/** The value as JSON. A Map becomes `{"$Map":[[key,value]]}`, and so on; a key that begins with `$` gets another. */
export function* jsonPieces(value: unknown): Generator<string> {
  const tag = tagged(value);
  if (tag) {
    yield `{"$${tag[0]}":`;
    yield* jsonPieces(tag[1]);
    yield '}';
  } else if (value instanceof ArrayBuffer || ArrayBuffer.isView(value)) yield* base64(value);
  else if (typeof value === 'object' && value !== null) yield* contents(value);
  else yield Object.is(value, -0) ? '-0' : (JSON.stringify(value) ?? 'null');
}

/** Prints a line, and waits if the reader is behind. */
export async function printLine(value: unknown): Promise<void> {
  const write = (text: string) => (process.stdout.write(text) ? undefined : once(process.stdout, 'drain'));
  let text = '';
  for (const piece of jsonPieces(value)) {
    text += piece;
    if (text.length < pieceLength) continue;
    await write(text);
    text = '';
  }
  await write(`${text}\n`);
}

/** The entries of a map as JSON Lines: `{"key":"tea","value":5,"expiresAt":1900000000000}`, one a line. */
import { NoValue, jsonIn, revive, timeIn } from '../json-reading.js';
import { jsonOf } from '../../groups/admin/json.js';
import type { EntryRow } from '../../groups/admin/requests.js';
import { encodeShown, decodeShown } from '../../groups/admin/values.js';
import { NotEncodable } from '../../groups/errors/errors.js';

const entryForm = 'each line has to be one object, such as {"key":"tea","value":5}';
/** `map get --json` also prints the version, which an import cannot keep. */
const fields = ['key', 'value', 'expiresAt', 'version'];
/** As milliseconds this is in 1973, and as seconds in 5138. */
const millisMin = 1e11;
const millisMax = 8.64e15;

/** The line for an entry, without its end. */
export function lineOf([key, value, expiresAt]: EntryRow): string {
  const end = expiresAt === null ? '' : `,"expiresAt":${expiresAt}`;
  return `{"key":${jsonOf(key)},"value":${jsonOf(decodeShown(value))}${end}}`;
}

/** The entry in a line that is not empty. Throws {@link NoValue}. */
export function entryIn(line: string): EntryRow {
  const json = objectIn(line.trim(), entryForm);
  const { key, value, expiresAt = null } = json;
  const unknown = Object.keys(json).find((name) => !fields.includes(name));
  if (unknown !== undefined || !('key' in json) || !('value' in json)) {
    const lacks = `it has no "${'key' in json ? 'value' : 'key'}"`;
    const fault = unknown === undefined ? lacks : `it has the field ${jsonOf(unknown.slice(0, 60))}`;
    throw new NoValue(`${fault}: an entry has "key" and "value", and may have "expiresAt"`);
  }
  if (typeof key !== 'string') throw new NoValue(`its key is ${excerpt(key)}: a key has to be a string`);
  if (/\p{Surrogate}/u.test(key)) throw new NoValue('its key has half a surrogate pair, which is no character');
  return [key, encodedValue(revive(value)), endIn(expiresAt)];
}

/** Encodes a value that a user has given. Throws {@link NoValue}. */
export function encodedValue(value: unknown): Uint8Array {
  try {
    return encodeShown(value);
  } catch (error) {
    throw error instanceof NotEncodable ? new NoValue(`a map cannot hold it: ${error.message}`) : error;
  }
}

/** Parses a trimmed line. Throws {@link NoValue}, in which `form` says what is wanted. */
export function objectIn(line: string, form: string): Record<string, unknown> {
  if (line.startsWith('['))
    throw new NoValue(`it is a JSON array, but ${form}; jq -c '.[]' makes lines of an array's items`);
  if (line === '{') throw new NoValue(`an object goes over several lines, but ${form}; jq -c . joins them`);
  if (!line.startsWith('{')) {
    const what = /^(?!#|\/\/).*[,;\t]/.test(line.slice(0, 1000)) ? 'it looks like CSV' : `it is ${excerpt(line)}`;
    throw new NoValue(`${what}, but ${form}`);
  }
  try {
    return jsonIn(line) as Record<string, unknown>;
  } catch (error) {
    if (!(error instanceof NoValue && error.cause instanceof SyntaxError)) throw error;
    if (line.endsWith('},')) throw new NoValue(`it ends with a comma, but ${form}`);
    const at = Number(/position (\d+)/.exec(error.message)?.[1] ?? -1);
    const isCut = at >= line.length || error.message.includes('end of JSON');
    throw isCut ? new NoValue(`it is cut off, or its object goes on in the next line; ${form}`) : error;
  }
}

function endIn(expiresAt: unknown): number | null {
  if (expiresAt === null) return null;
  const time = typeof expiresAt === 'string' ? timeIn(expiresAt) : expiresAt;
  if (typeof time === 'number' && time >= millisMin && time <= millisMax) return time;
  const forms = 'give milliseconds since 1970, not seconds, or a time with its zone such as "2030-01-31T12:00:00Z"';
  throw new NoValue(`its expiresAt is ${excerpt(expiresAt)}: ${forms}; leave it out for never`);
}

/** A value as an error shows it. */
export function excerpt(json: unknown): string {
  if (typeof json === 'object' && json !== null) return Array.isArray(json) ? 'an array' : 'an object';
  return jsonOf(typeof json === 'string' ? json.slice(0, 60) : json);
}

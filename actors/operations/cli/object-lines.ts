/** Objects as JSON Lines: `{"key":"ann","version":0,"state":{}}`. One with many rows goes on in further lines. */
import type { ObjectRecord, RowRecord, TimerRecord, Versioned } from '../../groups/admin/object-records.js';
import { NoValue, revive, timeIn } from '../json-reading.js';
import { jsonOf } from '../../groups/admin/json.js';
import { decodeShown, encodeShown } from '../../groups/admin/values.js';
import { checkedKey } from '../../sharding/keys.js';
import { InvalidOption, NotEncodable } from '../../groups/errors/errors.js';
import { excerpt, objectIn } from './entry-lines.js';

const form = 'each line has to be one object, such as {"key":"ann","version":0,"state":{}}';

/** The version and the value. */
export function versionedIn(bytes: Versioned): [version: number, value: unknown] {
  return decodeShown(bytes) as [number, unknown];
}

/** The line for a record, without its end. */
export function lineOfObject({ key, state, rows, timers, sends, unfinished = [], hasMore }: ObjectRecord): string {
  const stored = state && versionedIn(state);
  const collections = Array.from(
    Map.groupBy(rows, ([name]) => name),
    ([name, own]) => [name, own.map(shownRow)] as const,
  );
  return jsonOf({
    key,
    ...(stored && { version: stored[0], state: stored[1] }),
    ...(rows.length > 0 && { collections: Object.fromEntries(collections) }),
    ...(timers.length > 0 && { timers: timers.map(shownTimer) }),
    ...(sends.length > 0 && { sends: sends.map(decodeShown) }),
    ...(unfinished.length > 0 && { unfinished: unfinished.map(decodeShown) }),
    ...(hasMore && { more: true }),
  });
}

function shownRow([, key, stored]: RowRecord): object {
  const [version, value] = versionedIn(stored);
  return { key, version, value };
}

/** A time that no date can hold stays a number. */
function shownTimer({ name, at, every, call }: TimerRecord): object {
  const time = (new Date(at).toJSON() as string | null) ?? at;
  return { ...(name !== undefined && { name }), at: time, ...(every && { every }), call: decodeShown(call) };
}

/** The record in a line that is not empty. Throws {@link NoValue}. */
export function recordIn(line: string): ObjectRecord {
  const optional = ['version', 'state', 'collections', 'timers', 'sends', 'unfinished', 'more'];
  const fields = fieldsIn(revive(objectIn(line.trim(), form)), 'it', ['key'], optional);
  const { key, version = null, state, collections, timers, sends, unfinished, more = false } = fields;
  if (typeof key !== 'string') throw wrong('its key', key, 'a string');
  if (typeof more !== 'boolean') throw wrong('"more"', more, 'true or false');
  try {
    return {
      key: checkedKey(key),
      state: 'state' in fields ? versioned(version, state) : undefined,
      rows: Object.entries(plain(collections ?? {}, '"collections"')).flatMap(([name, rows]) =>
        rowsIn(name, rows, version),
      ),
      timers: timersIn(timers),
      sends: listIn(sends, '"sends"').map(encodeShown),
      unfinished: listIn(unfinished, '"unfinished"').map(encodeShown),
      hasMore: more,
    };
  } catch (error) {
    if (error instanceof NotEncodable) throw new NoValue(error.message.replace(/^message(\[1\])?/, 'value'));
    throw error instanceof InvalidOption ? new NoValue(error.message) : error;
  }
}

function wrong(what: string, value: unknown, wanted: string): NoValue {
  return new NoValue(`${what} is ${excerpt(value)}: it has to be ${wanted}`);
}

/** True for an object that is only its fields. */
export function isPlain(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}

function plain(value: unknown, what: string): Record<string, unknown> {
  if (isPlain(value)) return value;
  throw wrong(what, value, 'an object with fields');
}

function fieldsIn(value: unknown, what: string, needed: string[], optional: string[]): Record<string, unknown> {
  const fields = plain(value, what);
  const unknown = Object.keys(fields).find((name) => !needed.includes(name) && !optional.includes(name));
  const missing = needed.find((name) => !(name in fields));
  if (unknown === undefined && missing === undefined) return fields;
  const fault = unknown === undefined ? `no ${excerpt(missing)}` : `the field ${excerpt(unknown)}`;
  const [needs, may] = [needed, optional].map((names) => names.map(jsonOf).join(', ')) as [string, string];
  throw new NoValue(`${what} has ${fault}: it needs ${needs}, and may have ${may}`);
}

/** jq writes null for a field that a line lacks. */
function listIn(value: unknown, what: string): unknown[] {
  if (value === undefined || value === null) return [];
  if (Array.isArray(value)) return value;
  throw wrong(what, value, 'an array');
}

function isCount(value: unknown, least: number): value is number {
  return Number.isSafeInteger(value) && (value as number) >= least;
}

function versioned(version: unknown, value: unknown): Versioned {
  if (version !== null && !isCount(version, 0)) throw wrong('a version', version, 'a whole number from 0 on');
  return encodeShown([version, value]);
}

function checkDistinct(values: readonly unknown[], what: string): void {
  const seen = new Set<string>();
  for (const text of values.map(jsonOf)) {
    if (seen.has(text)) throw new NoValue(`it has ${what} ${text.slice(0, 60)} twice: keep one`);
    seen.add(text);
  }
}

function rowsIn(name: string, given: unknown, lineVersion: unknown): RowRecord[] {
  const title = excerpt(name);
  const rows = listIn(given, `the collection ${title}`).map((row): RowRecord => {
    const { key, value, version = lineVersion } = fieldsIn(row, `a row of ${title}`, ['key', 'value'], ['version']);
    return [name, key, versioned(version, value)];
  });
  checkDistinct(
    rows.map(([, key]) => key),
    `in ${title} the row`,
  );
  return rows;
}

function timersIn(given: unknown): TimerRecord[] {
  const timers = listIn(given, '"timers"').map(timerIn);
  checkDistinct(
    timers.flatMap(({ name }) => name ?? []),
    'the timer',
  );
  return timers;
}

function timerIn(timer: unknown): TimerRecord {
  const { at, call, name, every } = fieldsIn(timer, 'a timer', ['at', 'call'], ['name', 'every']);
  // other numbers might be seconds or a delay
  const isFar = typeof at === 'number' && Number.isNaN(new Date(at).getTime());
  const time = isFar ? at : typeof at === 'string' ? timeIn(at) : NaN;
  if (!Number.isFinite(time))
    throw wrong('"at" of a timer', at, 'a time with its zone, such as "2030-01-31T12:00:00Z"');
  if (!Array.isArray(call) || typeof call[0] !== 'string')
    throw wrong('"call" of a timer', call, '["method", ...arguments]');
  if (name !== undefined && typeof name !== 'string') throw wrong('"name" of a timer', name, 'a string');
  if (every !== undefined && !isCount(every, 1)) throw wrong('"every" of a timer', every, 'whole milliseconds above 0');
  return { name, at: time, every, call: encodeShown(call) };
}

/**
 * What the inspector asks about objects and keyed actors. The node truncates users' values, so each answer is bounded.
 */
import { jsonOf, jsonPieces } from './json.js';
import { decodeShown } from './values.js';

/** The most objects in a page, and the most timers, sends or journal entries shown for one object. */
export const listedMax = 50;
/** The most characters that the inspector gets of a value: on its own, in a list, beside a key, and in a column. */
export const charsMax = { value: 100_000, item: 2000, preview: 160, cell: 60 };
/** A value with more fields gets no columns. */
const fieldsMax = 40;

/** A user's value, in the JSON of `json.ts`. */
export interface ShownValue {
  readonly json: string;
  /** True if `json` is only the beginning. */
  readonly isCut: boolean;
  /** The size of the whole value in a message. */
  readonly bytes: number;
  /** For a record in a table: the name and the JSON of each field. An ellipsis marks a cut, and a string stays valid JSON. */
  readonly fields?: readonly (readonly [name: string, json: string])[];
}

/** At most so many characters of an encoded value. With `mostInField` a record gets its fields too. */
export function shownValue(encoded: Uint8Array, most: number, mostInField?: number): ShownValue {
  const value = decodeShown(encoded);
  const fields = mostInField === undefined ? undefined : fieldsOf(value, mostInField);
  return { ...beginningOf(value, most), bytes: encoded.length, ...(fields && { fields }) };
}

function beginningOf(value: unknown, most: number): Pick<ShownValue, 'json' | 'isCut'> {
  let json = '';
  for (const piece of jsonPieces(value)) {
    json += piece;
    if (json.length > most) return { json: firstOf(json, most), isCut: true };
  }
  return { json, isCut: false };
}

function firstOf(text: string, chars: number): string {
  return text.slice(0, chars).replace(/[\ud800-\udbff]$/, '');
}

function fieldsOf(value: unknown, most: number): ShownValue['fields'] {
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype)
    return undefined;
  const names = Object.keys(value);
  if (names.length > fieldsMax || names.some(({ length }) => length > charsMax.cell)) return undefined;
  return names.map((name) => {
    const field: unknown = Reflect.get(value, name);
    if (typeof field === 'string') return [name, jsonOf(field.length > most ? `${firstOf(field, most)}…` : field)];
    const { json, isCut } = beginningOf(field, most);
    return [name, isCut ? `${json}…` : json];
  });
}

/** An object in a list. `label` is null if its type has none. */
export interface ListedObject {
  readonly key: string;
  readonly label: string | null;
  readonly state: ShownValue;
  readonly indexKey?: ShownValue;
}

/** A timer or a send. `at` is when it is due, or has failed for good. */
export interface ShownLetter {
  readonly name: string | null;
  readonly message: ShownValue;
  readonly at: number;
  readonly every?: number | undefined;
  readonly failures: number;
  readonly why?: string | undefined;
  readonly isHeld: boolean;
  readonly isPaused?: boolean;
}

/** The first of some items. With `hasMore` there are others, or the search has stopped early. */
export interface Some<Item> {
  readonly items: readonly Item[];
  readonly hasMore: boolean;
}

/** The journal of a call that is unfinished, or has failed. */
export interface ShownJournal {
  readonly call: ShownValue;
  readonly why: string | undefined;
  readonly isHeld: boolean;
  readonly entries: Some<{ readonly title: string; readonly status: string; readonly answer: ShownValue | null }>;
}

/** One object, as it is stored. */
export interface ShownObject extends Readonly<Record<'timers' | 'inbox' | 'failed', Some<ShownLetter>>> {
  readonly label: string | null;
  readonly version: number;
  readonly state: ShownValue | null;
  readonly journals: Some<ShownJournal>;
}

/** The arguments and the answer of each action. The first two go to the type's name, the others to a group of shards. */
export interface BrowsingActions {
  /** `shard` is that of the key, if one is given. */
  'browse.type': {
    args: { readonly key: string | null };
    answer: Record<'indexes' | 'collections', readonly string[]> & { shards: number; shard: number; hasLabel: boolean };
  };
  'browse.index': {
    args: { readonly index: string; readonly range: Uint8Array };
    answer: { readonly objects: readonly ListedObject[]; readonly cursor: string | undefined };
  };
  /**
   * The group's first keys after `after`, the number of all its keys, and the number of the shard that follows its
   * last.
   */
  'browse.keys': {
    args: { readonly prefix: string; readonly after: string | null };
    answer: Some<ListedObject> & { isCurrent: boolean; count: number; end: number };
  };
  'browse.object': {
    args: { readonly key: string; readonly isWhole: boolean };
    answer: ShownObject & { readonly isCurrent: boolean };
  };
}

/** Answers the page's requests about objects and keyed actors. It changes nothing, and passes on no key that has a `label`. */
import { groupAtOrBelow, shardGroup } from '../../../lib/shard-names.js';
import { charsMax, type ListedObject, listedMax, shownValue } from '../../groups/admin/browsing.js';
import { NoValue, valueIn } from '../json-reading.js';
import { jsonOf } from '../../groups/admin/json.js';
import type { Operator } from '../../groups/admin/operator.js';
import { RequestFailed } from '../../groups/admin/requests.js';
import { decodeShown, encodeShown } from '../../groups/admin/values.js';
import { seal, unseal } from './sealing.js';

/** A page of a collection has so many rows. */
const rowsMax = 20;

/** A type, and the way to its nodes. */
interface Type {
  readonly operator: Operator;
  readonly name: string;
}

/** What the user has typed. Without an `index`, only `prefix` counts. */
export interface Search extends Partial<Record<'index' | 'prefix' | 'from' | 'to', string>> {
  readonly reverse?: boolean;
}

/** `after` is the `next` of the page before. */
type Paged = Search & { readonly after?: string | undefined };

interface Found {
  readonly objects: readonly ListedObject[];
  readonly next?: string | undefined;
  readonly count?: number;
  readonly isCurrent: boolean;
}

/** The requests. An `id` is a key, sealed if its type has a label. */
export const objectRequests = {
  async 'objects.list'(type: Type, search: Paged) {
    const { indexes, shards, hasLabel } = await describe(type);
    const hide = (text: string): string => (hasLabel ? seal(type.name, text) : text);
    const after = hasLabel && search.after !== undefined ? unseal(type.name, search.after) : search.after;
    let found: Found;
    if (search.index) found = await byIndex(type, search.index, { ...search, after });
    // a search by prefix would give a hidden key away, letter by letter
    else if (hasLabel && search.prefix) found = await byWholeKey(type, search.prefix);
    else found = await byPrefix(type, shards, { ...search, after });
    const objects = found.objects.map(({ key, label, state, ...rest }) => ({
      ...rest,
      state,
      // in a deploy, only some nodes may have the label
      id: label === null ? hide(key) : seal(type.name, key),
      label: label ?? (hasLabel ? '…' : key),
    }));
    return { ...found, objects, next: found.next === undefined ? undefined : hide(found.next), indexes, hasLabel };
  },

  async 'objects.get'(type: Type, { id, isWhole = false }: { id: string; isWhole?: boolean }) {
    const key = await keyOf(type, id);
    const { group, shard, collections } = await locate(type, key);
    const object = await type.operator.ask(group, 'browse.object', { key, isWhole });
    return { ...object, label: object.label ?? id, shard, collections };
  },

  async 'objects.rows'(
    type: Type,
    { id, collection, after, reverse = false }: Paged & { id: string; collection: string },
  ) {
    const key = await keyOf(type, id);
    const { group } = await locate(type, key);
    const read = async (behind: unknown, limit: number) => {
      const range = encodeShown({ [reverse ? 'before' : 'after']: behind, reverse, limit });
      const { rows } = await type.operator.ask(group, 'actor.rows', { key, collection, range });
      return rows.map((row) => decodeShown(row) as { key: unknown; value: unknown });
    };
    const rows = await read(boundIn(after), rowsMax);
    const last = rows.at(-1);
    return {
      rows: rows.map((row) => ({
        key: jsonOf(row.key),
        value: shownValue(encodeShown(row.value), charsMax.item, charsMax.item),
      })),
      // large rows make a page short
      hasMore: last !== undefined && (await read(last.key, 1)).length > 0,
    };
  },
};

function describe({ operator, name }: Type, key: string | null = null) {
  return operator.ask(name, 'browse.type', { key });
}

async function keyOf(type: Type, id: unknown): Promise<string> {
  if (typeof id !== 'string') throw new RequestFailed('failed', `the id of an object is a text, not ${jsonOf(id)}`);
  return (await describe(type)).hasLabel ? unseal(type.name, id) : id;
}

async function locate(type: Type, key: string) {
  const { shard, shards, collections } = await describe(type, key);
  const { groups } = await type.operator.domain();
  const address = shardGroup(type.name, shard, shards);
  return { shard, collections, group: groupAtOrBelow(address, (each) => groups.has(each)) ?? address };
}

async function byPrefix({ operator, name }: Type, shards: number, { prefix = '', after }: Paged): Promise<Found> {
  let objects: ListedObject[] = [];
  let hasMore = false;
  let isCurrent = true;
  let count = 0;
  for (let first = 0; first < shards;) {
    const page = await operator.ask(shardGroup(name, first, shards), 'browse.keys', { prefix, after: after ?? null });
    const all = [...objects, ...page.items].sort((one, other) => (one.key < other.key ? -1 : 1));
    objects = all.slice(0, listedMax);
    hasMore ||= page.hasMore || all.length > listedMax;
    isCurrent &&= page.isCurrent;
    count += page.count;
    first = page.end;
  }
  return { objects, next: hasMore ? objects.at(-1)?.key : undefined, count, isCurrent };
}

async function byWholeKey(type: Type, key: string): Promise<Found> {
  const { group } = await locate(type, key);
  const { items, isCurrent } = await type.operator.ask(group, 'browse.keys', { prefix: key, after: null });
  return { objects: items.filter((each) => each.key === key), isCurrent };
}

async function byIndex(
  { operator, name }: Type,
  index: string,
  { prefix, from, to, reverse, after }: Paged,
): Promise<Found> {
  const range = encodeShown({ prefix: boundIn(prefix), from: boundIn(from), to: boundIn(to), reverse, cursor: after });
  const { objects, cursor } = await operator.ask(name, 'browse.index', { index, range });
  return { objects, next: cursor, isCurrent: true };
}

/** A bound is JSON. A plain word needs no quotes. */
function boundIn(text = ''): unknown {
  try {
    return text === '' ? undefined : valueIn(text);
  } catch (error) {
    if (!(error instanceof NoValue)) throw error;
    if (!/^\s*["[{]/.test(text)) return text;
    throw new RequestFailed('failed', `${text} is no key: ${error.message}. Write one like ["ann", 7]`);
  }
}

/** What a replica gives to those who read rows without a method: watchers and operators. */
import { unpack } from '../../common/packing.js';
import type { ObjectType } from '../model/definition.js';
import { decodeKeys } from '../model/row-keys.js';
import type { Effect } from './records/shard.js';
import { ObjectItems } from './rows/object-items.js';
import { type Page, pageOf, type Query, queryOf } from './rows/queries.js';
import { definitionOf } from './rows/row-codec.js';
import type { Later, Rows } from './rows/rows.js';

/** A page as the replica has applied it. Undefined if it is empty. */
export function pageIn(type: ObjectType, rows: Rows, key: string, query: Query): Later<Page | undefined> {
  const read = (): Page | undefined => {
    const page = pageOf(new ObjectItems(rows, key).range(query), query, type.bytesMax);
    return page.items.length > 0 ? page : undefined;
  };
  return rows.load(read, read);
}

/** How the views begin whose collections these effects write. A view is the JSON of a query, whose first field is `from`. */
export function viewsChangedBy(effects: readonly Effect[]): string[] {
  const names = new Set<string>();
  for (const effect of effects) {
    if (effect.kind === 'remove' || effect.kind === 'end-draft') return [''];
    if (effect.kind === 'items') for (const [key] of effect.writes) names.add(key.slice(0, key.indexOf('\0') + 1));
  }
  return Array.from(names, (from) => JSON.stringify({ from }).slice(0, -'"}'.length));
}

/** The first rows of a range as they are stored. It runs no user's code. */
export async function storedRowsIn(type: ObjectType, rows: Rows, key: string, name: string, range: object) {
  const page = await pageIn(type, rows, key, queryOf(name, range));
  // rows outlast their declaration, so only a name without any can be wrong
  if (!page && !(await pageIn(type, rows, key, queryOf(name, { limit: 1 })))) definitionOf(type, name);
  return (page?.items ?? []).map(([stored, data]) => {
    const [version, value] = unpack(type.env.codec, data) as [number, unknown];
    return { key: decodeKeys(stored)[1], version, value };
  });
}

/** What a replica gives to those who read rows without a method: watchers and operators. */
import { unpack } from '../../common/packing.js';
import type { Kind } from '../definition.js';
import type { Later, Rows } from '../rows/rows.js';
import { decodeKeys } from './keys.js';
import { ObjectItems } from './object-items.js';
import { type Page, pageOf, type Query, queryOf } from './queries.js';
import { definitionOf } from './row-codec.js';

/** A page as the replica has applied it. Undefined if it is empty. */
export function pageIn(kind: Kind, rows: Rows, key: string, query: Query): Later<Page | undefined> {
  const read = (): Page | undefined => {
    const page = pageOf(new ObjectItems(rows, key).range(query), query, kind.bytesMax);
    return page.items.length > 0 ? page : undefined;
  };
  return rows.load(read, read);
}

/** The first rows of a range as they are stored. It runs no user's code. */
export async function storedRowsIn(kind: Kind, rows: Rows, key: string, name: string, range: object) {
  const page = await pageIn(kind, rows, key, queryOf(name, range));
  // rows outlast their declaration, so only a name without any can be wrong
  if (!page && !(await pageIn(kind, rows, key, queryOf(name, { limit: 1 })))) definitionOf(kind, name);
  return (page?.items ?? []).map(([stored, data]) => {
    const [version, value] = unpack(kind.env.codec, data) as [number, unknown];
    return { key: decodeKeys(stored)[1], version, value };
  });
}

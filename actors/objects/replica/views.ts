/** What a replica gives to those who read rows without a method: watchers and operators. */
import { type Packed, unpack } from '../../storage/codec/packed.js';
import type { ObjectType } from '../model/definition.js';
import { decodeKeys } from '../model/row-keys.js';
import type { Effect } from './records/shard.js';
import { ObjectItems } from './rows/object-items.js';
import { type Page, pageOf, type Query, queryOf } from './rows/queries.js';
import { definitionOf } from './rows/row-codec.js';
import type { Later, Rows } from './rows/rows.js';

/** What a watcher asks for. Its JSON is the name of a view, and begins with `hasState` or else with `from`. */
export type View = { readonly hasState?: true } & Query;

/** A page with its object's state, of one moment. */
export interface PageWithState extends Page {
  /** Null if the object is not stored. Absent unless the view asks for it. */
  readonly state?: Packed | null;
}

/** How the views begin that have a state. */
const withState = '{"hasState"';

/** A page as the replica has applied it. Undefined if it is empty, and has no state. */
export function pageIn(
  type: ObjectType,
  rows: Rows,
  key: string,
  view: View,
  stateOf?: () => Packed | undefined,
): Later<PageWithState | undefined> {
  const read = (): PageWithState | undefined => {
    const page = pageOf(new ObjectItems(rows, key).range(view), view, type.bytesMax);
    if (view.hasState) return { ...page, state: (rows.states ? rows.states.get(key) : stateOf?.()) ?? null };
    return page.items.length > 0 ? page : undefined;
  };
  return rows.load(read, read);
}

/** How the views begin whose state or collections these effects write. */
export function viewsChangedBy(effects: readonly Effect[]): string[] {
  const names = new Set<string>();
  for (const effect of effects) {
    if (effect.kind === 'remove' || effect.kind === 'end-draft') return [''];
    if (effect.kind === 'items') for (const [key] of effect.writes) names.add(key.slice(0, key.indexOf('\0') + 1));
  }
  const starts = Array.from(names, (from) => JSON.stringify({ from }).slice(0, -'"}'.length));
  return names.size > 0 || effects.some(({ kind }) => kind === 'state') ? [...starts, withState] : starts;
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

/** Checks indexes against a scan of all objects, by the public API alone. */
import { deepStrictEqual } from 'node:assert';
import { read } from '../../../../actors/index.js';
import type {
  IndexDefinition,
  IndexPage,
  IndexRange,
  ObjectIndex,
  SpawnedObjects,
  RowKey,
} from '../../../../actors/objects/index.js';
import { listed } from '../collections/model.js';

type Items<State> = IndexPage<State>['items'];

/** What an index should give for a range, if these are all objects. */
export function expectedOf<State>(
  all: Items<State>,
  index: IndexDefinition<State>,
  range: IndexRange = {},
): Items<State> {
  const by = typeof index === 'function' ? index : index.by;
  const sorted = all.toSorted((one, other) => (one.key < other.key === !range.reverse ? -1 : 1));
  const rows = sorted.flatMap((item) => {
    const key = by(item.state, { key: item.key });
    return key === undefined ? [] : [[key, item] as const];
  });
  return listed(rows, range).map(([, item]) => item as Items<State>[number]);
}

/** The items of all pages of a range. */
export async function allPages<State>(index: ObjectIndex<RowKey, State>, range: IndexRange): Promise<Items<State>> {
  const items: Items<State> = [];
  let cursor: string | undefined;
  do {
    const page = await index.list({ ...range, cursor });
    items.push(...page.items);
    ({ cursor } = page);
  } while (cursor !== undefined);
  return items;
}

/** Rejects unless each index of a definition lists and counts what a scan of these objects finds. They must be at rest. */
export async function expectIndexesEqualScan(
  given: Pick<SpawnedObjects<unknown, object>, 'keys'>,
  { indexes }: { readonly indexes?: unknown },
): Promise<void> {
  type Indexes = Record<string, (state: unknown) => RowKey>;
  const objects = given as SpawnedObjects<unknown, object, unknown, unknown, Indexes>;
  const keys: string[] = [];
  for await (const key of objects.keys()) keys.push(key);
  const all = await Promise.all(keys.map((key) => read(objects.of(key), (state) => ({ key, state }), { lease: true })));
  for (const [name, definition] of Object.entries((indexes ?? {}) as Indexes)) {
    const index = objects.index(name);
    const items = expectedOf(all, definition);
    const found = await allPages(index, { limit: Math.min(500, 1 + (items.length >> 1)) });
    deepStrictEqual({ name, items: found, count: await index.count() }, { name, items, count: items.length });
  }
}

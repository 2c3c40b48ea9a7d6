/** A group's reply to a lookup. It says if it may lack entries (rules UQ2 and UQ5). */
import type { Found, GroupQuery } from '../client/query-wire.js';
import { assertNever } from '../model/assert.js';
import { entryAt } from '../model/listing.js';
import type { Span } from '../replica/rows/rows.js';
import type { Indexer } from './indexer.js';
import { awaitDecided } from './intents.js';
import { hasAllEntries } from './phases.js';
import { pageAmong } from './reading.js';

/** Why a lookup has to come again, if it has to. That follows the index's title. */
export function whyLookupWaits(indexers: readonly Indexer[], query: GroupQuery): string | undefined {
  for (const indexer of indexers) {
    const why = whyShardWaits(indexer, query);
    if (why !== undefined) return why;
  }
  return undefined;
}

function whyShardWaits(indexer: Indexer, { name, digest }: GroupQuery): string | undefined {
  const index = indexer.set?.unique.find((own) => own.name === name);
  if (index && index.stamp !== digest) return 'has a group that has yet to change its function: try again later';
  // a plain index of this name has no values
  const phase = index ? indexer.catalog.phaseOf(name) : 'absent';
  switch (phase) {
    case 'absent':
      return 'is not in force in all groups: try again later';
    case 'sampling':
    case 'building':
      return indexer.obstacle ?? 'is still being built: try again later';
    case 'shifted':
      return indexer.obstacle ?? 'is being built for a changed function or name: try again later';
    case 'overdue':
    case 'unbound':
    case 'binding':
    case 'ready':
      return undefined;
    default:
      return assertNever(phase);
  }
}

/** The entries that a lookup asks for. Call it between two confirmations. Undefined if the entries are too large. */
export async function ownersAmong(
  indexers: readonly Indexer[],
  query: GroupQuery,
  bytesMax: number,
  isWanted: () => boolean,
): Promise<Found | undefined> {
  const { name, digest } = query;
  // the entries of a plain index of this name are no values
  const keepers = indexers.filter(({ set }) => set?.find(name)?.stamp === digest);
  const isComplete = (): boolean =>
    keepers.length === indexers.length && keepers.every(({ catalog }) => hasAllEntries(catalog.phaseOf(name)));
  const wasComplete = isComplete();
  const { changing, keys } = intentsAmong(keepers, query);
  let page = await pageAmong(keepers, query, bytesMax, false);
  for (const [, key] of page?.hits ?? []) if (changing.has(key)) keys.add(key);
  if (keys.size > 0) {
    // other transactions cannot change the answer, and need not delay it
    await awaitDecided(keepers, isWanted, { keys });
    page = await pageAmong(keepers, query, bytesMax, false);
  }
  return page && { hits: page.hits, hasMore: page.next !== undefined, count: wasComplete && isComplete() ? 0 : 1 };
}

/** The objects with intents, and the `keys` of those that gain an entry in a span. */
function intentsAmong(indexers: readonly Indexer[], { from, to }: Span) {
  const changing = new Set<string>();
  const keys = new Set<string>();
  for (const { coordinator } of indexers) {
    for (const [key, { intents }] of coordinator.rows.locks.range()) {
      if (intents.length > 0) changing.add(key);
      const entries = intents
        .flatMap(({ effects }) => effects)
        .flatMap((effect) => (effect.kind === 'claim' && effect.key === key ? entryAt(effect.position, key) : []));
      if (entries.some((entry) => entry >= from && entry < to)) keys.add(key);
    }
  }
  return { changing, keys };
}

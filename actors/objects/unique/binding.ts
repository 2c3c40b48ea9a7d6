/**
 * Keeps a unique index from answering a query before it binds (rule UQ7). Once all groups have built it, each new lookup
 * is complete. A claim with an earlier lookup still has its lock.
 */
import type { Site } from '../coordinator.js';
import { CallFailed } from '../errors.js';
import type { Indexer } from '../indexes/indexer.js';
import { outlast } from '../indexes/intents.js';
import type { IndexCode } from '../indexes/schema.js';
import { entriesIn } from './lookup.js';
import { lockTag } from './values.js';

/** True if no such claim has a lock in these shards. Otherwise it sees to that, so ask again. */
export function isBound(site: Site, indexers: readonly Indexer[], index: IndexCode): boolean {
  const due = indexers.filter(({ bindings }) => !bindings.has(index.name));
  if (due.length > 0) void bind(site, due, index);
  return indexers.every(({ bindings }) => bindings.get(index.name) === 'done');
}

async function bind(site: Site, indexers: readonly Indexer[], index: IndexCode): Promise<void> {
  // a new build has another map
  const maps = indexers.map(({ bindings }) => bindings.set(index.name, 'begun'));
  if (!(await isBuiltEverywhere(site, index))) return maps.forEach((map) => map.delete(index.name));
  await Promise.all(
    indexers.map((each) =>
      outlast(
        [each],
        ({ key }) => key.startsWith(lockTag),
        () => !each.coordinator.isOver,
      ),
    ),
  );
  for (const map of maps) map.set(index.name, 'done');
}

async function isBuiltEverywhere(site: Site, index: IndexCode): Promise<boolean> {
  try {
    return (await entriesIn(site, index, { from: index.start, to: index.start }, 1)).count === 0;
  } catch (error) {
    if (error instanceof CallFailed) return false;
    throw error;
  }
}

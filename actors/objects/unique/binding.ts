/**
 * Keeps a unique index from answering a query before it binds (rule UQ7). Once all groups have built it, each new lookup
 * is complete. A claim with an earlier lookup still has its lock.
 */
import type { Site } from '../coordinator.js';
import { CallFailed } from '../errors.js';
import type { Indexer } from '../indexes/indexer.js';
import { locksAmong, outlast, whyHeld } from '../indexes/intents.js';
import type { IndexCode } from '../indexes/schema.js';
import { entriesIn } from './lookup.js';
import { lockTag } from './values.js';

/** A binding is given up when no query has asked for so many milliseconds. One that waits asks twice a second. */
const idleMillis = 2000;

/** True if no such claim has a lock in these shards. Otherwise it sees to that, so ask again. */
export function isBound(site: Site, indexers: readonly Indexer[], index: IndexCode): boolean {
  const unbound = indexers.filter(({ catalog }) => !catalog?.bound?.includes(index.name));
  let isBuilt: Promise<boolean> | undefined;
  for (const each of unbound) {
    const hasBegun = each.bindings.has(index.name);
    each.bindings.set(index.name, site.env.elapsed());
    if (hasBegun) continue;
    isBuilt ??= isBuiltEverywhere(site, index);
    void bind(each, index, isBuilt);
  }
  return unbound.length === 0;
}

async function bind(indexer: Indexer, { name }: IndexCode, isBuilt: Promise<boolean>): Promise<void> {
  const { bindings, coordinator } = indexer;
  // a new build has another map
  const holds = (): boolean => indexer.bindings === bindings && !coordinator.isOver;
  if ((await isBuilt) && holds()) {
    const locks = locksAmong([indexer]).filter(({ key }) => key.startsWith(lockTag));
    await outlast(locks, () => holds() && coordinator.env.elapsed() < (bindings.get(name) ?? -Infinity) + idleMillis);
    const { catalog } = indexer;
    if (catalog && holds() && whyHeld(locks) === undefined)
      indexer.record({ ...catalog, bound: [...(catalog.bound ?? []), name] });
  }
  bindings.delete(name);
}

async function isBuiltEverywhere(site: Site, index: IndexCode): Promise<boolean> {
  try {
    return (await entriesIn(site, index, { from: index.start, to: index.start }, 1)).count === 0;
  } catch (error) {
    if (error instanceof CallFailed) return false;
    throw error;
  }
}

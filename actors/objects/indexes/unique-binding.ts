/**
 * Keeps a unique index from answering a query before it binds (rule UQ7). Once a shard has built it, each new lookup finds
 * its entries. A claim with an earlier lookup still has its lock, in any group.
 */
import { CallFailed } from '../model/errors.js';
import type { Index } from '../model/index-functions.js';
import type { Indexer } from './indexer.js';
import { locksAmong, outlast, whyHeld } from './intents.js';
import type { IndexRuntime } from './runtime.js';
import { lockTag } from './unique-values.js';

/** A group waits so many milliseconds for its locks. A query that still waits then begins anew. */
const drainMillis = 2000;

/** True if no claim is left that has missed an entry of these shards. Otherwise it sees to that, so ask again. */
export function isBound(runtime: IndexRuntime, indexers: readonly Indexer[], index: Index): boolean {
  const unbound = indexers.filter(({ catalog }) => !catalog?.bound?.includes(index.name));
  let isDrained: Promise<boolean> | undefined;
  for (const each of unbound.filter(({ bindings }) => !bindings.has(index.name))) {
    isDrained ??= drainAll(runtime, index);
    void bind(each, index, isDrained);
  }
  return unbound.length === 0;
}

/** Waits for the locks that values have in these shards now. False if one has stayed. */
export async function drain(
  { env }: IndexRuntime,
  indexers: readonly Indexer[],
  isWanted: () => boolean,
): Promise<boolean> {
  const locks = locksAmong(indexers).filter(({ key }) => key.startsWith(lockTag));
  const until = env.elapsed() + drainMillis;
  await outlast(locks, () => isWanted() && env.elapsed() < until);
  return whyHeld(locks) === undefined;
}

async function bind(indexer: Indexer, { name }: Index, isDrained: Promise<boolean>): Promise<void> {
  const { bindings, coordinator } = indexer;
  bindings.add(name);
  // a new build has other bindings
  if ((await isDrained) && indexer.bindings === bindings && indexer.catalog && !coordinator.isOver)
    indexer.record({ ...indexer.catalog, bound: [...(indexer.catalog.bound ?? []), name] });
  bindings.delete(name);
}

async function drainAll(runtime: IndexRuntime, { name, digest }: Index): Promise<boolean> {
  try {
    return (await runtime.query({ verb: 'drain', name, digest, from: '', to: '', limit: 1 })).count === 0;
  } catch (error) {
    if (error instanceof CallFailed) return false;
    throw error;
  }
}

/**
 * Keeps a unique index from answering a query before it binds (rule UQ7). Once a shard has built it, each new lookup finds
 * its entries. A claim with an earlier lookup still has its lock, in any group.
 */
import { CallFailed } from '../model/errors.js';
import type { Index } from '../model/index-functions.js';
import { lockTag } from '../replica/records/claims.js';
import type { Indexer } from './indexer.js';
import { locksAmong, outlast, whyHeld } from './intents.js';
import type { IndexRuntime } from './runtime.js';

/** A group waits so many milliseconds for its locks. A query that still waits then begins anew. */
const drainMillis = 2000;

/** Begins to bind an index in those of these shards where it is unbound. One drain of all groups serves them all. */
export function bindAmong(runtime: IndexRuntime, indexers: readonly Indexer[], index: Index): void {
  const unbound = indexers.filter(({ catalog }) => catalog.phaseOf(index.name) === 'unbound');
  const isDrained = drainAll(runtime, index);
  for (const { catalog } of unbound) void catalog.bind(index.name, isDrained);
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

async function drainAll(runtime: IndexRuntime, { name, digest }: Index): Promise<boolean> {
  try {
    return (await runtime.query({ verb: 'drain', name, digest, from: '', to: '', limit: 1 })).count === 0;
  } catch (error) {
    if (error instanceof CallFailed) return false;
    throw error;
  }
}

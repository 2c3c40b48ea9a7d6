/**
 * What is wrong with sharded actors, as one node knows it. It has no user's data, since the inspector shows it without
 * its access token.
 */
import type { PendingSends } from '../types/domain.js';
import type { ShardCounts } from '../host/member-parts/sharded-status.js';

/** The numbers of messages that keep failing, that have failed for good, and that wait for `hold release`. */
export type StuckMessages = Readonly<Record<'failing' | 'failed' | 'held', number>>;

/** Of each group of shards, only the oldest member counts the messages. So the numbers of all nodes add up. */
export interface Troubles extends StuckMessages {
  /** Undefined until the node knows the placement. */
  readonly counts: ShardCounts | undefined;
  /** A digest of each key whose object this node has lately failed to read. */
  readonly unreadable: readonly string[];
}

/** Counts the stuck messages in a report of pending sends: see member/composing/describing.ts. */
export function stuckIn(sends: readonly PendingSends[]): StuckMessages {
  const stuck = { failing: 0, failed: 0, held: 0 };
  for (const { target, count, why } of sends)
    if (why !== undefined) stuck[target === '(failed)' ? 'failed' : target === '(held)' ? 'held' : 'failing'] += count;
  return stuck;
}

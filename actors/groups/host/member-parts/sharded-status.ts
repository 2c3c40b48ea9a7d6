/**
 * The status of sharded actors, for `explain`, the metrics and the test kit, which must not load sharding/.
 *
 * The *placement* is the group that assigns shards to nodes. A *host* is here a node that may hold shards.
 */
import type { GroupOfShards } from '../../types/domain.js';
import type { ShownTable } from '../../types/summary.js';

/** The statuses of a shard, the worst first. */
export const shardStatuses = ['lost', 'starting', 'short', 'moving', 'ok'] as const;

/** The status of a shard. */
export type ShardStatus = (typeof shardStatuses)[number];

/** The number of shards with each status. */
export type ShardCounts = Record<ShardStatus, number>;

/** What one node knows of the sharded actors of one name. */
export interface ShardedStatus {
  /** False if the node only calls the actors, and holds no shards. */
  readonly isHost: boolean;
  /** Undefined until the node knows the placement. */
  counts(): ShardCounts | undefined;
  /** Shards, groups and status in one line; undefined until the node knows the placement. */
  line(): string | undefined;
  /** The groups, in the order of their shards. */
  groups(): GroupOfShards[];
  /** True if a group may hold several shards. */
  isPacked(): boolean;
  /** Lost, short and slow shards, splits and hand-overs, in words. */
  waiting(): string[];
  /**
   * The same for one shard, with a table of where it is. `isUnheld`: it is lost, or no node runs a program that fits
   * it.
   */
  shard(number: number): { isUnheld: boolean; waiting: string[]; table: ShownTable } | undefined;
  /** The counters of transactions, for metrics: see `LayerMonitor.transactions`. */
  transactions(): (Record<'ends' | 'reruns', Readonly<Record<string, number>>> & { locks: number }) | undefined;
  /** The counters of indexes, for metrics: see `LayerMonitor.indexes`. */
  indexes(): (Record<'queries' | 'claims', Readonly<Record<string, number>>> & { builds: number }) | undefined;
  /**
   * Describes the work that goes on without any input; undefined if there is none. Neither a lost shard counts, nor the
   * delay before a rebalance after a node has left.
   */
  unrest(): string | undefined;
  /** False until the node has compared its settings with those of the others. */
  isAccepted(): boolean;
  /** In words: the copies that a host waits for before it is ready, and the shards that are lost. */
  shortages(): { readonly awaited: string[]; readonly others: string[] };
  /** For a node that leaves: the groups of shards that no remaining host has, although one could take them. */
  lastCopies(): string[];
  /** Describes the shards whose last replica would leave with this node, if only the nodes `staying` remained. */
  soleCopies(staying: ReadonlySet<string>): string[];
  /** The ids of the hosts that have begun to leave. */
  leavers(): string[];
  /** The number of reports from hosts so far. A node that leaves reads it as a sign of progress. */
  reports(): number;
}

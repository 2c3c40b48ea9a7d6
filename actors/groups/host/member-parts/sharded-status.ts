/** How sharded actors tell `explain`, the metrics and the test kit about themselves. These load nothing of sharding/. */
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
  /** False if the node only calls them. */
  readonly isHost: boolean;
  /** Undefined until the node knows the placement. */
  counts(): ShardCounts | undefined;
  /** Shards, groups and status in one line; undefined until then too. */
  line(): string | undefined;
  /** The groups, in the order of their shards. */
  groups(): GroupOfShards[];
  /** True if a group may hold several shards. */
  isPacked(): boolean;
  /** Lost, short and slow shards, splits and hand-overs, in words. */
  waiting(): string[];
  /** The same for one shard, with its place. It is unheld while it is lost, or waits for the right program. */
  shard(number: number): { isUnheld: boolean; waiting: string[]; table: ShownTable } | undefined;
  /** See `LayerMonitor.transactions`. */
  transactions(): (Record<'ends' | 'reruns', Readonly<Record<string, number>>> & { locks: number }) | undefined;
  /** See `LayerMonitor.indexes`. */
  indexes(): (Record<'queries' | 'claims', Readonly<Record<string, number>>> & { builds: number }) | undefined;
  /** What is still going to happen by itself, in words. A lost shard is at rest, and so is a calm after a departure. */
  unrest(): string | undefined;
  /** False until the node has compared its settings with those of the others. */
  isAccepted(): boolean;
  /** In words: the copies that a host waits for before it is ready, and the shards that are lost. */
  shortages(): { readonly awaited: string[]; readonly others: string[] };
  /** For a node that leaves: the groups of its shards that no host has that stays, and that one could take. */
  lastCopies(): string[];
  /** For a node that might leave, in words: the shards that would go with it if only these nodes stayed. */
  soleCopies(staying: ReadonlySet<string>): string[];
  /** The ids of the hosts that have begun to leave. */
  leavers(): string[];
  /** Rises with each report of a host. */
  reports(): number;
}

/** What the sharded actors of a node share with its members. The rest is in sharding/, which only their users load. */
import type { Tablets } from '../../../storage/store/tablets/tablets.js';
import type { CheckpointPauses } from '../wal/checkpoint-pauses.js';
import { LayerExchange } from './layer-exchange.js';
import type { ShardLane, ShardRoute } from './shard-route.js';

/** The shards that a node knows, and their rows. */
export class ShardTable {
  /** The shards of all sharded actors that this node has spawned, by group. */
  readonly routes = new Map<string, ShardRoute>();
  /** This node's open requests to shards, by the address of the shard: see messages/lanes.ts. */
  readonly lanes = new Map<string, ShardLane>();
  readonly layers = new LayerExchange();

  constructor(
    /** The stored rows of the node's shards, in one *tablet* for each shard, and their cache. */
    readonly tablets: Tablets,
    readonly checkpointPauses: CheckpointPauses,
  ) {}
}

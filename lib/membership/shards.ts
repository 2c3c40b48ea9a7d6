/** Which groups are shards, by the configuration or by the ledger (rule Z1). */
import { parseShardGroup, shardGroup, type ShardName } from '../shard-names.js';
import { isSharded } from '../wire/capabilities.js';
import { type Config } from './configuration.js';

/** Begins the refusal of a group that would be a shard if the domain had its placement. A real shard asks again. */
export const unplaced = 'it is no shard of running actors, and ';

/** The shard that a group is, if the placement of its actors is among these groups. */
export function placedShard(groups: Config['groups'] | undefined, group: string): ShardName | undefined {
  const parts = parseShardGroup(group);
  const placement = parts && groups?.get(parts.name);
  return placement && isSharded(placement.settings) ? parts : undefined;
}

/** The shard that a durable group is, if all shards of its actors are stored. They begin together. */
export function storedShard(isStored: (group: string) => boolean, group: string): ShardName | undefined {
  const parts = parseShardGroup(group);
  if (!parts || parts.shard >= parts.shards) return undefined;
  for (let shard = 0; shard < parts.shards; shard++)
    if (!isStored(shardGroup(parts.name, shard, parts.shards))) return undefined;
  return parts;
}

/** What the configuration says of shards: which groups are some (rule Z1), and who orders their messages (rule Z9). */
import type { Rank } from '../ids.js';
import { parseShardGroup, shardGroup, type ShardName } from '../shard-names.js';
import { isSharded } from '../wire/capabilities.js';
import { type Config, type GroupState, membershipIn } from './configuration.js';

/** Begins the refusal of a group that would be a shard if the domain had its placement. A real shard asks again. */
export const unplaced = 'it is no shard of running actors, and ';

/** The shard that a group is, if the placement of its actors is among these groups. */
export function placedShard(groups: Config['groups'] | undefined, group: string): ShardName | undefined {
  const parts = parseShardGroup(group);
  const placement = parts && groups?.get(parts.name);
  return placement && isSharded(placement.settings) ? parts : undefined;
}

/**
 * The rank of a group's sequencer. The holders of shards take turns by the age of their nodes. In any other group
 * it is the oldest member.
 */
export function sequencerOf({ groups, nodes }: Config, group: GroupState): Rank {
  const shard = placedShard(groups, group.name)?.shard ?? -1;
  const holders = shard < 0 ? [] : nodes.filter(({ id }) => membershipIn(group, id));
  if (holders.length < 2) return 0;
  // the sum of the number's digits, since the same three nodes may hold every third shard, or every ninth
  let turn = 0;
  for (let rest = shard >>> 0; rest > 0; rest = Math.floor(rest / holders.length)) turn += rest;
  return group.members.findIndex(({ node }) => node === holders[turn % holders.length]?.id);
}

/** The shard that a durable group is, if all shards of its actors are stored. They begin together. */
export function storedShard(isStored: (group: string) => boolean, group: string): ShardName | undefined {
  const parts = parseShardGroup(group);
  if (!parts || parts.shard >= parts.shards) return undefined;
  for (let shard = 0; shard < parts.shards; shard++)
    if (!isStored(shardGroup(parts.name, shard, parts.shards))) return undefined;
  return parts;
}

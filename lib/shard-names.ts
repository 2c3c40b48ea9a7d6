/**
 * The names of the groups that are shards of keyed actors. Any program may give a group such a name, so the name alone
 * makes no shard (rule Z1). A member knows what it is. Others go by the domain's groups, or by its ledger.
 */

/** What the name of a shard's group says. */
export interface ShardName {
  readonly name: string;
  readonly shard: number;
  readonly shards: number;
}

/**
 * The name of a shard's group. It holds the number of shards, so a node with another number cannot reach a wrong shard
 * (rule Z1).
 */
export function shardGroup(name: string, shard: number, shards: number): string {
  return `${name}+${shard}of${shards}`;
}

/** The parts of such a name; undefined for any other group. */
export function parseShardGroup(group: string): ShardName | undefined {
  const [, name, shard, shards] = /^(.+)\+(\d+)of(\d+)$/.exec(group) ?? [];
  return name === undefined ? undefined : { name, shard: Number(shard), shards: Number(shards) };
}

/** The name of the actors to which a shard belongs. The caller must know that the group is a shard. */
export function ownerOfGroup(group: string): string {
  return parseShardGroup(group)?.name ?? group;
}

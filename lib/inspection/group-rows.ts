/** Reads the table in which sharded actors tell observers of their groups. The inspector's page runs this too. */
import { shardGroup, type ShardName } from '../shard-names.js';

/** Its heads. `shard` is a group's first shard. */
export const groupColumns = ['shard', 'to', 'status', 'holders', 'coordinator', 'split'];

/** The group that holds a shard, and the number of its shards. A shard that the table lacks stands alone. */
export function groupAround(
  table: { readonly rows: readonly (readonly unknown[])[] } | undefined,
  { name, shard, shards }: ShardName,
): { group: string; width: number } {
  const row = table?.rows.find(([from, to]) => Number(from) <= shard && shard <= Number(to));
  const [first = shard, last = shard] = row?.map(Number) ?? [];
  return { group: shardGroup(name, first, shards), width: last - first + 1 };
}

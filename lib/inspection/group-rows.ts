/** Reads the table in which sharded actors tell observers of their groups. The inspector's page runs this too. */
import { rangeAround, type ShardName } from '../shard-names.js';

/** Its heads. `shard` is a group's first shard. */
export const groupColumns = ['shard', 'to', 'status', 'holders', 'coordinator', 'split'];

/** The group that holds a shard, and the number of its shards. A shard that the table lacks stands alone. */
export function groupAround(
  table: { readonly rows: readonly (readonly unknown[])[] } | undefined,
  address: ShardName,
): { group: string; width: number } {
  const bounds = table?.rows.map(([from, to]) => [Number(from), Number(to)] as const) ?? [];
  const { group, shard, last } = rangeAround(bounds, address);
  return { group, width: last - shard + 1 };
}

/** Formats lists of shards for messages. Actors with a group for each shard get numbers, and the others get ranges. */
import type { Slot } from './state.js';
import { nextOf } from './table.js';

/** A sentence names so many shards, ranges or nodes. */
export const namedMax = 8;

/** The first few items, and the number of the others. */
export function listed(items: readonly (string | number)[]): string {
  const more = items.length > namedMax ? ` and ${items.length - namedMax} more` : '';
  return items.slice(0, namedMax).join(', ') + more;
}

/** Such as `3` or `0 to 63`. */
export function spellRange(first: number, last: number): string | number {
  return first === last ? first : `${first} to ${last}`;
}

/** The shards of the group that begins at this one. */
export function shardsFrom(slots: readonly Slot[], first: number): number[] {
  return Array.from({ length: nextOf(slots, first) - first }, (_, i) => first + i);
}

/** Such as `shard 3 is`, `shards 3, 5 are` or `shards 0 to 63 are`. The shards come in their order. */
export function shardsThat(
  slots: readonly Slot[],
  shards: readonly number[],
  singular: string,
  plural: string,
): string {
  if (shards.length === 1) return `shard ${listed(shards)} ${singular}`;
  if (slots.every(({ phase }) => phase !== 'inside')) return `shards ${listed(shards)} ${plural}`;
  const firsts = shards.filter((shard, i) => shards[i - 1] !== shard - 1);
  const lasts = shards.filter((shard, i) => shards[i + 1] !== shard + 1);
  return `shards ${listed(firsts.map((first, i) => spellRange(first, lasts[i] as number)))} ${plural}`;
}

/**
 * The names of the groups that are shards of keyed actors. Any program may give a group such a name, so the name alone
 * makes no shard (rule Z1). A member knows what it is. Others go by the domain's groups, or by its ledger.
 *
 * Only this file knows their form. Code with a shard's route asks that for its name and number.
 */
import { must } from './assert.js';
import { groupsMax, shardsMax } from './limits.js';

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

/** The addresses of all shards of some actors. */
export function addressesOf(name: string, shards: number): string[] {
  return Array.from({ length: shards }, (_, shard) => shardGroup(name, shard, shards));
}

/** True if a name has the form of a shard's. */
export function looksLikeShard(group: string): boolean {
  return parseShardGroup(group) !== undefined;
}

/** True if some actors could have a shard of this name. */
export function isAddress(group: string): boolean {
  const parts = parseShardGroup(group);
  return parts !== undefined && parts.shard < parts.shards;
}

/** The number of the shard at an address, which is the first shard of a group of that name. It is 0 for other names. */
export function shardAt(address: string): number {
  return parseShardGroup(address)?.shard ?? 0;
}

/** The address of another shard of the same actors. */
export function siblingOf(address: string, shard: number): string {
  const parts = parseShardGroup(address);
  return parts ? shardGroup(parts.name, shard, parts.shards) : address;
}

/** A group, which holds the shards from `shard` to `last`. */
export interface ShardRange extends ShardName {
  readonly group: string;
  readonly last: number;
}

/** The ranges of those of these groups that have a shard's name, if there were no other groups. The lowest come first. */
export function rangesOf(groups: Iterable<string>): ShardRange[] {
  const named = [...groups].flatMap((group) => {
    const parts = parseShardGroup(group);
    return parts ? { ...parts, group } : [];
  });
  return [...Map.groupBy(named, ({ name, shards }) => shardGroup(name, 0, shards)).values()].flatMap((all) =>
    all
      .sort((one, other) => one.shard - other.shard)
      .map((each, i) => {
        const end = Math.min(all[i + 1]?.shard ?? each.shards, shardsMax);
        return { ...each, last: Math.max(each.shard, end - 1) };
      }),
  );
}

/** True if an address is that of a shard in the range. */
export function holds({ name, shard, last, shards }: ShardRange, address: string): boolean {
  const parts = parseShardGroup(address);
  return parts?.name === name && parts.shards === shards && parts.shard >= shard && parts.shard <= last;
}

/** The name of the actors to which a shard belongs. The caller must know that the group is a shard. */
export function ownerOfGroup(group: string): string {
  return parseShardGroup(group)?.name ?? group;
}

/** How many shards an address is behind the first shard of a group. It is 0 for the group's own name. */
export function partIn(group: string, address: string): number {
  return group === address ? 0 : shardAt(address) - shardAt(group);
}

/** The address of the shard that is so far behind the first shard of a group. */
export function addressOfPart(group: string, part: number): string {
  const first = part === 0 ? undefined : parseShardGroup(group);
  return first ? shardGroup(first.name, first.shard + part, first.shards) : group;
}

/** Among the groups for which `has` holds, the one of this name, or else the nearest that begins below its shard. */
export function groupAtOrBelow(address: string, has: (group: string) => boolean): string | undefined {
  if (has(address)) return address;
  const { name = '', shard = 0, shards = 0 } = parseShardGroup(address) ?? {};
  for (let first = Math.min(shard, groupsMax) - 1; first >= 0; first--)
    if (has(shardGroup(name, first, shards))) return shardGroup(name, first, shards);
  return undefined;
}

/** The range that holds a shard, given the first and the last shard of each. A shard that none holds stands alone. */
export function rangeAround(
  bounds: readonly (readonly [number, number])[],
  { name, shard, shards }: ShardName,
): ShardRange {
  const [first, last] = bounds.find(([from, to]) => from <= shard && shard <= to) ?? [shard, shard];
  return { name, shard: first, last, shards, group: shardGroup(name, first, shards) };
}

/** The shard that a group is, if the actors of which its name speaks exist (rule Z1). */
export function shardOfExisting(
  group: string,
  exist: (name: string, shards: number) => boolean,
): ShardName | undefined {
  const parts = parseShardGroup(group);
  return parts && exist(parts.name, parts.shards) ? parts : undefined;
}

/** True if each shard of some actors is among these groups. It stops at the first gap, since a name may state any number. */
export function hasEveryShard(groups: { has(group: string): boolean }, name: string, shards: number): boolean {
  for (let shard = 0; shard < shards; shard++) if (!groups.has(shardGroup(name, shard, shards))) return false;
  return true;
}

/** Sorts items by the actors whose shards their groups could be, the lowest shard first. It leaves out all other items. */
export function listsByActors<Item extends { readonly group: string }>(
  items: readonly Item[],
): { name: string; shards: number; items: Item[] }[] {
  const named = items.flatMap((item) => {
    const parts = parseShardGroup(item.group);
    return parts ? { ...parts, item } : [];
  });
  const lists = new Map<string, { name: string; shards: number; items: Item[] }>();
  for (const { name, shard, shards, item } of named.sort((one, other) => one.shard - other.shard))
    if (shard < shards && item.group === shardGroup(name, shard, shards))
      lists.getOrInsertComputed(shardGroup(name, 0, shards), () => ({ name, shards, items: [] })).items.push(item);
  return [...lists.values()];
}

/** Reads the names of groups that are known to be shards. It parses each once, so it may be asked for every message. */
export class KnownShards {
  readonly #names = new Map<string, ShardName>();

  nameOf(group: string): ShardName {
    return this.#names.get(group) ?? this.#read(group);
  }

  #read(group: string): ShardName {
    const name = must(parseShardGroup(group), 'the name of a shard');
    this.#names.set(group, name);
    return name;
  }
}

/** The error text for an address that no group holds; undefined if the name is no shard's. */
export function noHolderOf(address: string): string | undefined {
  const parts = parseShardGroup(address);
  if (!parts) return undefined;
  return `no process holds shard ${parts.shard} of '${parts.name}': start one that spawns them with shards: ${parts.shards}, without replica: false`;
}

/** The name for all shards of some actors together. */
export function allShardsOf(name: string): string {
  return `${name}+*`;
}

/** True for such a name. */
export function isAllShards(name: string): boolean {
  return name.endsWith(allShardsOf(''));
}

/** The name under which a group is counted: the shards of one owner are counted together. */
export function foldedName(group: string, owner: string): string {
  return owner === group ? group : allShardsOf(owner);
}

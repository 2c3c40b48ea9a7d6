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

/** No program can give such a name. To all that know no marks it is the tombstone of a group that never was. */
const markStart = '^^';

/** The entry by which a ledger says that this group and its siblings are shards; undefined if the name is no shard's. */
export function shardMarkOf(group: string): string | undefined {
  const parts = parseShardGroup(group);
  return parts && markStart + shardGroup(parts.name, 0, parts.shards);
}

/** True for such an entry. */
export function isShardMark(entry: string): boolean {
  return entry.startsWith(markStart);
}

/**
 * The shard that a durable group is, by the entries of a ledger. Its actors have a mark there. Before the switch they have
 * none, but then all their shards are groups, which begin together.
 */
export function storedShard(entries: { has(entry: string): boolean }, group: string): ShardName | undefined {
  const parts = parseShardGroup(group);
  if (!parts || parts.shard >= parts.shards || group.startsWith('^') || !entries.has(group)) return undefined;
  if (entries.has(shardMarkOf(group) as string)) return parts;
  for (let shard = 0; shard < parts.shards; shard++)
    if (!entries.has(shardGroup(parts.name, shard, parts.shards))) return undefined;
  return parts;
}

/** True if a ledger has shards of the actors of this name. */
export function hasStoredShards(entries: ReadonlyMap<string, unknown>, name: string): boolean {
  for (const entry of entries.keys())
    if (entry.startsWith(name) && parseShardGroup(entry)?.name === name && storedShard(entries, entry)) return true;
  return false;
}

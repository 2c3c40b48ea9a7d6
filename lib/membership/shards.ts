/** Which groups are shards, by the configuration or by the ledger (rule Z1). */
import {
  hasEveryShard,
  isAddress,
  looksLikeShard,
  ownerOfGroup,
  type ShardName,
  shardOfExisting,
  siblingOf,
} from '../shard-names.js';
import { isSharded } from './group-modes.js';
import { type Config } from './configuration.js';

/** Begins the refusal of a group that would be a shard if the domain had its placement. A real shard asks again. */
export const unplaced = 'it is no shard of running actors, and ';

/** The shard that a group is, if the placement of its actors is among these groups. */
export function placedShard(groups: Config['groups'] | undefined, group: string): ShardName | undefined {
  return shardOfExisting(group, (name) => {
    const placement = groups?.get(name);
    return placement !== undefined && isSharded(placement.settings);
  });
}

/** No program can give such a name. To all that know no marks it is the tombstone of a group that never was. */
const markStart = '^^';

/** The entry by which a ledger says that this group and its siblings are shards; undefined if the name is no shard's. */
export function shardMarkOf(group: string): string | undefined {
  return looksLikeShard(group) ? markStart + siblingOf(group, 0) : undefined;
}

/** True for such an entry. */
export function isShardMark(entry: string): boolean {
  return entry.startsWith(markStart);
}

/**
 * The shard that a durable group is, by the entries of a ledger. Its actors have a mark there. Actors without a mark
 * have a group for each shard, and these begin together.
 */
export function storedShard(entries: { has(entry: string): boolean }, group: string): ShardName | undefined {
  if (!entries.has(group) || group.startsWith('^') || !isAddress(group)) return undefined;
  const isMarked = entries.has(shardMarkOf(group) as string);
  return shardOfExisting(group, (name, shards) => isMarked || hasEveryShard(entries, name, shards));
}

/** True if a ledger has shards of the actors of this name. */
export function hasStoredShards(entries: ReadonlyMap<string, unknown>, name: string): boolean {
  for (const entry of entries.keys())
    if (entry.startsWith(name) && ownerOfGroup(entry) === name && storedShard(entries, entry)) return true;
  return false;
}

/**
 * Tells which groups are shards, and to which sharded actors they belong: their *owner*. A name alone does not tell,
 * since any group may have a name like a shard's (rule Z1).
 */
import { deletedGroupOf } from '../../../../lib/membership/restart/ledger.js';
import { placedShard, storedShard } from '../../../../lib/membership/shards.js';
import { foldedName, ownerOfGroup } from '../../../../lib/shard-names.js';
import type { Host } from '../host.js';

/** The name of the running actors of which a group is a shard. Any other group is its own owner. */
export function ownerAt({ members, incarnation, shards }: Host, group: string): string {
  const route = shards.routes.get(group);
  if (route) return route.address.name;
  if (members.has(group)) return group;
  return placedShard(incarnation.core?.membership.config?.groups, group)?.name ?? group;
}

/** True if a group has the name of a shard, and this node knows of no running actors that own it. */
export function mayBeUnplaced(host: Host, group: string): boolean {
  return ownerAt(host, group) !== ownerOfGroup(group);
}

/** The name of a group in reports, where all shards of one owner count as one group. */
export function foldedAt(host: Host, group: string): string {
  return foldedName(group, ownerAt(host, group));
}

/**
 * As {@link ownerAt}, for operators, who also delete the shards of actors that have ended. A shard that was only in
 * memory has left no record by then.
 */
export function lastOwnerAt(host: Host, group: string): string {
  const owner = ownerAt(host, group);
  if (!mayBeUnplaced(host, group) || host.members.has(group)) return owner;
  const { config, ledger } = host.incarnation.core?.membership ?? {};
  const stored = new Set(
    [...(ledger?.groupRecords.keys() ?? [])].flatMap((name) => [name, deletedGroupOf(name) ?? name]),
  );
  const isGone = !stored.has(group) && !config?.groups.has(group);
  return isGone || storedShard(stored, group) ? ownerOfGroup(group) : group;
}

/** Which groups are shards, and of which actors, as far as this node knows (rule Z1). */
import { deletedGroupOf } from '../../../../lib/membership/restart/ledger.js';
import { placedShard, storedShard } from '../../../../lib/membership/shards.js';
import { foldedName, ownerOfGroup } from '../../../../lib/shard-names.js';
import type { Host } from '../host.js';

/** The name of the running actors of which a group is a shard. Any other group is its own owner. */
export function ownerAt({ members, incarnation, shards: { routes } }: Host, group: string): string {
  const route = routes.get(group);
  if (route) return route.address.name;
  if (members.has(group)) return group;
  return placedShard(incarnation.core?.membership.config?.groups, group)?.name ?? group;
}

/** True if a group has the name of a shard, and this node knows of no running actors that own it. */
export function mayBeUnplaced(host: Host, group: string): boolean {
  return ownerAt(host, group) !== ownerOfGroup(group);
}

/** The name under which this node counts a group. */
export function foldedAt(host: Host, group: string): string {
  return foldedName(group, ownerAt(host, group));
}

/** As {@link ownerAt}, for operators, who also delete the shards of actors that have ended. A shard in memory is gone by then. */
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

/** Whether shards are kept on disk. Their hosts decide that, and a process that holds none of them follows. */
import { rangesOf } from '../../../lib/shard-names.js';
import { ifPossible } from '../../storage/disk/failures.js';
import { storedGroups } from '../../groups/admin/deleting.js';
import type { PlacementState } from '../placement/state.js';
import { knownPlacement, type Sharding } from './sharding.js';

/** Whether the shards are durable, by the placement or else by the domain's stored groups. Undefined for new actors. */
export function keptOnDisk({ host, settings }: Sharding, { terms }: PlacementState): boolean | undefined {
  if (terms) return terms.isDurable;
  return rangesOf(storedGroups(host)).some(({ name }) => name === settings.name) || undefined;
}

/** Gives a process that only calls the durability of the hosts. */
export function followHosts(sharding: Sharding, state: PlacementState): void {
  const { settings } = sharding;
  if (!settings.isHost) settings.isDurable = keptOnDisk(sharding, state) ?? settings.isDurable;
}

/** This process's share of its disk, in bytes. The hosts on one machine have equal shares. */
export function diskSpaceOf(sharding: Sharding): { size: number; free: number } {
  const { host, settings } = sharding;
  const path = host.disk?.folder.path;
  const space = path === undefined ? undefined : ifPossible(() => host.runtime.files.space(path));
  // some network file systems report no size
  if (!space || space.size === 0) return { size: Infinity, free: Infinity };
  const hosts = [...(knownPlacement(sharding)?.hosts.values() ?? [])];
  const sharers = Math.max(1, hosts.filter(({ machine }) => machine === settings.machine).length);
  return { size: space.size / sharers, free: space.free / sharers };
}

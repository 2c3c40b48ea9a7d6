/**
 * Finds local data from which a fetch can start, so that only the changes travel. A *tablet* has the rows of one shard. A
 * wrong candidate only costs time: its checksum will differ.
 */
import { hasState } from '../../../lib/member-phase.js';
import { oldSnapshots } from '../../groups/member/durable/old-snapshots.js';
import { tabletsIn } from '../../storage/store/keeping/stored-state.js';
import type { TabletData } from '../../storage/store/tablet-types.js';
import type { LocalShard } from '../node/local-shard.js';
import { knownPlacement, type Sharding } from '../node/sharding.js';
import type { ShardState } from '../shard/state.js';
import { splitName } from './loan.js';

/** Takes a tablet, which stays unchanged only during the call. `source` is set for one that a split has frozen. */
type Take = (shard: number, data: TabletData, source?: string) => void;

/** Gives the candidates for the group that begins at this shard, the best first, and maybe those of other shards. */
export async function findCandidates(sharding: Sharding, shard: LocalShard, take: Take): Promise<void> {
  const earlier = sharding.shards.slice(0, shard.number);
  const parent = earlier.findLast(({ member }) => member && hasState(member));
  const state = parent?.member?.replica.state as ShardState | undefined;
  const parting = state?.parting?.first === shard.number ? state.parting : undefined;
  const split = parting && splitName(parting.epoch, parting.position);
  if (parent) tabletsIn(state).forEach((data, i) => take(parent.number + i, data, split));
  if (parting || (await takeLogged(sharding, shard, take))) return;
  // the group may have been split off while this node was away
  const logs = knownPlacement(sharding)?.hosts.get(sharding.host.incarnation.id)?.logs;
  const logged = earlier.findLast(({ number }) => logs?.includes(number));
  if (logged && logged !== parent) await takeLogged(sharding, logged, take);
}

/** False if the folder has no stored state of the group. */
async function takeLogged({ host }: Sharding, { group, number }: LocalShard, take: Take): Promise<boolean> {
  const { states, release } = await oldSnapshots(host, group);
  for (const [i, data] of states.flatMap((state) => [...tabletsIn(state).entries()])) {
    const volume = data.base && host.shards.tablets.volumeOf(data.base);
    if (!volume || volume.version < data.version) take(number + i, data);
    // a snapshot may have writes that the group has lost. The volume on disk cannot, so it is the second candidate
    const base = volume && { ...volume.name, version: volume.version };
    if (base) take(number + i, { version: base.version, base, changes: new Map() });
  }
  release();
  return states.length > 0;
}

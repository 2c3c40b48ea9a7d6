/** Summaries of sharded actors for operators: one line of status, and the list of their groups. */
import { nameOf } from '../../../lib/ids.js';
import type { GroupOfShards } from '../../groups/types/domain.js';
import { widthOf } from '../history.js';
import { countsOf, namesOf, statusOf } from '../placement/describing.js';
import { listed, shardsFrom, shardsThat } from '../placement/ranges.js';
import { incomingOf, type PlacementState, type Slot } from '../placement/state.js';
import { groupsIn, nextOf } from '../placement/table.js';
import { serverOf } from '../serving/servers.js';
import type { LocalShard } from './local-shard.js';
import type { Sharding } from './sharding.js';
import { shardStatuses } from '../../groups/host/member-parts/sharded-status.js';

/** Such as `64 shards in 2 groups: ok` or `64 shards in 3 groups: 16 lost, 48 ok; 1 splitting`. */
export function lineOf(state: PlacementState): string {
  const { slots } = state;
  const counts = countsOf(state);
  const statuses = shardStatuses.filter((status) => counts[status] > 0);
  const status = statuses.map((each) => (statuses.length > 1 ? `${counts[each]} ${each}` : each)).join(', ');
  const splits = slots.filter(({ recorded }) => recorded?.isParting).length;
  const size = `${counted(slots.length, 'shard')} in ${counted(groupsIn(slots).length, 'group')}`;
  return `${size}: ${status}${splits > 0 ? `; ${splits} splitting` : ''}`;
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** All groups, in the order of their shards. */
export function groupsOf(sharding: Sharding, state: PlacementState): GroupOfShards[] {
  const { slots } = state;
  // a node with another number of shards is about to be refused
  if (slots.length !== sharding.shards.length) return [];
  return groupsIn(slots).map(([first, slot]) => {
    const shard = sharding.shards[first] as LocalShard;
    const server = slot.isGathering ? undefined : serverOf(sharding, shard, 'term');
    const split = splitOf(slots, first);
    return {
      group: shard.group,
      first,
      last: nextOf(slots, first) - 1,
      status: statusOf(slot, state),
      holders: namesOf(slot.holders).sort(),
      coordinator: server ? nameOf(server.node) : null,
      ...(split !== undefined && { split }),
    };
  });
}

/** The split of the group that begins at this shard, and what it waits for; undefined if none is under way. */
export function splitOf(slots: readonly Slot[], first: number): string | undefined {
  const parent = slots[first];
  if (!parent?.recorded?.isParting) return undefined;
  const at = first + widthOf(parent.recorded);
  const child = slots[at];
  return (
    child && `${shardsThat(slots, shardsFrom(slots, at), 'splits', 'split')} off: waiting for ${awaited(parent, child)}`
  );
}

function awaited(parent: Slot, child: Slot): string {
  const incoming = namesOf(incomingOf(child)).sort();
  if (parent.holders.length === 0) return 'a holder of the old group';
  if (child.clearer !== undefined) return `${listed(namesOf([child.clearer]))} to begin the new group again`;
  if (incoming.length > 0) return `${listed(incoming)} to get the state`;
  if (child.holders.length < Math.min(parent.holders.length, parent.staying.length))
    return 'more holders of the new group';
  return 'the old group to drop its copy';
}

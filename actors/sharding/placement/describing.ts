/** The placement as users and operators see it. */
import { type NodeId, nameOf } from '../../../lib/ids.js';
import type { SummaryTable } from '../../groups/types/summary.js';
import type { GroupedPlacement } from '../types.js';
import { busyKeysOf } from './busy-keys.js';
import { sightingsOf } from './closing.js';
import { activeHosts, incomingOf, isLost, type PlacementState, type Slot } from './state.js';
import { firstOf, groupsIn, nextOf, slotsByShard } from './table.js';
import { spellRange } from './ranges.js';
import { type ShardCounts, type ShardStatus, shardStatuses } from '../../groups/host/member-parts/sharded-status.js';

/** The names of nodes. */
export function namesOf(nodes: Iterable<string>): string[] {
  return Array.from(nodes, (node) => nameOf(node as NodeId));
}

/** The placement for users. */
export function placementOf(state: PlacementState): GroupedPlacement {
  const replicas = state.terms?.replicas ?? 0;
  const shards = slotsByShard(state.slots).map((slot, shard) => ({
    shard,
    status: statusOf(slot, state),
    holders: namesOf(slot.holders).sort(),
    incoming: namesOf(incomingOf(slot)),
    outgoing: namesOf(slot.outgoing),
  }));
  const isWorking = shards.every(({ holders, incoming }) => holders.length > 0 && incoming.length === 0);
  return {
    nodes: namesOf(activeHosts(state)),
    replicas,
    shards,
    groups: groupsIn(state.slots).map(([first]) => ({ first, last: nextOf(state.slots, first) - 1 })),
    isSettled: isWorking && state.isBalanced && state.slots.every(isQuiet),
  };
}

function isQuiet({ stuck, recorded }: Slot): boolean {
  return stuck.length === 0 && !recorded?.isParting;
}

/** The status of a shard. One whose log only waits for the right program is `starting`, not `lost`. */
export function statusOf(slot: Slot, state: PlacementState): ShardStatus {
  if (slot.holders.length === 0 || slot.isGathering)
    return isLost(slot) && sightingsOf(state, slot).length === 0 ? 'lost' : 'starting';
  if (slot.holders.length < (state.terms?.replicas ?? 0)) return 'short';
  return slot.outgoing.length > 0 ? 'moving' : 'ok';
}

/** The numbers of the shards that have each status. */
export function shardsByStatus(state: PlacementState): Record<ShardStatus, number[]> {
  const all: Record<ShardStatus, number[]> = { lost: [], starting: [], short: [], moving: [], ok: [] };
  for (const [shard, slot] of slotsByShard(state.slots).entries()) all[statusOf(slot, state)].push(shard);
  return all;
}

/** The number of shards that have each status. */
export function countsOf(state: PlacementState): ShardCounts {
  const all = shardsByStatus(state);
  return Object.fromEntries(shardStatuses.map((status) => [status, all[status].length])) as ShardCounts;
}

/** The tables of `explain`, `watch` and the inspector. */
export function tablesOf(state: PlacementState): SummaryTable[] {
  if (!state.terms) return [];
  const all = shardsByStatus(state);
  const restless = shardStatuses
    .flatMap((status) => (status === 'ok' ? [] : all[status]))
    .filter((shard) => state.slots[shard]?.phase !== 'inside');
  const statuses = shardStatuses.toReversed();
  const holdersOf = (shard: number): string => spelled(state.slots[firstOf(state.slots, shard)]?.holders);
  return [
    {
      title: 'Shards',
      columns: ['shards', 'replicas', ...statuses],
      rows: [[state.slots.length, state.terms.replicas, ...statuses.map((status) => all[status].length)]],
    },
    {
      title: 'Shards that are not at rest',
      columns: shardColumns,
      rows: shardRows(state, restless),
      total: restless.length,
    },
    {
      title: 'Busiest keys',
      columns: ['key', 'messages/s', 'shard', 'holders'],
      rows: busyKeysOf(state).map(({ label, rate, shard }) => [label, rate, shard, holdersOf(shard)]),
    },
    hostTable(state),
  ];
}

/** The column titles of {@link shardRows}. */
export const shardColumns = ['shard', 'status', 'holders', 'to', 'from'];

/** A row for the group of each of these shards. */
export function* shardRows(state: PlacementState, shards: readonly number[]): Iterable<(string | number)[]> {
  const { slots } = state;
  for (const shard of shards) {
    const first = firstOf(slots, shard);
    const slot = slots[first] as Slot;
    const range = spellRange(first, nextOf(slots, first) - 1);
    const holders =
      slot.holders.length === 0 && slot.last.length > 0 ? `last on ${spelled(slot.last)}` : spelled(slot.holders);
    yield [range, statusOf(slot, state), holders, spelled(incomingOf(slot)), spelled(slot.outgoing)];
  }
}

function spelled(nodes: readonly string[] = []): string {
  return namesOf(nodes).sort().join(' ');
}

/** Hosts that leave come first, then those with moves, then those with the most shards. */
function hostTable({ hosts, slots }: PlacementState): SummaryTable {
  const loads = new Map([...hosts].map(([node, host]) => [node, { node, ...host, held: 0, getting: 0, giving: 0 }]));
  const count = (nodes: readonly string[], field: 'held' | 'getting' | 'giving'): void => {
    for (const load of nodes.flatMap((node) => loads.get(node) ?? [])) load[field] += 1;
  };
  for (const slot of slotsByShard(slots)) {
    count(slot.holders, 'held');
    count(incomingOf(slot), 'getting');
    count(slot.outgoing, 'giving');
  }
  const rows = [...loads.values()]
    .sort(
      (a, b) =>
        Number(b.isLeaving) - Number(a.isLeaving) || b.getting + b.giving - a.getting - a.giving || b.held - a.held,
    )
    .map(({ node, isLeaving, zone, machine, held, getting, giving }) => {
      return [`${nameOf(node)}${isLeaving ? ' (leaves)' : ''}`, zone, machine, held, getting, giving];
    });
  return { title: 'Hosts', columns: ['node', 'zone', 'machine', 'shards', 'getting', 'giving'], rows };
}

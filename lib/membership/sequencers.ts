/**
 * Who orders the messages of a group, and who coordinates it (rule Z9). The holders of shards take turns as coordinators,
 * and a coordinator that is the sequencer saves a hop. Shards without one share a sequencer, so that their rounds share packets.
 *
 * Invariant: while its placement lasts, every configuration gives a view the same sequencer. Coordinators and clients go by
 * the latest configuration, and members by the one that made their view.
 */
import type { Rank } from '../ids.js';
import { shardsMax } from '../limits.js';
import { isSharded } from './group-modes.js';
import { type Config, type GroupState, membershipIn } from './configuration.js';
import { placedShard } from './shards.js';

/** The rank of a group's sequencer. In a group that is no shard it is the oldest member. */
export function sequencerOf(config: Config, group: GroupState): Rank {
  return chosenIn(config, group, group.settings.hasCoordinator === true);
}

/** The rank of the member that should coordinate a group of shards. */
export function coordinatorOf(config: Config, group: GroupState): Rank {
  return chosenIn(config, group, true);
}

function chosenIn({ groups, nodes, turns }: Config, group: GroupState, isSpread: boolean): Rank {
  const placed = placedShard(groups, group.name);
  const holders = placed ? nodes.filter(({ id }) => membershipIn(group, id)) : [];
  if (!placed || holders.length < 2) return 0;
  const { name, shards } = placed;
  const shard = isSpread ? placed.shard : 0;
  const turn = (turns?.get(name) ?? 0) + turnByHalving(shard, shards, holders.length);
  return group.members.findIndex(({ node }) => node === holders[turn % holders.length]?.id);
}

/** The turns of the next configuration, which has these groups. New actors get the lowest free one. */
export function turnsAfter(before: Config, groups: Config['groups']): Config['turns'] {
  const turns = new Map([...(before.turns ?? [])].filter(([name]) => groups.has(name)));
  const taken = new Set(turns.values());
  let free = 0;
  for (const { name, settings } of groups.values()) {
    if (before.groups.has(name) || !isSharded(settings)) continue;
    while (taken.has(free)) free += 1;
    taken.add(free);
    turns.set(name, free);
  }
  return turns.size > 0 ? turns : undefined;
}

/** The results of {@link dealTurns}, by its arguments. It is emptied when it is full. */
const dealt = new Map<string, Uint16Array>();
const dealtMax = 64;

function turnByHalving(shard: number, shards: number, holders: number): number {
  // any program can give a group such a name
  if (shards > shardsMax) return 0;
  if (dealt.size >= dealtMax) dealt.clear();
  return dealt.getOrInsertComputed(`${shards} ${holders}`, () => dealTurns(shards, holders))[shard] ?? 0;
}

/**
 * The turn of each shard. In the order in which halving makes the groups, each gets the least used turn that is not its
 * parent's. A tie goes to the turn that is least used by every n-th shard, since the same n nodes may hold just those.
 */
function dealTurns(shards: number, holders: number): Uint16Array {
  const turns = new Uint16Array(shards);
  const uses = new Uint16Array(holders);
  const usesInStride = new Uint16Array(holders * holders);
  const cellOf = (shard: number, turn: number): number => (shard % holders) * holders + turn;
  const costOf = (shard: number, turn: number): number =>
    (uses[turn] as number) * shards + (usesInStride[cellOf(shard, turn)] as number);
  const give = (shard: number, turn: number): void => {
    turns[shard] = turn;
    (uses[turn] as number) += 1;
    (usesInStride[cellOf(shard, turn)] as number) += 1;
  };
  give(0, 0);
  const ranges = [{ parent: 0, end: shards }];
  for (const { parent, end } of ranges) {
    const child = (parent + end) >> 1;
    if (child === parent) continue;
    const others = Array.from({ length: holders - 1 }, (_, i) => ((turns[parent] as number) + 1 + i) % holders);
    const cheapest = others.reduce((best, turn) => (costOf(child, turn) < costOf(child, best) ? turn : best));
    give(child, cheapest);
    ranges.push({ parent, end: child }, { parent: child, end });
  }
  return turns;
}

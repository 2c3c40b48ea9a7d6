/** Folds the groups of shards under the name of their actors, so that thousands of them take one row. */
import type { GroupState } from '../../../lib/membership/configuration.js';
import { placedShard } from '../../../lib/membership/shards.js';
import type { MemberWaits, WaitSeen } from './format.js';

/** A member's folded waits have so many causes at most. */
const waitsMax = 16;

type OwnerOf = (group: string) => string;

/** For a shard among these groups the name of its actors, and for any other group its own. */
export function ownersIn(all: ReadonlyMap<string, GroupState> | undefined): OwnerOf {
  return (group) => placedShard(all, group)?.name ?? group;
}

/** Makes one entry of the shards that wait at a node. The group `looked` keeps its own. */
export function foldWaits(
  waits: readonly MemberWaits[],
  looked: string | null,
  ownerOf: OwnerOf,
  widthOf: (group: string) => number = () => 1,
): MemberWaits[] {
  const alike = Map.groupBy(waits, ({ group, node }) => {
    const owner = ownerOf(group);
    return JSON.stringify(group === looked || owner === group ? [node, group] : [node, owner, 'shards']);
  });
  return [...alike.values()].flatMap((all) => {
    const [first] = all;
    if (!first || all.length === 1) return all;
    const seen = all.flatMap(({ waiting }) => waiting);
    const causes = Map.groupBy(seen, ({ what }) => what);
    const waiting = Array.from(causes, ([what, same]): WaitSeen => {
      const millis = same.reduce((most, each) => Math.max(most, each.millis), 0);
      return { what, who: [...new Set(same.flatMap(({ who }) => who))].sort(), millis };
    }).sort((a, b) => b.millis - a.millis);
    const shards = all.reduce((sum, { group }) => sum + widthOf(group), 0);
    return [{ ...first, group: ownerOf(first.group), shards, waiting: waiting.slice(0, waitsMax) }];
  });
}

/** The rates by group. Those of shards also count for the name of their actors. */
export function foldRates(
  rates: readonly (readonly [group: string, rate: number])[],
  ownerOf: OwnerOf,
): Record<string, number> {
  const all = new Map<string, number>();
  for (const [group, rate] of rates)
    for (const name of new Set([group, ownerOf(group)])) all.set(name, (all.get(name) ?? 0) + rate);
  return Object.fromEntries(all);
}

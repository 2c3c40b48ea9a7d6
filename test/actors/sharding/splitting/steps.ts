/** The steps of a hand-over (rule Z16), as conditions on one node. No caller can see them, so this looks inside. */
import type { Ref } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import type { PlacementState, Slot } from '../../../../actors/sharding/placement/state.js';
import type { ShardState } from '../../../../actors/sharding/shard/state.js';
import { shardGroup } from '../../../../lib/shard-names.js';

/** A node's replicas of both groups, and what it knows of the child. */
export interface Sight {
  readonly parent: ShardState | undefined;
  readonly child: ShardState | undefined;
  readonly slot: Slot | undefined;
  readonly hasMembers: boolean;
}

/** What a node has of the split at the shard `at`, of the group that begins at `first`. */
export function sightOf(system: Ref<never>, name: string, first: number, at: number): Sight {
  const { members, incarnation } = hostOf(system);
  const slots = (members.get(name)?.replica.state as PlacementState | undefined)?.slots ?? [];
  const groupAt = (shard: number): string => shardGroup(name, shard, slots.length);
  const stateAt = (shard: number) => members.get(groupAt(shard))?.replica.state as ShardState | undefined;
  const hasMembers = incarnation.domain?.groups.has(groupAt(at)) === true;
  return { parent: stateAt(first), child: stateAt(at), slot: slots[at], hasMembers };
}

/** In their order. */
export const steps = {
  'the parent has split': ({ parent }) => parent?.parting !== undefined,
  'the child has a slot': ({ slot }) => slot !== undefined && slot.phase !== 'inside',
  'the child has a member': ({ hasMembers }) => hasMembers,
  'the child has a state': ({ child }) => child?.history !== undefined,
  'the child has a holder': ({ slot }) => slot?.recorded !== undefined,
  'the child is open': ({ slot }) => slot?.recorded !== undefined && !slot.isGathering,
  'the parent has let go': ({ parent, child }) => Boolean(child?.history && parent && !parent.parting),
} satisfies Record<string, (sight: Sight) => boolean>;

export type Step = keyof typeof steps;

export const allSteps = Object.keys(steps) as Step[];

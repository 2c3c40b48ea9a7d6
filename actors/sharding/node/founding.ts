/**
 * The initial state of a group of shards that no member has a state of: empty, or the half that a split has cut off.
 *
 * Invariant: a group never serves from an empty state while the preceding group may still hold its shards.
 */
import { isJoined } from '../../../lib/member-phase.js';
import { nextRound } from '../../groups/host/runtime/run-loop.js';
import { isInEpoch } from '../history.js';
import type { PlacementState, Slot } from '../placement/state.js';
import { firstOf, nextOf, parentOf } from '../placement/table.js';
import { withStores } from '../shard/converting.js';
import { childOf } from '../shard/splitting.js';
import { emptyPart, emptyShard, type Parting, partsOf, type ShardState } from '../shard/state.js';
import type { LocalShard } from './local-shard.js';
import { currentPlacement, historyOf, knownPlacement, type Sharding, until } from './sharding.js';
import { adoptVersion } from '../../groups/member/versions/switching.js';

/** While the initial state is undecided, the founding member polls this often, in milliseconds. */
const pollMillis = 50;

/** The `initialStateFunc` of the group that begins at this shard. */
export function foundingState(sharding: Sharding, shard: LocalShard): ShardState | Promise<ShardState> {
  const state = knownPlacement(sharding);
  // after a restart of the placement, the groups' ranges are unknown until a host has reported
  const isKnown = state?.terms !== undefined || !sharding.settings.isPacked;
  if (state && isKnown && state.name === undefined) return withStores(sharding.settings, emptyShard());
  return foundInTable(sharding, shard);
}

async function foundInTable(sharding: Sharding, shard: LocalShard): Promise<ShardState> {
  const { member, group } = shard;
  const { host } = sharding;
  const { incarnation } = host;
  let source = undefined as Source | undefined;
  const isDecided = (): boolean => {
    const state = currentPlacement(sharding);
    if (!member || !isJoined(member) || host.incarnation !== incarnation) source = 'none';
    else source = state?.terms && sourceOf(sharding, state, shard.number);
    if (!source) sharding.wake(pollMillis);
    return source !== undefined;
  };
  await until(sharding, isDecided);
  if (!member || source === undefined || source === 'none') throw new Error(`another process has to begin '${group}'`);
  if (!('version' in source)) return withStores(sharding.settings, source);
  adoptVersion(member, source.version);
  const child = await childOf(source.parting, () => nextRound(host.runtime.scheduler));
  if (!source.isGivenUp) return child;
  // a lost child may have served writes that this copy lacks, so it does not continue its parent's epoch
  for (const part of partsOf(child)) delete part.firstEpoch;
  return { ...child, parentEpoch: undefined };
}

/** Where the initial state comes from: the parent's frozen half, or an empty state. `none`: another node must found it. */
type Source =
  | { readonly parting: Parting; readonly version: number; readonly isGivenUp: boolean }
  | ShardState
  | 'none';

/** Undefined while the placement or the parent's replica does not show the source yet. */
function sourceOf(sharding: Sharding, { slots, name }: PlacementState, first: number): Source | undefined {
  const { host, settings, shards } = sharding;
  const { phase, recorded, isGathering } = slots[first] as Slot;
  if (name === undefined) return emptyShard();
  if (phase === 'inside') return 'none';
  const length = nextOf(slots, first) - first - 1;
  const empty = { ...emptyShard(), ...(settings.isPacked && { others: Array.from({ length }, emptyPart) }) };
  // a group that has served has a recorded epoch, so an empty state is fenced and does no harm
  if (first === 0 || (recorded && !isGathering)) return empty;
  const before = shards[firstOf(slots, first - 1)] as LocalShard;
  const parent = parentOf(slots, first);
  const isCurrent = isInEpoch(historyOf(before), parent?.recorded);
  const { state, version = 0 } = before.member?.replica ?? {};
  const parting = isCurrent ? (state as ShardState).parting : undefined;
  const isGivenUp = phase === 'given-up';
  // a backup must not get the child without the parent's split
  if (parting?.first === first)
    return host.members.relayPauses.on(settings) ? undefined : { parting, version, isGivenUp };
  if (isGivenUp && !parent?.holders.includes(host.incarnation.id)) return empty;
  if (parent) return before.member ? undefined : 'none';
  return slots[before.number]?.recorded && !slots[before.number]?.overreaches ? empty : undefined;
}

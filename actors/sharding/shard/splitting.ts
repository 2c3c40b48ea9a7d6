/**
 * What the replicas do in a split. At one position of the total order, the *parent* group freezes its last shards as a
 * *parting*. The *child* group begins from a copy of that, and then the parent drops it.
 */
import { type ShardName, siblingOf } from '../../../lib/shard-names.js';
import type { LocalMember } from '../../groups/host/local-member.js';
import { bequeath, inherit } from '../../groups/member/composing/split-state.js';
import { systemStateOf } from '../../groups/member/composing/effects.js';
import { copyWith, isStored } from '../../storage/store/keeping/stored-state.js';
import { endOf, type History } from '../history.js';
import { traceSplit, traceSplitOff } from '../tracing.js';
import { shardOf } from '../keys.js';
import { emptyShard, type Part, type Parting, type ShardState } from './state.js';
import { namesInShard } from './timers.js';

/** A history that tells which shards the state has now. */
export function withRange({ origin, points, isPurging }: History, { others, parting }: ShardState): History {
  return {
    origin,
    points,
    ...(isPurging && { isPurging }),
    ...(others && { width: 1 + others.length }),
    ...(parting && { isParting: true }),
  };
}

/**
 * Freezes the shards from `at` on. Does nothing unless `at` is inside the group's range, and no earlier split is
 * unfinished.
 */
export function split(member: LocalMember, state: ShardState, { shard, shards }: ShardName, at: number): void {
  const { others, history, lastTimer, lastStamp, isWritten } = state;
  const kept = at - shard - 1;
  if (!Number.isInteger(at) || !others?.[kept] || !history || state.parting) return;
  const parts = others.splice(kept);
  for (const part of parts) part.firstEpoch ??= history.origin;
  const timers = parts.flatMap((part) => namesInShard(part.timers));
  const bequest = bequeath(member, at - shard, timers, (key) => shardOf(key, shards) >= at);
  const { position } = member.replica.call ?? member.replica;
  state.parting = {
    first: at,
    parts,
    bequest,
    lastTimer,
    lastStamp,
    isWritten,
    epoch: epochOf(member, state),
    position,
  };
  traceSplit(member, siblingOf(member.group, at), state.parting);
  state.history = withRange(history, state);
}

/** Drops the parting, since the group that begins at this shard has it. */
export function dropParting(state: ShardState, at: number): void {
  if (state.parting?.first !== at || !state.history) return;
  delete state.parting;
  state.history = withRange(state.history, state);
}

/** The state with which the child begins. It shares the parting's volumes, and nothing else that either could change. */
export async function childOf(parting: Parting, pause: () => Promise<void>): Promise<ShardState> {
  const { bequest, lastTimer, lastStamp, isWritten, epoch: parentEpoch, position: parentPosition } = parting;
  const parts: Part[] = [];
  for (const { actors, ...rest } of parting.parts) {
    parts.push({ actors: new Map(actors), ...copyWith(rest, (data) => ({ ...data, changes: new Map(data.changes) })) });
    // a stored shard must not pause: nothing pins its volume for the child until the child has its state
    if (!isStored(rest)) await pause();
  }
  const [first, ...others] = parts;
  return { ...emptyShard(), ...first, others, lastTimer, lastStamp, isWritten, bequest, parentEpoch, parentPosition };
}

/** In its first view the child takes over its share of the parent's system state. */
export function takeBequest(member: LocalMember, state: ShardState): void {
  if (!state.bequest) return;
  inherit(member, state.bequest);
  delete state.bequest;
  traceSplitOff(member, state);
}

/** Names the unbroken run of the group's shards. A split does not break it. */
export function epochOf(member: LocalMember, { history, parentEpoch }: ShardState): string {
  const isFirst = history !== undefined && endOf(history)[0] === history.origin;
  return (isFirst ? parentEpoch : undefined) ?? systemStateOf(member).epoch;
}

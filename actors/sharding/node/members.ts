/** Spawns and ends this node's members of the shards, as the placement says (rule Z3). */
import { hasState, isJoined, isLeaving } from '../../../lib/member-phase.js';
import type { LocalMember } from '../../groups/host/local-member.js';
import { outside } from '../../groups/host/nact/nact-internals.js';
import { changesOf } from '../../groups/host/member-parts/observables.js';
import { memberOf } from '../../groups/host/registry.js';
import { isFenced, nameClash } from '../../groups/host/node-parts/shard-route.js';
import { keepTime } from '../../groups/member/composing/alarm.js';
import { relay } from '../../groups/member/composing/relay.js';
import { beginLeave, giveWay } from '../../groups/member/lifecycle/lifecycle.js';
import { spawnReplicated } from '../../groups/member/spawn.js';
import { isDeleted } from '../../groups/admin/deleting.js';
import { GroupRefused } from '../../groups/errors/errors.js';
import { isAssigned, type Slot } from '../placement/state.js';
import { historyOf, knownPlacement, type LocalShard, type Sharding } from './sharding.js';

/** The pause after a member has ended by a fault, in milliseconds. */
const retryMillis = 1000;
/** For so long the placement then prefers other hosts for that shard, in milliseconds. */
const avoidMillis = 10_000;

/** Does what the placement of one shard asks of this node. */
export function follow(sharding: Sharding, shard: LocalShard, slot: Slot): void {
  const { host, settings } = sharding;
  const { member } = shard;
  const isWanted = isAssigned(slot, host.incarnation.id);
  if (slot.holders.length > 0) shard.clash = undefined;
  if ((member || !isWanted) && shard.prefetch === 'done') shard.prefetch = 'due';
  if (!member) {
    if (isWanted && !sharding.isLeaving && !awaitsGiveUp(sharding, shard, slot)) spawnWhenDue(sharding, shard, slot);
  } else if (isJoined(member)) {
    if (historyOf(shard)) member.life.waitsForHolders = settings.waitsForHolders && !isRepeatable(sharding, slot);
    resumeEffects(shard, member);
    if (isInTheWay(member, slot) || (!isWanted && (slot.phase === 'inside' || slot.isGathering))) beginLeave(member);
    else if (!isWanted && isSpare(member, slot)) giveWay(member);
  } else if (!isWanted && isReturning(shard, slot)) {
    const isReplaced = slot.staying.length >= (knownPlacement(sharding)?.terms ?? settings).replicas;
    if (isReplaced || sharding.isLeaving) beginLeave(member);
  }
}

/** True if the member is out of a group that others hold, and has to fetch rows before it joins again. */
export function isReturning({ rows, member }: LocalShard, { holders }: Slot): boolean {
  return rows !== undefined && member?.phase.kind === 'waiting' && holders.length > 0;
}

/**
 * True from the deletion of a lost shard until the placement gives it up. This node stays stuck meanwhile, without a
 * member: the founder would have to wait for that member's log (rule Z6).
 */
export function awaitsGiveUp({ host, settings }: Sharding, { group }: LocalShard, { phase, stuck }: Slot): boolean {
  return settings.isDurable && phase === 'begun' && stuck.includes(host.incarnation.id) && isDeleted(host, group);
}

/** Timers and sends wait until the placement has the epoch on record (rule Z6), and no message tells of that. */
function resumeEffects(shard: LocalShard, member: LocalMember): void {
  const { wasFenced } = shard;
  shard.wasFenced = isFenced(member);
  // the end of a batch does the same
  if (!wasFenced || shard.wasFenced || member.batch.state === 'running') return;
  keepTime(member);
  relay(member);
}

/** A member that waits for the holders of a shard that is given up would keep it from beginning. */
function isInTheWay(member: LocalMember, { phase }: Slot): boolean {
  return phase === 'given-up' && member.life.waitsForHolders && !hasState(member);
}

/**
 * True if the shard loses nothing with this member. Without holders it may have the last copy, as when its node comes
 * back from a partition. And a holder that has just died may be missing from its view before the placement knows.
 */
function isSpare({ replica: { view } }: LocalMember, { holders }: Slot): boolean {
  return holders.length > 0 && holders.every((node) => view?.members.some(({ id }) => id === node) ?? true);
}

/** True for a child in memory that may just begin again from its parent. */
function isRepeatable({ settings }: Sharding, { isGathering }: Slot): boolean {
  return isGathering === true && !settings.isDurable;
}

/** True until the node has most rows of the shard's group. Its writes wait for whatever a member has yet to fetch. */
function isPrefetching(sharding: Sharding, shard: LocalShard): boolean {
  const begun = shard.prefetch === 'due' ? shard.rows?.prefetch() : undefined;
  if (begun) shard.prefetch = 'running';
  void begun?.then((mayJoin) => {
    shard.prefetch = mayJoin ? 'done' : 'due';
    sharding.wake();
  });
  return shard.prefetch === 'running';
}

function spawnWhenDue(sharding: Sharding, shard: LocalShard, slot: Slot): void {
  const { host, settings, f, props } = sharding;
  const pause = shard.pausedUntil - host.runtime.now();
  if (pause > 0) return sharding.wake(pause);
  // a member of earlier actors of this name may still be there
  const earlier = host.members.successors.get(shard.group) ?? host.members.get(shard.group);
  if (earlier && !isLeaving(earlier)) return sharding.wake(retryMillis);
  if (isPrefetching(sharding, shard)) return;
  const waitForHolders = settings.waitsForHolders && slot.phase !== 'given-up' && !isRepeatable(sharding, slot);
  const member = memberOf(
    spawnReplicated(outside(host.system.reference), f, shard.group, { ...props, waitForHolders }),
  );
  Object.assign(shard, { member, wasFenced: true });
  changesOf(member.stream).subscribe({
    next: () => sharding.wake(),
    complete() {
      shard.member = shard.flushed = shard.running = shard.totals = undefined;
      shard.rows?.review();
      const hasFailed = member.phase.kind === 'gone' && (member.phase.fault ?? '') !== '';
      const why = nameClash(shard.group);
      const cause = host.members.incidents.refusals.get(shard.group) ?? host.members.incidents.faults.get(shard.group);
      shard.clash = cause?.includes(why) ? new GroupRefused(settings.name, why) : undefined;
      // the holders may have dropped a key that kept the shard from being sent
      const triesAgain = hasFailed && !shard.hasFailed && member.replica.view === undefined;
      shard.hasFailed = hasFailed;
      if (triesAgain) return sharding.wake();
      if (hasFailed || member.replica.view === undefined) shard.pausedUntil = host.runtime.now() + retryMillis;
      if (hasFailed) shard.avoidedUntil = host.runtime.now() + avoidMillis;
      sharding.wake();
    },
  });
}

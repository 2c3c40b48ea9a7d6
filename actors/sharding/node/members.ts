/** Spawns and ends this node's members of the shards' groups, as the placement says. */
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
import type { LocalShard } from './local-shard.js';
import { historyOf, knownPlacement, type Sharding } from './sharding.js';

/** The pause after a member has ended by a fault, in milliseconds. */
const retryMillis = 1000;
/** When a member's fault is not retried at once, the placement prefers other hosts for so many milliseconds. */
const avoidMillis = 10_000;

/** Does what the placement of one shard asks of this node. */
export function follow(sharding: Sharding, shard: LocalShard, slot: Slot): void {
  const { host, settings } = sharding;
  const { member } = shard;
  const isWanted = isAssigned(slot, host.incarnation.id);
  if (slot.holders.length > 0) shard.failures.clearClash();
  if (member || !isWanted) shard.prefetch.expire();
  if (!member) {
    if (isWanted && !sharding.isLeaving && !awaitsGiveUp(sharding, shard, slot)) spawnWhenDue(sharding, shard, slot);
  } else if (isJoined(member)) {
    if (historyOf(shard)) member.life.waitsForHolders = settings.waitsForHolders && !isRepeatable(sharding, slot);
    followFence(shard, member);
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
 * True from the deletion of a lost durable group until the placement starts it anew. This node spawns no member
 * meanwhile: the first member of the new group would have to wait for that member's log.
 */
export function awaitsGiveUp({ host, settings }: Sharding, { group }: LocalShard, { phase, stuck }: Slot): boolean {
  return settings.isDurable && phase === 'begun' && stuck.includes(host.incarnation.id) && isDeleted(host, group);
}

/**
 * A fenced member holds back its timers and sends until the placement has recorded its epoch. The member gets no message
 * when that happens, so this restarts them.
 */
function followFence({ hosting }: LocalShard, member: LocalMember): void {
  if (isFenced(member)) return hosting.becomeFenced(member);
  if (hosting.phase === 'serving') return;
  hosting.becomeServing(member);
  // a batch of messages restarts them itself when it ends
  if (member.batch.state === 'running') return;
  keepTime(member);
  relay(member);
}

/** True if the member waits for the lost holders of a shard that was given up, and so keeps it from starting anew. */
function isInTheWay(member: LocalMember, { phase }: Slot): boolean {
  return phase === 'given-up' && member.life.waitsForHolders && !hasState(member);
}

/**
 * True if the member can leave without loss: the shard has holders, and all are in its view. Without holders it may have
 * the last replica, as after a partition. And its view may show a holder's crash before the placement does.
 */
function isSpare({ replica: { view } }: LocalMember, { holders }: Slot): boolean {
  return holders.length > 0 && holders.every((node) => view?.members.some(({ id }) => id === node) ?? true);
}

/** True for a group in memory that a split has made, and that has not served yet. It can start again from its parent. */
function isRepeatable({ settings }: Sharding, { isGathering }: Slot): boolean {
  return isGathering === true && !settings.isDurable;
}

function spawnWhenDue(sharding: Sharding, shard: LocalShard, slot: Slot): void {
  const { host, settings, f, props } = sharding;
  const pause = shard.hosting.spawnAt - host.runtime.now();
  if (pause > 0) return sharding.wake(pause);
  // a member from an earlier spawn of these actors may still run
  const earlier = host.members.successors.get(shard.group) ?? host.members.get(shard.group);
  if (earlier && !isLeaving(earlier)) return sharding.wake(retryMillis);
  shard.prefetch.beginIfDue(shard.rows, () => sharding.wake());
  if (shard.prefetch.isRunning) return;
  const waitForHolders = settings.waitsForHolders && slot.phase !== 'given-up' && !isRepeatable(sharding, slot);
  const member = memberOf(
    spawnReplicated(outside(host.system.reference), f, shard.group, { ...props, waitForHolders }),
  );
  shard.hosting.becomeFenced(member);
  changesOf(member.stream).subscribe({
    next: () => sharding.wake(),
    complete() {
      noteEnd(sharding, shard, member);
      sharding.wake();
    },
  });
}

/** Cleans up after a member that has ended, and decides how soon the next may be spawned. */
function noteEnd({ host, settings }: Sharding, shard: LocalShard, member: LocalMember): void {
  const { hosting, failures, group } = shard;
  hosting.endMember();
  shard.slowCalls.abandon();
  shard.rows?.review();
  const hasFailed = member.phase.kind === 'gone' && (member.phase.fault ?? '') !== '';
  const hadView = member.replica.view !== undefined;
  const why = nameClash(group);
  const cause = host.members.incidents.refusals.get(group) ?? host.members.incidents.faults.get(group);
  const clash = cause?.includes(why) ? new GroupRefused(settings.name, why) : undefined;
  const isFirstFailure = failures.noteEnd(hasFailed, clash);
  // retry a failed join at once: the holders may just have dropped a key whose state could not be serialized
  if (isFirstFailure && !hadView) return;
  if (hasFailed || !hadView) hosting.pauseUntil(host.runtime.now() + retryMillis);
  if (hasFailed) failures.backOffUntil(host.runtime.now() + avoidMillis);
}

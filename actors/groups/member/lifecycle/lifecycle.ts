/**
 * Drives a member through its life cycle: raises the events of lib/member-phase.ts, and carries out their effects.
 *
 * A stopped nact actor is gone at once, but a member has to apply what its group still delivers. So a member that
 * leaves is taken out of nact's tree at once: its name is free, and dispatches to it end, as users of nact expect.
 * nact's own stop, with `afterStop`, follows when the member has left. Only after {@link giveWay} does a member keep
 * its place, since that leave may be called off.
 */
import { assertNever } from '../../../../lib/assert.js';
import { faultOf, isCurrent, isSending, type MemberEffect, type MemberEvent } from '../../../../lib/member-phase.js';
import { coreOf } from '../../../../lib/state/node.js';
import { NotAMember } from '../../errors/errors.js';
import { closeUnsent, failRest, failUnconfirmed } from '../../queues/receipts.js';
import { tell } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import { emitStatus } from '../../host/member-parts/observables.js';
import { noteReplica, step } from '../../host/member-phase.js';
import type { NactParent } from '../../host/nact/nact-internals.js';
import { Replica } from '../../host/replica/replica.js';
import { endHolding, returnRequests } from '../../messages/backpressure.js';
import { warnOfLost } from '../composing/draining.js';
import { endFlushes, endToldFlushes } from '../answering/flushes.js';
import { failHeldReads } from '../answering/held-reads.js';
import { failHeldOutput } from '../answering/output-commit.js';
import { abandonComponent, sendHeld } from '../merging/outgoing.js';
import { abandonState, endTransfers } from '../transfer/joiner.js';
import { requeueAcrossJoin, giveUp } from './unsent-multicasts.js';

/** Feeds an event to the member's state machine, and carries out the effects. */
export function advance(member: LocalMember, event: MemberEvent): void {
  for (const effect of step(member, event)) perform(member, effect);
}

/** Joins the group. No other member of this node may be in it. */
export function join(member: LocalMember): void {
  const { settings, merging, flushes } = member;
  const hasToMerge = merging !== undefined && (merging.carried.length > 0 || flushes.pending.size > 0);
  advance(member, { kind: 'join', ownsState: settings.kind === 'plain', hasToMerge });
}

/** Leaves the group and joins it again, to get the group's state anew. Multicasts wait meanwhile. */
export function beginRefetch(member: LocalMember): void {
  if (member.sending.gate) returnRequests(member);
  advance(member, { kind: 'refetch' });
}

/**
 * Begins to leave. `fault` says why the member cannot go on with its state. If it is given, the member throws away what
 * is still delivered, no joiner waits for its state, and later uses of the member fail with this reason.
 */
export function beginLeave(member: LocalMember, fault?: string, isWithNode = false): void {
  const { multicasts, replica } = member;
  if (member.sending.gate) endHolding(member, fault === undefined);
  // a state transfer is abandoned only if no multicast waits: the member needs the state before it can send them
  const dropsTransfer = replica.arrival.incoming !== undefined && multicasts.last <= multicasts.accepted;
  advance(member, { kind: 'leave', fault, dropsTransfer, isWithNode });
}

/**
 * Begins to leave because other replicas have the state. An active member that is not durable stays after all if it
 * turns out to have the last copy.
 */
export function giveWay(member: LocalMember): void {
  if (member.isDurable || member.phase.kind !== 'active' || !isCurrent(member)) return beginLeave(member);
  if (member.sending.gate) endHolding(member, true);
  advance(member, { kind: 'give-way' });
}

/** Begins to leave at the user's wish. Awaits the member's `handOver` hook first, if it has one. */
export function requestLeave(member: LocalMember): void {
  if (member.life.handOver) void member.life.handOver().then(() => beginLeave(member));
  else beginLeave(member);
}

/** Ends a member that has left or will never join. */
export function finish(member: LocalMember, cause: Error, status: 'left' | 'excluded' = 'left'): void {
  const error = cause instanceof NotAMember ? (member.host.life.diskFailure ?? cause) : cause;
  advance(member, { kind: 'end', error, status, fault: undefined });
}

/**
 * Called when the actor has applied the last item of a former incarnation. Resets the replica, and joins the group
 * unless the member has asked to join already.
 */
export function enterIncarnation(member: LocalMember, why: string): void {
  endMembership(member, why);
  renewMembership(member);
  noteReplica(member, { kind: 'caught-up', ownsState: member.settings.kind === 'plain' });
  if (member.phase.kind !== 'waiting' || !isCurrent(member)) return;
  emitStatus(member.stream, 'joining', why);
  joinPrepared(member);
}

function perform(member: LocalMember, effect: MemberEffect): void {
  const { host, group } = member;
  switch (effect.kind) {
    case 'begin-membership':
      host.members.enter(member);
      // comes first, because it reads messages that were encoded in the last membership
      requeueAcrossJoin(member);
      return renewMembership(member);
    case 'end-membership':
      endTransfers(member, effect.why);
      return endMembership(member, effect.why);
    case 'join-group':
      return joinGroup(member);
    case 'leave-group':
      return tell(host, { ...effect, group });
    case 'send-held':
      return sendHeld(member);
    case 'abandon-transfer':
      return abandonState(member, 'the member leaves');
    case 'detach':
      return detach(member);
    case 'report':
      return emitStatus(member.stream, effect.status, effect.why);
    case 'rejoin':
      return effect.backsOff ? backOff(member) : join(member);
    case 'finish':
      return finish(member, new NotAMember(group, effect.why));
    case 'clean-up':
      return cleanUp(member, effect.error, effect.status);
    default:
      return assertNever(effect);
  }
}

function joinGroup(member: LocalMember): void {
  const { host, group, settings, multicasts, sending } = member;
  const { waitsForHolders } = member.life;
  const after = multicasts.last - sending.held.filter(({ kind }) => kind === 'multicast').length;
  closeUnsent(multicasts);
  tell(host, { kind: 'join-group', group, settings, after, waitsForHolders, isShard: host.shards.routes.has(group) });
  if (isSending(member)) for (const event of sending.takeHeld()) tell(host, event);
}

/** Aborts whatever depends on a membership that has ended: a running `restore`, delayed results, and flushes. */
function endMembership(member: LocalMember, why: string): void {
  const { replica, stream, group } = member;
  replica.leaveView();
  stream.view = undefined;
  abandonState(member, why);
  failHeldOutput(member, why);
  // after a partition they wait for the merge instead
  if (!member.merging) endToldFlushes(member, new NotAMember(group, why));
}

/**
 * Resets the replica except for its state. A plain member goes on with it; a replicated one keeps it for `afterStop`.
 */
function renewMembership(member: LocalMember): void {
  const { structures, state } = member.replica;
  member.replica = new Replica(structures === undefined, state);
}

/**
 * Joins again with exponential back-off. Without it, a state that cannot be sent, or a function that makes the replica
 * differ again, would give the others two views for each attempt, many times a second.
 */
function backOff(member: LocalMember): void {
  const { life } = member;
  const { runtime } = member.host;
  const pause = life.nextRefetchPause(runtime.now());
  runtime.cancel(life.refetchTimer);
  if (pause > 0) life.refetchTimer = runtime.after(pause, () => joinPrepared(member));
  const when = pause === 0 ? '' : ` in ${pause} ms, because it had to do so shortly before`;
  emitStatus(member.stream, 'joining', `fetches the state anew${when}`);
  if (pause === 0) joinPrepared(member);
}

/**
 * Joins the group. A shard with stored rows prefetches most of them first, so that its group need not wait for them.
 */
function joinPrepared(member: LocalMember): void {
  const prefetched = member.host.shards.routes.get(member.group)?.rows?.prefetch();
  if (prefetched) void prefetched.then((mayJoin) => mayJoin && join(member));
  else join(member);
}

/** Takes the actor out of nact's tree. Its context still shows the former parent. */
function detach({ actor }: LocalMember): void {
  const { parent } = actor;
  if (!parent || parent.children.get(actor.name) !== actor) return;
  parent.childStopped(actor);
  actor.parent = Object.assign(Object.create(parent) as NactParent, { childStopped: () => undefined });
}

/** Calls nact's own stop, and rejects everything that waits for the member. */
function cleanUp(member: LocalMember, why: Error, status: 'left' | 'excluded'): void {
  const { actor, host, stream, group } = member;
  if (member.merging) abandonComponent(member, member.merging);
  if (member.sending.gate) endHolding(member, false);
  warnOfLost(member);
  const fault = faultOf(member);
  if (fault !== undefined) host.members.incidents.noteFault(group, fault);
  if (stream.status !== status) emitStatus(stream, status, why.message);
  for (const waiter of member.reads.takeAll()) waiter.reject(why);
  failHeldReads(member, why);
  endFlushes(member, why);
  giveUp(member, why instanceof NotAMember ? why.why : why.message);
  host.runtime.cancel(member.life.refetchTimer);
  member.mailbox.clear();
  endTransfers(member, why.message);
  // for `afterStop`
  actor.state = member.replica.state;
  (Object.getPrototypeOf(actor) as NactParent).stop.call(actor);
  stream.subject.complete();
  member.life.left.resolve();
  host.members.removeSuccessor(member);
  if (host.members.get(group) === member) vacate(member, why.message);
}

/**
 * Frees the group's slot at this node. A successor, a member that was spawned while this one was leaving, joins now.
 */
function vacate(member: LocalMember, why: string): void {
  const { host, group } = member;
  host.members.remove(group);
  failUnconfirmed(member.multicasts, why);
  closeWal(member);
  const next = host.members.takeSuccessor(group);
  if (next) join(next);
  else forgetMulticasts(member, why);
}

/** The WAL stays registered until its files are closed, because the group's next member has to wait for the close. */
function closeWal({ host: { disk }, group }: LocalMember): void {
  const wal = disk?.wals.get(group);
  void wal?.close().then(() => disk?.wals.get(group) === wal && disk.wals.delete(group));
}

/** Ends the receipts of a group that has no member here any more, and keeps only their highest number. */
function forgetMulticasts({ host: { incarnation }, group, multicasts }: LocalMember, why: string): void {
  const { core, multicastsByGroup } = incarnation;
  // a core that still has the group still counts its multicasts
  if (!core || coreOf(core, group).groups.has(group) || multicastsByGroup.get(group) !== multicasts) return;
  failRest(multicasts, why);
  multicastsByGroup.delete(group);
  incarnation.lastLeft = Math.max(incarnation.lastLeft, multicasts.last);
}

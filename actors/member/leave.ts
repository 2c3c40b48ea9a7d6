/**
 * How a member leaves its group. The cause can be `leave`, a supervisor, or nact's `stop` of the member, of an actor
 * above it or of the system.
 *
 * A stopped nact actor is gone at once. A member of a group has to go on with what the group still delivers, until it
 * has left. So this module takes the actor out of nact's tree at once: its name is free, and dispatches to it end, as
 * users of nact expect. nact's own stop, with `afterStop`, follows when the member has left.
 *
 * nact never stops descendants: its `stop` looks for children in a way that finds none. Without help a dead member
 * would stay in its group and acknowledge for ever. So this module wraps the `stop` of every actor above a member.
 */
import { type Member, tell } from '../host/host.js';
import type { NactParent } from '../host/nact-internals.js';
import { emitStatus, endStream } from '../host/observables.js';
import { NotAMember } from '../types/errors.js';
import { giveUp } from './carrying.js';
import { endFlushes } from './flushes.js';
import { join } from './joining.js';
import { endTransfers, forgoState } from './restore.js';
import { failRest, failUnconfirmed } from '../queues/receipts.js';
import { abandonSide, release } from './merging/offering.js';
import { groupsLeftMax } from '../../lib/limits.js';
import { none, setRecent } from '../../lib/lists.js';
import { coreOf } from '../../lib/state/node.js';

/**
 * Begins to leave. `fault` says why the member cannot go on with its state. If it is given, the member throws away what
 * is still delivered, no joiner waits for its state, and later uses of the member fail with this reason.
 */
export function beginLeave(member: Member, fault?: string): void {
  const { host, group } = member;
  // a member that is leaving already keeps its first reason
  if (member.phase !== 'leaving') member.fault ??= fault;
  const discard = fault !== undefined;
  if (discard && !member.membership.discarding) {
    member.membership.discarding = true;
    if (member.phase === 'leaving') tell(host, { kind: 'leave-group', group, abort: true });
  }
  if (member.phase === 'leaving' || member.phase === 'gone') return;
  release(member);
  const { phase } = member;
  member.phase = 'leaving';
  if (discard || !hasToSend(member)) forgoState(member);
  detach(member);
  if (phase === 'waiting') finish(member, new NotAMember(member.group, 'it was stopped before it joined'));
  else if (phase === 'member') tell(host, { kind: 'leave-group', group, abort: discard });
}

/** True if the member still has to send what it accepted before it began to leave. It needs its state for that. */
function hasToSend({ outbox }: Member): boolean {
  return outbox.last > outbox.accepted;
}

/** Takes the actor out of nact's tree. Its context still shows the former parent. */
function detach(member: Member): void {
  const { actor } = member;
  const { parent } = actor;
  if (!parent || parent.children.get(actor.name) !== actor) return;
  parent.childStopped(actor);
  actor.parent = Object.assign(Object.create(parent) as NactParent, { childStopped: () => undefined });
}

/**
 * Ends a member that has left or will never join. Calls nact's own stop and rejects everything that waits for the
 * member.
 */
export function finish(member: Member, cause: Error, status: 'left' | 'excluded' = 'left'): void {
  if (member.phase === 'gone') return;
  const why = cause instanceof NotAMember ? (member.host.diskFailure ?? cause) : cause;
  detach(member);
  member.phase = 'gone';
  member.gone = why;
  if (member.merging) abandonSide(member, member.merging);
  if (member.fault !== undefined) setRecent(member.host.faults, member.group, member.fault, groupsLeftMax);
  const { actor, host, stream, group } = member;
  if (stream.status !== status) emitStatus(stream, status, why.message);
  for (const waiter of member.waiters) waiter.reject(why);
  member.waiters = none;
  endFlushes(member, why);
  giveUp(member, why instanceof NotAMember ? why.why : why.message);
  host.runtime.cancel(member.rejoins?.timer);
  member.mailbox.clear();
  endTransfers(member, why.message);
  // nact assigns the result of the last call to `state` even after the stop, so that assignment is made to do nothing
  const { state } = member.membership;
  Object.defineProperty(actor, 'state', { get: () => state, set: () => undefined });
  (Object.getPrototypeOf(actor) as NactParent).stop.call(actor);
  endStream(stream);
  member.left.resolve();
  if (host.members.get(group) !== member) {
    if (host.successors.get(group) === member) host.successors.delete(group);
    return;
  }
  host.members.delete(group);
  failUnconfirmed(member.outbox, why.message);
  closeJournal(member);
  const next = host.successors.get(group);
  if (next) {
    host.successors.delete(group);
    join(next);
  } else forgetOutbox(member, why.message);
}

/** The journal stays known until its files are closed, because the group's next member has to wait for that. */
function closeJournal({ host: { disk }, group }: Member): void {
  const journal = disk?.journals.get(group);
  void journal?.close().then(() => disk?.journals.get(group) === journal && disk.journals.delete(group));
}

/** Ends the receipts of a group that has no member here any more, and keeps only their highest number. */
function forgetOutbox({ host: { life }, group, outbox }: Member, why: string): void {
  // a core that still has the group still counts its multicasts
  if (!life.core || coreOf(life.core, group).groups.has(group) || life.outboxes.get(group) !== outbox) return;
  failRest(outbox, why);
  life.outboxes.delete(group);
  life.lastLeft = Math.max(life.lastLeft, outbox.last);
}

const wrapped = new WeakSet<NactParent>();

/** Makes the member leave its group when an actor above it stops. */
export function wrapAncestors(member: Member): void {
  for (const ancestor of member.ancestors) {
    if (wrapped.has(ancestor)) continue;
    wrapped.add(ancestor);
    const stop = ancestor.stop.bind(ancestor);
    ancestor.stop = () => {
      for (const below of [...member.host.members.values(), ...member.host.successors.values()]) {
        if (below.ancestors.includes(ancestor)) beginLeave(below);
      }
      stop();
    };
  }
}

/**
 * Called when the whole node leaves its domain. The core leaves all groups at once; this function does the rest for one
 * member.
 */
export function leaveWithNode(member: Member): void {
  release(member);
  if (member.phase === 'member') {
    member.phase = 'leaving';
    if (!hasToSend(member)) forgoState(member);
    detach(member);
  } else if (member.phase === 'rejoining') member.phase = 'leaving';
}

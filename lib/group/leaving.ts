/**
 * How a member leaves its group. It first sends all multicasts that it has taken in, and waits until they are stable.
 * The last member with the state also waits for a joiner to take the state over. Only then does the member ask for the
 * configuration change by which it leaves. A *tentative* leave is called off if the member becomes the last one.
 */
import { sendSpareReplies } from '../requests/serving.js';
import { type Node, trace } from '../state/node.js';
import { must } from '../assert.js';
import { pass } from './output.js';
import { mayHaveSuccessor } from '../membership/last-copy.js';
import { leaveGroup as leaveGroupByConfigChange } from '../membership/requesting.js';
import { endAsksOf } from '../requests/answers.js';
import { heartbeatsToHearOfSuccessors, timeoutsToHandOver } from '../limits.js';
import type { Group } from '../state/group.js';
import { unsettledSenders } from './user-flush.js';
import { holderWait } from './copies.js';
import { haveRepliesArrived } from './last-replies.js';
import { openWindow } from './window.js';
import { hasHandedOver } from '../durable/confirming.js';
import { mayJoinGroup } from '../membership/founding.js';
import { restartWait } from '../membership/restart/presence.js';

/**
 * The user leaves the group. The member leaves once everything that it has taken in is sent and stable. With `abort` it
 * does not wait to hand over its state.
 */
export function leaveGroup(node: Node, group: Group, abort: boolean, isTentative = false): void {
  group.isTentative = isTentative && group.leaving === 'no';
  // one that has asked would drain again after the next view, without an actor that could end that
  if (abort && (group.leaving === 'draining' || group.leaving === 'asked')) {
    group.leaving = 'aborting';
    node.dirty.add(group);
  }
  if (group.leaving !== 'no') return;
  group.leaving = abort ? 'aborting' : 'draining';
  sendSpareReplies(node, Infinity);
  if (node.options.trace) trace(node, { e: 'leave', g: group.name });
  node.dirty.add(group);
}

/** True if a member gets no state until a missing disk or node is back. A leave does not wait for that. */
export function waitsForAbsent(node: Node, group: Group): boolean {
  return Boolean(group.durability?.obstacle ?? restartWait(node.membership) ?? holderWait(node, group));
}

/** True if a leaving member has sent everything and no joiner waits for its state. */
function isDrained(node: Node, group: Group): boolean {
  if (waitsForAbsent(node, group)) return true;
  if (!group.current) return group.queue.length === 0 || group.leaving === 'aborting' || !mayGetIn(node, group);
  // this member has sent nothing, and takes in no state any more with which it could send
  if (group.leaving === 'aborting' && group.replica.kind !== 'present') return !group.wedged;
  if (group.wedged || (group.giving.size > 0 && group.leaving !== 'aborting')) return false;
  if (group.restoring.length > 0 && group.leaving !== 'aborting' && node.leavingDomain !== 'no') return false;
  return group.queue.length === 0 && group.stableMessage === group.lastMessage && group.undelivered === 0;
}

/**
 * True if it is time to ask for the configuration change by which this member leaves. The last member of a group may
 * have to hand over its state first.
 */
function mayGo(node: Node, group: Group): boolean {
  const { leaving, settings, current, replica } = group;
  if ((leaving !== 'draining' && leaving !== 'aborting') || !isDrained(node, group)) return false;
  if (!hasHandedOver(group)) return false;
  const isLast = settings.kind === 'replicated' && replica.kind === 'present' && current?.size === 1;
  return (leaving === 'aborting' || !isLast || !mayHandOff(node, group)) && haveRepliesArrived(node, group);
}

/**
 * True if a member without a view may still get one although its node leaves. It gets none while the domain may not form
 * its group.
 */
function mayGetIn({ leavingDomain, domain, membership }: Node, { name }: Group): boolean {
  return leavingDomain === 'no' || domain === null || mayJoinGroup(membership, name);
}

/** True if a joiner may soon want the state of a group that this member is about to leave as its last. */
function mayHandOff(node: Node, group: Group): boolean {
  const since = node.handingOff.get(group) ?? node.now;
  node.handingOff.set(group, since);
  const { heartbeat, timeout } = node.options;
  // a discovering node announces itself at least once a heartbeat, once its transport is open
  if (node.now - since < heartbeatsToHearOfSuccessors * heartbeat) return true;
  return node.now - since < timeoutsToHandOver * timeout && mayHaveSuccessor(node.membership, group.name, node.now);
}

/** Asks for the configuration change by which this member leaves, once it has nothing left to do. */
export function askToLeave(node: Node, group: Group): void {
  if (group.isTentative && group.leaving === 'draining' && group.current?.size === 1) return stay(node, group);
  if (!mayGo(node, group)) return;
  const hasSuccessors = group.leaving === 'draining';
  group.leaving = hasSuccessors ? 'asked' : 'aborted';
  node.handingOff.delete(group);
  node.lastReplies.delete(group);
  // a member that is not in yet has no state to hand over, and will not be there to ask again
  const asksAgain = hasSuccessors && group.id !== 0;
  leaveGroupByConfigChange(node.membership, group.name, node.now, asksAgain);
  if (group.id === 0) endGroup(node, group, 'left', 'left before it was in');
}

/** Calls a tentative leave off: the members that were to keep the state have gone. */
function stay(node: Node, group: Group): void {
  group.leaving = 'no';
  group.isTentative = false;
  node.lastReplies.delete(group);
  pass(node, group, {
    kind: 'status',
    status: group.status ?? 'active',
    why: 'it has the last copy, and stays',
    stays: true,
  });
}

/**
 * Ends the membership. Tells the actor so, and what becomes of its multicasts that are not stable. The actor gets
 * nothing after that.
 */
export function endGroup(node: Node, group: Group, status: 'left' | 'excluded', why: string): void {
  if (group.ended) return;
  const { stableMessage, acceptedMessage, lastMessage, current } = group;
  if (lastMessage > stableMessage) {
    const maybeDelivered = acceptedMessage - stableMessage;
    pass(node, group, { kind: 'failed', first: stableMessage + 1, last: lastMessage, maybeDelivered, why });
    if (node.options.trace) {
      for (let n = acceptedMessage + 1; n <= lastMessage; n++) {
        trace(node, { e: 'sendfail', g: group.name, id: `${node.self}:${n}`, why });
      }
    }
  }
  const unsettled = status === 'excluded' ? unsettledSenders(group) : [];
  pass(node, group, { kind: 'status', status, why, ...(unsettled.length > 0 && { unsettled }) });
  if (node.options.trace) {
    const rest = group.items
      .flatMap((item) => (item.kind === 'rest' ? item.deliveries : []))
      .flatMap(({ request }) => (request?.repeated === false ? `${request.client}:${request.number}` : []));
    if (status === 'left') trace(node, { e: 'left', g: group.name });
    else
      trace(node, {
        e: 'excluded',
        g: group.name,
        v: String(current?.view.id ?? 0),
        why,
        ...(rest.length > 0 && { rest }),
      });
  }
  endAsksOf(node, group, why);
  if (current) openWindow(node, must(current.streams[current.rank], 'own stream').unstableBytes);
  group.status = status;
  group.ended = true;
  group.current = null;
  group.flush = null;
  group.targets = [];
  group.queue.clear();
}

/**
 * Carries multicasts over from one *membership* (an unbroken time in a group) to the next: those that a member has
 * accepted from its user, but that flow control has not admitted to the core yet.
 *
 * No other member can have seen these. So the member sends them once it is in its group again, in a new incarnation of
 * its node or after fetching the state anew. It sends them once, in the same order, and before anything that it has
 * accepted since. They get new numbers, and their receipts and the reads that wait for them follow. A multicast that
 * was admitted but is not stable may have been delivered, and is never sent again.
 *
 * Only messages of the user are carried over. Internal messages, calls of `ask`, and requests of other nodes belong to
 * one membership.
 */
import type { GroupItem, NodeEvent } from '../../../../lib/events.js';
import type { NodeId } from '../../../../lib/ids.js';
import { isGone, isLeaving } from '../../../../lib/member-phase.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import {
  classOf,
  closeAll,
  failUnsent,
  markSent,
  noteFailed,
  ofClass,
  type OwnMulticasts,
  renumber,
} from '../../queues/receipts.js';
import { endRequest } from '../../queues/requests.js';
import type { LocalMember } from '../../host/local-member.js';
import type { Waiter } from '../../host/member-parts/reads.js';
import type { Merging } from '../../host/replica/merging.js';
import { renewed } from '../../messages/payload.js';
import { noteDrop, noteLoss } from '../answering/flushes.js';
import { stopWaiting } from '../merging/outgoing.js';

const resendRemedy = 'Read the state, and send again what it lacks';

/** A multicast on its way to the core. */
type UnsentMulticast = Extract<NodeEvent, { kind: 'multicast' }>;

function isMulticast(event: NodeEvent): event is UnsentMulticast {
  return event.kind === 'multicast';
}

/** The number just before the first multicast that the member holds back until it is in its group. */
function lastBeforeHeld({ multicasts, sending }: LocalMember): number {
  return (sending.held.find(isMulticast)?.message ?? multicasts.last + 1) - 1;
}

/**
 * Called when a membership is over. The core reports the multicasts that it had not made stable. Those that were not
 * sent count as failed only if this member will not join again.
 */
export function noteEnd(member: LocalMember, end: Extract<GroupItem, { kind: 'failed' }>): void {
  const { first, maybeDelivered, why } = end;
  const isOver = isLeaving(member) || isGone(member);
  const last = isOver ? end.last : Math.min(end.last, first - 1 + maybeDelivered);
  if (last < first) return;
  const { multicasts, log, group } = member;
  noteFailed(multicasts, first, last, maybeDelivered, why);
  noteLoss(member, `multicasts ${first} to ${last} failed: ${why}`, multicasts);
  log.warn(`multicasts ${first} to ${last} of '${group}' failed: ${why}. ${resendRemedy}`);
}

/** Queues the unsent multicasts of the previous membership in this incarnation ahead of those buffered since. */
export function requeueAcrossJoin(member: LocalMember): void {
  const { multicasts, host, merging } = member;
  const { held } = member.sending;
  const before = lastBeforeHeld(member);
  const left = () => neverSent(member, multicasts.accepted + 1, before, host.incarnation.id);
  if (merging && member.phase.kind === 'merging') {
    const ofUser = new Set(multicasts.waiting.between(1, multicasts.last).map(({ number }) => number));
    const kept = held.filter((event) => isMulticast(event) && (event.ask !== undefined || ofUser.has(event.message)));
    member.sending.replaceHeld(behindPlaceholder(member, merging, multicasts, [...left(), ...kept]));
  } else if (Math.max(multicasts.accepted, multicasts.unsent) < before)
    member.sending.replaceHeld(moveAll(member, multicasts, [...left(), ...held]));
}

/**
 * Moves the unsent multicasts from the former incarnation to the new one. If the actor has a
 * `restore`, that function gets these messages instead.
 */
export function requeueUnsent(member: LocalMember, former: OwnMulticasts, node: NodeId): NodeEvent[] {
  const isCurrent = member.host.members.get(member.group) === member;
  const before = isCurrent ? former.accepted : lastBeforeHeld({ ...member, multicasts: former });
  if (member.merging && isCurrent)
    return behindPlaceholder(member, member.merging, former, neverSent(member, before + 1, former.last, node, former));
  const isRestored = member.behavior.restore !== undefined && isCurrent;
  if (isCurrent && former.accepted > former.stable)
    noteLoss(member, 'multicasts were under way when its node began anew', former);
  if (isRestored && former.waiting.countBetween(before + 1, former.last) > 0)
    noteLoss(member, "its node began anew, and 'restore' gets the messages that were not sent", former);
  const left = isRestored ? [] : neverSent(member, before + 1, former.last, node, former);
  return moveAll(member, former, left);
}

/**
 * Called when the member will not be in its group again. Nobody will send what it has accepted, so the receipts are
 * told that these multicasts have failed.
 */
export function giveUp(member: LocalMember, why: string): void {
  const { host, multicasts, group, log } = member;
  const isCurrent = host.members.get(group) === member;
  const next = isCurrent ? host.members.successors.get(group) : undefined;
  const from = isCurrent ? multicasts.accepted : lastBeforeHeld(member);
  const to = next ? lastBeforeHeld(next) : multicasts.last;
  const count = multicasts.waiting.countBetween(from + 1, to);
  for (const { number } of multicasts.waiting.between(from + 1, to)) failUnsent(multicasts, number, why);
  if (count > 0) log.warn(`${count} multicasts of '${group}' were never sent: ${why}. ${resendRemedy}`);
  for (const event of member.sending.takeHeld()) {
    if (!isMulticast(event)) continue;
    failUnsent(multicasts, event.message, why);
    if (!event.ask) continue;
    endRequest(host.incarnation.requests, event.ask.number, { outcome: 'failed', missing: [], maybeDone: false, why });
  }
}

/**
 * Called when this member bootstraps its group. No `restore` is called then, so the messages that were dispatched in a
 * former incarnation and not sent are sent now. A multicast with a receipt is not sent again: its caller knows that it
 * failed, and decides.
 */
export function sendDispatched(member: LocalMember): void {
  const { actor, log, group, multicasts } = member;
  const messages = member.life.former?.dispatched ?? [];
  if (messages.length === 0) return;
  log.info(`'${group}' is founded without a call of 'restore': ${messages.length} earlier messages are sent now`);
  for (const message of messages) {
    try {
      actor.dispatch(message);
    } catch (error) {
      log.error(`a message to '${group}' is dropped: ${summaryOf(error)}`);
      noteDrop(member, `a dispatch was dropped: ${summaryOf(error)}`);
    }
  }
  // these reads came after the messages, so they wait for them
  for (const waiter of member.reads.waiting) if (waiter.multicasts === multicasts) waiter.mark = markSent(multicasts);
}

/**
 * The user's messages with these numbers, as bytes that do not depend on a membership or an incarnation. `node`: the id
 * under which this node's own refs were written.
 */
function neverSent(
  member: LocalMember,
  from: number,
  to: number,
  node: NodeId,
  former = member.multicasts,
): UnsentMulticast[] {
  const { group, log } = member;
  const events: UnsentMulticast[] = [];
  for (const { number, payload, kind } of former.waiting.between(from, to)) {
    try {
      const bytes = renewed(member, payload, node);
      events.push({ kind: 'multicast', group, message: number, payload: bytes, ...ofClass(kind) });
    } catch (error) {
      const why = `it cannot be sent in another life: ${summaryOf(error)}`;
      log.error(`multicast ${number} of '${group}' is dropped: ${why}`);
      failUnsent(former, number, why);
      noteLoss(member, `multicast ${number} was dropped: ${why}`, former);
    }
  }
  return events;
}

/**
 * Queues the events behind an empty multicast, which reserves the first place for the states that the member carries
 * over from a partition (X8). Pending flushes follow the events.
 */
function behindPlaceholder(
  member: LocalMember,
  merging: Merging,
  former: OwnMulticasts,
  events: readonly NodeEvent[],
): NodeEvent[] {
  const { group } = member;
  const payload = new Uint8Array(0);
  const place: UnsentMulticast = { kind: 'multicast', group, message: 0, payload, order: 'total', uniform: false };
  const flushes = [...member.flushes.pending.keys()].map((token) => ({ kind: 'flush', group, token }) as const);
  stopWaiting(member, merging);
  return moveAll(member, former, [place, ...events, ...flushes]);
}

/** Gives the events new numbers among the member's present multicasts. */
function moveAll(member: LocalMember, former: OwnMulticasts, events: readonly NodeEvent[]): NodeEvent[] {
  const { multicasts } = member;
  const ofUser = new Set(former.waiting.between(1, former.last).map(({ number }) => number));
  const kept = new Map([...former.kept].map(({ number, message }) => [number, message]));
  const moved: Moved[] = [];
  // within one incarnation, everything that the core has accepted is stable by now, and the new state includes it
  const placed = multicasts === former ? multicasts.accepted : 0;
  if (multicasts === former) closeAll(multicasts);
  const told = events.map((event) => {
    if (!isMulticast(event)) return event;
    const { message: old, payload, order, uniform } = event;
    const kind = classOf(order, uniform);
    const message = renumber(former, old, multicasts, payload.length, kind);
    if (ofUser.has(old)) multicasts.waiting.add(message, payload, kind);
    if (kept.has(old)) multicasts.kept.push({ number: message, message: kept.get(old) });
    moved.push({ old, message, kind });
    return { ...event, message };
  });
  for (const waiter of member.reads.waiting)
    if (waiter.multicasts === former) moveRead(waiter, multicasts, moved, placed);
  return told;
}

/** A multicast with its old and its new number. */
interface Moved {
  readonly old: number;
  readonly message: number;
  readonly kind: number;
}

/**
 * Makes a read wait for the same multicasts under their new numbers. A linearizable read waits for a marker multicast
 * of its own. If the core never accepted that marker and it is not among the moved ones, the read stays behind, and
 * fails.
 */
function moveRead(waiter: Waiter, multicasts: OwnMulticasts, moved: readonly Moved[], placed: number): void {
  if (waiter.marker <= placed) waiter.marker = 0;
  else {
    const marker = moved.find(({ old }) => old === waiter.marker);
    if (!marker) return;
    waiter.marker = marker.message;
  }
  waiter.mark = waiter.mark.map(
    (last, kind) => moved.findLast((one) => one.kind === kind && one.old <= last)?.message ?? 0,
  );
  waiter.multicasts = multicasts;
}

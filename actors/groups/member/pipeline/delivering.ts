/** Calls the actor's function for each message and stores the new state. */
import type { Delivery, GroupItem } from '../../../../lib/events.js';
import { call, isPromise } from '../../host/callbacks/calls.js';
import type { LocalMember } from '../../host/local-member.js';
import { deliveryEvent } from '../../host/member-parts/observables.js';
import { noteOf } from '../../host/registry.js';
import { isInternal, traceContextOf } from '../../messages/payload.js';
import { memberMaker } from '../../messages/references.js';
import { noteUnreplied } from '../../messages/unanswered.js';
import { classOf, noteDelivered } from '../../queues/receipts.js';
import type { Context } from '../../types/context.js';
import type { Member as ViewMember } from '../../types/views.js';
import { noteApplied } from '../repairing/digests.js';
import { noteFifoApplied } from '../repairing/omissions.js';
import { endCall } from '../composing/effects.js';
import { isIndirect } from '../composing/receiving.js';
import { contextOf, directOf } from '../calling/context.js';
import { lendToDirect } from '../repairing/mutation-guard.js';
import { stateWithout } from '../calling/returned.js';
import { noteMulticast } from '../merging/ancestry.js';
import { hintBytesMax } from '../comparing/recording.js';

/**
 * Called when the member is done with a delivery. Updates the credit for senders, the position and, for a multicast of
 * this node, the receipt.
 */
export function account(member: LocalMember, item: Delivery): void {
  member.replica.consumed += item.end - item.start;
  if (item.time > member.replica.time) member.replica.time = item.time;
  if (item.position > 0) {
    member.replica.position = item.position;
    if (member.merging && !isInternal(item)) noteMulticast(member, item);
    if (member.props.digests && (!isInternal(item) || isIndirect(item)))
      noteApplied(member, member.props.digests, item);
  }
  if (member.merging && isInternal(item))
    member.host.incarnation.trace?.record({ e: 'internal', g: member.group, id: `${item.from.id}:${item.message}` });
  const outbox = ownOutbox(member, item);
  if (outbox) noteDelivered(outbox, item.message, classOf(item.order, item.uniform), item.position);
}

/** The outbox of a multicast of this node; undefined for those of others. */
function ownOutbox({ outbox, merging }: LocalMember, { from }: Delivery): LocalMember['outbox'] | undefined {
  if (from.id === outbox.node) return outbox;
  const former = merging?.outboxes[0];
  return from.id === former?.node ? former : undefined;
}

/** Calls the actor's function for a multicast. Returns a promise if the function does. */
export function deliver(member: LocalMember, item: Delivery, message: unknown): Promise<void> | undefined {
  const from = member.replica.view?.members[item.fromRank] ?? memberMaker(member.host, member.group)(item.from);
  const sender = item.from.id === member.outbox.node ? member.outbox.senders.get(item.message) : undefined;
  const ctx = contextOf(member, item, from, item.mine, sender);
  const result = member.host.observers.tracing
    ? callInSpan(member, item, message, ctx)
    : call(member, member.behavior.f, member.replica.state, message, ctx);
  if (isPromise(result)) return whenDelivered(member, item, message, from, result);
  delivered(member, item, message, from, result);
  return undefined;
}

/** A function of its own, because a closure in {@link deliver} would take memory at each call. */
function callInSpan(member: LocalMember, item: Delivery, message: unknown, ctx: Context): unknown {
  const run = (): unknown => call(member, member.behavior.f, member.replica.state, message, ctx);
  const context = traceContextOf(item);
  return context ? member.host.observers.tracing?.process(member, item, context, run) : run();
}

/** A function of its own for the same reason as {@link callInSpan}. */
export function whenDelivered(
  member: LocalMember,
  item: Delivery,
  message: unknown,
  from: ViewMember,
  result: Promise<unknown>,
): Promise<void> {
  return result.then((state) => delivered(member, item, message, from, state));
}

/** Stores what the function has returned for a multicast, and tells all who wait for it. */
export function delivered(
  member: LocalMember,
  item: Delivery,
  message: unknown,
  from: ViewMember,
  state: unknown,
): void {
  member.replica.state = state === undefined ? stateWithout(member, item, message) : state;
  if (item.end - item.start <= hintBytesMax) member.replica.comparing.message = message;
  endCall(member);
  account(member, item);
  if (item.request !== null && !member.behavior.mayReply) noteUnreplied(member, item);
  if (item.order === 'fifo') noteFifoApplied(member, item);
  const { subject, readers, view } = member.stream;
  if (readers > 0 && view) subject.next(deliveryEvent(message, from, item, view));
}

/**
 * Calls `onDirect` for a message to this member alone. Without an `onDirect`, the message is dropped and the log says
 * so.
 */
export function direct(
  member: LocalMember,
  item: Extract<GroupItem, { kind: 'direct' }>,
  message: unknown,
): Promise<void> | undefined {
  const { onDirect } = member.behavior;
  if (!onDirect) {
    const what = `a direct message from ${item.from.name} is dropped: '${member.group}' has no onDirect`;
    noteOf(member, 'warn', 'direct', what);
    return undefined;
  }
  if (!member.replica.view) return undefined;
  const from =
    member.replica.view.members.find(({ id }) => id === item.from.id) ??
    memberMaker(member.host, member.group)(item.from);
  const ctx = contextOf(member, directOf(member), from, true);
  const result = lendToDirect(member, (state) => call(member, onDirect, state, message, ctx));
  return adopt(member, result, member.settings.kind === 'plain');
}

/** Stores the state that `onDirect` returned, if it returned one. `counts`: false if the result must be ignored. */
function adopt(member: LocalMember, result: unknown, counts: boolean): Promise<void> | undefined {
  if (isPromise(result)) return result.then((state) => void adopt(member, state, counts));
  if (counts && result !== undefined) member.replica.state = result;
  endCall(member);
  return undefined;
}

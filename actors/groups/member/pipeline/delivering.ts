/** The steps by which a multicast reaches the user's function and takes effect. pipeline.ts has their order. */
import type { Delivery } from '../../../../lib/events.js';
import { kindClose, kindOf } from '../../../storage/codec/internal.js';
import type { Context } from '../../types/context.js';
import type { Member as ViewMember } from '../../types/views.js';
import { classOf, noteDelivered } from '../../queues/receipts.js';
import { call } from '../../host/callbacks/calls.js';
import type { LocalMember } from '../../host/local-member.js';
import { deliveryEvent } from '../../host/member-parts/observables.js';
import { isInternal, traceContextOf } from '../../messages/payload.js';
import { memberMaker } from '../../messages/references.js';
import { noteUnreplied } from '../../messages/unanswered.js';
import { hintBytesMax } from '../comparing/recording.js';
import { answerBatch, isIndirect } from '../composing/receiving.js';
import { contextOf } from '../calling/context.js';
import { commitCall } from '../calling/outcome.js';
import { stateWithout } from '../calling/undefined-result.js';
import { noteMulticast } from '../merging/ancestry.js';
import { noteApplied } from '../repairing/digests.js';
import { noteFifoApplied } from '../repairing/omissions.js';

/** True for a client's retransmission of a request that the group has applied. The core resends the reply. */
export function isRepetition(item: Delivery): boolean {
  return item.request?.repeated === true && !isIndirect(item);
}

/**
 * Drops a multicast, because the member is discarding its state. A batch of another group's sends is still
 * acknowledged. Otherwise that group would retransmit a send that has stopped all members, and so stop their
 * replacements too.
 */
export function discard(member: LocalMember, item: Delivery): void {
  markApplied(member, item);
  if (item.request?.repeated === false && kindOf(item.payload) === kindClose) answerBatch(member, item);
}

/** The member that has multicast a message, as the user's function sees it. */
export function senderOf(member: LocalMember, item: Delivery): ViewMember {
  return member.replica.view?.members[item.fromRank] ?? memberMaker(member.host, member.group)(item.from);
}

/** Calls the user's function with a new context, and returns its result. The call stays open until it is committed. */
export function callFunction(member: LocalMember, item: Delivery, message: unknown, from: ViewMember): unknown {
  const sender = item.from.id === member.multicasts.node ? member.multicasts.senders.get(item.message) : undefined;
  const ctx = contextOf(member, item, from, item.mine, sender);
  if (member.host.observers.tracing) return callInSpan(member, item, message, ctx);
  return call(member, member.behavior.f, member.replica.state, message, ctx);
}

/** Calls the user's function in a tracing span. Separate, so that {@link callFunction} allocates no closure. */
function callInSpan(member: LocalMember, item: Delivery, message: unknown, ctx: Context): unknown {
  const run = (): unknown => call(member, member.behavior.f, member.replica.state, message, ctx);
  const context = traceContextOf(item);
  return context ? member.host.observers.tracing?.process(member, item, context, run) : run();
}

/** The steps after the function has returned this result: the new state, the receipt, and the subscribers. */
export function finishDelivery(
  member: LocalMember,
  item: Delivery,
  message: unknown,
  from: ViewMember,
  result: unknown,
): void {
  // the message may name the keys that it has changed, and a comparison of the replicas looks there first
  if (item.end - item.start <= hintBytesMax) member.replica.comparing.message = message;
  commitCall(member, result === undefined ? stateWithout(member, item, message) : result);
  markApplied(member, item);
  if (item.request !== null && !member.behavior.mayReply) noteUnreplied(member, item);
  if (item.order === 'fifo') noteFifoApplied(member, item);
  publishDelivery(member, item, message, from);
}

/** {@link finishDelivery} for an asynchronous function. Separate, so that its callers allocate no closure. */
export function finishLater(
  member: LocalMember,
  item: Delivery,
  message: unknown,
  from: ViewMember,
  result: Promise<unknown>,
): Promise<void> {
  return result.then((state) => finishDelivery(member, item, message, from, state));
}

function publishDelivery({ stream }: LocalMember, item: Delivery, message: unknown, from: ViewMember): void {
  const { subject, readers, view } = stream;
  if (readers > 0 && view) subject.next(deliveryEvent(message, from, item, view));
}

/**
 * Ends every delivery, whether it was applied or skipped. Advances the replica's position and time, and counts the
 * bytes for flow control. For a multicast of this node, the receipt's `delivered` resolves.
 */
export function markApplied(member: LocalMember, item: Delivery): void {
  const { replica } = member;
  replica.pass(item);
  if (item.position > 0) {
    if (member.merging && !isInternal(item)) noteMulticast(member, item);
    if (member.props.digests && (!isInternal(item) || isIndirect(item)))
      noteApplied(member, member.props.digests, item);
  }
  if (member.merging && isInternal(item))
    member.host.incarnation.trace?.record({ e: 'internal', g: member.group, id: `${item.from.id}:${item.message}` });
  const multicasts = ownMulticastsWith(member, item);
  if (multicasts) noteDelivered(multicasts, item.message, classOf(item.order, item.uniform), item.position);
}

/** The own multicasts among which this one is; undefined if another node has sent it. */
function ownMulticastsWith(
  { multicasts, merging }: LocalMember,
  { from }: Delivery,
): LocalMember['multicasts'] | undefined {
  if (from.id === multicasts.node) return multicasts;
  const former = merging?.formerMulticasts[0];
  return from.id === former?.node ? former : undefined;
}

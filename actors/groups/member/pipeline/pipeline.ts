/**
 * The path of a message through a replicated actor, from `dispatch` to the user's function and on to its answer.
 * This file has the order of the steps. The files beside it have the steps themselves.
 *
 * A *member* is one node's replica of the actor. The *core* is the multicast protocol in lib/. It delivers *items*
 * (messages, views and progress reports) to the member's mailbox. A *receipt* is what `multicast` returns.
 *
 *   at the sender          step                   what happens
 *   dispatchMessage ┬►     holdDispatch           backpressure: waits while the group's sends pile up at a slow target
 *                   └►     sendDispatch           messages/sending.ts checks, encodes and numbers it for the core.
 *                                                 A member's `multicast` and `ask` (messages/asking.ts) go there too
 *
 *   from a node without    messages/requesting.ts sends a *request* to one member, its *contact*. There
 *   a member               messages/admission.ts asks the prop `accept`, and multicasts the request
 *
 *   the core (lib/group)   orders the multicast, and delivers it to every member in the same view.
 *                          node/transport-actor.ts steps the core, and node/effects.ts passes its items on
 *
 *   at every member
 *   receive                serveAtOnce            requests, notices and outgoing state transfers skip the mailbox
 *                          noteArrival            bookkeeping that cannot wait for a busy actor
 *                          logAndPut              a durable member appends to its write-ahead log, and awaits no sync
 *                          schedule               the run loop gives the member a batch (batch.ts)
 *   applyDelivery          discard                ends here if the member is discarding its state,
 *                          isRepetition           or has applied this request before,
 *                          applyProtocolMessage   or if the message is internal to the library
 *                          decode
 *                          callFunction           `ctx.reply` goes to the core. `ctx.send` and `ctx.after` are staged
 *                     ┌─   finishDelivery         commitCall: the new state, and the staged effects (calling/outcome.ts)
 *                     │                           markApplied: the position, and the receipt's `delivered`
 *        if it throws └►   failItem               dropCall: no effects, but changes in place stay. Then markApplied,
 *                                                 and the supervisor decides (failing.ts)
 *   finishBatch            reportConsumed         flow control: gives the senders new credit
 *                          answerReads
 *                          relay, keepTime        the oldest member transmits sends and fires timers
 *
 *   the answer             The core sends a reply to the asker, where messages/asking.ts resolves the `ask`. In a
 *                          durable group the reply first waits until every member has the message on disk. So do a
 *                          receipt's `durable`, leased reads and `ctx.send`: see answering/output-commit.ts.
 *
 * Invariant: a member applies its items one at a time, in the order of its mailbox. If a function returns a promise, the
 * next item waits for it.
 */
import type { Delivery, GroupItem } from '../../../../lib/events.js';
import { isCurrent, isDiscarding, isGone } from '../../../../lib/member-phase.js';
import { consumeQuietly } from '../../../../lib/node/group-events.js';
import { GroupFull, GroupWedged } from '../../errors/errors.js';
import type { Taken } from '../../queues/mailbox.js';
import { isPromise, isRepeating, warnIfRepeated } from '../../host/callbacks/calls.js';
import { tell } from '../../host/host.js';
import { type LocalMember, schedule } from '../../host/local-member.js';
import { hasPending } from '../../host/replica/system-state.js';
import { admitHeld, mustWait } from '../../messages/backpressure.js';
import { requestRound } from '../comparing/rounds.js';
import { keepTime } from '../composing/alarm.js';
import { noMessage } from '../composing/receiving.js';
import { relay } from '../composing/relay.js';
import { answerReads } from '../answering/reads.js';
import { messageIn } from '../calling/replaying.js';
import { watchState } from '../transfer/state-checks.js';
import { reviewCheckpoints } from '../compaction/checkpoints.js';
import { handOver } from '../repairing/mutation-guard.js';
import { logAndPut } from '../durable/write-ahead.js';
import { logResults } from '../durable/replay-check.js';
import { isForActor, noteArrival, serveAtOnce } from './arriving.js';
import {
  callFunction,
  discard,
  finishDelivery,
  finishLater,
  isRepetition,
  markApplied,
  senderOf,
} from './delivering.js';
import { applyDirect } from './direct-messages.js';
import { holdDispatch, noteDropped, sendDispatch } from './dispatching.js';
import { applyEvent } from './events.js';
import { failIfRejected, failItem, leaveOutUnreadable } from './failing.js';
import { tellOfWrites } from './first-write.js';
import { applyProtocolMessage, isProtocolMessage } from './protocol-messages.js';

/**
 * nact's `dispatch` to a member. It returns nothing, so the caller cannot learn that a message was dropped because the
 * queue is full, or because the member is wedged (blocked by a view change or a lost quorum) with `whileWedged:
 * 'refuse'`. The log and the next `flush` report it instead.
 */
export function dispatchMessage(member: LocalMember, message: unknown, sender: unknown): void {
  if (isRepeating(member)) return;
  warnIfRepeated(member.group);
  try {
    if (mustWait(member)) holdDispatch(member, message, sender);
    else sendDispatch(member, message, sender);
  } catch (error) {
    if (!(error instanceof GroupFull) && !(error instanceof GroupWedged)) throw error;
    noteDropped(member, error);
  }
}

/** Puts what the core has delivered into the member's mailbox. */
export function receive(member: LocalMember, items: readonly GroupItem[]): void {
  if (isGone(member)) return;
  for (const item of items) {
    if (serveAtOnce(member, item)) continue;
    noteArrival(member, item);
    if (!isForActor(member, item)) continue;
    if (member.isDurable) logAndPut(member, item);
    else member.mailbox.put(item);
  }
  schedule(member);
}

/**
 * Applies one item of the mailbox. Returns a promise if the next item has to wait, for a function or for the
 * supervisor.
 */
export function applyItem(member: LocalMember, item: Taken): Promise<void> | undefined {
  if (item.kind === 'delivery') return applyDelivery(member, item);
  if (item.kind === 'direct') return applyDirect(member, item);
  try {
    const pending = applyEvent(member, item);
    return pending ? failIfRejected(member, item, undefined, pending) : undefined;
  } catch (error) {
    return failItem(member, item, undefined, error);
  }
}

/** Applies one multicast. runs.ts is a fast path through the same steps, for bursts of ordinary messages. */
function applyDelivery(member: LocalMember, item: Delivery): Promise<void> | undefined {
  let message: unknown;
  try {
    if (isDiscarding(member)) return void discard(member, item);
    if (isRepetition(item)) return void markApplied(member, item);
    if (isProtocolMessage(item)) return applyProtocolMessage(member, item);
    message = decode(member, item);
    if (message === noMessage) return undefined;
    const from = senderOf(member, item);
    const result = callFunction(member, item, message, from);
    if (isPromise(result))
      return failIfRejected(member, item, message, finishLater(member, item, message, from, result));
    return void finishDelivery(member, item, message, from, result);
  } catch (error) {
    return failItem(member, item, message, error);
  }
}

/**
 * The message for the user's function. Ends the delivery and returns `noMessage` if there is none: the bytes cannot be
 * read, or they are a duplicate of another group's `ctx.send`, or they fire a timer that was cancelled.
 */
function decode(member: LocalMember, item: Delivery): unknown {
  let message: unknown;
  try {
    message = messageIn(member, item);
  } catch (error) {
    leaveOutUnreadable(member, item, error);
    return noMessage;
  }
  if (message === noMessage) markApplied(member, item);
  return message;
}

/** The steps after a batch of items. They would cost too much after each message. */
export function finishBatch(member: LocalMember): void {
  member.batch.end();
  tellOfWrites(member);
  const { forLog, forPeers } = member.replica.comparing;
  if (forLog) logResults(member, forLog);
  if (forPeers) requestRound(member);
  if (member.reads.guard) handOver(member);
  reportConsumed(member);
  if (member.sending.gate) admitHeld(member, member.sending.gate);
  answerReads(member);
  if (isGone(member)) return;
  watchState(member);
  if (member.isDurable) reviewCheckpoints(member);
  if (member.replica.systemState) relay(member);
  if (member.replica.systemState || member.behavior.deadline) keepTime(member);
  if (member.actor.shutdownPeriod !== undefined && isIdle(member)) member.actor.setTimeout();
  schedule(member);
}

/** True if nact's `shutdownAfter` may begin to count. */
function isIdle({ mailbox, replica, sending }: LocalMember): boolean {
  return mailbox.isEmpty && !sending.gate && !hasPending(replica.systemState) && !replica.failed?.messages.size;
}

/**
 * Flow control: reports to the core how many bytes the member has applied since the last report. Bytes from a former
 * incarnation of the node are left out, because the present core never delivered them.
 */
function reportConsumed(member: LocalMember): void {
  const bytes = member.replica.takeConsumed();
  if (bytes === 0) return;
  const isInIncarnation = !isGone(member) && isCurrent(member);
  const { core } = member.host.incarnation;
  if (!isInIncarnation || (core && consumeQuietly(core, member.group, bytes))) return;
  tell(member.host, { kind: 'consumed', group: member.group, bytes });
}

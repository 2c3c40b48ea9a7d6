/**
 * The nact actor of a group's member. It gives deliveries, views and the state to the user's functions in batches,
 * strictly in order.
 *
 * For each batch, the actor gets one nact message, a token. The items themselves and the state are in the
 * {@link Member}. So a function that throws loses one item and not the whole batch, and a `dispatch` of the user goes
 * straight to the group and never waits behind deliveries. A batch ends after some milliseconds, so that others get
 * their turn. After each batch, the actor reports what it has consumed, which gives the senders new credit.
 *
 * An idle actor begins its batch without a token, in the same turn in which the transport actor received the items.
 * nact's own mailbox would add a fifth to a message's latency.
 */
import type { GroupItem } from '../../lib/events.js';
import { isCurrent, isGone } from '../../lib/member/phase.js';
import { consumeQuietly } from '../../lib/node/group-events.js';
import { noteMessages } from '../codec/scavenging.js';
import { type Host, type Member, tell } from '../host/host.js';
import type { NactActor } from '../host/nact-internals.js';
import { takeRequest } from '../messages/admission.js';
import { freshen } from '../messages/payload.js';
import type { Undelivered } from '../queues/mailbox.js';
import { noteAccepted } from '../queues/receipts.js';
import { forget, handOver, takeBack } from './custody.js';
import { apply, attempt } from './items.js';
import { advance } from './lifecycle.js';
import { answerReads } from './reads.js';
import { takeNotice } from './pace.js';
import { applyRun, isRun } from './runs.js';
import { Slice, sliceMillis } from './slice.js';
import { continueSnapshot, endSnapshot } from './transfer.js';
import { noteMessagesOfUsers, tellOfWrites } from './written.js';
import { logAndPut } from './durable/logging.js';
import { inOneGo } from '../host/calls.js';

/** So many members that get items in one turn are a crowd. */
const crowd = 16;

const drainToken = { type: 'drain' } as const;

/** Puts what the core delivered into the member's mailbox. The caller must call {@link drainFed} afterwards. */
export function enqueue(member: Member, items: readonly GroupItem[]): void {
  if (isGone(member)) return;
  for (const item of items) {
    // handled at once, not in the mailbox, because a slow actor must not hold up a joiner
    if (item.kind === 'snapshot-continue') continueSnapshot(member, item.token);
    else if (item.kind === 'snapshot-end') endSnapshot(member, item.token);
    else if (item.kind === 'request') takeRequest(member, item);
    else if (item.kind === 'notice') takeNotice(member, item);
    else {
      if (item.kind === 'deliveries') {
        noteMessages(item.mine ? 2 * item.count : item.count);
        freshen(item);
        noteMessagesOfUsers(member, item);
      }
      // noted at once, because the limit of the queue depends on it, even while the actor is busy
      if (item.kind === 'progress') noteAccepted(member.outbox, item.accepted);
      else if (item.kind === 'failed') noteAccepted(member.outbox, item.first - 1 + item.maybeDelivered);
      // the core takes no more multicasts of this membership
      if (item.kind === 'homecoming') advance(member, { kind: 'heal' });
      if (member.isDurable) logAndPut(member, item, schedule);
      else member.mailbox.put(item);
    }
  }
  if (member.mailbox.isEmpty || isScheduled(member)) return;
  member.tokened = true;
  member.host.fed.push(member);
}

/**
 * Marks in the mailbox that the node has begun a new life: all later items belong to that life. Call
 * {@link takeLastWords} first.
 */
export function enqueueReborn(member: Member, undelivered: Undelivered): void {
  member.mailbox.put({ kind: 'reborn', ...undelivered });
  schedule(member);
}

/** Handles the items about this member's own multicasts at once, ahead of everything else in the mailbox. */
export function takeLastWords(
  member: Member,
  kinds: readonly ('progress' | 'failed')[] = ['progress', 'failed'],
): void {
  for (const item of member.mailbox.takeKinds(kinds)) void apply(member, item);
}

/** Called when the node is out of its domain: the member ends when its mailbox is empty. */
export function enqueueOver(member: Member, status: 'left' | 'excluded', why: Error): void {
  member.mailbox.put({ kind: 'over', status, why });
  schedule(member);
}

/** Sends the actor its token, unless one is under way. */
function schedule(member: Member): void {
  if (isScheduled(member)) return;
  member.tokened = true;
  sendToken(member);
}

function isScheduled(member: Member): boolean {
  return member.tokened || member.draining || isGone(member);
}

function sendToken({ actor }: Member): void {
  (Object.getPrototypeOf(actor) as NactActor).dispatch.call(actor, drainToken);
}

/**
 * Called at the end of a turn that began at `from`. The members that got items in this turn handle them at once. A
 * member gets a token instead if the turn has taken too long, or if nact must see that the actor is busy.
 */
export function drainFed(host: Host, from: number): void {
  if (host.fed.length === 0) return;
  if (host.fed.length >= crowd) return drainCrowd(host, from);
  for (const member of host.fed.splice(0)) {
    // the same turn may have ended this member
    if (isGone(member)) continue;
    if (isSeen(member) || host.runtime.now() - from > sliceMillis) sendToken(member);
    else void drain(member);
  }
}

/** True if nact must see that the actor is busy. */
function isSeen({ asynchronous, actor }: Member): boolean {
  return asynchronous || actor.shutdownPeriod !== undefined;
}

/**
 * Has many members handle their items: at once while this turn has time, and the rest in the next turn of the event
 * loop, where a letter may have overtaken them. A token for each would cost more than that.
 */
function drainCrowd({ fed, runtime }: Host, from: number): void {
  const waiting = fed.splice(0).reverse();
  const drainUntil = (deadline: number): void => {
    while (waiting.length > 0 && runtime.now() <= deadline) {
      const member = waiting.pop() as Member;
      if (isGone(member)) continue;
      if (isSeen(member)) sendToken(member);
      else void drain(member);
    }
  };
  inOneGo(() => drainUntil(from + sliceMillis));
  if (waiting.length > 0) setImmediate(inOneGo, () => drainUntil(Infinity));
}

/** Handles a batch. nact calls this when the actor gets a token. */
export function drain(member: Member): Promise<void> | undefined {
  member.tokened = false;
  if (member.draining) return undefined;
  member.draining = true;
  const pending = applyItems(member);
  if (pending) return drainSlowly(member, pending);
  endBatch(member);
  return undefined;
}

/** Continues a batch that has to wait for a promise: a function is asynchronous, or has thrown. */
async function drainSlowly(member: Member, first: Promise<void>): Promise<void> {
  const { runtime } = member.host;
  let turn = runtime.now() + sliceMillis;
  for (let pending: Promise<void> | undefined = first; pending; pending = applyItems(member)) {
    await pending;
    if (runtime.now() < turn) continue;
    report(member);
    answerReads(member);
    // awaiting promises alone never gives the event loop a turn
    await new Promise(setImmediate);
    turn = runtime.now() + sliceMillis;
  }
  endBatch(member);
}

function endBatch(member: Member): void {
  member.draining = false;
  tellOfWrites(member);
  if (member.custody) handOver(member);
  report(member);
  answerReads(member);
  if (!member.mailbox.isEmpty) schedule(member);
}

/** Handles items until there are none, the time is up, or one returns a promise. */
function applyItems(member: Member): Promise<void> | undefined {
  if (member.custody) {
    takeBack(member);
    forget(member);
  }
  const { mailbox, host } = member;
  const { runtime } = host;
  const slice = new Slice(runtime.now(), host.round);
  let look = slice.items;
  while (!mailbox.isEmpty) {
    const { first } = mailbox;
    if (first.kind === 'deliveries' && isRun(member, first)) {
      const { count } = first;
      const pending = applyRun(member, first, look);
      if (pending) return pending;
      look -= count - first.count;
    } else {
      const pending = attempt(member, mailbox.take());
      if (pending) return pending;
      look -= 1;
    }
    if (look > 0) continue;
    if (slice.isOver(runtime.now())) break;
    look = slice.items;
  }
  return undefined;
}

/**
 * Reports what the member has consumed since the last report. The core does not know what was delivered in a former
 * life, so that is not reported.
 */
function report(member: Member): void {
  if (member.membership.consumed === 0) return;
  const bytes = member.membership.consumed;
  member.membership.consumed = 0;
  const isOfNow = !isGone(member) && isCurrent(member);
  const { core } = member.host.life;
  if (!isOfNow || (core && consumeQuietly(core, member.group, bytes))) return;
  tell(member.host, { kind: 'consumed', group: member.group, bytes });
}

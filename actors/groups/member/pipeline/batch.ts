/**
 * The actor of a group's member. It gives deliveries, views and the state to the user's functions, strictly in order.
 *
 * The run loop lets it apply its mailbox in batches. The items and the state are in the {@link LocalMember}, not in
 * nact's mailbox. So a function that throws loses one item and not the whole batch, and a `dispatch` of the user goes
 * straight to the group and never waits behind deliveries. After each batch the actor reports what it has consumed,
 * which gives the senders new credit.
 */
import type { GroupItem, RequestId } from '../../../../lib/events.js';
import { isCurrent, isGone } from '../../../../lib/member-phase.js';
import { consumeQuietly } from '../../../../lib/node/group-events.js';
import { ownerOfGroup } from '../../../../lib/shard-names.js';
import { hasPending } from '../../host/replica/system-state.js';
import { type LocalMember, schedule } from '../../host/local-member.js';
import { tell } from '../../host/host.js';
import type { Budget } from '../../host/runtime/run-loop.js';
import { takeRequest } from '../../messages/admission.js';
import { admitHeld } from '../../messages/backpressure.js';
import type { Item, Undelivered } from '../../queues/mailbox.js';
import { noteAccepted } from '../../queues/receipts.js';
import { keepTime } from '../composing/alarm.js';
import { abortCall } from '../composing/effects.js';
import { relay } from '../composing/relay.js';
import { handOver, takeBack } from '../repairing/mutation-guard.js';
import { apply, attempt } from './items.js';
import { advance } from '../lifecycle/lifecycle.js';
import { answerReads } from '../answering/reads.js';
import { takeNotice } from '../lifecycle/pace.js';
import { applyRun, isRun } from './runs.js';
import { watchState } from '../transfer/state-checks.js';
import { continueSnapshot, endSnapshot } from '../transfer/donor.js';
import { noteMessagesOfUsers, tellOfWrites } from '../transfer/set-aside.js';
import { awaitsFlush, reviewCheckpoints } from '../compaction/checkpoints.js';
import { logAndPut } from '../durable/logging.js';
import { logResults } from '../durable/replay-check.js';
import { requestRound, takeOutOfBand } from '../comparing/rounds.js';
import { linkIsFull } from '../../../../lib/p2p/sending.js';

/** Puts what the core delivered into the member's mailbox. */
export function enqueue(member: LocalMember, items: readonly GroupItem[]): void {
  if (isGone(member)) return;
  for (const item of items) {
    // handled at once, not in the mailbox, because a slow actor must not hold up a joiner
    if (item.kind === 'snapshot-continue') continueSnapshot(member, item.token);
    else if (item.kind === 'snapshot-end') endSnapshot(member, item.token);
    else if (item.kind === 'request') takeRequest(member, item);
    else if (item.kind === 'notice') takeNotice(member, item);
    else if (item.kind === 'out-of-band') takeOutOfBand(member, item);
    else {
      if (item.kind === 'deliveries') noteMessagesOfUsers(member, item);
      // noted at once, because the limit of the queue depends on it, even while the actor is busy
      if (item.kind === 'progress') noteAccepted(member.outbox, item.accepted);
      else if (item.kind === 'failed') noteAccepted(member.outbox, item.first - 1 + item.maybeDelivered);
      if (item.kind === 'progress' && !isNews(member, item.stable)) continue;
      // the core takes no more multicasts of this membership
      if (item.kind === 'heal') advance(member, { kind: 'heal' });
      if (member.isDurable) logAndPut(member, item);
      else member.mailbox.put(item);
    }
  }
  schedule(member);
}

/** False if the actor would do nothing about a progress item. It then needs no batch. */
function isNews({ outbox, replica }: LocalMember, stable: number): boolean {
  return stable > outbox.stable || (replica.comparing.omissions?.toTell.size ?? 0) > 0;
}

/**
 * Marks in the mailbox that the node has begun a new incarnation: all later items belong to that incarnation. Call
 * {@link takeLastWords} first.
 */
export function enqueueRestarted(member: LocalMember, undelivered: Undelivered): void {
  member.mailbox.put({ kind: 'restarted', ...undelivered });
  schedule(member);
}

/** Handles the items about this member's own multicasts at once, ahead of everything else in the mailbox. */
export function takeLastWords(
  member: LocalMember,
  kinds: readonly ('progress' | 'failed')[] = ['progress', 'failed'],
): void {
  for (const item of member.mailbox.takeKinds(kinds)) void apply(member, item);
}

/** Called when the node is out of its domain: the member ends when its mailbox is empty. */
export function enqueueOver(member: LocalMember, status: 'left' | 'excluded', why: Error): void {
  member.mailbox.put({ kind: 'over', status, why });
  schedule(member);
}

/** Applies items until there are none or the budget is spent. The batch outlasts the call if a function awaits something. */
export function runBatch(member: LocalMember, budget: Budget): void {
  if (isGone(member)) return;
  member.batch.becomeRunning();
  if (member.isDurable && awaitsFlush(member)) return pauseForCheckpoint(member);
  applyItems(member, budget);
}

function applyItems(member: LocalMember, budget: Budget): void {
  const { mailbox } = member;
  while (!mailbox.isEmpty) {
    const { first } = mailbox;
    if (member.reads.guard?.kept && !isAboutReceipts(first)) takeBack(member);
    const { stop } = member.replica.comparing;
    if (stop && first.kind === 'deliveries' && first.time >= stop.time) stop.run();
    if (first.kind === 'deliveries' && first.request?.wantsReply && isFull(member, first.request)) return pause(member);
    const run = first.kind === 'deliveries' && isRun(member, first) ? first : undefined;
    const before = run?.count ?? 1;
    const pending = run ? applyRun(member, run, budget.items) : attempt(member, mailbox.take());
    if (pending) return void continueAfter(member, pending, budget);
    if (budget.spend(before - (run?.count ?? 0))) break;
  }
  endBatch(member);
}

/** True while replies to this client pile up (rule R12). */
function isFull({ host: { incarnation } }: LocalMember, { client }: RequestId): boolean {
  return !!incarnation.core && linkIsFull(incarnation.core, client);
}

function pause(member: LocalMember): void {
  member.host.runtime.after(1, () => endBatch(member));
}

function pauseForCheckpoint(member: LocalMember): void {
  const { runtime } = member.host;
  const { checkpointPauses } = member.host.shards;
  const since = runtime.now();
  runtime.after(1, () => {
    checkpointPauses.note(ownerOfGroup(member.group), since);
    endBatch(member);
  });
}

/** Such items leave the state alone. They are frequent, and would use up the credit of the mutation guard. */
function isAboutReceipts({ kind }: Item): boolean {
  return kind === 'progress' || kind === 'settled' || kind === 'durable';
}

/** Continues a batch that has to wait for a promise: a function is asynchronous, or has thrown. */
async function continueAfter(member: LocalMember, pending: Promise<void>, budget: Budget): Promise<void> {
  member.batch.suspend(pending);
  try {
    await pending;
    if (!member.batch.resume(pending)) return;
    // until the batch ends, what it has applied counts as backlog, and a full one holds up the node's requests
    const isLarge = 4 * member.replica.consumed > member.host.options.backlogBytesMax;
    // promises alone never give the event loop its round
    if (budget.isSpent || isLarge) endBatch(member);
    else applyItems(member, budget);
  } catch (error) {
    member.batch.end();
    schedule(member);
    await member.actor.handleFault(undefined, undefined, error);
  }
}

/** Ends a batch that still waits for this promise, which will never settle. */
export function abandonBatch(member: LocalMember, pending: Promise<void>): void {
  if (!member.batch.resume(pending)) return;
  abortCall(member);
  endBatch(member);
}

function endBatch(member: LocalMember): void {
  member.batch.end();
  tellOfWrites(member);
  const { forLog, forPeers } = member.replica.comparing;
  if (forLog) logResults(member, forLog);
  if (forPeers) requestRound(member);
  if (member.reads.guard) handOver(member);
  report(member);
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

function isIdle({ mailbox, replica: { systemState, failed }, sending: { gate } }: LocalMember): boolean {
  return mailbox.isEmpty && !gate && !hasPending(systemState) && !failed?.messages.size;
}

/**
 * Reports what the member has consumed since the last report. The core does not know what was delivered in a former
 * incarnation, so that is not reported.
 */
function report(member: LocalMember): void {
  if (member.replica.consumed === 0) return;
  const bytes = member.replica.consumed;
  member.replica.consumed = 0;
  const isOfNow = !isGone(member) && isCurrent(member);
  const { core } = member.host.incarnation;
  if (!isOfNow || (core && consumeQuietly(core, member.group, bytes))) return;
  tell(member.host, { kind: 'consumed', group: member.group, bytes });
}

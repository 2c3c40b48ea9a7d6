/**
 * Lets a member apply its mailbox in *batches*: as many items as its share of the run loop's turn allows. pipeline.ts
 * has the steps for each item, and those at the end of a batch.
 *
 * The items and the state are in the {@link LocalMember}, not in nact's mailbox. So a function that throws loses one
 * item and not the whole batch, and a `dispatch` of the user goes straight to the group and never waits behind
 * deliveries.
 */
import type { RequestId } from '../../../../lib/events.js';
import { isGone } from '../../../../lib/member-phase.js';
import { linkIsFull } from '../../../../lib/p2p/sending.js';
import { ownerOfGroup } from '../../../../lib/shard-names.js';
import type { Item } from '../../queues/mailbox.js';
import { type LocalMember, schedule } from '../../host/local-member.js';
import type { Budget } from '../../host/runtime/run-loop.js';
import { dropCall } from '../calling/outcome.js';
import { awaitsFlush } from '../compaction/checkpoints.js';
import { undoChangesOfReaders } from '../repairing/mutation-guard.js';
import { applyItem, finishBatch } from './pipeline.js';
import { applyRun, isRun } from './runs.js';

/**
 * Applies items until there are none or the budget is spent. The batch outlasts the call if a function awaits
 * something.
 */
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
    if (member.reads.guard?.kept && !isAboutReceipts(first)) undoChangesOfReaders(member);
    const { stop } = member.replica.comparing;
    if (stop && first.kind === 'deliveries' && first.time >= stop.time) stop.run();
    if (first.kind === 'deliveries' && first.request?.wantsReply && isFull(member, first.request)) return pause(member);
    const run = first.kind === 'deliveries' && isRun(member, first) ? first : undefined;
    const before = run?.count ?? 1;
    const pending = run ? applyRun(member, run, budget.items) : applyItem(member, mailbox.take());
    if (pending) return void continueAfter(member, pending, budget);
    if (budget.spend(before - (run?.count ?? 0))) break;
  }
  finishBatch(member);
}

/** Backpressure: true while the send queue for replies to this client is full (rule R12). */
function isFull({ host: { incarnation } }: LocalMember, { client }: RequestId): boolean {
  return !!incarnation.core && linkIsFull(incarnation.core, client);
}

function pause(member: LocalMember): void {
  member.host.runtime.after(1, () => finishBatch(member));
}

function pauseForCheckpoint(member: LocalMember): void {
  const { runtime, shards } = member.host;
  const since = runtime.now();
  runtime.after(1, () => {
    shards.checkpointPauses.note(ownerOfGroup(member.group), since);
    finishBatch(member);
  });
}

/**
 * Such items never touch the state. They are frequent, so a check for each would use up the mutation guard's budget.
 */
function isAboutReceipts({ kind }: Item): boolean {
  return kind === 'progress' || kind === 'settled' || kind === 'durable';
}

/** Continues a batch that has to wait for a promise: a function is asynchronous, or has thrown. */
async function continueAfter(member: LocalMember, pending: Promise<void>, budget: Budget): Promise<void> {
  member.batch.suspend(pending);
  try {
    await pending;
    if (!member.batch.resume(pending)) return;
    // applied bytes count as backlog until the batch ends, and a full backlog blocks this node's requests
    const isLarge = 4 * member.replica.consumed > member.host.options.backlogBytesMax;
    // awaiting promises alone would never yield to the event loop
    if (budget.isSpent || isLarge) finishBatch(member);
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
  dropCall(member);
  finishBatch(member);
}

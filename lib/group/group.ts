/**
 * A group at one node: how it begins, how it takes in the user's multicasts, and what it does at the end of each batch
 * of steps. `reconfiguration.ts` says what a new configuration of the domain means for the group, and `leaving.ts` how
 * the membership ends.
 */
import { acknowledge, remind, tellWaiter, askForSyncs } from './acknowledging.js';
import { askToLeave } from './leaving.js';
import type { Node } from '../state/node.js';
import type { NodeEvent } from '../events.js';
import { assert } from '../assert.js';
import { deliverReady } from './delivery.js';
import { checkCut, continueFlush, activateView } from './flush.js';
import { tellWatermark } from './ack-aggregation.js';
import { noteStable } from './install.js';
import { askForGaps, repairDue } from './repair.js';
import { pass, updateStatus } from './output.js';
import { endView } from '../membership/requesting.js';
import { beginAsk } from '../requests/answers.js';
import { QueuedMulticast } from '../multicasts/queued.js';
import { admitRequest } from '../requests/serving.js';
import { endUserFlush } from './user-flush.js';
import { type Group, type ViewState, queueLengthOf } from '../state/group.js';
import { continueGiving, giveChunk } from './transfer.js';
import { traceQueued } from '../state/tracing.js';
import { transmit } from './transmit.js';
import { isPartitionable } from '../membership/group-modes.js';
import type { Durability } from '../state/durability.js';
import { confirm } from '../durable/confirming.js';
import { askForLogs } from '../durable/resuming.js';
import { isPaused } from './ack-vectors.js';

/** The user multicasts a message. It waits in the queue at least until the end of the batch of steps. */
export function takeMulticast(node: Node, group: Group, event: NodeEvent & { kind: 'multicast' }): void {
  const { messageBytesMax, queueLengthMax } = node.options;
  assert(event.message === group.lastMessage + 1, 'multicasts are numbered without a gap');
  assert(event.payload.length <= messageBytesMax || isPartitionable(group.settings), 'a multicast is within its limit');
  const { message, order, ask, request, batch } = event;
  assert(!batch || (order !== 'barrier' && !ask && !request), 'only a plain multicast leads a batch');
  assert(queueLengthOf(group) + (batch?.count ?? 0) <= queueLengthMax, 'the queue is within its limit');
  group.lastMessage = message + (batch?.count ?? 0);
  if (order !== 'fifo') group.lastOrdered = group.lastMessage;
  const head = ask ? beginAsk(node, group, message, ask) : request && admitRequest(group, request);
  if (group.queue.length === 0) node.queueing.add(group);
  // either all members that go on deliver a barrier, or none does
  const uniform = event.uniform || order === 'barrier';
  group.queue.push(new QueuedMulticast(message, order, uniform, event.payload, head ?? null, batch));
  node.dirty.add(group);
}

/** Runs at the end of a batch of steps, and does once whatever its events allow. */
export function serveGroup(node: Node, group: Group): void {
  if (group.ended) return;
  checkCut(node, group);
  continueFlush(node, group);
  if (group.durability) serveDurability(node, group, group.durability);
  if (group.current?.isQuiet && (group.queue.length > 0 || isPaused(node, group))) activateView(node, group);
  const state = group.current;
  if (state?.isQuiet === false) serveView(node, group, state);
  if (node.options.trace) traceQueued(node, group);
  if (group.giving.size > 0) continueGiving(node, group);
  askToLeave(node, group);
  tellProgress(node, group);
  endUserFlush(node, group);
}

function serveDurability(node: Node, group: Group, durability: Durability): void {
  askForLogs(node, group, durability);
  if (group.current) confirm(node, group, durability, group.current);
  for (const { token, chunk } of durability.lastChunks.splice(0)) giveChunk(node, group, token, chunk, true);
  updateStatus(node, group);
}

function tellProgress(node: Node, group: Group): void {
  const { acceptedMessage, stableMessage } = group;
  if (group.toldAccepted === acceptedMessage && group.toldStable === stableMessage) return;
  group.toldAccepted = acceptedMessage;
  group.toldStable = stableMessage;
  pass(node, group, { kind: 'progress', accepted: acceptedMessage, stable: stableMessage });
}

function serveView(node: Node, group: Group, state: ViewState): void {
  deliverReady(node, group, state);
  transmit(node, group, state);
  if (state.barrier === 'sent') {
    state.barrier = 'asked';
    endView(node.membership, group.name, state.view.id, node.now);
  }
  advanceStable(node, group, state);
  if (group.durability) askForSyncs(node, group, group.durability, state);
  acknowledge(node, group, state);
  tellWatermark(node, group, state);
  tellWaiter(node, group, state);
  askForGaps(node, group, state);
  remind(node, group, state);
}

/**
 * Notes which multicasts of this member are stable. One is stable once all members have it and everything that was
 * delivered here before it was sent.
 */
function advanceStable(node: Node, group: Group, state: ViewState): void {
  const { stability, sent, rank } = state;
  for (let oldest = sent.first; oldest; oldest = sent.first) {
    if (oldest.seqno > stability.stable(rank)) return;
    for (let sender = 0; sender < state.size; sender++) {
      if ((oldest.past[sender] as number) > stability.stable(sender)) return;
    }
    sent.shift();
    noteStable(node, group, oldest.message);
  }
}

/** The next time at which this group has something to do without an event. */
export function groupDue(group: Group): number {
  if (group.ended) return Infinity;
  return Math.min(
    group.flush?.repeatAt ?? Infinity,
    group.current?.isQuiet === false ? repairDue(group.current) : Infinity,
  );
}

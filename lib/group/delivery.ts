/**
 * Decides when this member delivers the multicasts in its hold-back queues.
 *
 * It delivers FIFO multicasts as they are received, causal ones when their causal past is delivered, and total ones in
 * the order of the sequencer's stream. The sequencer's own multicasts stand in their place in that stream, and
 * assignments in it order the multicasts of all others. Causal and total multicasts of one sender are delivered in
 * sending order, so one number per sender says what was delivered. Barriers wait for the end of the view and are the
 * last multicasts delivered in it.
 *
 * A uniform multicast waits until all members of the view have received it, its assignment and everything delivered
 * before it, that is, until these are stable. So if one member delivers it, every member that goes on will.
 *
 * Time follows the total order. The time of a multicast is its sender's clock, read off the sender's stream, but never
 * earlier than the time of the position before. So it is the same at every member that agrees on the order. `clock.ts`
 * keeps that time running.
 */
import { questionDelivered } from '../requests/answers.js';
import { type Node, log } from '../state/node.js';
import type { Rank, Seqno } from '../ids.js';
import { assert, must } from '../assert.js';
import type { Queue } from '../queue.js';
import { followTime, nextUnorderedTime } from './clock.js';
import { emit } from './output.js';
import { type ReceivedMulticasts, split } from '../multicasts/pending.js';
import { type Group, type ViewState, selfIn } from '../state/group.js';
import { type AgreedView, rankIn } from '../state/view.js';

/** The seqno of the last of multicasts that arrived together. */
export function lastSeqno({ seqno, count }: ReceivedMulticasts): Seqno {
  return seqno + count - 1;
}

/** Delivers whatever may be delivered by now. */
export function deliverReady(node: Node, group: Group, state: ViewState): void {
  for (const stream of state.streams) {
    for (let head = stream.heldFifo.first; head; head = stream.heldFifo.first) {
      const count = head.uniform ? stableOf(group, state, head) : head.count;
      if (count <= 0) break;
      deliver(node, group, takeOut(stream.heldFifo, head, count));
    }
  }
  while (deliverOnce(node, group, state, false));
}

/** Looks once at the first causal multicast of each sender and at the assigned ones; true if it has delivered any. */
function deliverOnce(node: Node, group: Group, state: ViewState, flushing: boolean): boolean {
  let any = false;
  if (state.causalPending > 0) {
    for (const stream of state.streams) {
      for (let head = stream.pending.first; head?.order === 'causal'; head = stream.pending.first) {
        const count = deliverable(group, state, head, 0, flushing);
        if (count <= 0) break;
        if (count >= head.count) state.causalPending--;
        deliverOrdered(node, group, state, takeOut(stream.pending, head, count));
        any = true;
      }
    }
  }
  for (let run = state.runs.first; run; run = state.runs.first) {
    const { pending } = must(state.streams[run.rank], 'stream');
    const head = pending.first;
    if (head?.order !== 'total') break;
    const count = Math.min(run.count, deliverable(group, state, head, run.by, flushing));
    if (count <= 0) break;
    const next = takeOut(pending, head, count);
    run.count -= next.count;
    if (run.count === 0) state.runs.shift();
    deliverNext(node, group, state, next);
    any = true;
  }
  return any;
}

/** Takes the first `count` multicasts of the queue's head out of the queue, or all of them if the head has no more. */
function takeOut(queue: Queue<ReceivedMulticasts>, head: ReceivedMulticasts, count: number): ReceivedMulticasts {
  if (count >= head.count) queue.shift();
  return split(head, count);
}

/** Delivers total multicasts, or a barrier, at the next positions. */
function deliverNext(node: Node, group: Group, state: ViewState, head: ReceivedMulticasts): void {
  head.position = group.position + 1;
  group.position += head.count;
  const stamp = head.time;
  if (head.time > group.time) group.time = head.time;
  else head.time = group.time;
  followTime(node, group, stamp, head.from.id);
  deliverOrdered(node, group, state, head);
}

function deliverOrdered(node: Node, group: Group, state: ViewState, head: ReceivedMulticasts): void {
  state.delivered[head.fromRank] = lastSeqno(head);
  deliver(node, group, head);
}

/** How many multicasts of a head, which record `by` has assigned, may be delivered. Zero or less means none. */
function deliverable(group: Group, state: ViewState, head: ReceivedMulticasts, by: Seqno, flushing: boolean): number {
  if (!hasPast(state, head)) return 0;
  if (!head.uniform || flushing) return head.count;
  const { stability, sequencer } = state;
  if (stability.stable(sequencer) < by) return 0;
  for (let rank = 0; rank < state.size; rank++) {
    if (stability.stable(rank) < (state.delivered[rank] as number)) return 0;
  }
  return stableOf(group, state, head);
}

/** How many uniform multicasts of a head are stable. Zero or less means none, as during a view change. */
function stableOf(group: Group, state: ViewState, head: ReceivedMulticasts): number {
  if (group.wedged) return 0;
  return Math.min(head.count, state.stability.stable(head.fromRank) - head.seqno + 1);
}

/** True if this member has delivered everything that the sender had sent or delivered before this multicast. */
function hasPast(state: ViewState, head: ReceivedMulticasts): boolean {
  if (!head.dependencies) return true;
  for (const { rank, count } of head.dependencies) {
    if ((state.delivered[rank] as number) < count) return false;
  }
  return true;
}

export function deliver(node: Node, group: Group, pending: ReceivedMulticasts): void {
  if (pending.fromRank === pending.view.rank) {
    group.undelivered -= pending.count;
    if (pending.uniform && group.current) {
      group.current.ownDeliveredAt = node.now;
      group.current.owesWatermark = true;
    }
    if (pending.request?.client === node.self) questionDelivered(node, group, pending.request.number, pending);
  }
  if (pending.position === 0) {
    pending.time = nextUnorderedTime(node, group, pending.time);
    group.unorderedTime = pending.time;
  }
  emit(node, group, pending);
}

/**
 * Delivers what is left at the end of a view. The result is the same at every member, since all hold the same records
 * up to the cut.
 *
 * First come the assigned multicasts. The others follow by causality and, where that leaves a choice, by rank and
 * seqno. The barriers come last, by rank. If the past of a multicast is lost with dead members, every member drops that
 * multicast and all that depend on it, and positions close up. This never happens to a multicast of a survivor, whose
 * past is in the cut.
 */
export function deliverRest(node: Node, group: Group, state: ViewState, target: AgreedView): void {
  handOff(node, group, state, target);
  for (const stream of state.streams) {
    for (let head = stream.heldFifo.shift(); head; head = stream.heldFifo.shift()) deliver(node, group, head);
  }
  for (;;) {
    while (deliverOnce(node, group, state, true));
    const run = state.runs.first;
    if (!run) break;
    const lost = must(state.streams[run.rank], 'stream');
    if (lost.pending.length > 0) dropOrphans(node, group, state, run.rank);
    state.runs.shift();
  }
  for (let rank = 0; rank < state.size;) {
    const { pending } = must(state.streams[rank], 'stream');
    const head = pending.first;
    if (!head || head.order === 'barrier' || !hasPast(state, head)) {
      rank++;
      continue;
    }
    pending.shift();
    if (head.order === 'total') deliverNext(node, group, state, head);
    else {
      state.causalPending--;
      deliverOrdered(node, group, state, head);
    }
    rank = 0;
  }
  for (let rank = 0; rank < state.size; rank++) {
    const { pending } = must(state.streams[rank], 'stream');
    const head = pending.first;
    if (head?.order === 'barrier' && hasPast(state, head)) {
      pending.shift();
      deliverNext(node, group, state, head);
    }
    dropOrphans(node, group, state, rank);
  }
}

/** At rank 0 of the next view: marks the undelivered multicasts of departed members as `mine`, so it acts on them. */
function handOff(node: Node, group: Group, state: ViewState, target: AgreedView): void {
  if (rankIn(target, selfIn(node.self, group)) !== 0) return;
  state.streams.forEach((stream, rank) => {
    if (rankIn(target, must(state.view.members[rank], 'member')) !== undefined) return;
    for (const queue of [stream.pending, stream.heldFifo]) for (const pending of queue) pending.mine = true;
  });
}

function dropOrphans(node: Node, group: Group, state: ViewState, rank: Rank): void {
  const { pending } = must(state.streams[rank], 'stream');
  if (pending.length === 0) return;
  assert(rank !== state.rank, 'a survivor has the whole past of what it sent');
  let count = 0;
  for (let head = pending.shift(); head; head = pending.shift()) {
    count += head.count;
    if (head.order === 'causal') state.causalPending--;
  }
  log(node, 'info', 'multicasts dropped, what they depend on died with its senders', {
    group: group.name,
    from: must(state.info.members[rank], 'member').id,
    count,
  });
}

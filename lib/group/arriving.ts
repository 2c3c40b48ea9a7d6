/**
 * Parses the records of a frame into the hold-back queues, where multicasts wait for their delivery, and notes the
 * order that the sequencer has assigned. `delivery.ts` says when each multicast is delivered.
 */
import { deliver, lastSeqno } from './delivery.js';
import type { Node } from '../state/node.js';
import type { Rank, Seqno } from '../ids.js';
import { must } from '../assert.js';
import {
  type Chunk,
  type RankCount,
  RecordKind,
  endsMulticast,
  kindOf,
  locate,
  nextFlag,
  orderOfKind,
  readPairs,
  readTime,
  requestFlag,
  uniformFlag,
} from '../multicasts/record.js';
import { addFragment, beginAssembly, endAssembly } from '../multicasts/assembly.js';
import { headAfter, readHead } from '../multicasts/request-head.js';
import { ReceivedMulticasts } from '../multicasts/pending.js';
import type { Group, ViewState } from '../state/group.js';
import type { QueuedMulticast } from '../multicasts/queued.js';
import type { Stream } from '../multicasts/stream.js';
import { oweAcknowledgement } from './urgency.js';
import { isPartitionable } from '../membership/group-modes.js';
import { carriedBytesMax } from '../limits.js';

const place = { start: 0, end: 0 };

const noWholes: readonly QueuedMulticast[] = [];

/**
 * Goes once through records that were just received in order. `wholes` are those of this member's own multicasts in
 * them that it delivers from their payloads, and not from the frame.
 */
export function scan(node: Node, group: Group, state: ViewState, rank: Rank, chunk: Chunk, wholes = noWholes): void {
  const stream = must(state.streams[rank], 'stream');
  const { bytes } = chunk;
  let seqno = chunk.first;
  let message = chunk.firstMessage;
  /** The multicasts that were read last, which the next one may join, and the first byte of each of their records. */
  let open: ReceivedMulticasts | null = null;
  let alike = 0;
  let taken = 0;
  for (let at = 0; at < bytes.length; at = place.end, seqno++) {
    const first = bytes[at] as number;
    locate(bytes, at, place);
    const isWhole = taken < wholes.length && wholes[taken]?.message === message;
    if (open !== null) {
      if (first === alike && !isWhole) {
        open.count++;
        open.payloadBytes += place.end - place.start;
        message++;
        continue;
      }
      takeMulticasts(node, group, state, open);
      open = null;
    }
    const kind = kindOf(first);
    if (endsMulticast(first)) {
      const own = isWhole ? wholes[taken++]?.payload : undefined;
      const uniform = (first & uniformFlag) !== 0;
      const pending = new ReceivedMulticasts(state.info, rank, orderOfKind(kind), uniform, message, seqno, bytes);
      readPayload(stream, pending, first, own);
      if (kind !== RecordKind.fifo) {
        pending.dependencies = state.dependenciesRead[rank] ?? null;
        state.dependenciesRead[rank] = null;
      }
      message++;
      if (kind === RecordKind.barrier || pending.bytes !== bytes) takeMulticasts(node, group, state, pending);
      else {
        open = pending;
        alike = (first & requestFlag) === 0 ? first : (first ^ requestFlag) | nextFlag;
      }
      continue;
    }
    const payload = bytes.subarray(place.start, place.end);
    if (kind === RecordKind.assignment) {
      if (rank === state.sequencer) assign(node, state, readPairs(payload), seqno);
    } else if (kind === RecordKind.dependencies) state.dependenciesRead[rank] = readPairs(payload);
    else if (kind === RecordKind.time) stream.time = readTime(payload);
    else if (rank !== state.rank) takeFragment(node, group, stream, payload);
  }
  if (open !== null) takeMulticasts(node, group, state, open);
}

function takeFragment({ options }: Node, group: Group, stream: Stream, fragment: Uint8Array): void {
  if (stream.partial !== null) return addFragment(stream.partial, fragment);
  // the states of a component travel as one multicast
  const bytesMax = Math.max(options.messageBytesMax, isPartitionable(group.settings) ? 2 * carriedBytesMax : 0);
  stream.partial = beginAssembly(fragment, bytesMax);
}

function assign(node: Node, state: ViewState, pairs: readonly RankCount[], by: Seqno): void {
  for (const pair of pairs) {
    state.runs.push({ rank: pair.rank, count: pair.count, by });
    // a uniform multicast waits for its assignment to be stable, too
    const { lastUniform } = must(state.streams[pair.rank], 'stream');
    if (state.rank !== state.sequencer && lastUniform > (state.delivered[pair.rank] as number))
      oweAcknowledgement(state, pair.rank, node.now);
  }
}

/** Fills in a multicast that ends with the payload at `place`. `own`: its whole payload, at its sender. */
function readPayload(stream: Stream, pending: ReceivedMulticasts, first: number, own: Uint8Array | undefined): void {
  const { message } = pending;
  const whole = stream.partial ? endAssembly(stream.partial, pending.bytes.subarray(place.start, place.end)) : own;
  stream.partial = null;
  if (whole) pending.bytes = whole;
  pending.start = whole ? 0 : place.start;
  pending.end = whole ? whole.length : place.end;
  const asked = (first & requestFlag) === 0 ? null : readHead(pending.bytes.subarray(pending.start, pending.end));
  if (asked) {
    pending.start += asked.length;
    stream.headed = { head: asked.head, message };
  }
  const headed = asked || (first & nextFlag) !== 0 ? stream.headed : null;
  pending.request = headed && headAfter(headed.head, message - headed.message);
  pending.payloadBytes = pending.end - pending.start;
  pending.time = stream.time;
}

function takeMulticasts(node: Node, group: Group, state: ViewState, pending: ReceivedMulticasts): void {
  const { fromRank: rank, order, count } = pending;
  const stream = must(state.streams[rank], 'stream');
  const last = lastSeqno(pending);
  if (pending.uniform) {
    stream.lastUniform = last;
    if (rank !== state.rank && !awaitsAssignment(state, pending)) oweAcknowledgement(state, rank, node.now);
  }
  if (order === 'fifo') {
    if (pending.uniform || stream.heldFifo.length > 0) stream.heldFifo.push(pending);
    else deliver(node, group, pending);
    return;
  }
  if (rank === state.rank) state.lastOrdered = last;
  stream.pending.push(pending);
  if (order === 'causal') state.causalPending++;
  else if (order === 'barrier') return;
  else if (rank === state.sequencer) orderInPlace(state, count);
  else if (state.rank === state.sequencer) {
    const newest = state.unassigned[state.unassigned.length - 1];
    if (newest?.rank === rank) newest.count += count;
    else state.unassigned.push({ rank, count });
  }
}

/** True if this member will get an assignment of these multicasts. One acknowledgement then serves for both. */
function awaitsAssignment({ rank, sequencer, runs }: ViewState, { order, fromRank }: ReceivedMulticasts): boolean {
  return order === 'total' && fromRank !== sequencer && rank !== sequencer && runs.length === 0;
}

/** Orders the sequencer's own multicasts where they stand: they need no assignment. */
function orderInPlace(state: ViewState, count: number): void {
  const newest = state.runs.last;
  if (newest?.rank === state.sequencer) newest.count += count;
  else state.runs.push({ rank: state.sequencer, count, by: 0 });
}

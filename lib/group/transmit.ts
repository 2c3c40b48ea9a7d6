/**
 * Sending: packs multicasts into frames for as long as the window has room. The frames piggyback acknowledgements,
 * order assignments and causal dependencies.
 *
 * A frame is: group, view, tag, rank of the stream, first seqno, first message number, flags, the changed entries of
 * the sender's ack vector, count, records. The tag is 0, or names the target for which a flush fetched the frame.
 *
 * A member sends nothing while its group is wedged, so the ack vector that it has reported to a flush stays true.
 */
import { stampOf } from './clock.js';
import { traceQueuedOne, traceSent } from '../state/tracing.js';
import type { Node } from '../state/node.js';
import type { Rank, Seqno } from '../ids.js';
import { assert, must } from '../assert.js';
import { frameOverheadBytes, largeMulticastBytes, safeDatagramBytes } from '../limits.js';
import { type Packer, addSection, finish, room } from '../links/outbox.js';
import { Writer } from '../wire/bytes.js';
import { Section, beginSection, endSection, headerBytesMax, sectionHeaderBytes } from '../wire/packet.js';
import {
  type Chunk,
  type RankCount,
  RecordKind,
  firstByteOf,
  lastOf,
  nextFlag,
  requestFlag,
  recordHeaderBytesMax,
  timeBytesMax,
  fragmentHeadBytesMax,
  writeFragment,
  writePairs,
  writeRecord,
  writeTime,
} from '../multicasts/record.js';
import { scan } from './arriving.js';
import { deliverReady } from './delivery.js';
import { chainedFlag, isPaused, noteAckVectorSent, writeFlags, raise, windowFlags } from './ack-vectors.js';
import { makeVoid, mayShareHead, withHead } from '../multicasts/request-head.js';
import { toMembers } from './addressing.js';
import type { Group, ViewState } from '../state/group.js';
import { QueuedMulticast, entriesOf } from '../multicasts/queued.js';
import { type MulticastBatch, behind, frontOf, payloadBytesOf } from '../multicasts/batch.js';
import { append } from '../multicasts/stream.js';
import { followChain } from './urgency.js';
import { fillWindow, hasRest, hasWindow, ownWindow, updateWindow } from './window.js';

const countBytes = 2;
const countMax = 0xffff;
/** A frame's header without its ack vector entries; each varint may have 8 bytes, but tag and rank have 8 together. */
const frameHeaderBytesMax = 6 * 8 + 1 + countBytes;
/** A rank and a seqno, the latter below 2^42. */
const pairBytesMax = 2 + 6;
/** Ack vector entries in one frame. The rest goes with the next frame. */
const ackVectorEntriesMax = 32;
/** Spreads seqnos, however far apart those of frames are, over the ranks (Knuth's multiplicative hashing). */
const turnFactor = 0x9e3779b1;
const none: readonly RankCount[] = [];
const scratch = new Writer();

/** Bytes of a frame before its records, at most. */
function overheadMax(state: ViewState): number {
  return sectionHeaderBytes + frameHeaderBytesMax + 1 + Math.min(state.size, ackVectorEntriesMax) * pairBytesMax;
}

/** Sends what may be sent: assignments always, and multicasts as the window and the slowest member allow. */
export function transmit(node: Node, group: Group, state: ViewState): void {
  if (group.queue.length > 0) updateWindow(node);
  while (!group.wedged && (state.unassigned.length > 0 || maySend(node, group, state))) sendFrame(node, group, state);
}

function maySend(node: Node, group: Group, state: ViewState): boolean {
  return mayMulticast(node, group, state) && hasWindow(node, group);
}

/** True if a multicast waits and nothing holds it up, except perhaps the window. */
function mayMulticast(node: Node, group: Group, state: ViewState): boolean {
  if (group.queue.length === 0 || group.replica.kind !== 'present' || !node.quorate) return false;
  if (state.barrier !== 'none') return false;
  if (node.isHalted || node.sendsHeldUntil !== null) return false;
  return !state.paused.includes(1) && !isPaused(node, group);
}

/** Sends an acknowledgement that is due along with a frame of small multicasts that wait. False if there are none. */
export function acknowledgeWithData(node: Node, group: Group, state: ViewState): boolean {
  const next = group.queue.first;
  if (group.wedged || !next || next.offset > 0 || !mayMulticast(node, group, state) || !hasRest(node, group))
    return false;
  const bytes = recordBytesMax(state, next);
  if (bytes > safeDatagramBytes || headerBytesMax + overheadMax(state) + bytes > node.out.datagramBytesMax)
    return false;
  sendFrame(node, group, state);
  return true;
}

/** The most bytes that go before those of a multicast. */
function leastBytesMax(state: ViewState): number {
  return timeBytesMax + recordHeaderBytesMax + state.size * pairBytesMax + fragmentHeadBytesMax;
}

/** The most bytes that a multicast takes in a frame, with everything that has to go before it. */
function recordBytesMax(state: ViewState, next: QueuedMulticast): number {
  return leastBytesMax(state) + next.payload.length - next.offset;
}

function sendFrame(node: Node, group: Group, state: ViewState): void {
  const { out } = node;
  const stream = must(state.streams[state.rank], 'own stream');
  const overhead = overheadMax(state);
  const next = group.queue.first;
  const wanted = Math.min(
    out.datagramBytesMax - headerBytesMax,
    overhead + (next ? recordBytesMax(state, next) : recordHeaderBytesMax + state.size * pairBytesMax),
  );
  const chained = (state.chained[state.rank] = followChain(node, group, state) ? chainedFlag : 0);
  const packer = toMembers(node, state.view);
  const w = room(out, packer, wanted);
  const section = beginSection(w, Section.data);
  const first = stream.received + 1;
  const firstMessage = group.acceptedMessage + 1;
  writeFrameHeader(w, node, group, state, 0, state.rank, first, firstMessage, windowFlags(ownWindow(node)) | chained);
  writeChangedAckVector(w, state);
  const countAt = w.length;
  w.u8(0);
  w.u8(0);
  const start = w.length;
  // a frame may always be as long as it has to be: in a large view that can be more than a small datagram
  const least = headerBytesMax + overhead + leastBytesMax(state);
  const wholes: QueuedMulticast[] = [];
  const count = writeRecords(node, group, state, w, packer, Math.max(packer.bytesMax, least + 1), wholes);
  w.bytes[countAt] = count & 0xff;
  w.bytes[countAt + 1] = count >>> 8;
  endSection(w, section);
  assert(count > 0, 'a frame has records');
  const chunk: Chunk = { first, count, firstMessage, bytes: w.bytes.subarray(start, w.length) };
  append(stream, chunk);
  fillWindow(node, chunk.bytes.length + frameOverheadBytes);
  raise(node, group, state, state.rank, state.rank, stream.received);
  state.ackVectorSent[state.rank] = stream.received;
  if (group.acceptedMessage >= firstMessage) {
    state.sent.push({ seqno: lastOf(chunk), message: group.acceptedMessage, past: pastOf(state) });
  }
  if (w.length > packer.bytesMax - overhead) finish(out, packer);
  scan(node, group, state, state.rank, chunk, wholes);
  deliverReady(node, group, state);
  node.dirty.add(group);
}

/** The last seqno of each sender that was delivered here. It is the same array for as long as nothing changes. */
function pastOf(state: ViewState): number[] {
  for (let rank = 0; rank < state.size; rank++) {
    if (rank !== state.rank && state.past[rank] !== state.delivered[rank]) {
      state.past = state.delivered.slice();
      state.past[state.rank] = 0;
      break;
    }
  }
  return state.past;
}

/**
 * Writes the records that are to be sent. A frame that has to be sent takes small multicasts along even if the window
 * is full. Otherwise a sequencer that orders what others send would never get to send its own multicasts.
 * Adds to `wholes` the multicasts that this member will deliver from their payloads.
 */
function writeRecords(
  node: Node,
  group: Group,
  state: ViewState,
  w: Writer,
  packer: Packer,
  packetBytesMax: number,
  wholes: QueuedMulticast[],
): number {
  let count = 0;
  const isOpen = maySend(node, group, state);
  const restBytes = hasRest(node, group) ? safeDatagramBytes : 0;
  const bytesMax = isOpen ? packetBytesMax : Math.min(packetBytesMax, w.length + restBytes);
  if (state.unassigned.length > 0) {
    const fitting = Math.max(1, Math.floor((packetBytesMax - w.length - recordHeaderBytesMax) / pairBytesMax));
    writePairs(w, RecordKind.assignment, state.unassigned.splice(0, fitting));
    count++;
  }
  const time = stampOf(node, group);
  if (!mayMulticast(node, group, state)) return count;
  if (time !== state.timeSent) {
    writeTime(w, time);
    state.timeSent = time;
    count++;
  }
  // nothing is received or delivered while a frame is written
  let untold: readonly RankCount[] = newDependencies(state);
  for (let next = group.queue.first; next && count < countMax - 1; next = group.queue.first) {
    if (next.request && next.headBytes === 0) {
      const { length } = next.payload;
      next.payload = withHead(next.request, next.payload);
      next.headBytes = next.payload.length - length;
    }
    const dependencies = next.order === 'fifo' || next.offset > 0 ? none : untold;
    const left = next.payload.length - next.offset;
    const space =
      bytesMax - w.length - recordHeaderBytesMax - dependencies.length * pairBytesMax - fragmentHeadBytesMax;
    if (!isOpen && (space < left || next.offset > 0)) break;
    if (space < left && (count > 0 || space <= 0) && space < bytesMax / 4) break;
    if (dependencies.length > 0) {
      writePairs(w, RecordKind.dependencies, dependencies);
      for (const { rank, count: seqno } of dependencies) state.dependenciesSent[rank] = seqno;
      untold = none;
      count++;
    }
    const end = left > space ? next.offset + space : next.payload.length;
    packer.payloadBytes += end - next.offset;
    writeMulticast(node, group, w, next, end);
    count++;
    if (end < next.payload.length) break;
    if (next.offset > 0 || end >= largeMulticastBytes) wholes.push(next);
    if (next.order === 'barrier') break;
    if (next.request && next.offset === 0) {
      const start = w.length;
      count += writeRequestsAfter(node, group, w, next, bytesMax, countMax - 1 - count);
      packer.payloadBytes += w.length - start;
    }
    if (!next.batch) continue;
    // after the rest of a fragmented head, the dependencies have to come before its batch
    const bytesLeft = next.order === 'fifo' || untold.length === 0 ? bytesMax - w.length : 0;
    const front = frontOf(next.batch, bytesLeft, countMax - 1 - count);
    if (front.count > 0) {
      packer.payloadBytes += payloadBytesOf(front);
      w.raw(front.bytes.subarray(front.start, front.end));
    }
    acceptFront(node, group, next, front);
    count += front.count;
  }
  return count;
}

/** Writes up to `most` requests that can share the head which was just written. Returns their number. */
function writeRequestsAfter(
  node: Node,
  group: Group,
  w: Writer,
  last: QueuedMulticast,
  bytesMax: number,
  most: number,
): number {
  let count = 0;
  for (let next = group.queue.first; next && count < most; last = next, next = group.queue.first, count++) {
    const { request, payload, order, uniform } = next;
    if (!request || !last.request || !mayShareHead(last.request, request)) break;
    if (order !== last.order || uniform !== last.uniform) break;
    if (payload.length >= largeMulticastBytes || w.length + recordHeaderBytesMax + payload.length > bytesMax) break;
    writeMulticast(node, group, w, next, payload.length);
  }
  return count;
}

/** Counts the front of a batch as sent, and puts the rest back into the queue. Its first entry becomes the new head. */
function acceptFront(node: Node, group: Group, sent: QueuedMulticast, front: MulticastBatch): void {
  const { order, uniform, traced, batch } = sent;
  group.acceptedMessage += front.count;
  group.undelivered += front.count;
  if (node.options.trace) for (const each of entriesOf(sent, front)) traceSent(node, group, each, traced);
  const rest = behind(must(batch, 'batch'), front);
  if (!rest) return;
  const head = new QueuedMulticast(group.acceptedMessage + 1, order, uniform, rest.payload, null, rest.batch);
  head.traced = traced;
  group.queue.unshift(head);
}

function writeMulticast(node: Node, group: Group, w: Writer, next: QueuedMulticast, end: number): void {
  const more = end < next.payload.length;
  const first =
    firstByteOf(next.order, next.uniform) | (next.headBytes > 0 ? requestFlag : next.request ? nextFlag : 0);
  const whole = next.offset === 0 && !more;
  // members forget a client's requests at a view that comes after the client is gone
  if (next.offset === 0 && next.headBytes > 0 && next.request && node.addresses.get(next.request.client) === undefined)
    makeVoid(next.payload);
  if (more) {
    writeFragment(w, first, next.payload, next.offset, end);
    next.offset = end;
    traceQueuedOne(node, group, next);
    return;
  }
  writeRecord(w, first, whole ? next.payload : next.payload.subarray(next.offset));
  group.queue.shift();
  group.acceptedMessage = next.message;
  group.undelivered++;
  if (next.order === 'barrier') must(group.current, 'current').barrier = 'sent';
  if (node.options.trace) traceSent(node, group, next, next.traced);
}

/** What this member has delivered since its last causal or total multicast, that is, the new part of its past. */
function newDependencies(state: ViewState): RankCount[] {
  const changed: RankCount[] = [];
  for (let rank = 0; rank < state.size; rank++) {
    const seqno = state.delivered[rank] as number;
    if (rank !== state.rank && seqno !== state.dependenciesSent[rank]) changed.push({ rank, count: seqno });
  }
  return changed;
}

function writeFrameHeader(
  w: Writer,
  node: Node,
  group: Group,
  state: ViewState,
  tag: number,
  rank: Rank,
  first: Seqno,
  firstMessage: number,
  flags: number,
): void {
  w.varint(group.id);
  w.varint(state.view.id);
  w.varint(tag);
  w.varint(rank);
  w.varint(first);
  w.varint(firstMessage);
  writeFlags(w, node, group, state, flags);
}

/** Piggybacks the entries of this member's ack vector that have changed since it last told all. */
function writeChangedAckVector(w: Writer, state: ViewState): void {
  const at = w.length;
  w.u8(0);
  let entries = 0;
  const from = state.ackVectorFrom;
  for (let i = 0; i < state.size; i++) {
    const rank = (from + i) % state.size;
    const seqno = state.stability.received(state.rank, rank);
    if (rank === state.rank || seqno === state.ackVectorSent[rank]) continue;
    if (entries === ackVectorEntriesMax) {
      // the next frame goes on here, or the others would never be told of the ranks behind
      state.ackVectorFrom = rank;
      break;
    }
    state.ackVectorSent[rank] = seqno;
    w.varint(rank);
    w.varint(seqno);
    entries++;
  }
  // and one entry in turn: an earlier one may be lost, and would not be told again while there is nothing new
  const again = (Math.imul(state.stability.received(state.rank, state.rank), turnFactor) >>> 16) % state.size;
  if (again !== state.rank && entries < ackVectorEntriesMax) {
    w.varint(again);
    w.varint(state.stability.received(state.rank, again));
    entries++;
  }
  w.bytes[at] = entries;
  noteAckVectorSent(state);
}

/** Sends a chunk of any stream again, to one member or to all. A chunk larger than `bytesMax` goes in pieces. */
export function resend(
  node: Node,
  group: Group,
  state: ViewState,
  packer: Packer,
  rank: Rank,
  chunk: Chunk,
  tag: number,
  bytesMax: number,
): void {
  scratch.clear();
  writeFrameHeader(scratch, node, group, state, tag, rank, chunk.first, chunk.firstMessage, 0);
  scratch.u8(0);
  scratch.u8(chunk.count & 0xff);
  scratch.u8(chunk.count >>> 8);
  scratch.raw(chunk.bytes);
  addSection(node.out, packer, Section.data, scratch.bytes.subarray(0, scratch.length), bytesMax);
  node.out.counts.resent++;
}

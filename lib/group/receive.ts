/**
 * Receiving frames: the acknowledgements and the sender's pause first, then the records, in order and once.
 *
 * A member takes in only frames of the installed view, so it acknowledges only those. Frames of a later view wait. From
 * a frozen stream it takes only what a flush has fetched for the current target, up to the target's cut.
 */
import type { Node } from '../state/node.js';
import type { NodeId, Rank, ViewId } from '../ids.js';
import { must } from '../assert.js';
import { frameOverheadBytes, futureBytesMax, nakDelay } from '../limits.js';
import { Malformed, Reader, countMalformed, owned } from '../wire/bytes.js';
import { type Chunk, checkRecords, slice } from '../multicasts/record.js';
import { scan } from './arriving.js';
import { deliverReady } from './delivery.js';
import { aggregationOf, noteAggregated, receiveWatermark } from './ack-aggregation.js';
import { takeNotice } from './notices.js';
import {
  watermarkFlag,
  aggregatedFlag,
  chainedFlag,
  inVainFlag,
  mustBeSent,
  notePaused,
  noteWindow,
  raise,
  readSynced,
} from './ack-vectors.js';
import { doubtRoute } from './addressing.js';
import type { Group, ViewState } from '../state/group.js';
import { takeIn } from '../multicasts/stream.js';
import { noteSender } from './window.js';
import { raiseSynced } from '../durable/confirming.js';

/** No record has this number or a higher one. */
const seqnoMax = Number.MAX_SAFE_INTEGER;

/** Takes in a data frame from `source`. */
export function receiveData(node: Node, group: Group, source: NodeId, view: ViewId, r: Reader): void {
  const state = group.current;
  if (!state || view !== state.view.id) {
    if (!state || view > state.view.id) keepForLater(group, source, view, r);
    return;
  }
  const observer = state.view.ranks.get(source);
  if (observer === undefined) return;
  const tag = r.varint();
  const rank = r.varint();
  const first = r.varint();
  const firstMessage = r.varint();
  const flags = r.u8();
  const synced = readSynced(r, flags);
  const entries = r.u8();
  const entriesAt = r.at;
  for (let i = 0; i < entries; i++) {
    const column = r.varint();
    if (column >= state.size) throw new Malformed(`rank ${column} in a view of ${state.size}`);
    mustBeSent(state, column, r.varint());
  }
  const count = r.u8() | (r.u8() << 8);
  if (rank >= state.size || first < 1 || first + count > seqnoMax) {
    throw new Malformed(`frame of rank ${rank}, seqno ${first}`);
  }
  const bytes = r.raw(r.left);
  checkRecords(bytes, count, state.size);
  // all of it is well formed
  notePaused(state, observer, flags);
  raiseSynced(node, group, observer, synced);
  noteWindow(state, observer, flags);
  state.chained[observer] = flags & chainedFlag;
  r.at = entriesAt;
  for (let i = 0; i < entries; i++) raise(node, group, state, observer, r.varint(), r.varint());
  if (count === 0 || rank === state.rank) return;
  takeChunk(node, group, state, rank, tag, { first, count, firstMessage, bytes });
}

function takeChunk(node: Node, group: Group, state: ViewState, rank: Rank, tag: ViewId, whole: Chunk): void {
  const stream = must(state.streams[rank], 'stream');
  const chunk = stream.frozen ? upToCut(group, rank, tag, whole) : whole;
  if (!chunk) return;
  const fresh = takeIn(stream, chunk, node.options.windowBytes);
  for (const each of fresh) {
    state.bytesSinceAckVector[rank] =
      (state.bytesSinceAckVector[rank] as number) + each.bytes.length + frameOverheadBytes;
    scan(node, group, state, rank, each);
  }
  if (fresh.length > 0) {
    state.receivedAt = node.now;
    noteSender(node, must(state.view.members[rank], 'sender').node, chunk.bytes.length);
    raise(node, group, state, state.rank, rank, stream.received);
    deliverReady(node, group, state);
    stream.nakTries = 0;
    stream.nakDelay = nakDelay;
    stream.nakAt = Infinity;
    stream.rumouredAt = Infinity;
  }
  raise(node, group, state, rank, rank, chunk.first + chunk.count - 1);
  node.dirty.add(group);
}

/**
 * The part of a chunk of a frozen stream that the current target's cut contains. A late answer to an older fetch
 * contains nothing of it.
 */
function upToCut(group: Group, rank: Rank, tag: ViewId, chunk: Chunk): Chunk | null {
  const { flush } = group;
  if (!flush?.cut || tag !== flush.target.id) return null;
  const to = must(flush.cut.cut[rank], 'cut');
  return chunk.first > to ? null : slice(chunk, chunk.first, to);
}

function keepForLater(group: Group, source: NodeId, view: ViewId, r: Reader): void {
  const body = owned(r.raw(r.left));
  group.future.push({ view, source, body });
  group.futureBytes += body.length + frameOverheadBytes;
  let dropped = 0;
  while (group.futureBytes > futureBytesMax) {
    group.futureBytes -= must(group.future[dropped++], 'oldest frame').body.length + frameOverheadBytes;
  }
  if (dropped > 0) group.future = group.future.slice(dropped);
}

/** Takes in the frames that came before their view was installed, and forgets frames of views that were passed over. */
export function replayFuture(node: Node, group: Group, view: ViewId): void {
  group.futureBytes = 0;
  for (const frame of group.future.splice(0)) {
    if (frame.view < view) continue;
    try {
      receiveData(node, group, frame.source, frame.view, new Reader(frame.body));
    } catch (error) {
      countMalformed(node.dropped, error);
    }
  }
}

/** Takes in an ack vector: what one member has received of all streams, and the members for which it waits. */
export function receiveAckVector(node: Node, group: Group, source: NodeId, view: ViewId, r: Reader): void {
  const state = group.current;
  if (!state || view !== state.view.id) return;
  const observer = state.view.ranks.get(source);
  if (observer === undefined || observer === state.rank) return;
  const flags = r.u8();
  const synced = readSynced(r, flags);
  if ((flags & watermarkFlag) !== 0) {
    if (observer === state.sequencer || state.size <= node.options.relayAbove) receiveWatermark(node, group, state, r);
    return;
  }
  const ackVectorAt = r.at;
  for (let rank = 0; rank < state.size; rank++) mustBeSent(state, rank, r.varint());
  const lagging = r.varint();
  if (lagging > state.size) throw new Malformed(`${lagging} lag in a view of ${state.size}`);
  let isAsked = false;
  for (let i = 0; i < lagging; i++) isAsked = r.varint() === state.rank || isAsked;
  r.mustEnd();
  // all of it is well formed
  notePaused(state, observer, flags);
  raiseSynced(node, group, observer, synced);
  r.at = ackVectorAt;
  for (let rank = 0; rank < state.size; rank++) {
    const seqno = r.varint();
    if (seqno > state.stability.received(observer, rank)) raise(node, group, state, observer, rank, seqno);
  }
  const isBySequencer = observer === state.sequencer && (flags & inVainFlag) === 0;
  const aggregation = isAsked && isBySequencer ? aggregationOf(node, group, state) : null;
  if ((flags & aggregatedFlag) !== 0 && state.rank === state.sequencer) noteAggregated(state, flags, isAsked);
  else if (aggregation) aggregation.isAsked = true;
  else state.ackVectorAsked ||= isAsked;
  if (isAsked) doubtRoute(node, state.view, observer);
  if (lagging > 0 && group.durability) group.durability.ackVectorsAskedAt = node.now;
  if (isAsked && (flags & inVainFlag) !== 0) state.askedInVain.add(observer);
  takeNotice(node, group, state, observer, flags);
  node.dirty.add(group);
}

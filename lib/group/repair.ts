/**
 * Retransmission by negative acknowledgements (NAKs): a member requests the frames that it lacks, and any member that
 * has them answers. The timers here only cause retransmissions, so safety does not depend on them.
 */
import { backoff, doubled } from '../backoff.js';
import { type Millis, type NodeId, type Rank, type Seqno, type ViewId, incarnationOf } from '../ids.js';
import { must } from '../assert.js';
import {
  answerRoundTrips,
  frameOverheadBytes,
  nakAnswerBytesMax,
  nakDelay,
  nakDelayMax,
  nakRangesMax,
  nakTriesOverDatagrams,
  piecesAnswerBytesMax,
  queuedFrameWait,
  resendWindow,
  safeDatagramBytes,
} from '../limits.js';
import { measureAgain, roundTripTo } from '../links/distances.js';
import { type Packer, byMulticast, overStream, room, shrinkDatagrams, toNode } from '../links/outbox.js';
import { type Node, log } from '../state/node.js';
import { Malformed, type Reader } from '../wire/bytes.js';
import { Section, beginSection, endSection, sectionHeaderBytes } from '../wire/packet.js';
import { lastOf } from '../multicasts/record.js';
import { doubtRoute, toMembers } from './addressing.js';
import type { Group, ViewState } from '../state/group.js';
import { dueSpans } from '../multicasts/spans.js';
import { type Span, missing } from '../multicasts/stream.js';
import { resend } from './transmit.js';
import { list, struct, uint } from '../wire/schema.js';

/** Requests what is missing of each stream that is not frozen, if it is time. */
export function askForGaps(node: Node, group: Group, state: ViewState): void {
  for (let rank = 0; rank < state.size; rank++) {
    const stream = must(state.streams[rank], 'stream');
    if (rank === state.rank || stream.frozen || stream.received >= stream.known) continue;
    if (node.options.isLossless && awaitSender(node, state, rank)) continue;
    if (roundTripOf(node, state, rank) > 0) askFarSender(node, group, state, rank);
    else if (stream.nakAt === Infinity) {
      stream.nakDelay = nakDelay;
      stream.nakAt = node.now + nakDelay;
    } else if (node.now >= stream.nakAt) {
      const from = whoHas(node, state, rank, stream.received + 1, stream.nakTries);
      const wanted = { from: stream.received + 1, to: stream.known, tries: stream.nakTries };
      if (from !== undefined) requestFrom(node, group, state, from, rank, wanted, 0);
      if (stream.nakTries > 1) measureAgain(node.distances, must(state.view.members[rank], 'member').node);
      stream.nakTries++;
      stream.nakDelay = doubled(stream.nakDelay, nakDelayMax);
      stream.nakAt = node.now + stream.nakDelay;
    }
  }
}

/**
 * Over a lossless transport, a frame of which only other members have told still waits in its sender's queue for this
 * member (W8). True while this member waits for it: until the sender itself shows a gap, or nothing has come for long.
 */
function awaitSender({ now }: Node, state: ViewState, rank: Rank): boolean {
  const stream = must(state.streams[rank], 'stream');
  if (state.stability.received(rank, rank) > stream.received) {
    if (stream.rumouredAt !== Infinity) stream.nakAt = stream.rumouredAt = Infinity;
    return false;
  }
  stream.rumouredAt = Math.min(stream.rumouredAt, now);
  const until = stream.rumouredAt + queuedFrameWait;
  if (now < until) stream.nakAt = until;
  return now < until;
}

function roundTripOf(node: Node, state: ViewState, rank: Rank): Millis {
  return roundTripTo(node.distances, must(state.view.members[rank], 'member').node);
}

/** Requests each gap in the stream of a far sender once in a round trip. */
function askFarSender(node: Node, group: Group, state: ViewState, rank: Rank): void {
  const stream = must(state.streams[rank], 'stream');
  if (node.now < stream.nakAt && stream.nakAt !== Infinity) return;
  const roundTrip = roundTripOf(node, state, rank);
  for (const span of dueSpans(stream, state.stability.received(rank, rank), roundTrip, node.now)) {
    const from = whoHas(node, state, rank, span.from, span.tries);
    if (from !== undefined) requestFrom(node, group, state, from, rank, span, 0);
    const pause = backoff(nakDelay, nakDelayMax, ++span.tries);
    span.askAt = node.now + answerRoundTrips * Math.max(roundTrip, roundTripOf(node, state, from ?? rank)) + pause;
    stream.nakTries = Math.max(stream.nakTries, span.tries);
  }
}

/** For a flush: asks each holder for what is missing of the cut, unless its answer may still be under way. */
export function fetchCut(node: Node, group: Group): void {
  const state = must(group.current, 'current');
  const flush = must(group.flush, 'flush');
  const { cut, holders } = must(flush.cut, 'cut');
  state.streams.forEach((stream, rank) => {
    const to = must(cut[rank], 'cut');
    if (stream.received >= to || node.now < stream.fetchingUntil) return;
    const holder = must(holders[rank], 'holder');
    const wanted = { from: stream.received + 1, to, tries: stream.nakTries++ };
    requestFrom(node, group, state, holder, rank, wanted, flush.target.id);
    const roundTrip = roundTripOf(node, state, holder);
    if (roundTrip > 0) stream.fetchingUntil = node.now + answerRoundTrips * roundTrip;
  });
}

/**
 * A member that has the seqno: the sender first, then the others in turn. It picks a suspected member only if nobody
 * else has it.
 */
function whoHas(node: Node, state: ViewState, sender: Rank, seqno: Seqno, tries: number): Rank | undefined {
  const inTurn = [sender, ...[...state.streams.keys()].filter((rank) => rank !== sender)];
  const holders = inTurn.filter((rank) => rank !== state.rank && state.stability.received(rank, sender) >= seqno);
  const heard = holders.filter((rank) => !node.membership.suspects.has(must(state.view.members[rank], 'member').node));
  const candidates = heard.length > 0 ? heard : holders;
  return candidates[tries % Math.max(1, candidates.length)];
}

/** The route for the answer to a NAK. The last three follow unanswered NAKs; datagrams then go in pieces. */
const AnswerBy = { anyDatagram: 0, stream: 1, multicast: 2, datagram: 3 } as const;
const ways = [AnswerBy.stream, AnswerBy.multicast, AnswerBy.datagram] as const;
type RepairRoute = (typeof AnswerBy)[keyof typeof AnswerBy];

const gaps = list(struct({ from: uint<Seqno>(), to: uint<Seqno>() }), nakRangesMax);
/** A NAK, behind its group and view. */
const nak = struct({
  tag: uint<ViewId>(),
  way: uint<RepairRoute>(AnswerBy.datagram),
  rank: uint<Rank>(),
  ranges: gaps,
});

/** The routes of the next NAK and of its answer. After some unanswered NAKs, each pair of routes gets a turn (W3). */
function waysOf(tries: number): { readonly ask: RepairRoute; readonly answer: RepairRoute } {
  const turn = tries - nakTriesOverDatagrams;
  if (turn < 0) return { ask: AnswerBy.anyDatagram, answer: AnswerBy.anyDatagram };
  const { length } = ways;
  return { ask: wayAt(turn), answer: wayAt(turn + Math.floor(turn / length)) };
}

function wayAt(turn: number): RepairRoute {
  return must(ways[turn % ways.length], 'way');
}

/**
 * Asks one member for what is missing of a part of a stream. The answer carries the tag.
 *
 * If many requests got no answer, a path may carry no datagrams of this kind or size. Request and answer then take
 * other routes.
 */
function requestFrom(
  node: Node,
  group: Group,
  state: ViewState,
  from: Rank,
  stream: Rank,
  wanted: Omit<Span, 'askAt'>,
  tag: ViewId,
): void {
  const { ask, answer } = waysOf(wanted.tries);
  const packer = packerOf(node, must(state.view.members[from], 'member').node, ask);
  if (!packer) return;
  doubtRoute(node, state.view, from);
  const ranges = missing(must(state.streams[stream], 'stream'), wanted.to, nakRangesMax, wanted.from);
  const w = room(node.out, packer, sectionHeaderBytes + 1 + 5 * 8 + ranges.length * 16);
  const section = beginSection(w, Section.nak);
  w.varint(group.id);
  w.varint(state.view.id);
  nak.write(w, { tag, way: answer, rank: stream, ranges });
  endSection(w, section);
}

function packerOf(node: Node, to: NodeId, way: RepairRoute): Packer | undefined {
  const address = node.addresses.get(to);
  if (address === undefined) return undefined;
  if (way === AnswerBy.multicast) return byMulticast(node.out, incarnationOf(to));
  return (way === AnswerBy.stream ? overStream : toNode)(node.out, incarnationOf(to), address);
}

/** Answers a request with what this member holds of the stream that it names, whoever sent that stream. */
export function receiveNak(node: Node, group: Group, source: NodeId, view: ViewId, r: Reader): void {
  const state = group.current;
  const asker = state?.view.ranks.get(source);
  if (!state || view !== state.view.id || asker === undefined) return;
  const { tag, way, rank, ranges } = nak.read(r);
  r.mustEnd();
  if (rank >= state.size) throw new Malformed(`request for rank ${rank} in a view of ${state.size}`);
  const packer = packerOf(node, source, way);
  if (!packer) return;
  doubtRoute(node, state.view, asker);
  if (node.now > state.resentAt + resendWindow) {
    state.resent.clear();
    state.answered.clear();
    state.resentAt = node.now;
  }
  const before = state.answered.get(source) ?? 0;
  const most = way === AnswerBy.multicast || way === AnswerBy.datagram ? piecesAnswerBytesMax : nakAnswerBytesMax;
  const whole = Math.min(most, nakAnswerBytesMax - before);
  let budget = whole;
  for (const { from, to } of ranges) {
    budget = answer(node, group, state, { source, packer, rank, from, to, tag, way }, budget);
  }
  state.answered.set(source, before + whole - budget);
}

interface RepairRequest {
  readonly source: NodeId;
  readonly packer: Packer;
  readonly way: RepairRoute;
  readonly rank: Rank;
  readonly from: Seqno;
  readonly to: Seqno;
  readonly tag: ViewId;
}

function answer(node: Node, group: Group, state: ViewState, asked: RepairRequest, budget: number): number {
  const { source, packer } = asked;
  for (const chunk of must(state.streams[asked.rank], 'stream').chunks) {
    if (lastOf(chunk) < asked.from) continue;
    if (chunk.first > asked.to || budget <= 0) break;
    const isAgain = asked.way !== AnswerBy.anyDatagram;
    const key = isAgain ? `${asked.rank} ${chunk.first} ${asked.way} ${source}` : `${asked.rank} ${chunk.first}`;
    const before = state.resent.get(key);
    if (asked.tag === 0 && (before === 'all' || (isAgain && before !== undefined))) continue;
    const mayBeTooLarge = isAgain && chunk.bytes.length > safeDatagramBytes && !node.options.isLossless;
    if (mayBeTooLarge && shrinkDatagrams(node.out, node.now)) {
      log(
        node,
        'warn',
        'large datagrams are lost on the way: for a while only small ones are sent. If this repeats, lower datagramBytesMax to 1400',
        { to: source },
      );
    }
    const toAll = !isAgain && asked.tag === 0 && before !== undefined && before !== source;
    state.resent.set(key, toAll ? 'all' : source);
    const to = toAll ? toMembers(node, state.view) : packer;
    const bytesMax = isAgain ? safeDatagramBytes : to.bytesMax;
    resend(node, group, state, to, asked.rank, chunk, asked.tag, bytesMax);
    budget -= chunk.bytes.length + frameOverheadBytes;
  }
  return budget;
}

/** The earliest time at which an acknowledgement, a stable watermark, a reminder or a request for a gap is due. */
export function repairDue(state: ViewState): number {
  let due = Math.min(state.ackAt, state.repeatAt, state.watermark?.dueAt ?? Infinity);
  for (const stream of state.streams) due = Math.min(due, stream.nakAt);
  return due;
}

/**
 * Ack aggregation (S5): the members of a large view acknowledge to the sequencer, which tells all what is stable.
 *
 * If each of a hundred members sent its ack vector to all, a round of acknowledgements would be ten thousand events. So
 * each sends its ack vector to the sequencer alone. The sequencer multicasts the *stable watermark*: the least entry of
 * each column.
 *
 * On the wire, a watermark is an ack vector that asks nobody for an answer. One number for each rank follows, with what
 * the members no longer learn from each other's ack vectors: which member holds that rank's column down, and whether
 * that rank's actor is behind.
 *
 * Invariant: a stable watermark names only what every member has acknowledged in this view. Progress does not rest on
 * ack aggregation. A member whose ack vectors seem not to reach the sequencer sends them to all. A member for which
 * nothing becomes stable reminds the sequencer first, and then all others, which answer to all.
 *
 * Where nodes relay (E13), polls show that unicasts reach the oldest node. A silent sequencer on that node is only
 * slow, and ack vectors to all would make it slower. So a member reminds the others only after a timeout.
 */
import type { Rank, Seqno } from '../ids.js';
import {
  ackDelay,
  answersInVainMax,
  watermarksPerAckVectorPause,
  repeatDelay,
  repeatEveryWay,
  ackVectorsToAllFactor,
} from '../limits.js';
import { addSection } from '../links/outbox.js';
import { zeros } from '../lists.js';
import { isRelaying } from '../membership/exemptions.js';
import { AckAggregation, type Group, type ViewState, StableWatermark } from '../state/group.js';
import type { Node } from '../state/node.js';
import { Malformed, type Reader, Writer } from '../wire/bytes.js';
import { toMembers } from './addressing.js';
import { Section } from '../wire/packet.js';
import { ackVectorPause } from './load-backoff.js';
import {
  watermarkFlag,
  isPaused,
  notePaused,
  pausedFlag,
  raiseWatermark,
  urgentFlag,
  writeFlags,
} from './ack-vectors.js';

const scratch = new Writer();

/**
 * This member's state for ack aggregation; null if it sends all its ack vectors to all. In a durable group each member
 * needs to know how far each other has synced. Between far nodes, the second hop would hold up the window.
 */
export function aggregationOf(node: Node, group: Group, state: ViewState): AckAggregation | null {
  if (state.size <= node.options.relayAbove || state.rank === state.sequencer || group.durability !== null) return null;
  state.aggregation ??= new AckAggregation();
  return node.distances.longest === 0 ? state.aggregation : null;
}

/** True if the sequencer is on the oldest node, whose polls show that it gets this node's unicasts. */
function reachesSequencer({ membership }: Node, { view, sequencer }: ViewState): boolean {
  return isRelaying(membership) && view.members[sequencer]?.node === membership.config?.nodes[0]?.id;
}

/** Counts an outgoing ack vector. True if it has to go to all, since the sequencer seems to get none. */
export function countAckVector(node: Node, aggregation: AckAggregation, state: ViewState): boolean {
  if (reachesSequencer(node, state)) return false;
  if (aggregation.isAsked && aggregation.ackVectorsToAll === 0 && ++aggregation.answers > answersInVainMax) {
    aggregation.ackVectorsToAll = aggregation.nextAckVectorsToAll;
    aggregation.nextAckVectorsToAll = Math.min(
      aggregation.nextAckVectorsToAll * ackVectorsToAllFactor,
      Number.MAX_SAFE_INTEGER,
    );
  }
  if (aggregation.ackVectorsToAll === 0) return false;
  aggregation.ackVectorsToAll -= 1;
  return true;
}

/** True if a reminder goes to the sequencer alone. */
export function isForSequencer(node: Node, aggregation: AckAggregation, state: ViewState): boolean {
  if (state.repeatDelay === repeatDelay) aggregation.remindedFrom = node.now;
  const isPatient = reachesSequencer(node, state) && node.now < aggregation.remindedFrom + node.options.timeout;
  return (state.repeatDelay < repeatEveryWay || isPatient) && !state.paused.includes(1);
}

/** Notes a reminder to the sequencer. If it has not answered the last one, it is the member that holds all up. */
export function noteReminder(aggregation: AckAggregation, { size, sequencer }: ViewState): void {
  if (aggregation.hasReminded) for (let sender = 0; sender < size; sender++) aggregation.slowest[sender] = sequencer;
  aggregation.hasReminded = true;
}

/**
 * True if the member `observer` keeps `sender`'s stream from being stable up to `seqno`. A stable watermark names only
 * one such member. If that one has caught up, the sequencer counts as the cause.
 */
export function isLacking(
  { aggregation, stability, sequencer }: ViewState,
  observer: Rank,
  sender: Rank,
  seqno: Seqno,
): boolean {
  const slowest = aggregation?.slowest[sender];
  if (slowest === undefined) return stability.received(observer, sender) < seqno;
  if (stability.stable(sender) >= seqno) return false;
  return observer === (stability.received(slowest, sender) < seqno ? slowest : sequencer);
}

/** At the sequencer: a member has sent its ack vector here alone. `isAsking`: it may have missed the last watermark. */
export function noteAggregated(state: ViewState, flags: number, isAsking: boolean): void {
  state.watermark ??= new StableWatermark(zeros(state.size));
  state.watermark.isAsked ||= isAsking;
  state.watermark.isUrgent ||= (flags & urgentFlag) !== 0;
}

/** At the sequencer: multicasts the stable watermark when it is time, if it has risen or a member has asked. */
export function tellWatermark(node: Node, group: Group, state: ViewState): void {
  const { watermark, stability } = state;
  if (watermark === null) return;
  const hasRisen = watermark.sent.some((seqno, sender) => seqno < stability.stable(sender));
  watermark.dueAt = Infinity;
  if (!hasRisen && !watermark.isAsked) return;
  if (node.now < watermark.quietUntil && !(hasRisen && watermark.isUrgent)) {
    watermark.dueAt = watermark.quietUntil;
    return;
  }
  for (let sender = 0; sender < state.size; sender++) watermark.sent[sender] = stability.stable(sender);
  sendWatermark(node, group, state);
  watermark.isAsked = watermark.isUrgent = false;
  watermark.quietUntil = node.now + Math.max(ackDelay, ackVectorPause(node, state.view) / watermarksPerAckVectorPause);
}

/** Multicasts what is stable, as far as this member knows. */
export function sendWatermark(node: Node, group: Group, state: ViewState): void {
  const { stability } = state;
  scratch.clear();
  scratch.varint(group.id);
  scratch.varint(state.view.id);
  writeFlags(scratch, node, group, state, watermarkFlag);
  for (let sender = 0; sender < state.size; sender++) scratch.varint(stability.stable(sender));
  scratch.varint(0);
  const ownPause = isPaused(node, group) ? 1 : 0;
  for (let rank = 0; rank < state.size; rank++)
    scratch.varint(2 * stability.slowest(rank) + (rank === state.rank ? ownPause : (state.paused[rank] as number)));
  addSection(node.out, toMembers(node, state.view), Section.ackVector, scratch.bytes.subarray(0, scratch.length));
}

/** Takes in the entries of a stable watermark. */
export function receiveWatermark(node: Node, group: Group, state: ViewState, r: Reader): void {
  const watermarkAt = r.at;
  for (let sender = 0; sender < state.size; sender++) {
    const seqno = r.varint();
    if (seqno > state.stability.received(state.rank, sender)) throw new Malformed(`a floor of ${seqno} above my row`);
  }
  if (r.varint() !== 0) throw new Malformed('a floor that asks for rows');
  for (let rank = 0; rank < state.size; rank++) {
    if (r.varint() >= 2 * state.size) throw new Malformed(`a rank above ${state.size} in a floor`);
  }
  r.mustEnd();
  // all of it is well formed
  aggregationOf(node, group, state);
  const { aggregation } = state;
  r.at = watermarkAt;
  for (let sender = 0; sender < state.size; sender++) {
    if (raiseWatermark(node, group, state, sender, r.varint()) && aggregation) aggregation.answers = 0;
  }
  r.varint();
  if (aggregation) aggregation.hasReminded = false;
  for (let rank = 0; rank < state.size; rank++) {
    const entry = r.varint();
    if (!aggregation) continue;
    aggregation.slowest[rank] = entry >>> 1;
    // the sequencer may have missed the end of a pause too, so only a member's own word begins one
    if ((entry & pausedFlag) === 0) notePaused(state, rank, entry);
  }
  node.dirty.add(group);
}

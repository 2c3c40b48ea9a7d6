/**
 * Acknowledgements. Each member multicasts its ack vector: the highest contiguous seqno that it has received of each
 * sender.
 *
 * A member that sends frames piggybacks the vector on them. Any other member sends it alone, after a short delay. While
 * something is unstable and nothing moves, a member repeats its vector with backoff, as a *reminder* that names the
 * members that lag. Once everything is stable and everybody knows it, the group is silent. In a large view most vectors
 * go to the sequencer alone (`ack-aggregation.ts`).
 */
import { doubled } from '../backoff.js';
import { type Millis, type Rank, incarnationOf } from '../ids.js';
import { must } from '../assert.js';
import { ackDelay, ackDelayMax, repeatDelay, repeatDelayMax, repeatEveryWay, ackVectorsAskedFor } from '../limits.js';
import { measureAgain } from '../links/distances.js';
import { addBesides, addSection, toNode } from '../links/outbox.js';
import type { Node } from '../state/node.js';
import { Section } from '../wire/packet.js';
import { countAckVector, aggregationOf, isForSequencer, noteReminder } from './ack-aggregation.js';
import { aggregatedFlag, inVainFlag, isPaused, noteAckVectorSent, urgentFlag, writeFlags } from './ack-vectors.js';
import { doubtRoute, toMembers } from './addressing.js';
import type { Group, ViewState } from '../state/group.js';
import { acknowledgeWithData } from './transmit.js';
import { acknowledgedAfter } from './window.js';
import { Writer } from '../wire/bytes.js';
import { hasSyncedLess } from '../durable/confirming.js';
import { loadDelay, ackStretch, ackVectorPause, fewOf } from './load-backoff.js';
import type { Durability } from '../state/durability.js';

const scratch = new Writer();

/** Multicasts this member's whole ack vector. It names the lagging members, so that they answer with theirs. */
function sendAckVector(node: Node, group: Group, state: ViewState, lagging: readonly Rank[]): void {
  state.pausedSent = isPaused(node, group);
  addSection(node.out, toMembers(node, state.view), Section.ackVector, ackVectorOf(node, group, state, lagging, 0));
  state.ackVectorAsked = false;
  noteWholeAckVector(node, state);
}

/** Sends the whole ack vector to the sequencer, or to all if a member has asked or this member's actor is behind. */
function sendAcknowledgement(node: Node, group: Group, state: ViewState, isUrgent: boolean): void {
  const aggregation = aggregationOf(node, group, state);
  if (
    !aggregation ||
    countAckVector(node, aggregation, state) ||
    state.ackVectorAsked ||
    state.pausedSent ||
    isPaused(node, group)
  )
    sendAckVector(node, group, state, []);
  else sendToSequencer(node, group, state, [], isUrgent ? urgentFlag : 0);
}

function sendToSequencer(node: Node, group: Group, state: ViewState, asked: readonly Rank[], flags: number): void {
  unicast(node, state, state.sequencer, ackVectorOf(node, group, state, asked, aggregatedFlag | flags));
  noteWholeAckVector(node, state);
}

function unicast({ out, addresses }: Node, { view }: ViewState, to: Rank, ackVector: Uint8Array): void {
  const { node: peer } = must(view.members[to], 'member');
  const address = addresses.get(peer);
  if (address !== undefined) addSection(out, toNode(out, incarnationOf(peer), address), Section.ackVector, ackVector);
}

function noteWholeAckVector(node: Node, state: ViewState): void {
  for (let rank = 0; rank < state.size; rank++) state.ackVectorSent[rank] = state.stability.received(state.rank, rank);
  if (state.aggregation) state.aggregation.isAsked = false;
  const pause = ackVectorPause(node, state.view);
  if (pause > 0) state.nextAckVectorAt = node.now + pause;
  noteAckVectorSent(state);
}

/** Sends the ack vector to one member by unicast and stream, since the path between the two may lose multicasts. */
function sendAckVectorTo(node: Node, group: Group, state: ViewState, to: Rank, flags: number): void {
  const { node: peer } = must(state.view.members[to], 'member');
  const address = node.addresses.get(peer);
  if (address === undefined) return;
  const ackVector = ackVectorOf(node, group, state, [to], flags);
  addBesides(node.out, peer, address, Section.ackVector, ackVector);
}

/** Sends the ack vector to the one member that waits for it, unless all have just been told. */
export function tellWaiter(node: Node, group: Group, state: ViewState): void {
  if (state.owedTo === null) return;
  unicast(node, state, state.owedTo, ackVectorOf(node, group, state, [], 0));
  state.owedTo = null;
}

/**
 * Asks for ack vectors if a user's `flush` or an answer waits for the disks. Without that, the others may report their
 * syncs only to a busy sender.
 */
export function askForSyncs(node: Node, group: Group, durability: Durability, state: ViewState): void {
  if (group.settling.length + durability.answers.length === 0) return;
  if (durability.waiter === null || durability.awaited <= durability.durable) return;
  if (node.now >= durability.syncedAt + ackDelay || node.now < durability.ackVectorsAskedAt + ackVectorsAskedFor / 2)
    return;
  const behind = [...durability.synced.keys()].filter(
    (rank) => rank !== state.rank && (durability.synced[rank] as number) <= durability.awaited,
  );
  if (behind.length === 0) return;
  durability.ackVectorsAskedAt = node.now;
  sendAckVector(node, group, state, behind);
}

/** This member's ack vector. The bytes are valid until the next call. */
export function ackVectorOf(
  node: Node,
  group: Group,
  state: ViewState,
  lagging: readonly Rank[],
  flags: number,
): Uint8Array {
  scratch.clear();
  scratch.varint(group.id);
  scratch.varint(state.view.id);
  writeFlags(scratch, node, group, state, flags);
  for (let rank = 0; rank < state.size; rank++) scratch.varint(state.stability.received(state.rank, rank));
  scratch.varint(lagging.length);
  for (const rank of lagging) scratch.varint(rank);
  return scratch.bytes.subarray(0, scratch.length);
}

/**
 * Acknowledges what was received, if it is time. To be called at the end of a batch of steps, when no frame has carried
 * the acknowledgement.
 */
export function acknowledge(node: Node, group: Group, state: ViewState): void {
  let owed = state.owesSynced || isPaused(node, group) !== state.pausedSent;
  let isMuch = false;
  for (let rank = 0; rank < state.size; rank++) {
    owed ||= state.stability.received(state.rank, rank) !== state.ackVectorSent[rank];
    const bytes = state.bytesSinceAckVector[rank] as number;
    isMuch ||= bytes > 0 && bytes >= acknowledgedAfter(node, state.windows[rank] as number);
  }
  const isAskedBySequencer = state.aggregation?.isAsked === true;
  const isAsked = state.ackVectorAsked || isAskedBySequencer;
  if (!owed && !state.ackNow && !isAsked) {
    // a pause may end before the others were told of it
    state.ackAt = Infinity;
    return;
  }
  const isUrgent = state.ackNow || isMuch || isAskedBySequencer;
  if (isUrgent || (isAsked && node.now >= state.nextAckVectorAt) || node.now >= state.ackAt) {
    if (isAsked) sendAcknowledgement(node, group, state, isUrgent);
    // small multicasts that wait go out with the whole ack vector as well
    if (!acknowledgeWithData(node, group, state) && !isAsked) sendAcknowledgement(node, group, state, isUrgent);
    for (const rank of state.askedInVain) sendAckVectorTo(node, group, state, rank, 0);
    state.askedInVain.clear();
  } else {
    if (state.ackAt === Infinity) state.owesSince = node.now;
    const last = Math.max(state.receivedAt, state.owesSince);
    const stretch = ackStretch(state.view);
    const at = Math.min(last + stretch * ackDelay, state.owesSince + stretch * ackDelayMax, state.ackBy);
    state.ackAt = Math.max(at, state.nextAckVectorAt);
  }
}

/**
 * The members that are behind, as far as this one knows: they lack something that this member has, or multicasts wait
 * because their actors are slow.
 */
function lagging(group: Group, state: ViewState): Rank[] {
  const behind: Rank[] = [];
  const blocked = group.queue.length > 0 && !group.wedged;
  const senders = isAllStable(state) ? 0 : state.size;
  for (let observer = 0; observer < state.size; observer++) {
    if (observer === state.rank) continue;
    let lacks = blocked && state.paused[observer] === 1;
    for (let sender = 0; sender < senders && !lacks; sender++) {
      lacks = state.stability.received(observer, sender) < state.stability.received(state.rank, sender);
    }
    if (lacks || hasSyncedLess(group, state, observer)) behind.push(observer);
  }

  return behind;
}

/** True if all members are known to have what this one has. */
function isAllStable({ size, rank, stability }: ViewState): boolean {
  for (let sender = 0; sender < size; sender++) {
    if (stability.stable(sender) < stability.received(rank, sender)) return false;
  }
  return true;
}

/** Reminds all others of what is unstable if nothing has moved for a while, less and less often. */
export function remind(node: Node, group: Group, state: ViewState): void {
  // in a large view it takes long to find the members that are behind
  if (node.now < state.repeatAt && state.repeatAt !== Infinity && !isAllStable(state)) return;
  const behind = lagging(group, state);
  if (behind.length === 0) {
    state.repeatAt = Infinity;
    state.repeatDelay = repeatDelay;
  } else if (state.repeatAt === Infinity) {
    // a sender does not wait for a round trip: only its reminder shows that its last frame is lost
    const isSender = state.stability.stable(state.rank) < state.stability.received(state.rank, state.rank);
    state.repeatAt =
      node.now + state.repeatDelay + reminderDelay(node, state) + (isSender ? 0 : node.distances.longest);
  } else if (node.now >= state.repeatAt) {
    const aggregation = aggregationOf(node, group, state);
    if (aggregation && isForSequencer(node, aggregation, state)) {
      noteReminder(aggregation, state);
      doubtRoute(node, state.view, state.sequencer);
      sendToSequencer(node, group, state, [state.sequencer], 0);
    } else remindAll(node, group, state, behind);
    state.repeatDelay = doubled(state.repeatDelay, repeatDelayMax);
    state.repeatAt = node.now + state.repeatDelay + reminderDelay(node, state) + node.distances.longest / 2;
  }
}

/** A sequencer that aggregates gets the answers alone. So it need not spare the members while a sender waits. */
function reminderDelay(node: Node, { watermark, view }: ViewState): Millis {
  return loadDelay(node, view) - (watermark?.isUrgent ? 2 * ackVectorPause(node, view) : 0);
}

function remindAll(node: Node, group: Group, state: ViewState, behind: readonly Rank[]): void {
  // the answers will show who is behind
  state.aggregation?.slowest.splice(0);
  for (const rank of behind) measureAgain(node.distances, must(state.view.members[rank], 'member').node);
  for (const rank of behind) doubtRoute(node, state.view, rank);
  sendAckVector(node, group, state, behind);
  acknowledgeWithData(node, group, state);
  if (state.repeatDelay < repeatEveryWay) return;
  for (const rank of fewOf(node, state.view, behind)) sendAckVectorTo(node, group, state, rank, inVainFlag);
}

/**
 * Acknowledgements. Each member multicasts its ack vector: the highest contiguous seqno that it has received of each
 * sender.
 *
 * A member that sends frames piggybacks the vector on them. Any other member sends it alone, after a short delay. While
 * something is unstable and nothing moves, a member repeats its vector with backoff, as a *reminder* that names the
 * members that lag. Once everything is stable and everybody knows it, the group is silent. In a large view most vectors go
 * to the sequencer alone (`gathering.ts`).
 */
import type { Millis, Rank } from '../ids.js';
import { must } from '../assert.js';
import { ackDelay, ackDelayMax, repeatDelay, repeatDelayMax, repeatEveryWay, rowsAskedFor } from '../limits.js';
import { measureAgain } from '../links/distances.js';
import { addBesides, addSection, toNode } from '../links/outbox.js';
import { incarnationOf } from '../ids.js';
import type { Node } from '../state/node.js';
import { Section } from '../wire/packet.js';
import { countRow, gatheringOf, isForSequencer, noteReminder } from './gathering.js';
import { gatheredFlag, inVainFlag, isPaused, noteRowSent, urgentFlag, writeFlags } from './rows.js';
import type { Group, ViewState } from '../state/group.js';
import { acknowledgeWithData } from './transmit.js';
import { acknowledgedAfter } from './window.js';
import { Writer } from '../wire/bytes.js';
import { hasSyncedLess } from '../durable/confirming.js';
import { crowdDelay, ackStretch, rowPause, fewOf } from './crowding.js';
import type { Keeping } from '../state/keeping.js';

const scratch = new Writer();

/**
 * Sends this member's whole row to all. The row names the members that seem to lack something, so that they answer with
 * their own rows.
 */
function sendRow(node: Node, group: Group, state: ViewState, lagging: readonly Rank[]): void {
  state.pausedSent = isPaused(node, group);
  addSection(node.out, node.out.all, Section.row, rowOf(node, group, state, lagging, 0));
  state.rowAsked = false;
  noteWholeRow(node, state);
}

/** Sends this member's whole row to those who need it. All need it if one has asked, or if this member's actor is behind. */
function sendAcknowledgement(node: Node, group: Group, state: ViewState, isUrgent: boolean): void {
  const gathering = gatheringOf(node, group, state);
  if (!gathering || countRow(node, gathering, state) || state.rowAsked || state.pausedSent || isPaused(node, group))
    sendRow(node, group, state, []);
  else sendToSequencer(node, group, state, [], isUrgent ? urgentFlag : 0);
}

function sendToSequencer(node: Node, group: Group, state: ViewState, asked: readonly Rank[], flags: number): void {
  const { node: peer } = must(state.view.members[state.sequencer], 'sequencer');
  const address = node.addresses.get(peer);
  if (address !== undefined) {
    const row = rowOf(node, group, state, asked, gatheredFlag | flags);
    addSection(node.out, toNode(node.out, incarnationOf(peer), address), Section.row, row);
  }
  noteWholeRow(node, state);
}

function noteWholeRow(node: Node, state: ViewState): void {
  for (let rank = 0; rank < state.size; rank++) state.rowSent[rank] = state.stability.received(state.rank, rank);
  if (state.gathering) state.gathering.isAsked = false;
  const pause = rowPause(node, state.view);
  if (pause > 0) state.nextRowAt = node.now + pause;
  noteRowSent(state);
}

/** Sends the row to one member by all ways but multicast: the path of that member, or of this one, may lose multicasts. */
function sendRowTo(node: Node, group: Group, state: ViewState, to: Rank, flags: number): void {
  const { node: peer } = must(state.view.members[to], 'member');
  const address = node.addresses.get(peer);
  if (address === undefined) return;
  const row = rowOf(node, group, state, [to], flags);
  addBesides(node.out, incarnationOf(peer), address, Section.row, row);
}

/** Tells the one sender that waits how far this member has synced, unless all have just been told. */
export function tellWaiter(node: Node, group: Group, keeping: Keeping, state: ViewState): void {
  if (keeping.owedTo === null) return;
  const peer = state.view.members[keeping.owedTo]?.node;
  keeping.owedTo = null;
  const address = peer && node.addresses.get(peer);
  if (!state.owesSynced || !peer || address === undefined) return;
  addSection(node.out, toNode(node.out, incarnationOf(peer), address), Section.row, rowOf(node, group, state, [], 0));
}

/** Asks for rows if a flush or an answer waits here, while the others may tell only a busy sender of their syncs. */
export function askForSyncs(node: Node, group: Group, keeping: Keeping, state: ViewState): void {
  if (group.settling.length + keeping.answers.length === 0) return;
  if (keeping.waiter === null || keeping.awaited <= keeping.durable) return;
  if (node.now >= keeping.syncedAt + ackDelay || node.now < keeping.rowsAskedAt + rowsAskedFor / 2) return;
  const behind = [...keeping.synced.keys()].filter(
    (rank) => rank !== state.rank && (keeping.synced[rank] as number) <= keeping.awaited,
  );
  if (behind.length === 0) return;
  keeping.rowsAskedAt = node.now;
  sendRow(node, group, state, behind);
}

/** This member's row. The bytes are valid until the next call. */
export function rowOf(node: Node, group: Group, state: ViewState, lagging: readonly Rank[], flags: number): Uint8Array {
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
 * Acknowledges what was received, if it is time. To be called at the end of a batch, when no frame has carried the
 * acknowledgement.
 */
export function acknowledge(node: Node, group: Group, state: ViewState): void {
  let owed = state.owesSynced || isPaused(node, group) !== state.pausedSent;
  let isMuch = false;
  for (let rank = 0; rank < state.size; rank++) {
    owed ||= state.stability.received(state.rank, rank) !== state.rowSent[rank];
    const bytes = state.bytesSinceRow[rank] as number;
    isMuch ||= bytes > 0 && bytes >= acknowledgedAfter(node, state.windows[rank] as number);
  }
  const isAskedBySequencer = state.gathering?.isAsked === true;
  const isAsked = state.rowAsked || isAskedBySequencer;
  if (!owed && !state.ackNow && !isAsked) {
    // a pause may end before the others were told of it
    state.ackAt = Infinity;
    return;
  }
  const isUrgent = state.ackNow || isMuch || isAskedBySequencer;
  if (isUrgent || (isAsked && node.now >= state.nextRowAt) || node.now >= state.ackAt) {
    if (isAsked) sendAcknowledgement(node, group, state, isUrgent);
    // small multicasts that wait go out with the whole row as well
    if (!acknowledgeWithData(node, group, state) && !isAsked) sendAcknowledgement(node, group, state, isUrgent);
    for (const rank of state.askedInVain) sendRowTo(node, group, state, rank, 0);
    state.askedInVain.clear();
  } else {
    if (state.ackAt === Infinity) state.owesSince = node.now;
    const last = Math.max(state.receivedAt, state.owesSince);
    const stretch = ackStretch(state.view);
    const at = Math.min(last + stretch * ackDelay, state.owesSince + stretch * ackDelayMax);
    state.ackAt = Math.max(at, state.nextRowAt);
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
    const gathering = gatheringOf(node, group, state);
    if (gathering && isForSequencer(node, gathering, state)) {
      noteReminder(gathering, state);
      sendToSequencer(node, group, state, [state.sequencer], 0);
    } else remindAll(node, group, state, behind);
    state.repeatDelay = Math.min(state.repeatDelay * 2, repeatDelayMax);
    state.repeatAt = node.now + state.repeatDelay + reminderDelay(node, state) + node.distances.longest / 2;
  }
}

/** The answers to a sequencer that gathers go to it alone. So it need not spare the members while a sender waits. */
function reminderDelay(node: Node, { floor, view }: ViewState): Millis {
  return crowdDelay(node, view) - (floor?.isUrgent ? 2 * rowPause(node, view) : 0);
}

function remindAll(node: Node, group: Group, state: ViewState, behind: readonly Rank[]): void {
  // the answers will show who is behind
  state.gathering?.slowest.splice(0);
  for (const rank of behind) measureAgain(node.distances, must(state.view.members[rank], 'member').node);
  sendRow(node, group, state, behind);
  acknowledgeWithData(node, group, state);
  if (state.repeatDelay < repeatEveryWay) return;
  for (const rank of fewOf(node, state.view, behind)) sendRowTo(node, group, state, rank, inVainFlag);
}

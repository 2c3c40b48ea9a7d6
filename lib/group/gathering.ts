/**
 * Gathering (S5): the members of a large view acknowledge to the sequencer, which tells all what is stable.
 *
 * If each of a hundred members sent its row to all, a round of acknowledgements would be ten thousand events. So each
 * sends its row to the sequencer alone. The sequencer multicasts the *floor*: the least entry of each column.
 *
 * A floor has the form of a row that asks nobody. Then comes what only rows would have told, in one number for each
 * rank: a member that holds its column down, and whether its own actor is behind.
 *
 * Invariant: a floor names only what every member has acknowledged in this view. Progress does not rest on gathering.
 * A member whose rows seem not to reach the sequencer sends them to all. A member for which nothing becomes stable
 * reminds the sequencer first, and then all others, which answer to all.
 *
 * Where nodes relay (E13), polls show that unicasts reach the oldest node. A sequencer there is only slow, and rows to all
 * would make it slower. So a member reminds the others only after a timeout.
 */
import type { Rank, Seqno } from '../ids.js';
import {
  ackDelay,
  answersInVainMax,
  floorsPerRowPause,
  repeatDelay,
  repeatEveryWay,
  rowsToAllFactor,
} from '../limits.js';
import { addSection } from '../links/outbox.js';
import { zeros } from '../lists.js';
import { isRelaying } from '../membership/excuses.js';
import { keepsLedger } from '../membership/state.js';
import type { Gathering, Group, ViewState } from '../state/group.js';
import type { Node } from '../state/node.js';
import { Malformed, type Reader, Writer } from '../wire/bytes.js';
import { Section } from '../wire/packet.js';
import { rowPause } from './crowding.js';
import { floorFlag, isPaused, notePaused, pausedFlag, raiseFloor, urgentFlag, writeFlags } from './rows.js';

const scratch = new Writer();

/**
 * This member's part in gathering; null if it sends all its rows to all. In a durable group each member needs to know how
 * far each other has synced. Far apart, the second hop would hold up the window.
 */
export function gatheringOf(node: Node, group: Group, state: ViewState): Gathering | null {
  if (state.size <= node.options.relayAbove || state.rank === state.sequencer) return null;
  state.gathering ??= {
    isPossible: group.keeping === null && knowFloors(node, state),
    isAsked: false,
    answers: 0,
    hasReminded: false,
    remindedFrom: 0,
    rowsToAll: 0,
    nextRowsToAll: rowsToAllFactor,
    slowest: [],
  };
  return state.gathering.isPossible && node.distances.longest === 0 ? state.gathering : null;
}

/** Release 0.1.0 knows no floors. */
function knowFloors({ domain }: Node, { view }: ViewState): boolean {
  return domain?.nodes.every((each) => keepsLedger(each) || !view.ranks.has(each.id)) ?? false;
}

/** True if the sequencer is on the oldest node, whose polls show that it gets this node's unicasts. */
function reachesSequencer({ membership }: Node, { view, sequencer }: ViewState): boolean {
  return isRelaying(membership) && view.members[sequencer]?.node === membership.state?.nodes[0]?.id;
}

/** Counts a row that this member is about to send. True if it has to go to all, since the sequencer seems not to get any. */
export function countRow(node: Node, gathering: Gathering, state: ViewState): boolean {
  if (reachesSequencer(node, state)) return false;
  if (gathering.isAsked && gathering.rowsToAll === 0 && ++gathering.answers > answersInVainMax) {
    gathering.rowsToAll = gathering.nextRowsToAll;
    gathering.nextRowsToAll = Math.min(gathering.nextRowsToAll * rowsToAllFactor, Number.MAX_SAFE_INTEGER);
  }
  if (gathering.rowsToAll === 0) return false;
  gathering.rowsToAll -= 1;
  return true;
}

/** True if a reminder goes to the sequencer alone. */
export function isForSequencer(node: Node, gathering: Gathering, state: ViewState): boolean {
  if (state.repeatDelay === repeatDelay) gathering.remindedFrom = node.now;
  const isPatient = reachesSequencer(node, state) && node.now < gathering.remindedFrom + node.options.timeout;
  return (state.repeatDelay < repeatEveryWay || isPatient) && !state.paused.includes(1);
}

/** Notes a reminder to the sequencer. If it has not answered the last one, it is the member that holds all up. */
export function noteReminder(gathering: Gathering, { size, sequencer }: ViewState): void {
  if (gathering.hasReminded) for (let sender = 0; sender < size; sender++) gathering.slowest[sender] = sequencer;
  gathering.hasReminded = true;
}

/**
 * True if `observer` is to blame that `sender`'s stream is not stable up to `seqno`. With floors this member knows that
 * of one observer only. If it knows of none, it waits for the sequencer.
 */
export function isLacking(
  { gathering, stability, sequencer }: ViewState,
  observer: Rank,
  sender: Rank,
  seqno: Seqno,
): boolean {
  const slowest = gathering?.slowest[sender];
  if (slowest === undefined) return stability.received(observer, sender) < seqno;
  if (stability.stable(sender) >= seqno) return false;
  return observer === (stability.received(slowest, sender) < seqno ? slowest : sequencer);
}

/** At the sequencer: a member has sent its row here alone. `isAsking` is true if it may have missed the last floor. */
export function noteGathered(state: ViewState, flags: number, isAsking: boolean): void {
  state.floor ??= { sent: zeros(state.size), isAsked: false, isUrgent: false, quietUntil: -Infinity, dueAt: Infinity };
  state.floor.isAsked ||= isAsking;
  state.floor.isUrgent ||= (flags & urgentFlag) !== 0;
}

/** At the sequencer: multicasts the floor if it has risen or a member has asked for it, and if it is time. */
export function tellFloor(node: Node, group: Group, state: ViewState): void {
  const { floor, stability } = state;
  if (floor === null) return;
  const hasRisen = floor.sent.some((seqno, sender) => seqno < stability.stable(sender));
  floor.dueAt = Infinity;
  if (!hasRisen && !floor.isAsked) return;
  if (node.now < floor.quietUntil && !(hasRisen && floor.isUrgent)) {
    floor.dueAt = floor.quietUntil;
    return;
  }
  scratch.clear();
  scratch.varint(group.id);
  scratch.varint(state.view.id);
  writeFlags(scratch, node, group, state, floorFlag);
  for (let sender = 0; sender < state.size; sender++) scratch.varint((floor.sent[sender] = stability.stable(sender)));
  scratch.varint(0);
  const ownPause = isPaused(node, group) ? 1 : 0;
  for (let rank = 0; rank < state.size; rank++)
    scratch.varint(2 * stability.slowest(rank) + (rank === state.rank ? ownPause : (state.paused[rank] as number)));
  addSection(node.out, node.out.all, Section.row, scratch.bytes.subarray(0, scratch.length));
  floor.isAsked = floor.isUrgent = false;
  floor.quietUntil = node.now + Math.max(ackDelay, rowPause(node, state.view) / floorsPerRowPause);
}

/** Takes in the entries of a floor. */
export function receiveFloor(node: Node, group: Group, state: ViewState, r: Reader): void {
  const floorAt = r.at;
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
  gatheringOf(node, group, state);
  const { gathering } = state;
  r.at = floorAt;
  for (let sender = 0; sender < state.size; sender++) {
    if (raiseFloor(node, group, state, sender, r.varint()) && gathering) gathering.answers = 0;
  }
  r.varint();
  if (gathering) gathering.hasReminded = false;
  for (let rank = 0; rank < state.size; rank++) {
    const entry = r.varint();
    if (gathering) gathering.slowest[rank] = entry >>> 1;
    // the sequencer may have missed the end of a pause too, so only a member's own word begins one
    if ((entry & pausedFlag) === 0) notePaused(state, rank, entry);
  }
  node.dirty.add(group);
}

/**
 * Gathering (S5): the members of a large view acknowledge to the sequencer, which tells all what is stable.
 *
 * If each of a hundred members sent its row to all, a round of acknowledgements would be ten thousand events. So each
 * sends its row to the sequencer alone. The sequencer multicasts the *floor*: the least entry of each column.
 *
 * Invariant: a floor names only what every member has acknowledged in this view. Progress does not rest on gathering.
 * A member whose reminders to the sequencer are in vain reminds all others, and they answer to all.
 */
import { ackDelay, floorsPerRowPause } from '../limits.js';
import { addSection } from '../links/outbox.js';
import { zeros } from '../lists.js';
import { keepsLedger } from '../membership/restart/marks.js';
import type { Group, ViewState } from '../state/group.js';
import type { Node } from '../state/node.js';
import { Malformed, type Reader, Writer } from '../wire/bytes.js';
import { Section } from '../wire/packet.js';
import { rowPause } from './crowding.js';
import { floorFlag, raiseFloor, urgentFlag, writeFlags } from './rows.js';

const scratch = new Writer();

/**
 * True if this member sends its rows to the sequencer alone. In a durable group each member needs to know how far each
 * other has synced. Far apart, the second hop would hold up the window.
 */
export function isGathered(node: Node, group: Group, state: ViewState): boolean {
  if (state.size <= node.options.relayAbove || state.rank === state.sequencer) return false;
  // release 0.1.0 knows no floors
  state.knowFloors ??= node.domain?.nodes.every((each) => keepsLedger(each) || !state.view.ranks.has(each.id)) ?? false;
  return state.knowFloors && group.keeping === null && node.distances.longest === 0;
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
  // the form of a row, which asks nobody
  scratch.varint(0);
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
  r.mustEnd();
  // all of it is well formed
  r.at = floorAt;
  for (let sender = 0; sender < state.size; sender++) raiseFloor(node, group, state, sender, r.varint());
}

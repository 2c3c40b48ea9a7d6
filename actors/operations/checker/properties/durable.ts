/**
 * Checks durable groups: what was confirmed is never lost, and a group has one history. Neither holds across a
 * resumption that an operator has forced.
 */
import { violate, type Finding } from '../finding.js';
import { anchorOf, generationsOf, lastViewInLog, writerOf, type Generation } from '../generations.js';
import type { TracedGroup, History, Of, Stay, TracedView } from '../history.js';

/**
 * DURABLE: a position is confirmed only when every member of the view has the state and has delivered it. A group
 * resumes only from a log that has all confirmed positions, with the same multicasts.
 */
export function durable(found: Finding, history: History): void {
  for (const stay of history.stays) if (stay.durable !== null) checkConfirmation(found, history, stay, stay.durable);
  for (const group of history.groups.values()) {
    for (const generation of generationsOf(group)) checkResumption(found, group, generation);
  }
}

/** A member's delivery at a position. All multicasts of a durable group have one. */
function deliveryAt({ deliveries }: Stay, position: number): Of<'deliver'> | undefined {
  return deliveries[position - (deliveries[0]?.record.pos ?? 0)]?.record;
}

function checkConfirmation(found: Finding, history: History, stay: Stay, record: Of<'durable'>): void {
  found.held += 1;
  const own = deliveryAt(stay, record.pos);
  const stays = new Map(stay.view.stays.map((other) => [other.record.p, other]));
  for (const member of stay.view.members.filter((id) => history.processes.has(id))) {
    const other = stays.get(member);
    if (other !== undefined && deliveryAt(other, record.pos)?.id === own?.id) continue;
    violate(found, `${record.p} confirms position ${record.pos} of ${record.g}, which ${member} lacks`, own, record);
  }
}

function checkResumption(found: Finding, group: TracedGroup, generation: Generation): void {
  const { resumed, earlier, parent } = generation;
  if (resumed?.forced !== false) return;
  const anchor = anchorOf(generation);
  for (const confirmed of new Set([earlier, anchor === generation ? null : anchor.durable])) {
    if (confirmed === null) continue;
    found.held += 1;
    if (confirmed.pos <= resumed.pos) continue;
    const sentence = `${resumed.g} resumes at position ${resumed.pos}, and position ${confirmed.pos} was durable`;
    violate(found, sentence, confirmed, resumed);
  }
  const writer = writerOf(group, resumed);
  if (writer && parent) checkOrder(found, writer, parent, resumed);
}

/** A member that did not go on may have delivered its last view in another order than those who confirmed it. */
function checkOrder(found: Finding, writer: Stay, { views, durable }: Generation, resumed: Of<'resumed'>): void {
  if (durable === null) return;
  const later = views.filter(({ k }) => k >= writer.view.k).flatMap(({ stays }) => stays);
  for (const { deliveries, next, durable: own } of later) {
    const upTo = Math.min(next === null ? (own?.pos ?? 0) : durable.pos, resumed.pos);
    const isLost = ({ pos = 0, id }: Of<'deliver'>) => pos <= upTo && (deliveryAt(writer, pos)?.id ?? id) !== id;
    const lost = deliveries.find(({ record }) => isLost(record))?.record;
    if (lost === undefined) continue;
    const sentence = `${resumed.g} resumes from a log that has another multicast in the place of the durable ${lost.id}`;
    return violate(found, sentence, lost, durable, resumed);
  }
}

/**
 * ONE-HISTORY: a group resumes from a point that it has reached, and only if no member has the state. Of the
 * generations that go on from the same one, only one confirms anything. Within a lineage, a group that has confirmed
 * something never begins with its initial state again.
 */
export function oneHistory(found: Finding, history: History): void {
  for (const group of history.groups.values()) {
    const generations = generationsOf(group);
    for (const { resumed, views, earlier } of generations) {
      if (resumed !== null) checkPoint(found, group, views[0]!, resumed);
      if (resumed?.from === null && earlier)
        violate(found, `${resumed.g} begins with its initial state again`, earlier, resumed);
    }
    checkForks(found, generations);
  }
}

function checkPoint(found: Finding, group: TracedGroup, first: TracedView, resumed: Of<'resumed'>): void {
  found.held += 1;
  const carrier = first.stays.find(({ previous }) => previous !== null && !previous.covered);
  if (carrier) violate(found, `${resumed.g} resumes, and ${carrier.record.p} has its state`, resumed, carrier.record);
  const writer = writerOf(group, resumed);
  const next = lastViewInLog(group, resumed)?.stays.find(({ deliveries }) => deliveries.length > 0)?.deliveries[0];
  if (writer === undefined || next === undefined) return;
  if (next.record.pos === resumed.pos + 1 || deliveryAt(writer, resumed.pos) !== undefined) return;
  const sentence = `${resumed.g} resumes at position ${resumed.pos}, where ${writer.record.p} never was in that view`;
  violate(found, sentence, writer.record, resumed);
}

function checkForks(found: Finding, generations: readonly Generation[]): void {
  const successors = new Map<Generation, Generation>();
  for (const generation of generations) {
    const { durable: confirmed, resumed } = generation;
    if (confirmed === null) continue;
    const anchor = anchorOf(generation);
    if (anchor === generation) continue;
    const rival = successors.get(anchor);
    successors.set(anchor, generation);
    if (rival === undefined) continue;
    const sentence = `${confirmed.g} has two histories: it has resumed twice from the same one, and confirmed both`;
    violate(found, sentence, rival.resumed, rival.durable, resumed, confirmed);
  }
}

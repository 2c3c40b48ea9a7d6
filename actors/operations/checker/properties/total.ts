/**
 * The total order: Strong Total Order among members that go on, and uniform agreement on positions for uniform
 * multicasts (Chockler, Keidar, Vitenberg, ACM CSUR 33(4), 2001).
 *
 * If a process delivers a plain total multicast and then dies, the survivors may have that multicast at another
 * position, or not at all: virtual synchrony allows it. The checker reports this as a contamination, not as a
 * violation.
 */
import { violate, type Finding } from '../finding.js';
import type { History, Of, Stay, TracedDelivery, TracedView } from '../history.js';
import { isTotal } from '../history.js';

/**
 * A plain total multicast that a process delivered at another position than the others, and then did not go on.
 *
 * @example
 * ```ts
 * const shop = await testDomain({ spawn: () => undefined });
 * shop.check().contaminated.forEach(({ process, position, instead }: Contamination) =>
 *   console.log(`${process} died with another message at ${position} than the others, who have ${instead ?? 'it elsewhere'}`),
 * );
 * ```
 */
export interface Contamination {
  readonly process: string;
  readonly group: string;
  readonly view: string;
  readonly id: string;
  readonly position: number;
  /** The multicast that the others have at this position; null if they have this one at another position. */
  readonly instead: string | null;
  readonly events: readonly Of<'deliver'>[];
}

/** The value that stands for an unknown position. */
const unknown = -1;

/**
 * TOTAL: members that go on together have the same sequence of total multicasts. At each process the positions are
 * consecutive, also across views and from the members to a joiner. From one position to the next, time does not go
 * back.
 */
export function total(found: Finding, history: History): void {
  const ends = new Int32Array(history.stays.length).fill(unknown);
  const times = new Float64Array(history.stays.length);
  for (const view of history.lineages.flatMap(({ epochs }) => epochs.flat())) {
    const base = baseOf(found, view, ends);
    for (const stay of view.stays) {
      ends[stay.index] = stay.covered ? unknown : countOn(found, stay, base, ends);
      checkTimes(found, stay, times);
    }
    for (const [first, other] of view.together) compareSequences(found, first, other);
  }
}

/** The position that the group has reached when it installs a view. */
function baseOf(found: Finding, view: TracedView, ends: Int32Array): number {
  if (view.resumed !== null) return view.resumed.pos;
  const { lineage } = view;
  const endBefore = ({ previous }: Stay): number =>
    previous && isComplete(previous) ? ends[previous.index]! : unknown;
  const [first, ...others] = view.stays.filter((stay) => endBefore(stay) !== unknown);
  for (const other of others.filter((stay) => endBefore(stay) !== endBefore(first!))) {
    const positions = `after position ${endBefore(first!)} and after ${endBefore(other)}`;
    violate(found, `view ${view.id} of ${lineage.group.name} begins ${positions}`, first!.record, other.record);
  }
  if (first) return endBefore(first);
  const bootstrappers = view.stays.every((stay) => stay.previous === null && stay.record.prev === null);
  const isFirst = lineage.epochs[0]?.[0] === view && bootstrappers && view.stays.length === view.members.length;
  return isFirst ? 0 : unknown;
}

/** True if the traces show everything that the member delivered before it went on. */
function isComplete(stay: Stay): boolean {
  return stay.until !== null && !stay.covered && !stay.patched;
}

/** Checks that a stay's positions go on from where the group is, and returns the last one. */
function countOn(found: Finding, stay: Stay, base: number, ends: Int32Array): number {
  const inherited = stay.previous === null ? unknown : ends[stay.previous.index]!;
  let last = inherited === unknown ? base : inherited;
  let before: Of<'deliver'> | Of<'view'> = stay.record;
  for (const { record: delivery } of totalOf(stay)) {
    if (delivery.pos === undefined) {
      violate(found, `${delivery.p} delivers ${delivery.id} without a position`, delivery);
      continue;
    }
    found.held += 1;
    const follows = last === unknown || delivery.pos === last + 1 || (stay.patched && delivery.pos > last);
    if (!follows) {
      const sentence = `${delivery.p} delivers ${delivery.id} at position ${delivery.pos} after position ${last}`;
      violate(found, sentence, before, delivery);
    }
    last = delivery.pos;
    before = delivery;
  }
  return last;
}

/** Checks that a stay's times do not go back, starting from the member's previous stay. */
function checkTimes(found: Finding, stay: Stay, times: Float64Array): void {
  let last = stay.previous === null ? 0 : times[stay.previous.index]!;
  for (const { record: delivery } of stay.deliveries) {
    if (delivery.pos === undefined || delivery.time === undefined) continue;
    if (delivery.time < last) {
      violate(found, `${delivery.p} delivers ${delivery.id} at time ${delivery.time} after ${last}`, delivery);
    }
    last = delivery.time;
  }
  times[stay.index] = last;
}

function compareSequences(found: Finding, first: Stay, other: Stay): void {
  const [ones, twos] = [totalOf(first), totalOf(other)];
  let i = 0;
  for (; i < ones.length && i < twos.length; i++) {
    found.held += 1;
    if (ones[i]!.multicast !== twos[i]!.multicast) break;
  }
  const [one, two] = [ones[i]?.record, twos[i]?.record];
  if (one === undefined && two === undefined) return;
  const [p, q] = [first.record.p, other.record.p];
  const where = `in view ${first.view.id} of ${first.record.g}`;
  const sentence = `${p} delivers ${one?.id ?? 'no more'} where ${q} delivers ${two?.id ?? 'no more'} ${where}`;
  violate(found, sentence, one, two);
}

function totalOf({ deliveries }: Stay): TracedDelivery[] {
  return deliveries.filter(({ multicast }) => isTotal(multicast.order));
}

/** The first delivery at each position, and of each id, within one epoch of a group. */
type Table = Map<number | string, Of<'deliver'>>;

/**
 * TOTAL-POS: among members that go on, each position has one multicast, and each multicast has one position. For
 * uniform multicasts that holds among all members, the dead included. Among members that go on, each position also has
 * one time. Returns the contaminations, which are no violations.
 */
export function totalPositions(found: Finding, history: History): Contamination[] {
  return history.lineages.flatMap(({ epochs }) => epochs).flatMap((epoch) => checkEpoch(found, epoch));
}

/**
 * A uniform delivery by a member that did not go on binds the members that did, and all other uniform deliveries. A
 * plain one may differ from the others; then it is returned as a contamination.
 */
function checkEpoch(found: Finding, epoch: readonly TracedView[]): Contamination[] {
  const contaminated: Contamination[] = [];
  const [agreed, others]: [Table, Table] = [new Map(), new Map()];
  const stays = epoch.flatMap((view) => view.stays.filter((stay) => !stay.covered));
  const placed = stays.flatMap(totalOf).filter(({ record }) => record.pos !== undefined);
  for (const { stay, record } of placed) if (stay.until !== null) agree(found, agreed, record);
  const rest = placed.filter(({ stay }) => stay.until === null);
  // the uniform deliveries come first: a plain one must not take their places in the table
  rest.sort((one, other) => Number(other.multicast.uniform) - Number(one.multicast.uniform));
  for (const { multicast, record } of rest) {
    if (multicast.uniform) found.held += 1;
    const other = clash(agreed, record) ?? clash(others, record);
    if (other === null) enter(others, record);
    else if (multicast.uniform) violate(found, tell(record, other), other, record);
    else contaminated.push(contaminationOf(record, other));
  }
  return contaminated;
}

/**
 * A delivery that contradicts this one: it has another multicast at this position, or this multicast at another
 * position.
 */
function clash(table: Table, delivery: Of<'deliver'>): Of<'deliver'> | null {
  const there = table.get(delivery.pos ?? 0);
  if (there !== undefined && there.id !== delivery.id) return there;
  const elsewhere = table.get(delivery.id);
  return elsewhere !== undefined && elsewhere.pos !== delivery.pos ? elsewhere : null;
}

function enter(table: Table, delivery: Of<'deliver'>): void {
  for (const key of [delivery.id, delivery.pos ?? 0]) table.getOrInsertComputed(key, () => delivery);
}

function agree(found: Finding, agreed: Table, delivery: Of<'deliver'>): void {
  found.held += 1;
  const other = clash(agreed, delivery);
  if (other === null) enter(agreed, delivery);
  else violate(found, tell(delivery, other), other, delivery);
  const { p, g, pos = 0, time } = delivery;
  const there = agreed.get(pos);
  if (time === undefined || there?.time === undefined || there.time === time) return;
  violate(found, `${p} has time ${time} at position ${pos} of ${g}, ${there.p} has ${there.time}`, there, delivery);
}

function contaminationOf(delivery: Of<'deliver'>, other: Of<'deliver'>): Contamination {
  const { p: process, g: group, v: view, id, pos: position = 0 } = delivery;
  const instead = other.pos === position ? other.id : null;
  return { process, group, view, id, position, instead, events: [delivery, other] };
}

function tell(delivery: Of<'deliver'>, other: Of<'deliver'>): string {
  const here = `${delivery.p} has ${delivery.id} at position ${delivery.pos ?? 0} of ${delivery.g}`;
  return `${here}, ${other.p} has ${other.id} at ${other.pos ?? 0}`;
}

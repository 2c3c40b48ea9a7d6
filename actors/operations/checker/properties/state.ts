/**
 * Checks that a replicated state is the same at all members wherever the traces can be compared, and that a joiner gets
 * exactly the group's state at its first view.
 */
import { violate, type Finding } from '../finding.js';
import type { History, TracedMembership, Of, Stay, TracedView } from '../history.js';
import { deliveriesIn, domainGroup, isTotal, only, tracksIn, viewsIn } from '../history.js';

/**
 * STATE: when members install a view, their digests are equal. A joiner's `state-in` equals the donor's `state-out`. In
 * one view, members that go on have equal digests at equal positions. A member does not deliver what its state already
 * contains. At a quiet end, no joiner waits for a state or has gone on without one.
 */
export function state(found: Finding, history: History): void {
  // after a multicast outside the total order, a position does not say what a state of the group contains
  const mixed = new Set(deliveriesIn(history.stays).flatMap(({ record }) => (isTotal(record.o) ? [] : record.g)));
  const transfers = history.records.filter((record) => record.e === 'state-in' || record.e === 'state-out');
  const transferring = new Set(transfers.map(({ g }) => g));
  for (const view of viewsIn(history)) {
    checkInstall(found, view);
    if (!mixed.has(view.record.g)) checkPositions(found, view);
  }
  checkTransfers(found, history);
  for (const { group, memberships } of tracksIn(history)) {
    if (group.replicated && group.name !== domainGroup)
      for (const membership of memberships) checkMembership(found, membership, transferring.has(group.name));
  }
}

function checkInstall(found: Finding, view: TracedView): void {
  const [first, ...others] = view.stays.map(({ record }) => record).filter(({ h }) => h !== undefined);
  found.held += others.length;
  for (const record of others.filter(({ h }) => h !== first!.h))
    violate(found, `${first!.p} and ${record.p} install view ${view.id} with different states`, first, record);
}

function checkPositions(found: Finding, view: TracedView): void {
  const byPosition = new Map<number, Of<'hash'>>();
  for (const stay of view.stays) {
    if (stay.until === null) continue;
    for (const record of stay.hashes) {
      const first = byPosition.getOrInsertComputed(record.pos, () => record);
      if (first === record) continue;
      found.held += 1;
      if (first.h === record.h) continue;
      violate(found, `${first.p} and ${record.p} have different states at position ${record.pos}`, first, record);
    }
  }
}

/** The name of a transfer: its group, its view, the donor and the receiver. */
function transferOf(record: Of<'state-in'> | Of<'state-out'>): string {
  const [from, to] = record.e === 'state-out' ? [record.p, record.for] : [record.from, record.p];
  return JSON.stringify([record.g, record.v, from, to]);
}

function checkTransfers(found: Finding, history: History): void {
  const given = Map.groupBy(only('state-out', history.records), transferOf);
  for (const { memberships, statesAhead } of tracksIn(history)) {
    for (const { record } of [...memberships.flatMap((membership) => membership.statesIn), ...statesAhead]) {
      if (!history.processes.has(record.from)) continue;
      found.held += 1;
      const candidates = given.get(transferOf(record)) ?? [];
      if (candidates.some((out) => out.h === record.h)) continue;
      violate(found, `${record.p} gets a state from ${record.from} that it has not given`, ...candidates, record);
    }
  }
}

function checkMembership(found: Finding, membership: TracedMembership, hasTransfers: boolean): void {
  const { process } = membership.track;
  for (const stay of membership.stays) {
    for (const { record: delivery } of stay.covered ? stay.deliveries : []) {
      const sentence = `${process.id} delivers ${delivery.id} of view ${stay.view.id}, which its state stands for`;
      violate(found, sentence, ...membership.statesIn.map(({ record }) => record), delivery);
    }
  }
  for (const { record } of membership.statesIn) {
    if (!membership.stays.some((stay) => stay.view.id === record.v)) {
      violate(found, `${process.id} gets a state of view ${record.v}, in which it never was`, record);
    }
  }
  const first = membership.stays[0]!;
  if (membership.statesIn.length > 0 || !joinsOthers(first)) return;
  // the actor of a killed process may have had no time to trace its state
  if (!hasTransfers || membership.stays.at(-1)?.until !== 'end') return;
  const active = membership.stays.find((stay) => stay.deliveries.length > 0);
  if (active !== undefined && !bootstrapsAgain(membership, active)) {
    violate(found, `${process.id} delivers without having got a state`, first.record, active.deliveries[0]?.record);
  }
  if (membership.stays.at(-1)?.covered === true) {
    violate(found, `${process.id} still waits for its state when all is quiet`, first.record);
  }
}

/** True if others in a member's first view were in the group before, and at least one of them had the state. */
function joinsOthers(first: Stay): boolean {
  return first.view.stays.some((stay) => stay.previous !== null && !stay.previous.covered);
}

/** True if a member was the first of its view before it delivered. Then all members with the state were gone. */
function bootstrapsAgain(membership: TracedMembership, active: Stay): boolean {
  return membership.stays.some((stay) => stay.at <= active.at && stay.view.members[0] === stay.record.p);
}

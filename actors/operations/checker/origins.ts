/**
 * Where a member's state comes from. A request that one member has applied must not be applied again by members whose
 * states come from it.
 */
import { writerOf } from './generations.js';
import type { History, TracedMembership, TracedDelivery, StateOrigin } from './history.js';

/** The members from which a member has its state, directly or through others, the nearest first. */
export function originsOf(history: History, membership: TracedMembership): readonly StateOrigin[] {
  if (membership.origins !== null) return membership.origins;
  const all: StateOrigin[] = [];
  membership.origins = all;
  for (const { record } of membership.statesIn) {
    const track = history.processes.get(record.from)?.tracks.get(record.g);
    const donor = track?.memberships.find(({ byView }) => byView.has(record.v));
    if (donor === undefined || donor === membership) continue;
    const before = donor.byView.get(record.v)!.view.k;
    all.push({ membership: donor, before });
    for (const origin of originsOf(history, donor)) if (origin.before <= before) all.push(origin);
  }
  const logged = loggedOrigin(membership);
  if (logged !== null) all.push(logged, ...originsOf(history, logged.membership));
  return all;
}

/** The log from which a member has resumed its group, unless by force. No request outlives a lineage of the domain. */
function loggedOrigin({ stays, track }: TracedMembership): StateOrigin | null {
  const resumed = stays[0]?.view.resumed;
  if (resumed?.p !== track.process.id || resumed.forced || resumed.fromDom !== resumed.dom) return null;
  const writer = writerOf(track.group, resumed);
  return writer === undefined ? null : { membership: writer.membership, before: writer.view.k + 1, upTo: resumed.pos };
}

/** True if the state that comes from an origin holds what this delivery applied. */
export function holds({ membership, before, upTo = Infinity }: StateOrigin, { stay, record }: TracedDelivery): boolean {
  return membership === stay.membership && stay.view.k < before && (record.pos ?? 0) <= upTo;
}

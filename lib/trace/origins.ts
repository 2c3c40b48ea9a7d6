/**
 * Where a member's state comes from. A request that one member has applied must not be applied again by members whose
 * states come from it.
 */
import { writerOf } from './generations.js';
import type { History, TracedMembership, Serving } from './history.js';

/** A source of a member's state: the state holds what another member had applied before a view. */
export interface StateOrigin {
  readonly membership: TracedMembership;
  /** The number of the view. */
  readonly before: number;
  /** If the state comes from the other member's log: the position at which that ends. */
  readonly upTo?: number;
}

/** The origins of members' states. */
export interface Origins {
  readonly history: History;
  readonly byMembership: Map<TracedMembership, StateOrigin[]>;
}

/** Origins in which nothing has been looked up yet. */
export function createOrigins(history: History): Origins {
  return { history, byMembership: new Map() };
}

/** The members from which a member has its state, directly or through others, the nearest first. */
export function originsOf(origins: Origins, membership: TracedMembership): readonly StateOrigin[] {
  const known = origins.byMembership.get(membership);
  if (known !== undefined) return known;
  const all: StateOrigin[] = [];
  origins.byMembership.set(membership, all);
  for (const { record } of membership.statesIn) {
    const track = origins.history.processes.get(record.from)?.tracks.get(record.g);
    const donor = track?.memberships.find(({ byView }) => byView.has(record.v));
    if (donor === undefined || donor === membership) continue;
    const before = donor.byView.get(record.v)!.view.k;
    all.push({ membership: donor, before });
    for (const origin of originsOf(origins, donor)) if (origin.before <= before) all.push(origin);
  }
  const logged = loggedOrigin(membership);
  if (logged !== null) all.push(logged, ...originsOf(origins, logged.membership));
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
export function holds({ membership, before, upTo = Infinity }: StateOrigin, { stay, record }: Serving): boolean {
  return membership === stay.membership && stay.view.k < before && (record.pos ?? 0) <= upTo;
}

/** True if a member's state holds what this delivery applied at another member. */
export function isInState(origins: Origins, membership: TracedMembership, serving: Serving): boolean {
  return originsOf(origins, membership).some((origin) => holds(origin, serving));
}

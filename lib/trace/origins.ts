/**
 * Where a member's state comes from. A request that one member has applied must not be applied again by members whose
 * states come from it.
 */
import { writerOf } from './generations.js';
import type { History, Life, Serving } from './history.js';

/** A source of a member's state: the state holds what another member had applied before a view. */
export interface Origin {
  readonly life: Life;
  /** The number of the view. */
  readonly before: number;
  /** If the state comes from the other member's log: the position at which that ends. */
  readonly upTo?: number;
}

/** The origins of members' states. */
export interface Origins {
  readonly history: History;
  readonly byLife: Map<Life, Origin[]>;
}

/** Origins in which nothing has been looked up yet. */
export function createOrigins(history: History): Origins {
  return { history, byLife: new Map() };
}

/** The members from which a member has its state, directly or through others, the nearest first. */
export function originsOf(origins: Origins, life: Life): readonly Origin[] {
  const known = origins.byLife.get(life);
  if (known !== undefined) return known;
  const all: Origin[] = [];
  origins.byLife.set(life, all);
  for (const { record } of life.statesIn) {
    const track = origins.history.processes.get(record.from)?.tracks.get(record.g);
    const donor = track?.lives.find(({ byView }) => byView.has(record.v));
    if (donor === undefined || donor === life) continue;
    const before = donor.byView.get(record.v)!.view.k;
    all.push({ life: donor, before });
    for (const origin of originsOf(origins, donor)) if (origin.before <= before) all.push(origin);
  }
  const logged = loggedOrigin(life);
  if (logged !== null) all.push(logged, ...originsOf(origins, logged.life));
  return all;
}

/** The log from which a member has resumed its group, unless by force. No request outlives a founding of the domain. */
function loggedOrigin({ stays, track }: Life): Origin | null {
  const resumed = stays[0]?.view.resumed;
  if (resumed?.p !== track.process.id || resumed.forced || resumed.fromDom !== resumed.dom) return null;
  const writer = writerOf(track.group, resumed);
  return writer === undefined ? null : { life: writer.life, before: writer.view.k + 1, upTo: resumed.pos };
}

/** True if the state that comes from an origin holds what this delivery applied. */
export function holds({ life, before, upTo = Infinity }: Origin, { stay, record }: Serving): boolean {
  return life === stay.life && stay.view.k < before && (record.pos ?? 0) <= upTo;
}

/** True if a member's state holds what this delivery applied at another member. */
export function isInState(origins: Origins, life: Life, serving: Serving): boolean {
  return originsOf(origins, life).some((origin) => holds(origin, serving));
}

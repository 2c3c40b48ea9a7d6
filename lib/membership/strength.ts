/**
 * Which of two domains goes on when one of them has a node of release 0.2.0 or earlier. Such a node does not say whether
 * it has writes, and both domains have to judge alike. So both use its rule. `standing.ts` has the rule for all others.
 *
 * A process may stand still where the system cannot show it, for example on another machine. When it resumes, others
 * may have founded a domain meanwhile. They may be more, but its own domain has the older data. So a domain that has
 * lasted for a while is *seasoned*, and wins over one that is not. Of two domains that are alike in that, the larger
 * wins, then the one that was founded first.
 *
 * Durable groups count before all that: a domain that has some wins over one that has none, and of two that have some
 * the older wins. A node that has lost its folder may found a domain before the others have brought theirs back.
 *
 * A node tells in its heartbeats whether its domain is seasoned. It does so by a number that no node ever has, among
 * the strangers that it hears. Releases that do not know these numbers compare the sizes alone. So does every node that
 * meets them.
 */
import { founderOf, lastResort } from './control.js';
import type { Membership, Sighting } from './control.js';
import type { DomainId, Incarnation, Millis } from '../ids.js';
import { firstScore } from './standing.js';
import { isQuorate } from './judging.js';

/** The number in the heartbeats of a seasoned domain. */
const seasoned = (Number.MAX_SAFE_INTEGER - 1) as Incarnation;
/** The number in the heartbeats of a domain that is not seasoned. */
const unseasoned = Number.MAX_SAFE_INTEGER as Incarnation;

/** The number in the heartbeats of a domain that has durable groups. */
const keeping = (Number.MAX_SAFE_INTEGER - 2) as Incarnation;

/** The size of this node's domain while the node is in touch with a quorum, else 0. */
export function strengthOf(m: Membership): number {
  return m.state !== null && isQuorate(m) ? m.state.nodes.length : 0;
}

/** True if this node's domain has lasted for a while, as far as the node knows. */
function isSeasoned(m: Membership, now: Millis): boolean {
  return now >= m.seasonedFrom;
}

/**
 * When a domain that this node enters now becomes seasoned. `sighting` is what the node had heard of the domain before.
 * It is missing if the node has founded the domain.
 */
export function seasonedFrom(m: Membership, sighting: Sighting | undefined, now: Millis): Millis {
  return sighting?.isSeasoned === true ? -Infinity : now + lastResort(m);
}

/** The numbers by which a heartbeat tells whether its domain is seasoned, and whether it has durable groups. */
export function seasoningOf(m: Membership, now: Millis): readonly Incarnation[] {
  return [isSeasoned(m, now) ? seasoned : unseasoned, ...(m.ledger.rolls.size > 0 ? [keeping] : [])];
}

/** True if the strangers in a heartbeat say that its domain has durable groups. */
export function readKeeping(strangers: readonly Incarnation[]): boolean {
  return strangers.includes(keeping);
}

/** The strangers that a heartbeat names, without the numbers that tell of its domain. */
export function onlyStrangers(strangers: readonly Incarnation[]): readonly Incarnation[] {
  return strangers.filter((incarnation) => incarnation < firstScore);
}

/**
 * True if another domain is seasoned, by the strangers in a heartbeat; null if its nodes do not say. If one of its
 * nodes says so, that counts for all.
 */
export function readSeasoning(strangers: readonly Incarnation[], before: boolean | null): boolean | null {
  if (before === true || strangers.includes(seasoned)) return true;
  return strangers.includes(unseasoned) ? false : before;
}

/** True if another domain of this name goes on instead of this node's own. */
export function winsOver(m: Membership, own: DomainId, id: DomainId, other: Sighting, now: Millis): boolean {
  const strength = strengthOf(m);
  // a domain without a quorum does not go on, however old it is
  const isKnown = strength > 0 && other.isSeasoned !== null;
  const isKeeping = m.ledger.rolls.size > 0;
  if (isKnown && (isKeeping || other.isKeeping))
    return other.isKeeping && (!isKeeping || founderOf(id) < founderOf(own));
  if (isKnown && other.isSeasoned !== isSeasoned(m, now)) return other.isSeasoned === true;
  return isStronger(id, other.size, own, strength);
}

/** True if domain `a` is stronger than `b`: it is larger or, at the same size, was founded first. */
export function isStronger(a: DomainId, sizeOfA: number, b: DomainId, sizeOfB: number): boolean {
  return sizeOfA > sizeOfB || (sizeOfA === sizeOfB && founderOf(a) < founderOf(b));
}

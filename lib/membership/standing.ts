/**
 * Which of two domains of one name goes on when they meet (J9). Each states its *standing* in its heartbeats, and both
 * compare the same two standings. Confirmed writes count first, so a domain without any never replaces one that has some.
 * A domain without a quorum has a standing too, as the rest of it may run elsewhere. So has a process that waits to rejoin.
 *
 * Releases up to 0.2.0 state no standing, and both domains have to judge alike. So beside such a node both use its rule:
 *
 * 1. A domain with durable groups wins over one without, and of two with some the older wins. A node that has lost its
 *    disk may bootstrap a domain before the others have recovered theirs.
 * 2. An established domain, one that has lasted for a while, wins over a new one. Others may bootstrap a domain while a
 *    process is paused on another machine. They may be more, but the paused process has the older data.
 * 3. The larger wins, then the older. Beside a release that states nothing else, only this counts.
 */
import type { DomainId, Millis } from '../ids.js';
import { isDivisible } from '../wire/capabilities.js';
import type { Membership } from './control.js';
import { founderOf } from './domain-ids.js';
import { isQuorate, isSurelyGone } from './judging.js';
import type { Ranking } from './messages.js';
import { scoreOf, type Sighting, type Standing } from './others.js';
import { isQuorum, votersOf } from './quorum.js';
import { keepsRoster } from './roster.js';
import type { DomainState } from './state.js';
import { isReplaced } from './tether.js';

/** The standing of the domain that has this state, as this node sees it; null beside an earlier release. */
export function standingOf(m: Membership, state: DomainState, now: Millis): Standing | null {
  if (m.state === null ? !m.profile.capabilities.keepsRoster : !keepsRoster(state)) return null;
  const isRunning = isQuorate(m);
  return {
    isWritten: m.isWritten,
    // a majority that still listens may have missed the writes of the domain that it hears (Q6)
    isMajority: isRunning && votersOf(state) > 0 && (m.complete || !m.isWritten),
    isComplete: m.state === null ? state.groups.size > 0 || votersOf(state) > 0 : m.complete,
    nodes: isRunning || mayLive(m, state, now) ? state.nodes.length : 0,
  };
}

/** What this node's heartbeats say about the rank of its domain. */
export function rankingOf(m: Membership, state: DomainState, now: Millis): Ranking {
  const standing = standingOf(m, state, now) ?? undefined;
  return { standing, isSeasoned: now >= m.learner.seasonedFrom, isKeeping: m.ledger.rolls.size > 0 };
}

/** True if the nodes that may still run are a quorum. A process that knows a state only from disk cannot vouch for it. */
function mayLive(m: Membership, state: DomainState, now: Millis): boolean {
  if (m.state === null && !m.profile.capabilities.isReturning) return false;
  const ended = state.nodes.filter((node) => isSurelyGone(m, node.id) || isReplaced(m, state, node, now));
  return isQuorum(state, (id) => !ended.some((node) => node.id === id));
}

/** True if a state has replicated groups and a node of an earlier release, which does not say whether they have writes. */
export function mayHaveUntoldWrites({ profile }: Membership, { nodes, groups }: DomainState): boolean {
  if (!profile.capabilities.keepsRoster || nodes.every((node) => node.capabilities.keepsRoster)) return false;
  return [...groups.values()].some(({ settings }) => settings.kind === 'replicated' && !isDivisible(settings));
}

/** True if domain `a` goes on instead of `b`. */
export function outranks(a: DomainId, ofA: Standing, b: DomainId, ofB: Standing): boolean {
  return (scoreOf(ofA) - scoreOf(ofB) || founderOf(b) - founderOf(a)) > 0;
}

/** The size of this node's domain while the node is in touch with a quorum, else 0. */
export function strengthOf(m: Membership): number {
  return m.state !== null && isQuorate(m) ? m.state.nodes.length : 0;
}

/** By the rule of release 0.2.0: true if another domain of this name goes on instead of this node's own. */
export function winsOver(m: Membership, own: DomainId, id: DomainId, other: Sighting, now: Millis): boolean {
  const strength = strengthOf(m);
  // a domain without a quorum does not go on, however old it is
  const isKnown = strength > 0 && other.isSeasoned !== null;
  const isKeeping = m.ledger.rolls.size > 0;
  if (isKnown && (isKeeping || other.isKeeping))
    return other.isKeeping && (!isKeeping || founderOf(id) < founderOf(own));
  if (isKnown && other.isSeasoned !== now >= m.learner.seasonedFrom) return other.isSeasoned === true;
  return isStronger(id, other.size, own, strength);
}

/** True if domain `a` is stronger than `b`: it is larger or, at the same size, was founded first. */
export function isStronger(a: DomainId, sizeOfA: number, b: DomainId, sizeOfB: number): boolean {
  return sizeOfA > sizeOfB || (sizeOfA === sizeOfB && founderOf(a) < founderOf(b));
}

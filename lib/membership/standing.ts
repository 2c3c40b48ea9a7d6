/**
 * Which of two domains goes on when they meet (rule J9). Each tells its *standing* in its heartbeats, and both compare
 * the same two standings. Confirmed writes count first, so a domain without any never replaces one that has some.
 *
 * A domain without a quorum has a standing too, as the rest of it may run elsewhere. So has a process that waits to get
 * back into its domain.
 */
import type { DomainId, Incarnation, Millis } from '../ids.js';
import { nodesMax } from '../limits.js';
import { isReplaced } from './absence.js';
import { founderOf, type Membership } from './control.js';
import { isQuorate, isSurelyGone } from './judging.js';
import type { Standing } from './others.js';
import { isQuorum } from './quorum.js';
import { traitsOf } from './restart/marks.js';
import { keepsRoster, votersOf } from './roster.js';
import { isDivisible } from './side-marks.js';
import type { DomainState } from './state.js';

/** A standing as a number that orders standings. */
export function scoreOf({ isWritten, isMajority, isComplete, nodes }: Standing): number {
  return (4 * Number(isWritten) + 2 * Number(isMajority) + Number(isComplete)) * (nodesMax + 1) + nodes;
}

/** A heartbeat has one form for ever, so the standing travels among its strangers, as a number that no node has. */
export const firstScore = (Number.MAX_SAFE_INTEGER - 2 ** 16) as Incarnation;

/** The standing among the strangers of a heartbeat; null if its domain has a node of an earlier release. */
export function readStanding(strangers: readonly Incarnation[]): Standing | null {
  const said = strangers.find((one) => one >= firstScore && one < firstScore + 8 * (nodesMax + 1));
  if (said === undefined) return null;
  const flags = Math.floor((said - firstScore) / (nodesMax + 1));
  const nodes = (said - firstScore) % (nodesMax + 1);
  return { isWritten: (flags & 4) > 0, isMajority: (flags & 2) > 0, isComplete: (flags & 1) > 0, nodes };
}

/** The standing of the domain that has this state, as this node sees it; null beside an earlier release. */
export function standingOf(m: Membership, state: DomainState, now: Millis): Standing | null {
  if (m.state === null ? traitsOf(m.options) === null : !keepsRoster(state)) return null;
  const isRunning = isQuorate(m);
  return {
    isWritten: m.isWritten,
    // a majority that still listens may have missed the writes of the domain that it hears (Q6)
    isMajority: isRunning && votersOf(state) > 0 && (m.complete || !m.isWritten),
    isComplete: m.state === null ? state.groups.size > 0 || votersOf(state) > 0 : m.complete,
    nodes: isRunning || mayLive(m, state, now) ? state.nodes.length : 0,
  };
}

/** True if the nodes that may still run are a quorum. A process that knows a state only from disk cannot vouch for it. */
function mayLive(m: Membership, state: DomainState, now: Millis): boolean {
  if (m.state === null && !traitsOf(m.options)?.isReturning) return false;
  const ended = state.nodes.filter((node) => isSurelyGone(m, node.id) || isReplaced(m, state, node, now));
  return isQuorum(state, (id) => !ended.some((node) => node.id === id));
}

/** True if a state has replicated groups and a node of an earlier release, which does not say whether they have writes. */
export function mayHaveUntoldWrites({ options }: Membership, { nodes, groups }: DomainState): boolean {
  if (traitsOf(options) === null || nodes.every((node) => traitsOf(node) !== null)) return false;
  return [...groups.values()].some(({ settings }) => settings.kind === 'replicated' && !isDivisible(settings));
}

/** True if domain `a` goes on instead of `b`. */
export function outranks(a: DomainId, ofA: Standing, b: DomainId, ofB: Standing): boolean {
  return (scoreOf(ofA) - scoreOf(ofB) || founderOf(b) - founderOf(a)) > 0;
}

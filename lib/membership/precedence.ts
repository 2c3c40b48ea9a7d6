/**
 * Which of two domains of one name goes on when they meet (J9). Each states its *precedence* in its heartbeats, and
 * both compare the same two precedences. Confirmed writes count first, so a domain without any never replaces one that
 * has some. A domain without a quorum has a precedence too, as the rest of it may run elsewhere. So has a process that
 * waits to rejoin.
 *
 * Components merge their states when they meet, so their writes do not count. An established one, which has lasted for
 * ten timeouts, wins over a new one. Then the larger wins, then the older.
 */
import type { DomainId, Millis } from '../ids.js';
import type { Control } from './control.js';
import { bootstrapperOf, isComponent } from './domain-ids.js';
import { hasEnded } from './fates.js';
import { isQuorate } from './suspicion.js';
import { scoreOf, type DiscoveredDomain, type Precedence } from './peers.js';
import { isQuorum, votersOf } from './quorum.js';
import type { Config } from './configuration.js';
import { isReplaced } from './liveness-connections.js';
import { isProvisional, provisionalPrecedence } from './restart/provisional.js';

/** The precedence of the domain that has this configuration, as this node sees it; null for a component. */
export function precedenceOf(m: Control, config: Config, now: Millis): Precedence | null {
  if (isComponent(config.id)) return null;
  if (isProvisional(m, config)) return provisionalPrecedence;
  const isRunning = isQuorate(m);
  return {
    isWritten: m.isWritten,
    // a majority that still listens may have missed the writes of the domain that it hears (Q6)
    isMajority: isRunning && votersOf(config) > 0 && (m.complete || !m.isWritten),
    isComplete: m.config === null ? config.groups.size > 0 || votersOf(config) > 0 : m.complete,
    nodes: isRunning || mayLive(m, config, now) ? config.nodes.length : 0,
  };
}

/** True if the nodes that may still run are a quorum. A process cannot vouch for a configuration from disk. */
function mayLive(m: Control, config: Config, now: Millis): boolean {
  if (m.config === null && !m.profile.isReturning) return false;
  const ended = config.nodes.filter((node) => hasEnded(m, node.id) || isReplaced(m, config, node, now));
  return isQuorum(config, (id) => !ended.some((node) => node.id === id));
}

/** True if domain `a` goes on instead of `b`. */
export function outranks(a: DomainId, ofA: Precedence, b: DomainId, ofB: Precedence): boolean {
  return (scoreOf(ofA) - scoreOf(ofB) || bootstrapperOf(b) - bootstrapperOf(a)) > 0;
}

/** The size of this node's domain while the node is in touch with a quorum, else 0. */
export function runningSizeOf(m: Control): number {
  return m.config !== null && isQuorate(m) ? m.config.nodes.length : 0;
}

/** True if another component goes on instead of this node's own. */
export function winsOver(m: Control, own: DomainId, other: DiscoveredDomain, now: Millis): boolean {
  const strength = runningSizeOf(m);
  // a component without a quorum does not go on, however old it is
  if (strength > 0 && other.isEstablished !== now >= m.learner.establishedFrom) return other.isEstablished;
  return isStronger(other, { id: own, size: strength });
}

/** True if domain `a` is larger than `b` or, at the same size, was bootstrapped first. */
export function isStronger(a: DiscoveredDomain, b: Pick<DiscoveredDomain, 'id' | 'size'>): boolean {
  return (a.size - b.size || bootstrapperOf(b.id) - bootstrapperOf(a.id)) > 0;
}

/**
 * Which of two domains of one name goes on when they meet (J9). Each states its *precedence* in its heartbeats, and
 * both compare the same two precedences. Confirmed writes count first, so a domain without any never replaces one that
 * has some. A domain without a quorum has a precedence too, as the rest of it may run elsewhere. So has a process that
 * waits to rejoin.
 *
 * Releases up to 0.2.0 state no precedence, and both domains have to judge alike. So if either has such a node, both
 * use the old rule:
 *
 * 1. A domain with durable groups wins over one without, and of two with some the older wins. A node that has lost its
 *    disk may bootstrap a domain before the others have recovered theirs.
 * 2. An established domain, one that has lasted for ten timeouts, wins over a new one. Others may bootstrap a domain
 *    while a process is paused on another machine. They may be more, but the paused process has the older data.
 * 3. The larger wins, then the older. Beside a release that states nothing else, only this counts.
 */
import type { DomainId, Millis } from '../ids.js';
import { isPartitionable } from '../wire/capabilities.js';
import type { Control } from './control.js';
import { bootstrapperOf } from './domain-ids.js';
import { isQuorate, isSurelyGone } from './suspicion.js';
import type { Ranking } from './messages.js';
import { scoreOf, type DiscoveredDomain, type Precedence } from './peers.js';
import { isQuorum, votersOf } from './quorum.js';
import { keepsRoster } from './roster.js';
import type { Config } from './configuration.js';
import { isReplaced } from './liveness-connections.js';

/** The precedence of the domain that has this configuration, as this node sees it; null beside an earlier release. */
export function precedenceOf(m: Control, config: Config, now: Millis): Precedence | null {
  if (m.config === null ? !m.profile.capabilities.keepsRoster : !keepsRoster(config)) return null;
  const isRunning = isQuorate(m);
  return {
    isWritten: m.isWritten,
    // a majority that still listens may have missed the writes of the domain that it hears (Q6)
    isMajority: isRunning && votersOf(config) > 0 && (m.complete || !m.isWritten),
    isComplete: m.config === null ? config.groups.size > 0 || votersOf(config) > 0 : m.complete,
    nodes: isRunning || mayLive(m, config, now) ? config.nodes.length : 0,
  };
}

/** What this node's heartbeats say about the precedence of its domain. */
export function rankingOf(m: Control, config: Config, now: Millis): Ranking {
  const precedence = precedenceOf(m, config, now) ?? undefined;
  return {
    precedence,
    isEstablished: now >= m.learner.establishedFrom,
    hasDurableGroups: m.ledger.groupRecords.size > 0,
  };
}

/** True if the nodes that may still run are a quorum. A process cannot vouch for a configuration from disk. */
function mayLive(m: Control, config: Config, now: Millis): boolean {
  if (m.config === null && !m.profile.capabilities.isReturning) return false;
  const ended = config.nodes.filter((node) => isSurelyGone(m, node.id) || isReplaced(m, config, node, now));
  return isQuorum(config, (id) => !ended.some((node) => node.id === id));
}

/** True if replicated groups may have unreported writes: a node of an earlier release reports none. */
export function mayHaveUntoldWrites({ profile }: Control, { nodes, groups }: Config): boolean {
  if (!profile.capabilities.keepsRoster || nodes.every((node) => node.capabilities.keepsRoster)) return false;
  return [...groups.values()].some(({ settings }) => settings.kind === 'replicated' && !isPartitionable(settings));
}

/** True if domain `a` goes on instead of `b`. */
export function outranks(a: DomainId, ofA: Precedence, b: DomainId, ofB: Precedence): boolean {
  return (scoreOf(ofA) - scoreOf(ofB) || bootstrapperOf(b) - bootstrapperOf(a)) > 0;
}

/** The precedence by the old rule: the size of this node's domain while the node is in touch with a quorum, else 0. */
export function oldPrecedenceOf(m: Control): number {
  return m.config !== null && isQuorate(m) ? m.config.nodes.length : 0;
}

/** By the rule of release 0.2.0: true if another domain of this name goes on instead of this node's own. */
export function winsOver(m: Control, own: DomainId, id: DomainId, other: DiscoveredDomain, now: Millis): boolean {
  const strength = oldPrecedenceOf(m);
  // a domain without a quorum does not go on, however old it is
  const isKnown = strength > 0 && other.isEstablished !== null;
  const hasDurableGroups = m.ledger.groupRecords.size > 0;
  if (isKnown && (hasDurableGroups || other.hasDurableGroups))
    return other.hasDurableGroups && (!hasDurableGroups || bootstrapperOf(id) < bootstrapperOf(own));
  if (isKnown && other.isEstablished !== now >= m.learner.establishedFrom) return other.isEstablished === true;
  return isStronger(id, other.size, own, strength);
}

/** By the old rule: true if domain `a` wins over `b`. It is larger or, at the same size, was bootstrapped first. */
export function isStronger(a: DomainId, sizeOfA: number, b: DomainId, sizeOfB: number): boolean {
  return sizeOfA > sizeOfB || (sizeOfA === sizeOfB && bootstrapperOf(a) < bootstrapperOf(b));
}

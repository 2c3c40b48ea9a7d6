/**
 * Two lineages of one domain meet, as when both sides of a partition have bootstrapped one. The nodes of the lineage
 * with the lower precedence (`precedence.ts`) abandon it, and join the other as new incarnations.
 *
 * A node whose directory has durable groups of its own is refused instead (P10): it neither replaces a running history
 * nor loses its own. It joins only if its lineage continues an earlier one, since the running domain may need its logs.
 */
import type { DomainId, Millis } from '../ids.js';
import { heartbeatsHeardFor, discoveredDomainsMax } from '../limits.js';
import { holdUntil } from './backoff.js';
import { log, wake, type Control } from './control.js';
import { isReplaced } from './liveness-connections.js';
import { believedProposer, isQuorate } from './suspicion.js';
import type { ControlMessageOf } from './messages.js';
import { type Precedence, DiscoveredDomain } from './peers.js';
import { endOrLeave, isOutside, noteDomainHeard } from './phase.js';
import { votersOf } from './quorum.js';
import { endLineage, giveWay } from './restart/ending.js';
import { presenceOf, unaccountedFor } from './restart/presence.js';
import { isProvisional, saysProvisional } from './restart/provisional.js';
import type { Presence } from './restart/recovered-state.js';
import { knownConfig } from './restart/votes.js';
import { outranks, precedenceOf, winsOver } from './precedence.js';
import type { Config } from './configuration.js';

/** A silence between two heartbeats of a domain with precedence counts as this share of a timeout at most (J11). */
const silenceShareMax = 2 / 3;
/** For so many timeouts a member with writes doubts that another domain has the majority of its voters (J11). */
const timeoutsOfDoubt = 5;

/** Notes a sign of life of a domain that this node is not in. */
export function noteDomain(
  m: Control,
  message: ControlMessageOf<'heartbeat' | 'invitation'>,
  now: Millis,
): DiscoveredDomain | null {
  const { domain, number, size } = message;
  const precedence = message.kind === 'heartbeat' ? message.precedence : null;
  // an invitation says nothing but the size
  const isBare = message.kind === 'invitation';
  noteDomainHeard(m, now);
  if (!m.discoveredDomains.has(domain) && m.discoveredDomains.size >= discoveredDomainsMax) return null;
  const discoveredDomain = m.discoveredDomains.getOrInsertComputed(domain, () => new DiscoveredDomain(domain));
  // a node that starts anew has forgotten which of its peers have successors, and may claim too much for a moment
  const isRefuted = size === 0 && discoveredDomain.heardAt - discoveredDomain.strongerAt > m.options.timeout;
  discoveredDomain.heardAt = now;
  discoveredDomain.number = Math.max(discoveredDomain.number, number);
  // nodes that are cut off from the rest of their domain say 0, which tells nothing of the rest
  if (size > 0) Object.assign(discoveredDomain, { size, runningAt: now, runningIn: number });
  // if one of its nodes says so, that counts for all
  discoveredDomain.isEstablished ||= !isBare && message.isEstablished;
  if (!isBare && (size > 0 || !isRunning(m, discoveredDomain, now))) discoveredDomain.precedence = precedence;
  const config = knownConfig(m);
  if (config === null) return discoveredDomain;
  // a heartbeat counts by its own word, not by what its domain said while it had a quorum (J11)
  const asSaid = precedence ? { ...discoveredDomain, precedence } : discoveredDomain;
  const isStronger =
    goesOnInstead(m, config, domain, asSaid, now) && (size > 0 || discoveredDomain.precedence !== null);
  const countsAnew = isStronger
    ? isRefuted
    : size > 0 || (precedence && hasLostMajority(m, config, discoveredDomain, now));
  if (countsAnew) discoveredDomain.strongerSince = null;
  if (isStronger) noteStronger(m, discoveredDomain, now);
  // a domain with a quorum needs no recovery round, and none is held beside a history that this one may have to respect
  const isHeld = size > 0 && (domain === config.id || isStronger || isBare);
  if (m.config === null && (isHeld || isIntruding(m, config, domain, discoveredDomain, now))) {
    holdUntil(m, now + (domain === config.id || isStronger ? m.options.timeout : 2 * m.options.heartbeat));
    if (m.recovered && domain === config.id) m.recovered.isWaiting = false;
  }
  return discoveredDomain;
}

/** True if only a running majority could win over this node's domain, and the other has shown none for a timeout. */
function hasLostMajority(m: Control, config: Config, other: DiscoveredDomain, now: Millis): boolean {
  return m.isWritten && precedenceOf(m, config, now)?.isMajority === true && !isRunning(m, other, now);
}

/** True if a node of that domain has lately been in touch with a quorum. */
export function isRunning({ options }: Control, { runningAt }: DiscoveredDomain, now: Millis): boolean {
  return now - runningAt <= options.timeout;
}

/** True if this node has to give its own lineage up for another, or to stay out of that one's way. */
function goesOnInstead(m: Control, config: Config, id: DomainId, other: DiscoveredDomain, now: Millis): boolean {
  if (isIntruding(m, config, id, other, now)) return true;
  if (id === config.id) return false;
  const own = precedenceOf(m, config, now);
  if (own === null) return m.config !== null && winsOver(m, config.id, other, now);
  if (other.precedence === null) return false;
  if (!isRunning(m, other, now) && (isBesideThePoint(m, id, own) || mayBeWrittenElsewhere(m, config, now)))
    return false;
  return outranks(id, other.precedence, config.id, own);
}

/** True if this process brings another history to a domain that runs, or that only waits for its quorum. */
function isIntruding(m: Control, config: Config, id: DomainId, other: DiscoveredDomain, now: Millis): boolean {
  const isWaiting = id !== config.id && other.precedence?.isComplete === true && m.ledger.ended.length === 0;
  return m.config === null && (isWaiting || isRunning(m, other, now)) && isOtherHistory(m, config, id, other);
}

/**
 * True if this node gains nothing by giving way to a domain without a quorum: that one has ended, neither has one,
 * or this node's has come back with its majority.
 */
function isBesideThePoint(m: Control, id: DomainId, own: Precedence): boolean {
  return m.ledger.ended.includes(id) || (own.isWritten && own.isComplete && !isQuorate(m)) || hasComeBack(m);
}

/**
 * True if a majority of the voters runs in a lineage that has writes, and has had durable groups itself. It may still
 * listen for the others (Q6), but it has forgotten nothing (P16).
 */
function hasComeBack(m: Control): boolean {
  if (m.config === null || m.complete || !m.isWritten || votersOf(m.config) === 0 || !isQuorate(m)) return false;
  return [...m.ledger.groupRecords.values()].some(({ former }) => former.some(({ last }) => last > 0));
}

/** True if this voter's folder tells of writes that absent voters may still have in memory. They need its votes. */
function mayBeWrittenElsewhere(m: Control, config: Config, now: Millis): boolean {
  if (m.config !== null || !m.recovered?.hadWrites || config.groups.size === 0) return false;
  const own = presenceOf(m, config);
  return (
    own.incarnations.length > 0 && unaccountedFor(m, config, [own]).some((seat) => !isReplaced(m, config, seat, now))
  );
}

/**
 * True if this process has started on a directory that does not belong to a running domain: the directory has durable
 * groups of another lineage, or has gone further in the same lineage, as a copy that has run by itself does.
 */
function isOtherHistory(m: Control, config: Config, id: DomainId, other: DiscoveredDomain): boolean {
  if (!m.recovered?.isOnDisk || m.recovered.incarnations.length === 0 || m.profile.isReturning) return false;
  if (id === config.id) return other.runningIn < config.number;
  if (isProvisional(m, config) || (other.precedence && saysProvisional(other.precedence))) return false;
  return m.isWritten && other.precedence?.isWritten === true;
}

/**
 * True if both lineages may continue the same earlier one, so that the other needs this directory's logs. The node then
 * joins, and the logs decide whether they belong to one history (P9, P10).
 */
function mayBeSibling({ ledger }: Control, config: Config, id: DomainId): boolean {
  return id !== config.id && ledger.ended.length > 0 && !ledger.ended.includes(id);
}

/** A heartbeat shows that another domain has precedence over this node's own. */
function noteStronger(m: Control, discoveredDomain: DiscoveredDomain, now: Millis): void {
  const { timeout } = m.options;
  const uncounted = Math.max(0, now - discoveredDomain.strongerAt - silenceShareMax * timeout);
  discoveredDomain.strongerSince =
    discoveredDomain.strongerSince === null ? now : discoveredDomain.strongerSince + uncounted;
  discoveredDomain.strongerAt = now;
  wake(m, now + m.options.heartbeat);
  if (hasLasted(discoveredDomain, timeout)) wake(m, now);
}

/**
 * True if a domain's heartbeats have shown for this long that it has precedence (J11). Time that has passed since the
 * last of them proves nothing: they may be late packets of a domain that has ended.
 */
function hasLasted({ strongerSince, strongerAt }: DiscoveredDomain, millis: Millis): boolean {
  return strongerSince !== null && strongerAt >= strongerSince + millis;
}

/** How long another domain must have precedence. One that may not form groups yet has nothing to lose. */
function patienceFor(m: Control, config: Config, id: DomainId, { precedence }: DiscoveredDomain): Millis {
  // the running nodes may be about to learn the configuration change that this directory knows already
  if (id === config.id) return heartbeatsHeardFor * m.options.timeoutMax;
  // a provisional lineage has confirmed nothing
  if (isProvisional(m, config) && precedence?.isComplete) return 0;
  // the other's majority may rest on the late packets of a dead node
  const hasHistory = m.config !== null && m.isWritten && m.complete && votersOf(config) > 0;
  if (hasHistory && precedence?.isMajority) return timeoutsOfDoubt * m.options.timeout;
  return m.config !== null && !m.complete && precedence?.isComplete && !m.isWritten ? 0 : m.options.timeout;
}

/**
 * Gives way to a domain of the same name that has had precedence for a while, so that the two never both go on. This
 * node asks that domain for no answer: it has to give way even if that domain cannot hear it.
 */
export function yieldToStronger(m: Control, now: Millis): void {
  const config = knownConfig(m);
  if (config === null || (m.phase.kind !== 'member' && !isOutside(m))) return;
  const own = m.discoveredDomains.get(config.id);
  for (const [id, other] of m.discoveredDomains) {
    if (id !== config.id && isSuperseded(m, config, other, now)) {
      const why = `the domain is founded anew with the states that are left: its other nodes have ended, and ${id} has none`;
      log(m, 'warn', why, { founding: config.id, number: config.number });
      return endLineage(m, config, why, true);
    }
    if (!hasLasted(other, patienceFor(m, config, id, other)) || other.strongerAt < now - m.options.timeout) continue;
    if (!goesOnInstead(m, config, id, other, now) || (id !== config.id && own && isRunning(m, own, now))) continue;
    if (m.config === null && isOtherHistory(m, config, id, other) && !mayBeSibling(m, config, id))
      return refuseDirectory(m, config, id);
    const size = other.precedence?.nodes ?? other.size;
    const why = `the domain ${id} of the same name${size > 0 ? `, with ${size} nodes,` : ''} goes on instead of ${config.id}`;
    if (isIntruding(m, config, id, other, now)) log(m, 'warn', `${why}; the logs in this directory join it`);
    else tellLoss(m, config, why);
    return giveWay(m, config, why);
  }
}

/**
 * Without stated voters: true if most nodes of this lineage have ended, and another lineage runs without writes. That
 * one gives way, and its nodes would wait with this one for ever. So this node bootstraps a new lineage, which replaces
 * both.
 */
function isSuperseded(m: Control, config: Config, other: DiscoveredDomain, now: Millis): boolean {
  if (votersOf(config) > 0 || m.ledger.groupRecords.size > 0 || isQuorate(m) || !isRunning(m, other, now)) return false;
  if (!m.isWritten || !other.precedence?.isComplete || other.precedence.isWritten) return false;
  const isAhead = ({ isOutside, incarnations, who }: Presence) =>
    incarnations.length > 0 && (!isOutside || who.incarnation < m.options.incarnation);
  const isFirst =
    m.config === null
      ? ![...(m.recovered?.present.values() ?? [])].some(isAhead)
      : believedProposer(m, config).id === m.id;
  return isFirst && precedenceOf(m, config, now)?.nodes === 0;
}

function tellLoss(m: Control, config: Config, why: string): void {
  if (isProvisional(m, config)) return log(m, 'info', `${why}, which has only a backup and has confirmed nothing`);
  if (!m.isWritten || (!m.complete && m.config !== null)) return log(m, 'info', why);
  const remedy =
    votersOf(config) > 0 ? '' : '. The option voters keeps a part of the machines from beginning a history of its own';
  log(m, 'error', `${why}; both have confirmed writes, and those of ${config.id} are set aside${remedy}`);
}

/** Ends a node whose directory does not belong to the domain that runs. */
export function refuseDirectory(m: Control, config: Config, running: DomainId): void {
  let what = 'a domain of this name runs, and this directory holds another history, such as that of a second checkout';
  if (running === config.id)
    what =
      'the running nodes are behind this directory, or have gone another way: one of the two is a copy, such as a backup';
  else if (m.ledger.ended.includes(running)) what = 'the running nodes went on from a log that forceOn has given up';
  const why =
    `${what}. Nothing was changed. This directory may hold confirmed writes that the running nodes lack, so keep it. ` +
    'To go on with its state, stop them first, set their directories aside, start this node before them, and run ' +
    'nact-groups force if it still waits. Only if their state is the newer one, join them with a new directory. ' +
    'To run both, give this node another domain name and a new directory. ' +
    'If the running processes have no directory, stop them, and give them this one';
  endOrLeave(m, { kind: 'refused', why });
}

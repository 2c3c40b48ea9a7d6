/**
 * Two lineages of one domain meet, as when both sides of a partition have bootstrapped one. The nodes of the lineage with
 * the lower precedence (`standing.ts`) abandon it, and join the other as new incarnations.
 *
 * A node whose directory has durable groups of its own is refused instead (P10): it neither replaces a running history nor
 * loses its own. It joins only if its lineage continues an earlier one, since the running domain may need its logs.
 */
import type { DomainId, Millis } from '../ids.js';
import { heartbeatsHeardFor, sightingsMax } from '../limits.js';
import { isDivisible } from '../wire/capabilities.js';
import { holdUntil } from './backoff.js';
import { wake, type Membership } from './control.js';
import { believedProposer, isQuorate } from './judging.js';
import type { ControlMessageOf, Ranking } from './messages.js';
import type { Sighting, Standing } from './others.js';
import { log, type Outputs } from './outputs.js';
import { endOrLeave, isOutside, noteDomainHeard } from './phase.js';
import { votersOf } from './quorum.js';
import { endFounding, giveWay, holdsOut } from './restart/ending.js';
import type { Presence } from './restart/estate.js';
import { knownState } from './restart/votes.js';
import { outranks, standingOf, winsOver } from './standing.js';
import type { DomainState } from './state.js';

/** A silence between two heartbeats of a stronger domain counts as this share of a timeout at most (J11). */
const silenceShareMax = 2 / 3;

/** Notes a sign of life of a domain that this node is not in. */
export function sight(
  m: Membership,
  message: ControlMessageOf<'heartbeat' | 'invitation'>,
  now: Millis,
): Sighting | null {
  const { domain, number, size } = message;
  const { standing, isSeasoned, isKeeping = false }: Ranking = message.kind === 'heartbeat' ? message : {};
  // an invitation says nothing but the size, and so may a heartbeat of an earlier release
  const isBare = message.kind === 'invitation' || (!standing && isSeasoned === undefined && !message.strangers.length);
  noteDomainHeard(m, now);
  const sighting = m.sightings.get(domain) ?? (m.sightings.size < sightingsMax ? createSighting(number, now) : null);
  if (sighting === null) return null;
  m.sightings.set(domain, sighting);
  sighting.heardAt = now;
  sighting.number = Math.max(sighting.number, number);
  // nodes that are cut off from the rest of their domain say 0, which tells nothing of the rest
  if (size > 0) Object.assign(sighting, { size, runningAt: now, runningIn: number });
  // if one of its nodes says so, that counts for all
  sighting.isSeasoned ||= isSeasoned ?? sighting.isSeasoned;
  sighting.isKeeping ||= isKeeping;
  if (!isBare && (size > 0 || !isRunning(m, sighting, now))) sighting.standing = standing ?? null;
  const state = knownState(m);
  if (state === null) return sighting;
  const isStronger = goesOnInstead(m, state, domain, sighting, now) && (size > 0 || sighting.standing !== null);
  if (isStronger) noteStronger(m, sighting, now);
  else if (size > 0) sighting.strongerSince = null;
  // a domain with a quorum needs no roll call, and none is held beside a history that this one may have to respect
  const isHeld = size > 0 && (domain === state.id || isStronger || isBare);
  if (m.state === null && (isHeld || isIntruding(m, state, domain, sighting, now))) {
    holdUntil(m, now + (domain === state.id || isStronger ? m.options.timeout : 2 * m.options.heartbeat));
    if (m.estate && domain === state.id) m.estate.isWaiting = false;
  }
  return sighting;
}

function createSighting(number: number, now: Millis): Sighting {
  return {
    size: 0,
    number,
    contact: null,
    heardAt: now,
    runningAt: -Infinity,
    runningIn: 0,
    strongerSince: null,
    strongerAt: -Infinity,
    standing: null,
    isSeasoned: null,
    isKeeping: false,
  };
}

/** True if a node of that domain has lately been in touch with a quorum. */
export function isRunning({ options }: Membership, { runningAt }: Sighting, now: Millis): boolean {
  return now - runningAt <= options.timeout;
}

/** True if this node has to give its own founding up for another, or to stay out of that one's way. */
function goesOnInstead(m: Membership, state: DomainState, id: DomainId, other: Sighting, now: Millis): boolean {
  if (isIntruding(m, state, id, other, now)) return true;
  if (id === state.id) return false;
  const own = standingOf(m, state, now);
  if (own === null || other.standing === null) return m.state !== null && winsOver(m, state.id, id, other, now);
  if (!isRunning(m, other, now) && isBesideThePoint(m, id, own)) return false;
  return outranks(id, other.standing, state.id, own);
}

/** True if this process brings another history to a domain that runs, or that only waits for its quorum. */
function isIntruding(m: Membership, state: DomainState, id: DomainId, other: Sighting, now: Millis): boolean {
  const isWaiting = id !== state.id && other.standing?.isComplete === true && m.ledger.ended.length === 0;
  return m.state === null && (isWaiting || isRunning(m, other, now)) && isOtherHistory(m, state, id, other);
}

/**
 * True if this node gains nothing by giving way to a domain without a quorum: that one has ended, or neither has one.
 */
function isBesideThePoint(m: Membership, id: DomainId, own: Standing): boolean {
  return m.ledger.ended.includes(id) || (own.isWritten && own.isComplete && !isQuorate(m));
}

/**
 * True if this process has started on a directory that does not belong to a running domain: the directory has durable
 * groups of another founding, or has gone further in the same founding, as a copy that has run by itself does.
 */
function isOtherHistory(m: Membership, state: DomainState, id: DomainId, other: Sighting): boolean {
  if (!m.estate?.isOnDisk || m.estate.lives.length === 0 || m.profile.capabilities.isReturning) return false;
  if (id === state.id) return other.runningIn < state.number;
  return m.isWritten && (other.standing?.isWritten ?? other.isKeeping);
}

/**
 * True if both foundings may continue the same earlier one, so that the other needs this directory's logs. The node then
 * joins, and the logs decide whether they belong to one history (P9, P10).
 */
function mayBeSibling({ ledger }: Membership, state: DomainState, id: DomainId): boolean {
  return id !== state.id && ledger.ended.length > 0 && !ledger.ended.includes(id);
}

/** A heartbeat shows that another domain is stronger than this node's own. */
function noteStronger(m: Membership, sighting: Sighting, now: Millis): void {
  const { timeout } = m.options;
  const uncounted = Math.max(0, now - sighting.strongerAt - silenceShareMax * timeout);
  sighting.strongerSince = sighting.strongerSince === null ? now : sighting.strongerSince + uncounted;
  sighting.strongerAt = now;
  wake(m, now + m.options.heartbeat);
  if (hasLasted(sighting, timeout)) wake(m, now);
}

/**
 * True if a domain's heartbeats have shown for so long that it is stronger (J11). Time that has passed since the last
 * of them proves nothing: they may be late packets of a domain that has ended.
 */
function hasLasted({ strongerSince, strongerAt }: Sighting, millis: Millis): boolean {
  return strongerSince !== null && strongerAt >= strongerSince + millis;
}

/** How long another domain has to be stronger. A domain that has never had its minimum of nodes has nothing to lose. */
function patienceFor(m: Membership, state: DomainState, id: DomainId, { standing }: Sighting): Millis {
  // the running nodes may be about to learn the decree that this directory knows already
  if (id === state.id) return heartbeatsHeardFor * m.options.timeoutMax;
  return m.state !== null && !m.complete && standing?.isComplete && !m.isWritten ? 0 : m.options.timeout;
}

/**
 * Gives way to a domain of the same name that has been stronger for a while, so that the two never both go on. This
 * node asks that domain for no answer: it has to give way even if that domain cannot hear it.
 */
export function yieldToStronger(m: Membership, now: Millis, out: Outputs): void {
  const state = knownState(m);
  if (state === null || (m.phase.kind !== 'member' && !isOutside(m))) return;
  const own = m.sightings.get(state.id);
  for (const [id, other] of m.sightings) {
    if (id !== state.id && isSuperseded(m, state, other, now)) {
      const why = `the domain is founded anew with the states that are left: its other nodes have ended, and ${id} has none`;
      log(out, 'warn', why, { founding: state.id, number: state.number });
      return endFounding(m, state, why, true, out);
    }
    if (!hasLasted(other, patienceFor(m, state, id, other)) || other.strongerAt < now - m.options.timeout) continue;
    if (!goesOnInstead(m, state, id, other, now) || (id !== state.id && own && isRunning(m, own, now))) continue;
    if (m.state === null && isOtherHistory(m, state, id, other) && !mayBeSibling(m, state, id))
      return refuseDirectory(m, state, id, out);
    const isJudged = other.standing !== null && standingOf(m, state, now) !== null;
    if (!isJudged && holdsOut(m, state.id, id, now)) continue;
    const size = other.standing?.nodes ?? other.size;
    const why = `the domain ${id} of the same name${size > 0 ? `, with ${size} nodes,` : ''} goes on instead of ${state.id}`;
    if (isIntruding(m, state, id, other, now)) log(out, 'warn', `${why}; the logs in this directory join it`);
    else tellLoss(m, state, why, isJudged, out);
    return giveWay(m, state, why, out);
  }
}

/**
 * Without a stated number: true if most nodes of this founding have ended, and another founding runs without writes. That
 * one gives way, and its nodes would wait with this one for ever. A new founding takes them in, and is no further one.
 */
function isSuperseded(m: Membership, state: DomainState, other: Sighting, now: Millis): boolean {
  if (votersOf(state) > 0 || m.ledger.rolls.size > 0 || isQuorate(m) || !isRunning(m, other, now)) return false;
  if (!m.isWritten || !other.standing?.isComplete || other.standing.isWritten) return false;
  const isAhead = ({ isOutside, lives, who }: Presence) =>
    lives.length > 0 && (!isOutside || who.incarnation < m.options.incarnation);
  const isFirst =
    m.state === null ? ![...(m.estate?.present.values() ?? [])].some(isAhead) : believedProposer(m, state).id === m.id;
  return isFirst && standingOf(m, state, now)?.nodes === 0;
}

function tellLoss(m: Membership, state: DomainState, why: string, isJudged: boolean, out: Outputs): void {
  const loses = state.groups.size === 0 || [...state.groups.values()].some(({ settings }) => !isDivisible(settings));
  if (m.isWritten && (m.complete || m.state === null))
    log(
      out,
      'error',
      `${why}; both have confirmed writes, and those of ${state.id} are set aside${votersOf(state) > 0 ? '' : `. ${remedy}`}`,
    );
  else if (loses && !isJudged)
    log(out, 'warn', `${why}; of a group that both have, the state of ${state.id} is dropped`);
  else log(out, m.complete ? 'warn' : 'info', why);
}

const remedy = 'The option voters keeps a part of the machines from beginning a history of its own';

/** Ends a node whose directory does not belong to the domain that runs. */
export function refuseDirectory(m: Membership, state: DomainState, running: DomainId, out: Outputs): void {
  let what = 'a domain of this name runs, and this directory holds another history, such as that of a second checkout';
  if (running === state.id)
    what =
      'the running nodes are behind this directory, or have gone another way: one of the two is a copy, such as a backup';
  else if (m.ledger.ended.includes(running)) what = 'the running nodes went on from a log that forceOn has given up';
  const why =
    `${what}. Nothing was changed. To run both, give this one another domain name and an empty directory. To join ` +
    "the running nodes, move this directory away. To go on with this directory's state, stop them first";
  endOrLeave(m, { kind: 'refused', why }, out);
}

/** Forgets domains that have not been heard of for long. */
export function forgetSightings(m: Membership, now: Millis): void {
  for (const [id, { heardAt }] of m.sightings) {
    if (now - heardAt > 3 * m.options.timeout) m.sightings.delete(id);
  }
}

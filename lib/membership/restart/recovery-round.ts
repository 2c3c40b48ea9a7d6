/**
 * The recovery round: restarted nodes bring back a domain that has lost its quorum (P5).
 *
 * A node that has recovered a configuration calls all others. Restarted nodes answer as acceptors for their dead
 * incarnations, and survivors for themselves. Once a quorum answers, the node runs both phases of Paxos, with the rank
 * of a dead incarnation in its ballot. It proposes to replace the dead incarnations by the new ones. If phase one finds
 * an earlier vote, it proposes that value, and calls again in the configuration that follows.
 *
 * With a stated number of voters, a member without a quorum calls too, and excluded nodes answer for their seats (Q2).
 */
import { incarnationOf, type Incarnation, type Millis } from '../../ids.js';
import { heartbeatsHeardFor, restartToldEvery, timeoutsToHearNeighbour } from '../../limits.js';
import { holdUntil } from '../backoff.js';
import { accept, compareBallots, nextBallot, promise, valueToCarry, type Ballot } from '../consensus.js';
import { log, unicast, jittered, multicast, wake, type Control } from '../control.js';
import { hasJoined, tail } from '../config-change-log.js';
import { applyChange, applyConfigChange, Draft } from '../config-change.js';
import { awaitRunningDomain, unheardNeighbour } from '../directories.js';
import { isQuorate } from '../suspicion.js';
import { awaitsLeases, noteProposal } from '../lease.js';
import { isRunning } from '../meeting.js';
import { end, isOutside } from '../phase.js';
import { absentFrom, canGoOn, canRecover, votersOf } from '../quorum.js';
import { holdersOf, holdsOnlyPlacements, releaseOf, seatsOf } from '../roster.js';
import { seating } from '../seating.js';
import { exclusionOf, nodeOf, wayTo } from '../configuration.js';
import type { Change, ConfigChange, Config, Seat } from '../configuration.js';
import { takeConfigSnapshot } from './answering.js';
import { endLineage, giveWay, isForming, isOver } from './ending.js';
import { dropRound, type RecoveredState, type Presence } from './recovered-state.js';
import { followInLedger } from './ledger.js';
import { allPresent, callerOf, changedOptions, fits, presenceOf, remedyFor, restartWait } from './presence.js';
import { knownConfigChanges, knownConfig } from './votes.js';

/** The tick of a node that has recovered acceptor state: it advances its recovery round, and repeats its call. */
export function runRecoveryRound(m: Control, now: Millis): void {
  const { recovered } = m;
  const config = knownConfig(m);
  if (recovered === null || m.leavingSince !== null) return;
  // a process that has been in its domain keeps its states, and waits
  if (config === null || (!m.options.former && m.peers.size === 0)) refuseUnheardNeighbour(m, recovered, now);
  if (config === null || m.phase.kind === 'over') return;
  if (!isOutside(m) && votersOf(config) === 0 && !isForming(m, config)) return stepOutToCall(m, recovered, now);
  if (isQuorate(m)) return rest(recovered, now);
  if (!isCalling(m)) return;
  awaitRunningDomain(m, recovered, now);
  // the node has inherited the news that it was let in
  if (isOutside(m) && nodeOf(config, m.id))
    return takeConfigSnapshot(m, { config, configChanges: recovered.configChanges, ledger: m.ledger }, now);
  for (const [id, { at }] of recovered.present) if (now - at > m.options.timeout) recovered.present.delete(id);
  if (now >= m.backoff.quietUntil) advance(m, recovered, config, now);
  else wake(m, m.backoff.quietUntil);
  if (knownConfig(m) !== config || !isCalling(m)) return;
  const own = m.discoveredDomains.get(config.id);
  if (own && !recovered.isOnDisk && isRunning(m, own, now)) return rest(recovered, now);
  if (now >= recovered.callAt) call(m, recovered, config, now);
  wake(m, recovered.callAt);
}

function isCalling(m: Control): boolean {
  return m.phase.kind === 'member' || isOutside(m);
}

/** The domain has a quorum, so this node drops its recovery round. */
function rest(recovered: RecoveredState, now: Millis): void {
  recovered.since = recovered.tellAt = now;
  recovered.overSince = null;
  dropRound(recovered);
}

/**
 * A member votes only for itself. If it lacks a quorum and holds the votes of dead nodes, its next incarnation uses
 * them.
 */
function stepOutToCall(m: Control, recovered: RecoveredState, now: Millis): void {
  const holdsVotes =
    !m.suspicion.quorate && m.config?.nodes.some(({ incarnation }) => recovered.incarnations.includes(incarnation));
  if (!holdsVotes || m.phase.kind !== 'member') recovered.callAt = now + m.options.timeout;
  else if (now >= recovered.callAt) end(m, { kind: 'restart', why: 'it holds the votes that its domain lacks' });
}

/** Ends a node whose directory belongs to a running domain that it cannot hear. It must not bootstrap a second one. */
function refuseUnheardNeighbour(m: Control, { heldElsewhereSince }: RecoveredState, now: Millis): void {
  if (heldElsewhereSince === null || m.phase.kind !== 'discovering' || m.phase.localProbe.found === 'somebody') return;
  if (now - Math.max(heldElsewhereSince, m.phase.domainHeardAt) < timeoutsToHearNeighbour * m.options.timeout) return;
  end(m, { kind: 'refused', why: unheardNeighbour });
}

function call(m: Control, recovered: RecoveredState, config: Config, now: Millis): void {
  const message = { kind: 'call', domain: config.id, number: config.number, who: callerOf(m), attempt: null } as const;
  multicast(m, message, now);
  const { attempt } = recovered;
  // the others yield their turn to each repetition, so a ballot rests while too few answer
  if (attempt && canRecover(config, allPresent(m, recovered, config)))
    for (const { who } of recovered.present.values()) unicast(m, wayTo(who), { ...message, attempt });
  recovered.callAt = now + m.options.heartbeat;
}

/** Runs phase one and phase two of Paxos, as far as the answers allow. */
function advance(m: Control, recovered: RecoveredState, config: Config, now: Millis): void {
  const answers = () => allPresent(m, recovered, config);
  if (!canRecover(config, answers()) || !fits(config, callerOf(m))) return wait(m, recovered, config, now);
  const ballot = recovered.attempt?.ballot ?? prepare(m, recovered, config, now);
  if (ballot === null) return;
  if (answers().some(({ promised }) => compareBallots(promised, ballot) > 0)) return pause(m, recovered, now);
  let configChange = recovered.attempt?.configChange ?? null;
  if (configChange === null) {
    const promises = answers().filter(({ promised }) => compareBallots(promised, ballot) === 0);
    if (!canRecover(config, promises)) return;
    const carried = valueToCarry(new Map(promises.map(({ who, accepted }) => [wayTo(who).id, accepted])));
    if (carried === null && hasFallenSilent(m, config, promises, now)) return;
    configChange = carried ?? replacing(m, recovered, config, now);
    if (configChange === null) return wait(m, recovered, config, now);
    if (carried === null && awaitsLeases(m, config, configChange, now)) return;
    noteProposal(m, config, configChange);
    accept(m.instance, { ballot, configChange });
    recovered.attempt = { ballot, configChange };
    recovered.callAt = now;
  }
  const votes = answers().filter(({ accepted }) => accepted !== null && compareBallots(accepted.ballot, ballot) === 0);
  if (canRecover(config, votes)) announce(m, config, configChange, now);
}

/** Begins a ballot in the rank of a dead incarnation. Null if this node has no incarnation in the configuration. */
function prepare(m: Control, recovered: RecoveredState, config: Config, now: Millis): Ballot | null {
  const { incarnations } = presenceOf(m, config);
  const rank = seatsOf(config).findIndex(({ id }) => incarnations.includes(incarnationOf(id)));
  // one backup may have been restored on several machines: then only one of the nodes may use its ranks
  const isTwin = (other: Presence) =>
    other.who.incarnation < m.options.incarnation &&
    fits(config, other.who) &&
    other.incarnations.some((incarnation) => incarnations.includes(incarnation));
  if (rank < 0 || [...recovered.present.values()].some(isTwin)) return null;
  const ballot = nextBallot(m.instance, rank);
  promise(m.instance, ballot);
  recovered.attempt = { ballot, configChange: null };
  recovered.callAt = now;
  return ballot;
}

/** Gives the ballot up, and leaves another proposer the time to finish. */
function pause(m: Control, recovered: RecoveredState, now: Millis): void {
  recovered.attempt = null;
  holdUntil(m, now + jittered(m, 2 * m.options.heartbeat));
}

/** The change that keeps the survivors, and replaces all others by the restarted nodes. Null if those are too few. */
function replacing(m: Control, recovered: RecoveredState, config: Config, now: Millis): ConfigChange | null {
  const answers = allPresent(m, recovered, config);
  const dead = new Set(
    answers.flatMap(({ who, incarnations }) => incarnations.filter((incarnation) => incarnation !== who.incarnation)),
  );
  const lately = now - heartbeatsHeardFor * m.options.heartbeat;
  const excluded = config.nodes.filter(
    (node) => dead.has(node.incarnation) || (node.id !== m.id && !isHeard(m, node, now)),
  );
  const exclusions = excluded.map(({ id, incarnation }) => exclusionOf(id, 'failed', dead.has(incarnation)));
  const wasIn = ({ who }: Presence) => hasJoined(knownConfigChanges(m), 0, who.incarnation);
  const joins = answers
    .filter((answer) => answer.isOutside && fits(config, answer.who) && !wasIn(answer))
    .filter(({ who }) => (recovered.present.get(wayTo(who).id)?.at ?? now) >= lately)
    .map(({ who: { rules, ...joiner } }): Change => ({ kind: 'join', ...joiner }));
  const draft = new Draft(config);
  // a holder whose folder another process has taken over has ended (H2)
  const taken = takenOver(answers);
  const ended = [...holdersOf(config), ...excluded].filter(({ id }) => taken.has(incarnationOf(id)));
  const callers = excluded.filter(({ id }) => holdsOnlyPlacements(config, id));
  const releases = [...ended, ...callers].map(({ id }) => releaseOf(id));
  const changes = [...exclusions, ...releases, ...joins].filter((one) => applyChange(draft, one));
  if (changes.length === 0 || !canGoOn(config, draft.nodes)) return null;
  const inherited = new Map(answers.map(({ who, incarnations }) => [who.incarnation, incarnations]));
  const seats = seating(m, config, changes, (joiner) => inherited.get(joiner));
  return { number: draft.number, changes: [...changes, ...seats] };
}

/** The incarnations whose folders other processes have taken over. */
function takenOver(answers: readonly Presence[]): ReadonlySet<Incarnation> {
  return new Set(answers.filter((answer) => !isLiving(answer)).flatMap(({ incarnations }) => incarnations));
}

/** True if the process that answers has been in the domain itself, and so may have states in memory. */
function isLiving({ who, incarnations }: Presence): boolean {
  return incarnations.includes(who.incarnation) || who.isReturning;
}

function isHeard(m: Control, { id }: Seat, now: Millis, within = m.options.timeout): boolean {
  return now - (m.peers.get(incarnationOf(id))?.heardAt ?? -Infinity) <= within;
}

/** True if an absent node may just have died. Keeping it could leave the restarted nodes without a quorum. */
function hasFallenSilent(m: Control, config: Config, answers: readonly Presence[], now: Millis): boolean {
  const lately = heartbeatsHeardFor * m.options.heartbeat;
  return absentFrom(config, answers).some((node) => isHeard(m, node, now) && !isHeard(m, node, now, lately));
}

/** Learns a decided configuration change, and tells all nodes that have answered. */
function announce(m: Control, before: Config, configChange: ConfigChange, now: Millis): void {
  const config = applyConfigChange(before, configChange);
  if (isOutside(m)) followInLedger(m.ledger, before, config);
  const configSnapshot = { config, configChanges: tail([...knownConfigChanges(m), configChange]), ledger: m.ledger };
  for (const { who } of m.recovered?.present.values() ?? [])
    unicast(m, wayTo(who), { kind: 'config-snapshot', ...configSnapshot });
  takeConfigSnapshot(m, configSnapshot, now);
}

/** The lineage cannot recover now. If it has ended, bootstraps a new one; if not, logs whom this node waits for. */
function wait(m: Control, recovered: RecoveredState, config: Config, now: Millis): void {
  if (now - recovered.since < Math.max(m.options.discoveryMax, m.options.timeout)) return;
  if (isForming(m, config)) return giveWay(m, config, 'its domain has lost its quorum before it had enough voters');
  const answers = allPresent(m, recovered, config);
  // only a node that holds an incarnation of the configuration can propose
  const mayPropose = ({ who, incarnations }: Presence): boolean => incarnations.length > 0 && fits(config, who);
  const isHopeless = !canRecover(config, answers) || !answers.some(mayPropose);
  recovered.overSince = isHopeless && isOver(m, config, answers, now) ? (recovered.overSince ?? now) : null;
  if (recovered.overSince !== null) return bootstrapAgain(m, recovered, config, recovered.overSince, now);
  recovered.isWaiting = true;
  if (now < recovered.tellAt || !isOutside(m)) return;
  recovered.tellAt = now + restartToldEvery;
  const { what, who } = restartWait(m) ?? { what: "more nodes with the domain's options; here", who: [m.id] };
  const remedy = who.includes(m.id) ? 'Start such nodes, or run npx nact-groups force' : remedyFor(config, recovered);
  const changed = changedOptions(config, callerOf(m)).join(', ');
  const hint = changed === '' ? '' : `. This node's options differ from the domain's: ${changed}`;
  log(m, 'warn', `the restart waits for ${what}: ${who.join(', ')}. ${remedy}${hint}`, { founding: config.id });
}

/** Ends the lineage when it is this node's turn, and tells the others. Processes with states in memory go first. */
function bootstrapAgain(m: Control, recovered: RecoveredState, config: Config, since: Millis, now: Millis): void {
  const others = [...recovered.present.values()];
  const bootstraps = isLiving(presenceOf(m, config));
  const before = others.filter(
    (other) => isLiving(other) && (!bootstraps || other.who.incarnation < m.options.incarnation),
  );
  if (now < since + before.length * heartbeatsHeardFor * m.options.heartbeat) return;
  const changed = changedOptions(config, callerOf(m)).join(', ');
  const why = recovered.isOnDisk
    ? `the domain is founded anew from its folders: ${changed === '' ? 'some of its nodes had none' : changed}`
    : 'the domain is founded anew with the states that are left: most of its nodes have ended';
  log(m, bootstraps ? 'warn' : 'info', why, { founding: config.id, number: config.number });
  for (const { who } of others) unicast(m, wayTo(who), { kind: 'ended', domain: config.id });
  endLineage(m, config, why, bootstraps);
}

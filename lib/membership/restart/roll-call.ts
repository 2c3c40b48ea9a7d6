/**
 * The recovery round: restarted nodes bring back a domain that has lost its quorum (P5).
 *
 * A node that has recovered a configuration calls all others. Restarted nodes answer as acceptors for their dead
 * incarnations, and survivors for themselves. Once a quorum answers, the node runs both phases of Paxos, with the rank of
 * a dead incarnation in its ballot. It proposes to replace the dead incarnations by the new ones. If phase one finds an
 * earlier vote, it proposes that value, and calls again in the configuration that follows.
 *
 * With a stated number of voters, a member without a quorum calls too, and excluded nodes answer for their seats (Q2).
 */
import { incarnationOf, type Millis } from '../../ids.js';
import { heartbeatsHeardFor, restartToldEvery, timeoutsToHearNeighbour } from '../../limits.js';
import { holdUntil } from '../backoff.js';
import { accept, compareBallots, nextBallot, promise, valueToCarry, type Ballot } from '../consensus.js';
import { jittered, multicast, wake, type Membership } from '../control.js';
import { hasJoined, tail } from '../decree-log.js';
import { applyChange, applyDecree, draftOf } from '../decree.js';
import { isQuorate } from '../judging.js';
import { isRunning } from '../meeting.js';
import { log, unicast, type Outputs } from '../outputs.js';
import { end, isOutside } from '../phase.js';
import { absentFrom, canGoOn, canRecover, keepsWeight, votersOf } from '../quorum.js';
import { holdersOf, releaseOf, seatsOf } from '../roster.js';
import { nodeOf, type Change, type Decree, type DomainState, type Seat } from '../state.js';
import { takeLegacy } from './answering.js';
import { endFounding, giveWay, hasEnded, isForming } from './ending.js';
import { dropRound, type Estate, type Presence } from './estate.js';
import { followInLedger } from './ledger.js';
import { allPresent, callerOf, changedOptions, fits, presenceOf, restartWait, startThem, wayTo } from './presence.js';
import { knownDecrees, knownState } from './votes.js';

/** The tick of a node that has recovered acceptor state: it advances its recovery round, and repeats its call. */
export function callRoll(m: Membership, now: Millis, out: Outputs): void {
  const { estate } = m;
  const state = knownState(m);
  if (estate === null || m.leavingSince !== null) return;
  if (state === null) return refuseUnheardNeighbour(m, estate, now, out);
  if (!isOutside(m) && votersOf(state) === 0 && !isForming(m, state)) return stepOutToCall(m, estate, now, out);
  if (isQuorate(m)) return rest(estate, now);
  if (!isCalling(m)) return;
  // the node has inherited the news that it was let in
  if (isOutside(m) && nodeOf(state, m.id))
    return takeLegacy(m, { state, decrees: estate.decrees, ledger: m.ledger }, now, out);
  for (const [id, { at }] of estate.present) if (now - at > m.options.timeout) estate.present.delete(id);
  if (now >= m.backoff.quietUntil) advance(m, estate, state, now, out);
  else wake(m, m.backoff.quietUntil);
  if (knownState(m) !== state || !isCalling(m)) return;
  const own = m.sightings.get(state.id);
  if (own && !estate.isOnDisk && isRunning(m, own, now)) return rest(estate, now);
  if (now >= estate.callAt) call(m, estate, state, now, out);
  wake(m, estate.callAt);
}

function isCalling(m: Membership): boolean {
  return m.phase.kind === 'member' || isOutside(m);
}

/** The domain has a quorum, so this node drops its recovery round. */
function rest(estate: Estate, now: Millis): void {
  estate.since = estate.tellAt = now;
  estate.overSince = null;
  dropRound(estate);
}

/** A member votes only for itself. If it lacks a quorum and holds the votes of dead nodes, its next life uses them. */
function stepOutToCall(m: Membership, estate: Estate, now: Millis, out: Outputs): void {
  const holdsVotes =
    !m.suspicion.quorate && m.state?.nodes.some(({ incarnation }) => estate.lives.includes(incarnation));
  if (!holdsVotes || m.phase.kind !== 'member') estate.callAt = now + m.options.timeout;
  else if (now >= estate.callAt) end(m, { kind: 'restart', why: 'it holds the votes that its domain lacks' }, out);
}

/** Ends a node whose directory belongs to a running domain that it cannot hear. It must not found a second one. */
function refuseUnheardNeighbour(m: Membership, { heldElsewhereSince }: Estate, now: Millis, out: Outputs): void {
  if (heldElsewhereSince === null || m.phase.kind !== 'seeking' || m.phase.sight.found === 'somebody') return;
  if (now - Math.max(heldElsewhereSince, m.phase.domainHeardAt) < timeoutsToHearNeighbour * m.options.timeout) return;
  const why =
    'its directory is in use by a process that it cannot hear: give both the same transport and key, or a directory each';
  end(m, { kind: 'refused', why }, out);
}

function call(m: Membership, estate: Estate, state: DomainState, now: Millis, out: Outputs): void {
  const message = { kind: 'call', domain: state.id, number: state.number, who: callerOf(m), attempt: null } as const;
  multicast(m, message, now, out);
  const { attempt } = estate;
  if (attempt) for (const { who } of estate.present.values()) unicast(wayTo(who), { ...message, attempt }, out);
  estate.callAt = now + m.options.heartbeat;
}

/** Runs phase one and phase two of Paxos, as far as the answers allow. */
function advance(m: Membership, estate: Estate, state: DomainState, now: Millis, out: Outputs): void {
  const answers = () => allPresent(m, estate, state);
  if (!canRecover(state, answers()) || !fits(state, callerOf(m))) return wait(m, estate, state, now, out);
  const ballot = estate.attempt?.ballot ?? prepare(m, estate, state, now);
  if (ballot === null) return;
  if (answers().some(({ promised }) => compareBallots(promised, ballot) > 0)) return pause(m, estate, now);
  let decree = estate.attempt?.decree ?? null;
  if (decree === null) {
    const promises = answers().filter(({ promised }) => compareBallots(promised, ballot) === 0);
    if (!canRecover(state, promises)) return;
    const carried = valueToCarry(new Map(promises.map(({ who, accepted }) => [wayTo(who).id, accepted])));
    if (carried === null && hasFallenSilent(m, state, promises, now)) return;
    decree = carried ?? replacing(m, estate, state, now);
    if (decree === null) return wait(m, estate, state, now, out);
    accept(m.instance, { ballot, decree });
    estate.attempt = { ballot, decree };
    estate.callAt = now;
  }
  const votes = answers().filter(({ accepted }) => accepted !== null && compareBallots(accepted.ballot, ballot) === 0);
  if (canRecover(state, votes)) announce(m, estate, state, decree, now, out);
}

/** Begins a ballot in the rank of a dead life. Null if this node has no life in the state. */
function prepare(m: Membership, estate: Estate, state: DomainState, now: Millis): Ballot | null {
  const { lives } = presenceOf(m, state);
  const rank = seatsOf(state).findIndex(({ id }) => lives.includes(incarnationOf(id)));
  // one backup may have been restored on several machines: then only one of the nodes may use its ranks
  const isTwin = (other: Presence) =>
    other.who.incarnation < m.options.incarnation &&
    fits(state, other.who) &&
    other.lives.some((life) => lives.includes(life));
  if (rank < 0 || [...estate.present.values()].some(isTwin)) return null;
  const ballot = nextBallot(m.instance, rank);
  promise(m.instance, ballot);
  estate.attempt = { ballot, decree: null };
  estate.callAt = now;
  return ballot;
}

/** Gives the ballot up, and leaves another proposer the time to finish. */
function pause(m: Membership, estate: Estate, now: Millis): void {
  estate.attempt = null;
  holdUntil(m, now + jittered(m, 2 * m.options.heartbeat));
}

/** The decree that keeps the survivors, and replaces all other nodes by the restarted ones. Null if those are too few. */
function replacing(m: Membership, estate: Estate, state: DomainState, now: Millis): Decree | null {
  const answers = allPresent(m, estate, state);
  const dead = new Set(answers.flatMap(({ who, lives }) => lives.filter((life) => life !== who.incarnation)));
  const lately = now - heartbeatsHeardFor * m.options.heartbeat;
  const excluded = state.nodes.filter(
    (node) => dead.has(node.incarnation) || (node.id !== m.id && !isHeard(m, node, now)),
  );
  const exclusions = excluded.map(({ id }): Change => ({
    kind: 'exclude',
    node: id,
    cause: 'failed',
    dead: dead.has(incarnationOf(id)),
  }));
  const wasIn = ({ who }: Presence) => hasJoined(knownDecrees(m), 0, who.incarnation);
  const joins = answers
    .filter((answer) => answer.isOutside && fits(state, answer.who) && !wasIn(answer))
    .filter(({ who }) => (estate.present.get(wayTo(who).id)?.at ?? now) >= lately)
    .map(({ who: { rules, ...joiner } }): Change => ({ kind: 'join', ...joiner }));
  const draft = draftOf(state);
  const releases = releasesBy(state, answers, excluded);
  const changes = [...exclusions, ...releases, ...joins].filter((one) => applyChange(draft, one));
  const decree = { number: draft.number, changes };
  return changes.length > 0 && canGoOn(state, draft.nodes) && keepsWeight(state, draft.nodes) ? decree : null;
}

/** Releases the holders whose folders other processes have taken over (H2). */
function releasesBy(state: DomainState, answers: readonly Presence[], excluded: readonly Seat[]): readonly Change[] {
  const taken = new Set(answers.filter((answer) => !isLiving(answer)).flatMap(({ lives }) => lives));
  return [...holdersOf(state), ...excluded]
    .filter(({ id }) => taken.has(incarnationOf(id)))
    .map(({ id }) => releaseOf(id));
}

/** True if the process that answers has been in the domain itself, and so may have states in memory. */
function isLiving({ who, lives }: Presence): boolean {
  return lives.includes(who.incarnation) || who.capabilities.isReturning;
}

function isHeard(m: Membership, { id }: Seat, now: Millis, within = m.options.timeout): boolean {
  return now - (m.peers.get(incarnationOf(id))?.heardAt ?? -Infinity) <= within;
}

/** True if an absent node may just have died. A decree that kept it could leave the restarted nodes without a quorum. */
function hasFallenSilent(m: Membership, state: DomainState, answers: readonly Presence[], now: Millis): boolean {
  const lately = heartbeatsHeardFor * m.options.heartbeat;
  return absentFrom(state, answers).some((node) => isHeard(m, node, now) && !isHeard(m, node, now, lately));
}

/** Learns a decided decree, and tells all nodes that have answered. */
function announce(m: Membership, estate: Estate, before: DomainState, decree: Decree, now: Millis, out: Outputs): void {
  const state = applyDecree(before, decree);
  if (isOutside(m)) followInLedger(m.ledger, before, state);
  const legacy = { state, decrees: tail([...knownDecrees(m), decree]), ledger: m.ledger };
  for (const { who } of estate.present.values()) unicast(wayTo(who), { kind: 'legacy', ...legacy }, out);
  takeLegacy(m, legacy, now, out);
}

/** The founding cannot come back now. If it has ended, it is founded anew. Otherwise the log says for whom this node waits. */
function wait(m: Membership, estate: Estate, state: DomainState, now: Millis, out: Outputs): void {
  if (now - estate.since < Math.max(m.options.discoveryMax, m.options.timeout)) return;
  if (isForming(m, state)) return giveWay(m, state, 'its domain has lost its quorum before it had enough voters', out);
  const answers = allPresent(m, estate, state);
  // only a node that holds a life of the state can propose
  const mayPropose = ({ who, lives }: Presence): boolean => lives.length > 0 && fits(state, who);
  const isHopeless = !canRecover(state, answers) || !answers.some(mayPropose);
  estate.overSince = isHopeless && hasEnded(m, state, answers, now, out) ? (estate.overSince ?? now) : null;
  if (estate.overSince !== null) return foundAnew(m, estate.overSince, state, answers, now, out);
  estate.isWaiting = true;
  if (now < estate.tellAt || !isOutside(m)) return;
  estate.tellAt = now + restartToldEvery;
  const { what, who } = restartWait(m) ?? {
    what: "more nodes with the domain's options and weight; here",
    who: [m.id],
  };
  const changed = changedOptions(state, callerOf(m)).join(', ');
  const hint = changed === '' ? '' : `. This node's options differ from the domain's: ${changed}`;
  log(out, 'warn', `the restart waits for ${what}: ${who.join(', ')}. ${startThem}${hint}`, { founding: state.id });
}

/** Ends the founding when it is this node's turn, and tells the others. Processes with states in memory go first. */
function foundAnew(
  m: Membership,
  since: Millis,
  state: DomainState,
  [own, ...others]: readonly Presence[],
  now: Millis,
  out: Outputs,
): void {
  const founds = own !== undefined && isLiving(own);
  const before = others.filter(
    (other) => isLiving(other) && (!founds || other.who.incarnation < m.options.incarnation),
  );
  if (now < since + before.length * heartbeatsHeardFor * m.options.heartbeat) return;
  const changed = changedOptions(state, callerOf(m)).join(', ');
  const why = m.estate?.isOnDisk
    ? `the domain is founded anew from its folders: ${changed === '' ? 'some of its nodes had none' : changed}`
    : 'the domain is founded anew with the states that are left: most of its nodes have ended';
  log(out, founds ? 'warn' : 'info', why, { founding: state.id, number: state.number });
  for (const { who } of others) unicast(wayTo(who), { kind: 'ended', domain: state.id }, out);
  endFounding(m, state, why, founds, out);
}

/**
 * The learner of Paxos. A node gets its first configuration whole, and then applies each change in order, without a gap.
 * A change that removes the node begins its departure.
 */
import { assert } from '../assert.js';
import type { DecreeNumber, Millis, NodeId } from '../ids.js';
import { logChangesKept } from '../limits.js';
import { followInAdmission, noteAdmitted } from './admitting.js';
import { resetBackoff } from './backoff.js';
import { createInstance } from './consensus.js';
import { isMember, lastResort, peerOf, wake, type Membership } from './control.js';
import { append, tail } from './decree-log.js';
import { applyDecree, groupsTouchedBy } from './decree.js';
import { domainTag } from './domain-ids.js';
import { followInExcuses } from './excuses.js';
import { heartbeatOf } from './heartbeat.js';
import { log, unicast, type Outputs } from './outputs.js';
import { becomeDeparting, becomeMember, endOrLeave } from './phase.js';
import { confirmsDeaths, isQuorum, votersOf } from './quorum.js';
import { forgetReleases, reconsider } from './requesting.js';
import { dropRound } from './restart/estate.js';
import { followInLedger } from './restart/ledger.js';
import { mayHaveUntoldWrites } from './standing.js';
import { isLarge, keepsLedger, nodeOf, type Decree, type DomainState, type NodeInfo } from './state.js';
import { tether } from './tether.js';
import { followTimes } from './timing.js';

/** Takes up a first state: that of a domain that this node has just founded, or of one that has let it in. */
export function enter(m: Membership, state: DomainState, decrees: readonly Decree[], now: Millis, out: Outputs): void {
  assert(nodeOf(state, m.id) !== undefined, 'a first state contains its holder');
  becomeMember(m);
  m.log.push(...decrees);
  m.learner.seasonedFrom = m.sightings.get(state.id)?.isSeasoned ? -Infinity : now + lastResort(m);
  m.isWritten ||= m.sightings.get(state.id)?.standing?.isWritten === true || mayHaveUntoldWrites(m, state);
  m.sightings.delete(state.id);
  const { instance, estate } = m;
  moveTo(m, state, state.nodes, now);
  // what the folder has promised in this state still holds
  if (estate?.state?.number === state.number) m.instance = instance;
  followInLedger(m.ledger, state, state);
  m.ledger.ended = m.ledger.ended.filter((id) => id !== state.id);
  out.push({ kind: 'installed', state, decree: null }, { kind: 'joined' });
  log(out, 'info', 'in the domain', { founding: state.id, number: state.number, size: state.nodes.length });
  tether(m, out);
  reconsider(m, null, now, out);
}

/** Takes in the next decree. */
export function learn(m: Membership, decree: Decree, now: Millis, out: Outputs): void {
  assert(isMember(m), 'only members learn decrees');
  const before = m.state;
  const state = applyDecree(before, decree);
  append(m.log, decree);
  forgetDecrees(m, state, now);
  followInLedger(m.ledger, before, state);
  const joiners = joinersOf(state);
  moveTo(m, state, joiners, now);
  followInAdmission(m, before, decree, joiners.length, now);
  forgetTheGone(m, before, state);
  if (nodeOf(state, m.id) === undefined) {
    depart(m, state, decree, now, out);
    tether(m, out);
    return;
  }
  log(out, 'info', 'decree', { number: decree.number, changes: decree.changes.length, size: state.nodes.length });
  out.push({ kind: 'installed', state, decree });
  sayGoodbye(m, before, decree, now, out);
  if (m.ledger.rolls.size > 0 && !before.nodes.every(keepsLedger)) giveLedger(m, state, out);
  tether(m, out);
  const touched = groupsTouchedBy(decree);
  // the ledger may have heard of more durable groups since the last decree
  reconsider(m, touched && [...touched, ...m.ledger.rolls.keys()], now, out);
}

/** A node of release 0.1.0 may have let the joiners in, and gives them no ledger. */
function giveLedger({ log: known, ledger }: Membership, state: DomainState, out: Outputs): void {
  for (const joiner of joinersOf(state).filter(keepsLedger)) {
    unicast(joiner, { kind: 'legacy', state, decrees: tail(known), ledger }, out, true);
  }
}

/** The nodes that the state's own decree let in. */
export function joinersOf(state: DomainState): readonly NodeInfo[] {
  return state.nodes.filter((node) => node.joined === state.number);
}

function moveTo(m: Membership, state: DomainState, watched: readonly NodeInfo[], now: Millis): void {
  m.state = state;
  m.instance = createInstance(state.number + 1);
  m.learner.movedAt = now;
  resetBackoff(m, now, now);
  if (m.estate) dropRound(m.estate);
  forgetReleases(m, state);
  m.learner.behindSince = null;
  followInExcuses(m, state);
  // in a large domain only newcomers show a new state at once, and the others with their next heartbeat
  m.beats.news ||= !isLarge(state) || watched.some(({ id }) => id === m.id);
  for (const node of watched) {
    if (node.id === m.id) continue;
    const peer = peerOf(m, node, now);
    peer.watchedAt = now;
    peer.address = node.address;
    noteAdmitted(m, node);
    // this node sends the state to a newcomer that does not show in time that it knows the state
    if (peer.tag === 0) peer.pushAt ??= now + 2 * m.options.heartbeat;
  }
  followTimes(m, state);
  wake(m, now);
}

function forgetTheGone(m: Membership, before: DomainState, state: DomainState): void {
  const staying = new Set(state.nodes.map(({ id }) => id));
  for (const { id } of before.nodes) {
    if (staying.has(id)) continue;
    m.suspects.delete(id);
    m.deaths.confirmed.delete(id);
    m.suspicion.reports.delete(id);
    m.requests.delete(id);
    m.lastCopy.leavers.delete(id);
    for (const report of m.suspicion.reports.values()) report.delete(id);
  }
}

/** The domain goes on without this node. The node stays until a quorum of the others knows that. */
function depart(m: Membership, state: DomainState, decree: Decree, now: Millis, out: Outputs): void {
  const change = decree.changes.find((one) => (one.kind === 'leave' || one.kind === 'exclude') && one.node === m.id);
  if (change?.kind === 'leave') return becomeDeparting(m, 'left', 'left', now);
  const failed = change?.kind === 'exclude' && change.cause === 'failed';
  const why = failed ? 'the others did not hear this node' : 'this node and others did not hear each other';
  becomeDeparting(m, 'excluded', why, now);
  out.push({ kind: 'excluded', why, state });
}

/**
 * Ends this incarnation once a quorum of the configuration without it *knows* that configuration, or after ten timeouts
 * (D7, D8). To have voted is not to know. Until then, all nodes that know it may be gone the next moment. Those that stay
 * could then never learn it, since some of the votes that decided it are not theirs.
 */
export function departWhenKnown(m: Membership, now: Millis, out: Outputs): void {
  if (m.phase.kind !== 'departing' || m.state === null) return;
  const deadline = m.phase.since + lastResort(m);
  // an excluded voter's next life knows the decree too, and the others may need its vote
  const staysAVoter = m.phase.cause === 'excluded' && m.leavingSince === null && votersOf(m.state) > 0;
  if (!staysAVoter && !isKnown(m, m.state, now) && now < deadline) {
    wake(m, Math.min(deadline, now + m.options.heartbeat));
    return;
  }
  const { cause, why } = m.phase;
  endOrLeave(m, cause === 'left' ? { kind: 'left' } : { kind: 'restart', why }, out);
}

/**
 * True if a quorum knows of this node's departure. A higher number at any node is proof as well: a quorum of nodes that
 * knew the departure has decided the next decree.
 */
function isKnown(m: Membership, state: DomainState, now: Millis): boolean {
  const tag = domainTag(state.id);
  const numbers = [...m.peers.values()].filter((peer) => peer.tag === tag).map((peer) => peer.number);
  if (numbers.some((number) => number > state.number)) return true;
  const knows = (id: NodeId): boolean => {
    const node = nodeOf(state, id);
    const peer = node && m.peers.get(node.incarnation);
    return peer !== undefined && peer.tag === tag && peer.number >= state.number;
  };
  if (!isQuorum(state, knows)) return false;
  // with verified deaths, any node may be the only one left: so all nodes that can be heard have to know
  const silent = now - m.options.timeout;
  const isSilent = (node: NodeInfo) => (m.peers.get(node.incarnation)?.heardAt ?? -Infinity) <= silent;
  return !confirmsDeaths(state) || state.nodes.every((node) => knows(node.id) || isSilent(node));
}

/** Shows each leaver that this node knows of its leave: a leaver waits until a quorum does. */
function sayGoodbye(m: Membership, before: DomainState, decree: Decree, now: Millis, out: Outputs): void {
  for (const change of decree.changes) {
    const leaver = change.kind === 'leave' ? nodeOf(before, change.node) : undefined;
    if (leaver !== undefined) unicast(leaver, heartbeatOf(m, now), out);
  }
}

/**
 * Compacts the log. It keeps its last entries whatever their size, and they may name thousands of groups that are gone.
 * So a large log drops the oldest entries that all nodes have. What a joiner or the disk gets stays.
 */
function forgetDecrees(m: Membership, state: DomainState, now: Millis): void {
  const { log } = m;
  let changes = log.reduce((sum, decree) => sum + decree.changes.length, 0);
  if (changes <= logChangesKept) return;
  const last = Math.min(knownToAll(m, state, now), state.number - tail(log).length);
  for (let oldest = log[0]; oldest && oldest.number <= last && changes > logChangesKept; oldest = log[0]) {
    changes -= oldest.changes.length;
    log.shift();
  }
}

/** The last decree that all have: the domain's nodes, those that have just gone, and those that offer themselves. */
function knownToAll({ id, peers, admission, options }: Membership, state: DomainState, now: Millis): DecreeNumber {
  const tag = domainTag(state.id);
  let known = state.number;
  for (const node of state.nodes) if (node.id !== id) known = Math.min(known, peers.get(node.incarnation)?.number ?? 0);
  for (const peer of peers.values())
    if (peer.tag === tag && now - peer.heardAt <= options.timeout) known = Math.min(known, peer.number);
  for (const { seen, lastAt } of admission.offers.values())
    if (now - lastAt <= options.timeout) known = Math.min(known, seen);
  return known;
}

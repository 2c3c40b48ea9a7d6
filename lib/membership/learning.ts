/**
 * Learning: a node moves from state to state by decrees, in order and without a gap. It learns only its first state
 * whole.
 */
import { assert } from '../assert.js';
import type { Millis } from '../ids.js';
import { joinsCountedFor } from '../limits.js';
import { createInstance } from './consensus.js';
import { lastResort, log, peerOf, unicast, wake, type Membership, type Outputs } from './control.js';
import { append, tail } from './decree-log.js';
import { applyDecree, groupsTouchedBy } from './decree.js';
import { followInExcuses } from './excuses.js';
import { forgetDecrees } from './forgetting.js';
import { heartbeatOf } from './heartbeat.js';
import { noteExclusions } from './probation.js';
import { reconsider } from './requesting.js';
import { followInLedger } from './restart/ledger.js';
import { holdersOf } from './roster.js';
import { mayHaveUntoldWrites } from './standing.js';
import { isLarge, keepsLedger, nodeOf, type Decree, type DomainState, type NodeInfo } from './state.js';
import { tether } from './tether.js';
import { followTimes } from './timing.js';

/** Takes up a first state: that of a domain that this node has just founded, or of one that has let it in. */
export function enter(m: Membership, state: DomainState, decrees: readonly Decree[], now: Millis, out: Outputs): void {
  assert(nodeOf(state, m.id) !== undefined, 'a first state contains its holder');
  m.phase = { kind: 'member' };
  m.log.push(...decrees);
  m.seasonedFrom = m.sightings.get(state.id)?.isSeasoned ? -Infinity : now + lastResort(m);
  m.isWritten ||= m.sightings.get(state.id)?.standing?.isWritten === true || mayHaveUntoldWrites(m, state);
  m.sequel = { holders: [], founds: false };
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
  assert(m.state !== null && m.phase.kind === 'member', 'only members learn decrees');
  const before = m.state;
  const state = applyDecree(before, decree);
  append(m.log, decree);
  forgetDecrees(m, state, now);
  followInLedger(m.ledger, before, state);
  const joiners = joinersOf(state);
  noteJoins(m, joiners.length, now);
  moveTo(m, state, joiners, now);
  noteExclusions(m, before, decree);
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

function noteJoins(m: Membership, count: number, now: Millis): void {
  const { joins } = m;
  m.joins = now - joins.since < joinsCountedFor ? { ...joins, count: joins.count + count } : { since: now, count };
}

/** The nodes that the state's own decree let in. */
export function joinersOf(state: DomainState): readonly NodeInfo[] {
  return state.nodes.filter((node) => node.joined === state.number);
}

function moveTo(m: Membership, state: DomainState, watched: readonly NodeInfo[], now: Millis): void {
  m.state = state;
  m.instance = createInstance(state.number + 1);
  m.movedAt = m.quietUntil = now;
  m.attempts = 0;
  if (m.estate) {
    m.estate.attempt = null;
    m.estate.present.clear();
  }
  const holders = holdersOf(state);
  for (const id of m.wishes.releases) if (!holders.some((holder) => holder.id === id)) m.wishes.releases.delete(id);
  m.behindSince = null;
  followInExcuses(m, state);
  // in a large domain only newcomers show a new state at once, and the others with their next heartbeat
  m.news ||= !isLarge(state) || watched.some(({ id }) => id === m.id);
  for (const node of watched) {
    if (node.id === m.id) continue;
    const peer = peerOf(m, node, now);
    peer.watchedAt = now;
    peer.address = node.address;
    m.offers.delete(node.incarnation);
    m.challenges.delete(node.incarnation);
    // this node sends the state to a newcomer that does not show in time that it knows the state
    if (peer.tag === 0) schedulePush(m, peer, now);
  }
  followTimes(m, state);
  wake(m, now);
}

function schedulePush(m: Membership, peer: { pushAt: Millis | null }, now: Millis): void {
  peer.pushAt ??= now + 2 * m.options.heartbeat;
  wake(m, peer.pushAt);
}

function forgetTheGone(m: Membership, before: DomainState, state: DomainState): void {
  const staying = new Set(state.nodes.map(({ id }) => id));
  for (const { id } of before.nodes) {
    if (staying.has(id)) continue;
    m.suspects.delete(id);
    m.confirmed.delete(id);
    m.reports.delete(id);
    m.requests.delete(id);
    m.leavers.delete(id);
    for (const report of m.reports.values()) report.delete(id);
  }
}

/** The domain goes on without this node. The node stays until a quorum of the others knows that. */
function depart(m: Membership, state: DomainState, decree: Decree, now: Millis, out: Outputs): void {
  const change = decree.changes.find((one) => (one.kind === 'leave' || one.kind === 'exclude') && one.node === m.id);
  if (change?.kind === 'leave') {
    m.phase = { kind: 'departing', cause: 'left', why: 'left', since: now };
    return;
  }
  const failed = change?.kind === 'exclude' && change.cause === 'failed';
  const why = failed ? 'the others did not hear this node' : 'this node and others did not hear each other';
  m.phase = { kind: 'departing', cause: 'excluded', why, since: now };
  out.push({ kind: 'excluded', why, state });
}

/** Shows each leaver that this node knows of its leave: a leaver waits until a quorum does. */
function sayGoodbye(m: Membership, before: DomainState, decree: Decree, now: Millis, out: Outputs): void {
  for (const change of decree.changes) {
    const leaver = change.kind === 'leave' ? nodeOf(before, change.node) : undefined;
    if (leaver !== undefined) unicast(leaver, heartbeatOf(m, now), out);
  }
}

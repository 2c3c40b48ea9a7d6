/**
 * Catching up. Every packet header has the number of its sender's configuration. A node that sees a lower number than its
 * own pushes the missing changes; one that sees a higher number pulls them. Both first wait a moment, for changes that are
 * in flight.
 *
 * A joiner may know the change that admitted it before the older nodes do, if the proposer died after telling it alone.
 * Then the joiner pushes the change to them. So does a node that learns of its own exclusion.
 */
import type { DecreeNumber, Millis } from '../ids.js';
import { answersPerHeartbeat, datagramsInVain } from '../limits.js';
import { isMember, jittered, lastResort, peerOf, replyTo, wake, type Membership } from './control.js';
import { decreesAfter, tail } from './decree-log.js';
import { domainTag } from './domain-ids.js';
import { believedProposer } from './judging.js';
import { learn } from './learning.js';
import type { ControlMessageOf } from './messages.js';
import type { Peer } from './others.js';
import { isOldExclusion } from './outliving.js';
import { log, unicast, type Outputs, type Sender } from './outputs.js';
import { endOrLeave } from './phase.js';
import { draw } from './random.js';
import { isBlank } from './restart/ledger.js';
import { isLarge, nodeByIncarnation, type Decree, type DomainState } from './state.js';

const pushersInLargeDomain = 3;

/** Notes which state a packet shows its sender to be in. */
export function noteNumber(
  m: Membership,
  peer: Peer,
  from: Sender,
  shown: { tag: number; number: DecreeNumber },
  now: Millis,
): void {
  // a joiner may have known the node only from polls
  if (peer.address === '') peer.address = from.address;
  if (shown.tag !== 0 && shown.tag !== peer.tag) {
    peer.tag = shown.tag;
    // a newcomer that is heard in the domain makes room for another
    if (m.admission.offers.size > 0) wake(m, now);
  }
  if (shown.number > peer.number) {
    peer.number = shown.number;
    peer.pushes = 0;
  }
  const state = m.state;
  if (state === null || peer.number === state.number) {
    peer.pushAt = null;
    peer.pushes = 0;
    return;
  }
  if (isBehind(peer, state, from)) {
    peer.pushAt ??= Math.max(now + patienceToPush(m, state), peer.pushFrom);
    wake(m, peer.pushAt);
  } else if (peer.tag === domainTag(state.id) && m.phase.kind === 'member') askSoon(m, from, now);
}

/** True if a node lacks decrees or, when it was just let in, the whole state. */
function isBehind(peer: Peer, state: DomainState, from: Pick<Sender, 'incarnation'>): boolean {
  if (peer.tag === 0) return nodeByIncarnation(state, from.incarnation) !== undefined;
  return peer.number < state.number && peer.tag === domainTag(state.id);
}

/**
 * How long this node waits before it sends missing decrees. The proposer sends them first. If that does not help, the
 * others do, but not all at once.
 */
function patienceToPush(m: Membership, state: DomainState): Millis {
  const first = m.phase.kind === 'member' && believedProposer(m, state).id === m.id;
  return first ? m.options.heartbeat / 2 : 1.5 * jittered(m, m.options.heartbeat);
}

/**
 * True if this node sends what another lacks. In a large domain the proposer does, and a few others by lot. A node that
 * is behind is most often only slow, and a copy from every node would make it slower.
 */
function isTurnToPush(m: Membership, state: DomainState): boolean {
  if (!isLarge(state) || m.phase.kind !== 'member' || believedProposer(m, state).id === m.id) return true;
  return draw(m.random) * state.nodes.length < pushersInLargeDomain;
}

function askSoon(m: Membership, from: Sender, now: Millis): void {
  m.learner.behindSince ??= now;
  if (m.learner.ask === null) m.learner.ask = { to: from.incarnation, at: now + jittered(m, m.options.heartbeat / 8) };
  else m.learner.ask.to = from.incarnation;
  wake(m, m.learner.ask.at);
}

/** Sends missing decrees to the nodes that are behind, and requests those that this node lacks. */
export function catchUp(m: Membership, now: Millis, out: Outputs): void {
  if (m.state === null) return;
  for (const [incarnation, peer] of m.peers) {
    if (peer.pushAt === null) continue;
    if (!isBehind(peer, m.state, { incarnation })) peer.pushAt = null;
    else if (peer.pushAt > now) wake(m, peer.pushAt);
    else {
      if (isTurnToPush(m, m.state)) supply(m, m.state, { incarnation, address: peer.address }, peer, out);
      peer.pushAt = null;
      peer.pushFrom = now + 2 * m.options.heartbeat;
    }
  }
  askWhenDue(m, m.state, now, out);
}

function askWhenDue(m: Membership, state: DomainState, now: Millis, out: Outputs): void {
  if (m.learner.ask === null || m.phase.kind !== 'member') return;
  const peer = m.peers.get(m.learner.ask.to);
  // a dead node cannot send its decrees; a quorum has to find out whether another node has them
  if (peer === undefined || peer.number <= state.number || peer.heardAt < now - m.options.timeout) {
    m.learner.ask = null;
    m.learner.behindSince = null;
    return;
  }
  if (m.learner.behindSince !== null && now - m.learner.behindSince >= lastResort(m)) {
    giveUp(m, state, 'nobody has the decrees that this node lacks', out);
    return;
  }
  if (now >= m.learner.ask.at) {
    m.learner.ask.at = now + m.options.heartbeat;
    const to = replyTo(m, { incarnation: m.learner.ask.to, address: peer.address });
    unicast(to, { kind: 'ask', domain: state.id, after: state.number }, out);
  }
  wake(m, m.learner.ask.at);
}

/** Sends one node the decrees or the state that it lacks. */
function supply(m: Membership, state: DomainState, to: Sender, peer: Peer, out: Outputs): void {
  const member = nodeByIncarnation(state, to.incarnation) !== undefined;
  peer.pushes += 1;
  const isAgain = peer.pushes > datagramsInVain;
  if (peer.tag === 0 && member) unicast(replyTo(m, to), welcomeOf(m, state, to), out, isAgain);
  else answer(m, state, to, peer.number, out, isAgain);
}

/** True if a node may have a large answer now. Its requests are small, and must not cause a flood. It asks again later. */
export function mayAnswer(m: Membership, to: Sender, now: Millis): boolean {
  const peer = peerOf(m, to, now);
  if (now < peer.answerFrom) return false;
  peer.answerFrom = now + m.options.heartbeat / answersPerHeartbeat;
  return true;
}

/** Sends the decrees after a number, or says that this node has forgotten them. */
function answer(
  m: Membership,
  state: DomainState,
  to: Sender,
  after: DecreeNumber,
  out: Outputs,
  isAgain = false,
): void {
  // the decree that the other has already shows it whether a copy of a directory has taken the domain another way
  const withLast = m.ledger.rolls.size > 0 ? decreesAfter(m.log, after - 1) : [];
  const decrees = withLast.length > 1 ? withLast : decreesAfter(m.log, after);
  const member = nodeByIncarnation(state, to.incarnation) !== undefined ? 'in' : 'out';
  if (decrees.length > 0) unicast(replyTo(m, to), { kind: 'decrees', domain: state.id, decrees }, out, isAgain);
  else unicast(replyTo(m, to), { kind: 'forgotten', domain: state.id, number: state.number, member }, out, isAgain);
}

/** The state for a node that was just let in, with the decrees that led to it, and the ledger if the node can read it. */
export function welcomeOf(m: Membership, state: DomainState, to: Sender): ControlMessageOf<'welcome' | 'legacy'> {
  const { ledger } = m;
  const isLater = nodeByIncarnation(state, to.incarnation)?.capabilities.keepsLedger;
  if (isLater && !isBlank(ledger)) return { kind: 'legacy', state, decrees: tail(m.log), ledger };
  return { kind: 'welcome', state, decrees: tail(m.log) };
}

/** A node requests decrees. */
export function onAsk(m: Membership, from: Sender, message: ControlMessageOf<'ask'>, now: Millis, out: Outputs): void {
  if (m.state !== null && message.after < m.state.number && mayAnswer(m, from, now))
    answer(m, m.state, from, message.after, out);
}

/** A proposer sends a ballot for a change that is decided already. Sends it the decision at once. */
export function correct(m: Membership, from: Sender, wanted: DecreeNumber, now: Millis, out: Outputs): void {
  if (m.state === null || peerOf(m, from, now).number >= m.state.number) return;
  if (mayAnswer(m, from, now)) answer(m, m.state, from, wanted - 1, out);
}

/** Takes in those of the decided decrees that come next. */
export function onDecrees(m: Membership, decrees: readonly Decree[], now: Millis, out: Outputs): void {
  for (const decree of decrees) {
    if (isOldExclusion(m, decree, now)) return;
    if (isMember(m) && decree.number === m.state.number + 1) learn(m, decree, now, out);
  }
}

/**
 * Another node has forgotten the decrees that this one lacks. If that node is in a later state and this one is not in
 * it, this node is out for good: an identity that is out never comes back in. Otherwise other nodes may still have the
 * decrees.
 */
export function onForgotten(m: Membership, message: ControlMessageOf<'forgotten'>, out: Outputs): void {
  if (!isMember(m) || message.number <= m.state.number) return;
  if (message.member === 'out') giveUp(m, m.state, 'excluded, so long ago that the decree is forgotten', out);
}

/** Ends this incarnation at once. Without the missing decree it has nothing to serve to others. */
function giveUp(m: Membership, state: DomainState, why: string, out: Outputs): void {
  log(out, 'warn', why, { founding: state.id, number: state.number });
  out.push({ kind: 'excluded', why, state });
  endOrLeave(m, { kind: 'restart', why }, out);
}

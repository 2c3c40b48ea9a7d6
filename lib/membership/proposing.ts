/**
 * Proposing: which node proposes, when it tries again, and how votes become a decree.
 *
 * The oldest node proposes in round 0, which takes one round trip and one announcement. If the others suspect it, the
 * next node takes over with a higher round. No node installs a decree before a quorum has accepted it.
 */
import { must } from '../assert.js';
import type { Millis } from '../ids.js';
import { crowdGroups, crowdMillis, datagramsInVain, messageBytesMax } from '../limits.js';
import { gather } from './batch.js';
import { correct, onDecrees, welcomeOf } from './catching-up.js';
import {
  accept,
  compareBallots,
  firstBallot,
  mayProposeAtOnce,
  nextBallot,
  preempt,
  promise,
  valueToCarry,
  type Ballot,
} from './consensus.js';
import {
  jittered,
  mayTryEveryWay,
  multicast,
  replyTo,
  unicast,
  wake,
  type Membership,
  type Outputs,
  type Sender,
} from './control.js';
import { isQuorate, mayPropose } from './judging.js';
import { joinersOf, learn } from './learning.js';
import type { ControlMessageOf } from './messages.js';
import { canDecide } from './quorum.js';
import { isBlank } from './restart/ledger.js';
import { ageRank, nodeByIncarnation, type Decree, type DomainState } from './state.js';

/** Proposes the waiting changes if it is this node's turn, or repeats a proposal that lacks answers. */
export function propose(m: Membership, now: Millis, out: Outputs): void {
  // a lone node decides at once, and goes on with the changes that did not fit
  while (m.phase.kind === 'member' && m.state !== null) {
    const number = m.state.number;
    if (m.instance.proposer.kind !== 'idle') repeat(m, m.state, now, out);
    else if (now < m.quietUntil) wake(m, m.quietUntil);
    else if (mayPropose(m, m.state, now) && isQuorate(m)) begin(m, m.state, now, out);
    if (m.state.number === number) return;
  }
}

function begin(m: Membership, state: DomainState, now: Millis, out: Outputs): void {
  const rank = ageRank(state, m.id);
  const decree = gather(m, state, now);
  if (decree === null && m.instance.acceptor.accepted === null) return;
  if (rank === 0 && decree !== null && mayProposeAtOnce(m.instance))
    startAccept(m, state, firstBallot, decree, now, out);
  else startPrepare(m, state, nextBallot(m.instance, rank), now, out);
}

function startPrepare(m: Membership, state: DomainState, ballot: Ballot, now: Millis, out: Outputs): void {
  promise(m.instance, ballot);
  m.instance.proposer = { kind: 'preparing', ballot, promises: new Map([[m.id, m.instance.acceptor.accepted]]) };
  ballotSaid(m, state, now, out);
  countPromises(m, state, now, out);
}

function startAccept(
  m: Membership,
  state: DomainState,
  ballot: Ballot,
  decree: Decree,
  now: Millis,
  out: Outputs,
): void {
  accept(m.instance, { ballot, decree });
  m.instance.proposer = { kind: 'proposing', ballot, decree, votes: new Set([m.id]) };
  if (state.nodes.length > 1) ballotSaid(m, state, now, out);
  countVotes(m, state, now, out);
}

/** Multicasts this node's ballot, and sets the time to repeat it. */
function ballotSaid(m: Membership, state: DomainState, now: Millis, out: Outputs): void {
  const { proposer, number } = m.instance;
  const previous = m.log.at(-1) ?? null;
  const isAgain = m.attempts > datagramsInVain;
  if (proposer.kind === 'preparing') {
    multicast(m, { kind: 'prepare', domain: state.id, number, ballot: proposer.ballot, previous }, now, out, isAgain);
  } else if (proposer.kind === 'proposing') {
    const { ballot, decree } = proposer;
    multicast(m, { kind: 'accept', domain: state.id, number, ballot, decree, previous }, now, out, isAgain);
  }
  // the voters carry out the previous decree before they answer
  const changes =
    (previous?.changes.length ?? 0) + (proposer.kind === 'proposing' ? proposer.decree.changes.length : 0);
  m.retryAt = now + backoff(m) + Math.min(m.options.timeout / 4, Math.floor(changes / crowdGroups) * crowdMillis);
  wake(m, m.retryAt);
}

function repeat(m: Membership, state: DomainState, now: Millis, out: Outputs): void {
  // a node that has not answered may be confirmed dead by now
  countPromises(m, state, now, out);
  countVotes(m, state, now, out);
  if (m.state !== state || m.instance.proposer.kind === 'idle') return;
  if (now >= m.retryAt) {
    m.attempts += 1;
    ballotSaid(m, state, now, out);
  }
  wake(m, m.retryAt);
}

/**
 * How long a proposer waits before it tries again. The pause grows each time and differs between nodes, so that two
 * proposers do not stay in each other's way.
 */
function backoff(m: Membership): Millis {
  const { heartbeat, timeout } = m.options;
  return jittered(m, Math.min((heartbeat / 2) * 2 ** Math.min(m.attempts, 10), timeout));
}

/** Phase one, at an acceptor: promises the ballot or rejects it. */
export function onPrepare(
  m: Membership,
  from: Sender,
  message: ControlMessageOf<'prepare'>,
  now: Millis,
  out: Outputs,
): void {
  const state = stateToVoteIn(m, from, message, now, out);
  if (state === null) return;
  const { number, ballot } = message;
  const reply = { domain: state.id, number };
  const isAgain = compareBallots(m.instance.acceptor.promised, ballot) === 0 && mayTryEveryWay(m, state);
  if (promise(m.instance, ballot)) {
    giveWay(m, now);
    const { accepted } = m.instance.acceptor;
    unicast(replyTo(m, from), { kind: 'promise', ...reply, ballot, accepted }, out, isAgain);
  } else unicast(replyTo(m, from), { kind: 'rejected', ...reply, ballot: m.instance.acceptor.promised }, out);
}

/**
 * Phase two, at an acceptor: votes for the decree or rejects it. An excluded node's vote for its own exclusion counts
 * like any other.
 */
export function onAccept(
  m: Membership,
  from: Sender,
  message: ControlMessageOf<'accept'>,
  now: Millis,
  out: Outputs,
): void {
  const state = stateToVoteIn(m, from, message, now, out);
  if (state === null || message.decree.number !== message.number) return;
  const { number, ballot, decree } = message;
  const reply = { domain: state.id, number };
  const { accepted } = m.instance.acceptor;
  const isAgain = accepted !== null && compareBallots(accepted.ballot, ballot) === 0 && mayTryEveryWay(m, state);
  if (accept(m.instance, { ballot, decree })) {
    giveWay(m, now);
    unicast(replyTo(m, from), { kind: 'accepted', ...reply, ballot }, out, isAgain);
  } else unicast(replyTo(m, from), { kind: 'rejected', ...reply, ballot: m.instance.acceptor.promised }, out);
}

/**
 * The state that a ballot is about, or null if this node has no vote in it or the sender is not the proposer that the
 * ballot names. The decree that led to the state comes along, and this node learns it first: a vote for a decree
 * vouches that the voter knows the one before.
 */
function stateToVoteIn(
  m: Membership,
  from: Sender,
  message: ControlMessageOf<'prepare'> | ControlMessageOf<'accept'>,
  now: Millis,
  out: Outputs,
): DomainState | null {
  if (message.previous !== null && message.previous.number === message.number - 1) {
    onDecrees(m, [message.previous], now, out);
  }
  if (m.phase.kind !== 'member' || m.state === null) return null;
  if (message.number <= m.state.number) correct(m, from, message.number, now, out);
  if (message.number !== m.instance.number) return null;
  return m.state.nodes[message.ballot.rank]?.incarnation === from.incarnation ? m.state : null;
}

/** Another node is proposing: this node does not try before the other has had the time to finish. */
function giveWay(m: Membership, now: Millis): void {
  m.quietUntil = Math.max(m.quietUntil, now + jittered(m, 2 * m.options.heartbeat));
  wake(m, m.quietUntil);
}

/** An acceptor promises the ballot that this node is preparing. */
export function onPromise(
  m: Membership,
  from: Sender,
  message: ControlMessageOf<'promise'>,
  now: Millis,
  out: Outputs,
): void {
  const { proposer } = m.instance;
  const node = voter(m, from, message);
  if (node === undefined || proposer.kind !== 'preparing' || compareBallots(message.ballot, proposer.ballot) !== 0)
    return;
  proposer.promises.set(node.id, message.accepted);
  countPromises(m, must(m.state, 'the state in which it is prepared'), now, out);
}

function countPromises(m: Membership, state: DomainState, now: Millis, out: Outputs): void {
  const { proposer } = m.instance;
  if (proposer.kind !== 'preparing' || !canDecide(m, state, (id) => proposer.promises.has(id))) return;
  const decree = valueToCarry(proposer.promises) ?? gather(m, state, now);
  if (decree === null) m.instance.proposer = { kind: 'idle' };
  else startAccept(m, state, proposer.ballot, decree, now, out);
}

/** An acceptor votes for the ballot that this node is proposing. */
export function onAccepted(
  m: Membership,
  from: Sender,
  message: ControlMessageOf<'accepted'>,
  now: Millis,
  out: Outputs,
): void {
  const { proposer } = m.instance;
  const node = voter(m, from, message);
  if (node === undefined || proposer.kind !== 'proposing' || compareBallots(message.ballot, proposer.ballot) !== 0)
    return;
  proposer.votes.add(node.id);
  countVotes(m, must(m.state, 'the state in which it is proposed'), now, out);
}

function countVotes(m: Membership, state: DomainState, now: Millis, out: Outputs): void {
  const { proposer } = m.instance;
  if (proposer.kind !== 'proposing' || !canDecide(m, state, (id) => proposer.votes.has(id))) return;
  const { decree } = proposer;
  if (state.nodes.length > 1) multicast(m, { kind: 'decided', domain: state.id, decree }, now, out);
  learn(m, decree, now, out);
  welcomeJoiners(m, now, out);
}

/**
 * Sends the state to the joiners. Several joiners get it in one datagram, if it fits. A joiner that misses it gets it
 * again on its own.
 */
function welcomeJoiners(m: Membership, now: Millis, out: Outputs): void {
  const state = must(m.state, 'the state that was decided');
  const joiners = joinersOf(state);
  const [, second] = joiners;
  const isOneForAll = second !== undefined && isBlank(m.ledger) && roughBytes(state) < messageBytesMax;
  if (isOneForAll) multicast(m, welcomeOf(m, state, second), now, out);
  else for (const joiner of joiners) unicast(joiner, welcomeOf(m, state, joiner), out);
}

function roughBytes(state: DomainState): number {
  let bytes = 64 * state.nodes.length;
  for (const group of state.groups.values()) bytes += 64 + 8 * group.members.length;
  return bytes;
}

/** An acceptor has promised a higher ballot: this node gives up its own and waits before it tries again. */
export function onRejected(m: Membership, from: Sender, message: ControlMessageOf<'rejected'>, now: Millis): void {
  if (voter(m, from, message) === undefined || !preempt(m.instance, message.ballot)) return;
  m.attempts += 1;
  m.quietUntil = now + backoff(m);
  wake(m, m.quietUntil);
}

/** The sender as a voter. Only nodes of the state have a vote on the decree that follows it. */
function voter(m: Membership, from: Sender, message: { number: number }) {
  if (m.phase.kind !== 'member' || m.state === null || message.number !== m.instance.number) return undefined;
  return nodeByIncarnation(m.state, from.incarnation);
}

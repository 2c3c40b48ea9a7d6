/**
 * The proposer and the acceptor of Paxos (`consensus.ts`) on the network: ballots, their retries, and the decision.
 *
 * The oldest node proposes in round 0, which skips phase one. If the others suspect it, the next in age takes over with a
 * higher round. No node applies a configuration change before a quorum has accepted it (D1).
 */
import { must } from '../assert.js';
import type { Millis } from '../ids.js';
import { crowdGroups, crowdMillis, datagramsInVain, messageBytesMax } from '../limits.js';
import { backOff, noteFailure, retryLater, yieldTurn } from './backoff.js';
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
} from './consensus.js';
import type { Ballot } from './consensus.js';
import { isMember, mayTryEveryWay, multicast, replyTo, wake, type Membership } from './control.js';
import { mayPropose } from './excluding.js';
import { isQuorate } from './judging.js';
import { joinersOf, learn } from './learning.js';
import type { ControlMessageOf } from './messages.js';
import { unicast, type Outputs, type Sender } from './outputs.js';
import { canDecide } from './quorum.js';
import { isBlank } from './restart/ledger.js';
import { ageRank, nodeByIncarnation, type Decree, type DomainState } from './state.js';

/** Proposes the waiting changes if it is this node's turn, or repeats a proposal that lacks answers. */
export function propose(m: Membership, now: Millis, out: Outputs): void {
  // a lone node decides at once, and goes on with the changes that did not fit
  while (isMember(m)) {
    const number = m.state.number;
    if (m.instance.proposer.kind !== 'idle') repeat(m, m.state, now, out);
    else if (now < m.backoff.quietUntil) wake(m, m.backoff.quietUntil);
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

/** Multicasts this node's prepare or accept, and schedules its retry. */
function ballotSaid(m: Membership, state: DomainState, now: Millis, out: Outputs): void {
  const { proposer, number } = m.instance;
  const previous = m.log.at(-1) ?? null;
  const isAgain = m.backoff.attempts > datagramsInVain;
  if (proposer.kind === 'preparing') {
    multicast(m, { kind: 'prepare', domain: state.id, number, ballot: proposer.ballot, previous }, now, out, isAgain);
  } else if (proposer.kind === 'proposing') {
    const { ballot, decree } = proposer;
    multicast(m, { kind: 'accept', domain: state.id, number, ballot, decree, previous }, now, out, isAgain);
  }
  // the voters carry out the previous decree before they answer
  const changes =
    (previous?.changes.length ?? 0) + (proposer.kind === 'proposing' ? proposer.decree.changes.length : 0);
  retryLater(m, Math.min(m.options.timeout / 4, Math.floor(changes / crowdGroups) * crowdMillis), now);
}

function repeat(m: Membership, state: DomainState, now: Millis, out: Outputs): void {
  // a node that has not answered may be confirmed dead by now
  countPromises(m, state, now, out);
  countVotes(m, state, now, out);
  if (m.state !== state || m.instance.proposer.kind === 'idle') return;
  if (now >= m.backoff.retryAt) {
    noteFailure(m);
    ballotSaid(m, state, now, out);
  }
  wake(m, m.backoff.retryAt);
}

/**
 * At an acceptor: promises a ballot or votes for its decree, or rejects it. An excluded node's vote for its own exclusion
 * counts like any other.
 */
export function onBallot(
  m: Membership,
  from: Sender,
  message: ControlMessageOf<'prepare' | 'accept'>,
  now: Millis,
  out: Outputs,
): void {
  const state = stateToVoteIn(m, from, message, now, out);
  if (state === null || (message.kind === 'accept' && message.decree.number !== message.number)) return;
  const { promised, accepted } = m.instance.acceptor;
  const { number, ballot } = message;
  const reply = { domain: state.id, number, ballot };
  const last = message.kind === 'prepare' ? promised : accepted?.ballot;
  const isAgain = last !== undefined && compareBallots(last, ballot) === 0 && mayTryEveryWay(m, state);
  const isGranted = message.kind === 'prepare' ? promise(m.instance, ballot) : accept(m.instance, message);
  if (!isGranted) return unicast(replyTo(m, from), { kind: 'rejected', ...reply, ballot: promised }, out);
  yieldTurn(m, now);
  wake(m, m.backoff.quietUntil);
  if (message.kind === 'prepare') unicast(replyTo(m, from), { kind: 'promise', ...reply, accepted }, out, isAgain);
  else unicast(replyTo(m, from), { kind: 'accepted', ...reply }, out, isAgain);
}

/**
 * The state that a ballot is about, or null if this node has no vote in it or the sender is not the proposer that the
 * ballot names. The decree that led to the state comes along, and this node learns it first: a vote for a decree
 * vouches that the voter knows the one before.
 */
function stateToVoteIn(
  m: Membership,
  from: Sender,
  message: ControlMessageOf<'prepare' | 'accept'>,
  now: Millis,
  out: Outputs,
): DomainState | null {
  if (message.previous !== null && message.previous.number === message.number - 1) {
    onDecrees(m, [message.previous], now, out);
  }
  if (!isMember(m)) return null;
  if (message.number <= m.state.number) correct(m, from, message.number, now, out);
  if (message.number !== m.instance.number) return null;
  return m.state.nodes[message.ballot.rank]?.incarnation === from.incarnation ? m.state : null;
}

/** At the proposer: takes in an acceptor's answer. Only nodes of a configuration vote on the change that follows it. */
export function onVote(
  m: Membership,
  from: Sender,
  message: ControlMessageOf<'promise' | 'accepted' | 'rejected'>,
  now: Millis,
  out: Outputs,
): void {
  if (!isMember(m) || message.number !== m.instance.number) return;
  const { proposer } = m.instance;
  const node = nodeByIncarnation(m.state, from.incarnation);
  if (node === undefined) return;
  if (message.kind === 'rejected' && preempt(m.instance, message.ballot)) backOff(m, now);
  if (proposer.kind === 'idle' || compareBallots(message.ballot, proposer.ballot) !== 0) return;
  if (message.kind === 'promise' && proposer.kind === 'preparing') {
    proposer.promises.set(node.id, message.accepted);
    countPromises(m, m.state, now, out);
  } else if (message.kind === 'accepted' && proposer.kind === 'proposing') {
    proposer.votes.add(node.id);
    countVotes(m, m.state, now, out);
  }
}

function countPromises(m: Membership, state: DomainState, now: Millis, out: Outputs): void {
  const { proposer } = m.instance;
  if (proposer.kind !== 'preparing' || !canDecide(m, state, (id) => proposer.promises.has(id))) return;
  const decree = valueToCarry(proposer.promises) ?? gather(m, state, now);
  if (decree === null) m.instance.proposer = { kind: 'idle' };
  else startAccept(m, state, proposer.ballot, decree, now, out);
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

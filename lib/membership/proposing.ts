/**
 * The proposer and the acceptor of Paxos (`consensus.ts`) on the network: ballots, their retries, and the decision.
 *
 * The oldest node proposes in round 0, which skips phase one. If the others suspect it, the next in age takes over with
 * a higher round. No node applies a configuration change before a quorum has accepted it (D1).
 */
import { must } from '../assert.js';
import type { Millis } from '../ids.js';
import { crowdGroups, crowdMillis, datagramsInVain, messageBytesMax } from '../limits.js';
import { backOff, noteFailure, retryLater, yieldTurn } from './backoff.js';
import { gather } from './batch.js';
import { correct, onConfigChanges, welcomeOf } from './catching-up.js';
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
import { unicast, isMember, mayTryEveryWay, multicast, replyTo, wake, type Control } from './control.js';
import { mayPropose } from './excluding.js';
import { isQuorate } from './suspicion.js';
import { joinersOf, learn } from './learning.js';
import { noteProposal } from './lease.js';
import type { ControlMessageOf } from './messages.js';
import type { Sender } from './outputs.js';
import { areTooLight, canDecide, canDoWithout, haveWeight } from './quorum.js';
import { isBlank } from './restart/ledger.js';
import { ageRank, nodeByIncarnation, type ConfigChange, type Config } from './configuration.js';

/** What a proposer asks, and what an acceptor answers. */
type BallotMessage = ControlMessageOf<'prepare' | 'accept'>;
type VoteMessage = ControlMessageOf<'promise' | 'accepted' | 'rejected'>;

/** Proposes the waiting changes if it is this node's turn, or repeats a proposal that lacks answers. */
export function propose(m: Control, now: Millis): void {
  // a lone node decides at once, and goes on with the changes that did not fit
  while (isMember(m)) {
    const number = m.config.number;
    if (m.instance.proposer.kind !== 'idle') repeat(m, m.config, now);
    else if (now < m.backoff.quietUntil) wake(m, m.backoff.quietUntil);
    else if (mayPropose(m, m.config, now) && (isQuorate(m) || gainsWeight(m, m.config, now))) begin(m, m.config, now);
    if (m.config.number === number) return;
  }
}

/** True if this node's quorum lacks only a node with a weight, and can admit one (D17). */
function gainsWeight(m: Control, config: Config, now: Millis): boolean {
  const heard = config.nodes.filter(({ id }) => !m.suspects.has(id));
  if (!areTooLight(config, heard) || !canDoWithout(m, config, m.suspects)) return false;
  if (!haveWeight([...m.admission.offers.values()])) return false;
  return gather(m, config, now)?.changes.some(({ kind }) => kind === 'join') === true;
}

function begin(m: Control, config: Config, now: Millis): void {
  const rank = ageRank(config, m.id);
  const configChange = gather(m, config, now);
  if (configChange === null && m.instance.acceptor.accepted === null) return;
  if (rank === 0 && configChange !== null && mayProposeAtOnce(m.instance))
    return startAccept(m, config, firstBallot, configChange, now);
  const ballot = nextBallot(m.instance, rank);
  promise(m.instance, ballot);
  m.instance.proposer = { kind: 'preparing', ballot, promises: new Map([[m.id, m.instance.acceptor.accepted]]) };
  ballotSaid(m, config, now);
  countPromises(m, config, now);
}

function startAccept(m: Control, config: Config, ballot: Ballot, configChange: ConfigChange, now: Millis): void {
  noteProposal(m, config, configChange);
  accept(m.instance, { ballot, configChange });
  m.instance.proposer = { kind: 'proposing', ballot, configChange, votes: new Set([m.id]) };
  if (config.nodes.length > 1) ballotSaid(m, config, now);
  countVotes(m, config, now);
}

/** Multicasts this node's prepare or accept, and schedules its retry. */
function ballotSaid(m: Control, config: Config, now: Millis): void {
  const { proposer, number } = m.instance;
  const previous = m.log.at(-1) ?? null;
  const isAgain = m.backoff.attempts > datagramsInVain;
  if (proposer.kind === 'preparing') {
    multicast(m, { kind: 'prepare', domain: config.id, number, ballot: proposer.ballot, previous }, now, isAgain);
  } else if (proposer.kind === 'proposing') {
    const { ballot, configChange } = proposer;
    multicast(m, { kind: 'accept', domain: config.id, number, ballot, configChange, previous }, now, isAgain);
  }
  // the voters carry out the previous configuration change before they answer
  const changes =
    (previous?.changes.length ?? 0) + (proposer.kind === 'proposing' ? proposer.configChange.changes.length : 0);
  retryLater(m, Math.min(m.options.timeout / 4, Math.floor(changes / crowdGroups) * crowdMillis), now);
}

function repeat(m: Control, config: Config, now: Millis): void {
  // a node that has not answered may be confirmed dead by now
  countPromises(m, config, now);
  countVotes(m, config, now);
  if (m.config !== config || m.instance.proposer.kind === 'idle') return;
  if (now >= m.backoff.retryAt) {
    noteFailure(m);
    ballotSaid(m, config, now);
  }
  wake(m, m.backoff.retryAt);
}

/**
 * At an acceptor: promises a ballot or votes for its configuration change, or rejects it. An excluded node's vote for
 * its own exclusion counts like any other.
 */
export function onBallot(m: Control, from: Sender, message: BallotMessage, now: Millis): void {
  const config = configToVoteIn(m, from, message, now);
  if (config === null || (message.kind === 'accept' && message.configChange.number !== message.number)) return;
  const { promised, accepted } = m.instance.acceptor;
  const { number, ballot } = message;
  const reply = { domain: config.id, number, ballot };
  const last = message.kind === 'prepare' ? promised : accepted?.ballot;
  const isAgain = last !== undefined && compareBallots(last, ballot) === 0 && mayTryEveryWay(m, config);
  const isGranted = message.kind === 'prepare' ? promise(m.instance, ballot) : accept(m.instance, message);
  if (!isGranted) return unicast(m, replyTo(m, from), { kind: 'rejected', ...reply, ballot: promised });
  yieldTurn(m, now);
  wake(m, m.backoff.quietUntil);
  if (message.kind === 'prepare') unicast(m, replyTo(m, from), { kind: 'promise', ...reply, accepted }, isAgain);
  else unicast(m, replyTo(m, from), { kind: 'accepted', ...reply }, isAgain);
}

/**
 * The configuration that a ballot is about, or null if this node has no vote in it or the sender is not the proposer
 * that the ballot names. The configuration change that led to the configuration comes along, and this node learns it
 * first: a vote for a change vouches that the voter knows the one before.
 */
function configToVoteIn(m: Control, from: Sender, message: BallotMessage, now: Millis): Config | null {
  if (message.previous !== null && message.previous.number === message.number - 1) {
    onConfigChanges(m, [message.previous], now);
  }
  if (!isMember(m)) return null;
  if (message.number <= m.config.number) correct(m, from, message.number, now);
  if (message.number !== m.instance.number) return null;
  return m.config.nodes[message.ballot.rank]?.incarnation === from.incarnation ? m.config : null;
}

/** At the proposer: takes in an acceptor's answer. Only nodes of a configuration vote on the change that follows it. */
export function onVote(m: Control, from: Sender, message: VoteMessage, now: Millis): void {
  if (!isMember(m) || message.number !== m.instance.number) return;
  const { proposer } = m.instance;
  const node = nodeByIncarnation(m.config, from.incarnation);
  if (node === undefined) return;
  if (message.kind === 'rejected' && preempt(m.instance, message.ballot)) backOff(m, now);
  if (proposer.kind === 'idle' || compareBallots(message.ballot, proposer.ballot) !== 0) return;
  if (message.kind === 'promise' && proposer.kind === 'preparing') {
    proposer.promises.set(node.id, message.accepted);
    countPromises(m, m.config, now);
  } else if (message.kind === 'accepted' && proposer.kind === 'proposing') {
    proposer.votes.add(node.id);
    countVotes(m, m.config, now);
  }
}

function countPromises(m: Control, config: Config, now: Millis): void {
  const { proposer } = m.instance;
  if (proposer.kind !== 'preparing' || !canDecide(m, config, (id) => proposer.promises.has(id))) return;
  const configChange = valueToCarry(proposer.promises) ?? gather(m, config, now);
  if (configChange === null) m.instance.proposer = { kind: 'idle' };
  else startAccept(m, config, proposer.ballot, configChange, now);
}

function countVotes(m: Control, config: Config, now: Millis): void {
  const { proposer } = m.instance;
  if (proposer.kind !== 'proposing' || !canDecide(m, config, (id) => proposer.votes.has(id))) return;
  const { configChange } = proposer;
  if (config.nodes.length > 1) multicast(m, { kind: 'decided', domain: config.id, configChange }, now);
  learn(m, configChange, now);
  welcomeJoiners(m, now);
}

/**
 * Sends the configuration to the joiners. Several joiners get it in one datagram, if it fits. A joiner that misses it
 * gets it again on its own.
 */
function welcomeJoiners(m: Control, now: Millis): void {
  const config = must(m.config, 'the state that was decided');
  const joiners = joinersOf(config);
  const isOneForAll = joiners.length > 1 && isBlank(m.ledger) && roughBytes(config) < messageBytesMax;
  if (isOneForAll) multicast(m, welcomeOf(m, config), now);
  else for (const joiner of joiners) unicast(m, joiner, welcomeOf(m, config));
}

function roughBytes(config: Config): number {
  let bytes = 64 * config.nodes.length;
  for (const group of config.groups.values()) bytes += 64 + 8 * group.members.length;
  return bytes;
}

/**
 * Relaying (E13): many nodes of one machine show through the oldest that they live.
 *
 * If each of a hundred nodes sent heartbeats to all, reading them would take most of a machine. So the oldest node polls
 * all up to twice a heartbeat. Each answers to it alone, and the next poll names who has answered which poll. A node that has
 * heard of all others since a poll *excuses* their silence for a few heartbeats from then on, and says so in its answer.
 * When all do, nobody sends heartbeats. If one node is slow or misses polls, all send them again.
 *
 * Confirmed deaths rest on who suspects whom, and on who was heard when (`deaths.ts`). Two invariants keep that proof as
 * it is, whichever packets are lost, and however slow the oldest node is:
 *
 * - A node omits heartbeats only while every other node excuses that. Their timeout begins afterwards. The node counts
 *   from a time before the poll was sent, and the others from a time after.
 * - An answer is a sign of life as of the poll that was answered, and not of the poll that names it. Like a
 *   heartbeat, it is older by the time that this poll was under way.
 *
 * Between machines a link of two nodes may break, which only their own heartbeats show. So there nobody relays.
 */
import type { DecreeNumber, Incarnation, Millis } from '../ids.js';
import { heartbeatsExcusedFor, pollsKept, pollsPerHeartbeat } from '../limits.js';
import { domainTag, multicast, replyTo, unicast, wake } from './control.js';
import type { Membership, Outputs, Sender } from './control.js';
import { hear, silentSince, suspectAt } from './detector.js';
import { beat } from './heartbeat.js';
import { unsuspect } from './judging.js';
import type { ControlMessageOf } from './messages.js';
import type { Peer, Poll } from './others.js';
import { keepsLedger } from './restart/marks.js';
import { nodeByIncarnation } from './state.js';
import type { DomainState, NodeInfo } from './state.js';
import { isGone } from './tether.js';

/** Polls all nodes, if that is this node's task and is due. */
export function poll(m: Membership, now: Millis, out: Outputs): void {
  const { state, relay } = m;
  if (m.phase.kind !== 'member' || state === null || !isRelay(m, state)) return relay.answers.clear();
  if (now >= relay.pollAt) {
    relay.pollAt = now + m.options.heartbeat;
    const round = (relay.polls.at(-1)?.round ?? 0) + 1;
    const excused = state.nodes.reduce(
      (least, node) => (node.id === m.id ? least : Math.min(least, m.peers.get(node.incarnation)?.excusing ?? 0)),
      excuse(m, state, relay.polls),
    );
    remember(relay.polls, { round, at: now, sentAfter: now });
    // nodes outside the domain need heartbeats, and those of release 0.1.0 read no further than the poll
    m.news ||= now >= m.lastHeartbeat + m.options.heartbeat * (1 - 1 / (2 * pollsPerHeartbeat));
    beat(m, now, out);
    const { id: domain, number } = state;
    multicast(m, { kind: 'poll', domain, number, round, excused, answers: takeAnswers(m) }, now, out);
  }
  wake(m, relay.pollAt);
}

/** True if this node is the oldest, and all may do without the heartbeats of the others. */
function isRelay(m: Membership, state: DomainState): boolean {
  if (state.nodes[0]?.id !== m.id || !isCrowded(m, state)) return false;
  // a node on probation must hear each member (E8), and while many join, polls would only add to the heartbeats
  if (m.offers.size > 0) return false;
  // release 0.1.0 knows no polls
  return state.nodes.every(keepsLedger);
}

function isCrowded({ options }: Membership, { nodes, rules }: DomainState): boolean {
  return nodes.length > options.relayAbove && rules.quorum === 'verified-deaths';
}

/** Newcomers were not asked to excuse anybody. One that expects polls does so at once. For any other, silence ends. */
export function welcomeToRelay(m: Membership, state: DomainState, newcomers: readonly NodeInfo[], now: Millis): void {
  const excuses = (node: NodeInfo): boolean => isCrowded(m, state) && keepsLedger(node);
  if (!newcomers.every(excuses)) m.relay.silentUntil = -Infinity;
  if (isCrowded(m, state) && newcomers.some(({ id }) => id === m.id)) m.detector.excusedUntil = excusedUntil(m, now);
}

function excusedUntil({ options }: Membership, from: Millis): Millis {
  return from + heartbeatsExcusedFor * options.heartbeat;
}

/** Excuses the silence of all from the last poll since which all were heard. Returns its round; 0 if there is none. */
function excuse(m: Membership, { nodes }: DomainState, polls: readonly Poll[]): number {
  let heardAt = Infinity;
  for (const { incarnation } of nodes) {
    const peer = incarnation === m.options.incarnation ? undefined : m.peers.get(incarnation);
    if (peer !== undefined) heardAt = Math.min(heardAt, silentSince(peer));
  }
  const last = polls.findLast(({ at }) => at <= heardAt);
  if (last !== undefined) m.detector.excusedUntil = Math.max(m.detector.excusedUntil, excusedUntil(m, last.at));
  return last?.round ?? 0;
}

function remember(polls: Poll[], latest: Poll): void {
  if (polls.push(latest) > pollsKept) polls.shift();
}

/** The poll of this round or, if that was lost, the one before it. */
function upTo(polls: readonly Poll[], round: number): Poll | undefined {
  return polls.findLast((each) => each.round <= round);
}

/** The answers since the last poll. Most often they are all alike, and make one entry. */
function takeAnswers({ relay, peers }: Membership): ControlMessageOf<'poll'>['answers'] {
  const entries: { round: number; number: DecreeNumber; nodes: Incarnation[] }[] = [];
  for (const [incarnation, round] of relay.answers) {
    const number = peers.get(incarnation)?.number;
    if (number === undefined) continue;
    const entry = entries.find((each) => each.round === round && each.number === number);
    if (entry === undefined) entries.push({ round, number, nodes: [incarnation] });
    else entry.nodes.push(incarnation);
  }
  relay.answers.clear();
  return entries;
}

/** A node answers a poll of this one. */
export function onAnswer(m: Membership, from: Sender, message: ControlMessageOf<'answer'>, now: Millis): void {
  const { state, relay } = m;
  const { round, excusing } = message;
  const node = state && nodeByIncarnation(state, from.incarnation);
  const peer = m.peers.get(from.incarnation);
  const last = relay.polls.at(-1);
  if (!node || peer === undefined || last === undefined || round > last.round || excusing > round) return;
  peer.heardToAllAt = now;
  // a later state may have nodes that this one does not ask
  if (peer.number <= state.number) peer.excusing = Math.max(peer.excusing, excusing);
  m.reports.delete(node.id);
  relay.answers.set(from.incarnation, Math.max(round, relay.answers.get(from.incarnation) ?? 0));
  // on a machine that is too busy for all to answer, more polls would only add to the heartbeats
  if (relay.answers.size < state.nodes.length - 1) return;
  relay.pollAt = Math.min(relay.pollAt, last.at + m.options.heartbeat / pollsPerHeartbeat);
  wake(m, relay.pollAt);
}

/** Takes in the signs of life that a poll names, and answers it. A node with suspects sends heartbeats instead. */
export function onPoll(
  m: Membership,
  from: Sender,
  message: ControlMessageOf<'poll'>,
  now: Millis,
  out: Outputs,
): void {
  const { state, relay } = m;
  const poller = m.peers.get(from.incarnation);
  if (state?.rules.quorum !== 'verified-deaths' || poller === undefined) return;
  const polls = (poller.polls ??= []);
  const { round } = message;
  if (round <= (polls.at(-1)?.round ?? 0)) return;
  let sentAfter = polls.at(-1)?.sentAfter ?? -Infinity;
  for (const { round: answered, number, nodes } of message.answers) {
    const at = upTo(polls, answered)?.at;
    if (at === undefined) continue;
    for (const incarnation of nodes) {
      if (incarnation === m.options.incarnation) sentAfter = Math.max(sentAfter, at);
      else hearOf(m, state, { incarnation, number, at }, now, out);
    }
  }
  const excused = message.number === state.number ? upTo(polls, message.excused) : undefined;
  if (excused !== undefined) relay.silentUntil = Math.max(relay.silentUntil, excusedUntil(m, excused.sentAfter));
  remember(polls, { round, at: now, sentAfter });
  if (m.phase.kind !== 'member' || m.suspects.size > 0) return;
  unicast(replyTo(m, from), { kind: 'answer', domain: state.id, round, excusing: excuse(m, state, polls) }, out);
}

/** As good as a heartbeat without suspects that came at this time, from this state or an earlier one. */
interface Word {
  readonly incarnation: Incarnation;
  readonly number: DecreeNumber;
  readonly at: Millis;
}

function hearOf(m: Membership, state: DomainState, { incarnation, number, at }: Word, now: Millis, out: Outputs): void {
  const peer = m.peers.get(incarnation);
  if (peer === undefined) return;
  if (peer.tag === 0) peer.tag = domainTag(state.id);
  if (number > peer.number) peer.number = number;
  if (number <= state.number && at > peer.sameAt) peer.sameAt = at;
  if (at > peer.heardAt) hear(m.detector, peer, at, true);
  if (peer.claimedAt !== null && at > peer.claimedAt + 2 * m.options.heartbeat) peer.claimedAt = null;
  if (m.reports.size > 0 && at > peer.reportedAt) forgetReport(m, state, incarnation);
  if (isAlive(m, peer, at, now)) unsuspect(m, incarnation, now, out);
}

/** The heartbeat by which a node took its report back may be lost, and no other follows. */
function forgetReport(m: Membership, state: DomainState, reporter: Incarnation): void {
  const node = nodeByIncarnation(state, reporter);
  if (node !== undefined) m.reports.delete(node.id);
}

function isAlive(m: Membership, peer: Peer, at: Millis, now: Millis): boolean {
  return !isGone(m, peer, at) && m.suspects.size > 0 && suspectAt(m.detector, peer) > now;
}

/**
 * Relaying (E13): many nodes of one machine show through the oldest that they live.
 *
 * If each of a hundred nodes sent heartbeats to all, reading them would take most of a machine. So the oldest node polls
 * all twice a heartbeat. Each answers to it alone, and the next poll names who has answered which poll. A node that finds
 * itself named sends no heartbeats. If that ends, for whatever reason, it sends them again well within the timeout.
 *
 * Confirmed deaths rest on who has heard whom, and when (`deaths.ts`). So nobody trusts the oldest node's clock, or its
 * speed. Two invariants make a name in a poll as good as a heartbeat:
 *
 * - An answer counts from the time at which this node received the poll that was answered. The answer was sent after
 *   that poll, however long the oldest node has kept it.
 * - A node counts itself as heard only from a time before that poll was sent, however late it has read the poll.
 *
 * Between machines a link of two nodes may break, which only their own heartbeats show. So there nobody relays.
 */
import type { DecreeNumber, Incarnation, Millis } from '../ids.js';
import { pollsKept, pollsPerHeartbeat } from '../limits.js';
import { domainTag, multicast, replyTo, unicast, wake } from './control.js';
import type { Membership, Outputs, Sender } from './control.js';
import { hear, suspectAt } from './detector.js';
import { beat } from './heartbeat.js';
import { unsuspect } from './judging.js';
import type { ControlMessageOf } from './messages.js';
import type { Peer } from './others.js';
import { keepsLedger } from './restart/marks.js';
import { nodeByIncarnation } from './state.js';
import type { DomainState } from './state.js';
import { isGone } from './tether.js';

/** Polls all nodes, if that is this node's task and is due. */
export function poll(m: Membership, now: Millis, out: Outputs): void {
  const { state, relay } = m;
  if (m.phase.kind !== 'member' || state === null || !isRelay(m, state)) return relay.answers.clear();
  if (now >= relay.pollAt) {
    relay.pollAt = now + m.options.heartbeat / pollsPerHeartbeat;
    relay.round += 1;
    // nodes outside the domain need heartbeats, and those of release 0.1.0 read no further than the poll
    m.news ||= relay.round % pollsPerHeartbeat === 0;
    beat(m, now, out);
    multicast(m, { kind: 'poll', domain: state.id, round: relay.round, answers: takeAnswers(m) }, now, out);
  }
  wake(m, relay.pollAt);
}

/** True if this node is the oldest, and all may do without the heartbeats of the others. */
function isRelay(m: Membership, { nodes, rules }: DomainState): boolean {
  if (nodes.length <= m.options.relayAbove || nodes[0]?.id !== m.id || rules.quorum === 'majority') return false;
  // a node on probation must hear each member, and each must say that it hears the node (E8)
  for (const { address } of m.offers.values()) if (m.excludedFrom.has(address)) return false;
  // release 0.1.0 knows no polls
  return nodes.every(keepsLedger);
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
export function onAnswer(m: Membership, from: Sender, { round }: ControlMessageOf<'answer'>, now: Millis): void {
  const { state, relay } = m;
  const node = state && nodeByIncarnation(state, from.incarnation);
  const peer = m.peers.get(from.incarnation);
  if (!node || peer === undefined || round > relay.round) return;
  peer.heardToAllAt = now;
  m.reports.delete(node.id);
  relay.answers.set(from.incarnation, Math.max(round, relay.answers.get(from.incarnation) ?? 0));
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
  m.detector.polledAt = now;
  let sentAfter = polls.at(-1)?.sentAfter ?? -Infinity;
  for (const entry of message.answers) {
    // a poll that was lost came after the one before it
    const answered = polls.findLast((each) => each.round <= entry.round);
    if (answered === undefined) continue;
    for (const incarnation of entry.nodes) {
      if (incarnation === m.options.incarnation) {
        relay.heardFrom = Math.max(relay.heardFrom, answered.sentAfter);
        sentAfter = Math.max(sentAfter, answered.at);
      } else hearOf(m, state, { incarnation, number: entry.number, at: answered.at }, now, out);
    }
  }
  if (polls.push({ round, at: now, sentAfter }) > pollsKept) polls.shift();
  if (m.phase.kind === 'member' && m.suspects.size === 0)
    unicast(replyTo(m, from), { kind: 'answer', domain: state.id, round }, out);
}

/** A node ran at this time or later, in this state or an earlier one, and had no suspects. */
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

/**
 * Relaying (E13): among many nodes of one machine, the oldest relays the signs of life of all others.
 *
 * If each of a hundred nodes sent heartbeats to all, reading them would take most of a machine. So the oldest node
 * multicasts a *poll* once per heartbeat. Each other node unicasts an answer as often, which names the last poll that
 * it has read. The others need no heartbeats meanwhile (`exemptions.ts`).
 *
 * The next poll names who has answered which poll, since a confirmed death counts only at a node that has just heard
 * the dead one (`deaths.ts`). Invariant: an answer is a sign of life as of the poll that was answered, and not of the
 * poll that names it. So a slow oldest node cannot make it look new.
 *
 * A node that needs the heartbeats of all asks for them by an *alarm*.
 *
 * Between machines a link of two nodes may break, which only their own heartbeats show. So there nobody relays.
 */
import type { ConfigNumber, DomainId, Incarnation, Millis } from '../ids.js';
import { pollsKept } from '../limits.js';
import { unicast, memberOf, multicast, peerOf, wake, type Control } from './control.js';
import { hear, suspectAt } from './detector.js';
import { domainTag } from './domain-ids.js';
import { missesOldest, noteWanted } from './exemptions.js';
import { beat } from './heartbeat.js';
import { unsuspect } from './suspicion.js';
import { isNeeded } from './last-copy.js';
import type { ControlMessageOf } from './messages.js';
import type { LivenessPoll } from './peers.js';
import type { Sender } from './outputs.js';
import type { Config } from './configuration.js';
import { isGone } from './liveness-connections.js';

/** Polls all nodes, if that is this node's task and is due. */
export function poll(m: Control, now: Millis): void {
  const { config, relay } = m;
  if (m.phase.kind !== 'member' || relay.since === null || config?.nodes[0]?.id !== m.id) return relay.answers.clear();
  if (now >= relay.pollAt) {
    relay.pollAt = now + m.options.heartbeat;
    const round = (relay.polls.at(-1)?.round ?? 0) + 1;
    remember(relay.polls, { round, at: now });
    // nodes outside the domain need heartbeats
    m.beats.news ||= m.beats.lastHeartbeat < now;
    beat(m, now);
    multicast(m, { kind: 'poll', domain: config.id, round, answers: takeAnswers(m) }, now);
  }
  wake(m, relay.pollAt);
}

function remember(polls: LivenessPoll[], latest: LivenessPoll): void {
  if (polls.push(latest) > pollsKept) polls.shift();
}

/** The answers since the last poll. Most often they are all alike, and make one entry. */
function takeAnswers({ relay, peers }: Control): ControlMessageOf<'poll'>['answers'] {
  const entries: { round: number; number: ConfigNumber; nodes: Incarnation[] }[] = [];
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
export function onAnswer(m: Control, from: Sender, { round }: ControlMessageOf<'answer'>, now: Millis): void {
  const { relay } = m;
  const node = memberOf(m, from.incarnation);
  const peer = m.peers.get(from.incarnation);
  if (!node || peer === undefined || round > (relay.polls.at(-1)?.round ?? 0)) return;
  peer.heardToAllAt = now;
  m.suspicion.reports.delete(node.id);
  relay.answers.set(from.incarnation, Math.max(round, relay.answers.get(from.incarnation) ?? 0));
}

/** Takes in the signs of life that a poll names. A joiner does too, so that deaths count at it once it is in. */
export function onPoll(
  m: Control,
  from: Sender,
  { domain, round, answers }: ControlMessageOf<'poll'>,
  now: Millis,
): void {
  const { config, relay } = m;
  const poller = m.peers.get(from.incarnation);
  if (m.options.quorum !== 'verified-deaths' || poller === undefined) return;
  const polls = (poller.polls ??= []);
  if (round <= (polls.at(-1)?.round ?? 0)) return;
  // a busy oldest node reads answers late, but in order: this node's is missing only if later ones have come, or none
  const latest = Math.max(-1, ...answers.map((each) => each.round));
  if (config !== null && (latest === -1 || latest > relay.latestNamed)) relay.unnamed += 1;
  relay.latestNamed = latest;
  for (const { round: answered, number, nodes } of answers) {
    // the poll that was answered or, if that was lost, the one before it
    const at = polls.findLast((each) => each.round <= answered)?.at;
    for (const incarnation of nodes) {
      if (incarnation === m.options.incarnation) [relay.unnamed, relay.namedAt] = [0, at ?? relay.namedAt];
      else if (at !== undefined) hearOf(m, domain, { incarnation, number, at }, now);
    }
  }
  remember(polls, { round, at: now });
}

/** Shows the oldest node that this one lives, if that is due. A node with suspects sends heartbeats instead. */
export function answer(m: Control, now: Millis): void {
  const { config, relay } = m;
  const oldest = config?.nodes[0];
  if (!oldest || relay.since === null || oldest.id === m.id || m.phase.kind !== 'member' || m.suspects.size > 0) return;
  if (now >= relay.answerAt) {
    relay.answerAt = now + m.options.heartbeat;
    const round = m.peers.get(oldest.incarnation)?.polls?.at(-1)?.round ?? 0;
    unicast(m, oldest, { kind: 'answer', domain: config.id, round });
  }
  wake(m, relay.answerAt);
}

/** A relayed sign of life: like a heartbeat without suspects at this time, from this or an earlier configuration. */
interface Word {
  readonly incarnation: Incarnation;
  readonly number: ConfigNumber;
  readonly at: Millis;
}

function hearOf(m: Control, domain: DomainId, { incarnation, number, at }: Word, now: Millis): void {
  const { config } = m;
  const peer = config === null ? peerOf(m, { incarnation, address: '' }, at) : m.peers.get(incarnation);
  if (peer === undefined) return;
  if (peer.tag === 0) peer.tag = domainTag(domain);
  if (number > peer.number) peer.number = number;
  // a joiner in the readmission check has to hear the members themselves (E8)
  if (at > peer.heardAt) hear(m.detector, peer, at, config !== null);
  if (config === null) return;
  if (number <= config.number && at > peer.sameAt) peer.sameAt = at;
  if (peer.claimedAt !== null && at > peer.claimedAt + 2 * m.options.heartbeat) peer.claimedAt = null;
  // the heartbeat by which a node took its report back may be lost, and no other follows
  const reporter = m.suspicion.reports.size > 0 && at > peer.reportedAt && memberOf(m, incarnation);
  if (reporter) m.suspicion.reports.delete(reporter.id);
  if (!isGone(m, peer, at) && m.suspects.size > 0 && suspectAt(m.detector, peer) > now) unsuspect(m, incarnation, now);
}

/**
 * Sends an alarm each heartbeat while there is a reason. The first one waits: after a crash, a configuration change
 * mostly comes sooner.
 */
export function alarm(m: Control, now: Millis): void {
  const { relay, config } = m;
  if (relay.since === null || config === null || m.phase.kind !== 'member' || !hasReason(m, config)) {
    relay.alarmAt = Infinity;
    return;
  }
  if (now >= relay.alarmAt) {
    const suspected = config.nodes.filter(({ id }) => m.suspects.has(id)).map(({ incarnation }) => incarnation);
    multicast(m, { kind: 'alarm', domain: config.id, suspected }, now);
  }
  if (now >= relay.alarmAt || relay.alarmAt === Infinity) relay.alarmAt = now + m.options.heartbeat;
  wake(m, relay.alarmAt);
}

/**
 * True if this node misses the oldest. The oldest itself has two reasons: a node in the readmission check has to hear
 * all (E8), or others have to watch a suspect that it does not report (J8).
 */
function hasReason(m: Control, config: Config): boolean {
  if (config.nodes[0]?.id !== m.id) return missesOldest(m);
  const hasPendingReadmission = [...m.admission.offers.values()].some(({ address }) =>
    m.admission.excludedFrom.has(address),
  );
  return hasPendingReadmission || [...m.suspects].some((id) => isNeeded(m, config, id));
}

/** Another node wants heartbeats. */
export function onAlarm(m: Control, from: Sender, { suspected }: ControlMessageOf<'alarm'>, now: Millis): void {
  if (!memberOf(m, from.incarnation)) return;
  noteWanted(m, now);
  for (const incarnation of suspected) {
    const peer = m.peers.get(incarnation);
    if (peer !== undefined) peer.accusedUntil = now + m.options.timeout;
  }
}

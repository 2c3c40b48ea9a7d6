/**
 * The control plane: the nodes agree on a chain of configurations, with one instance of Paxos for each change. All
 * failure detection, all timeouts that decide something and all quorums are here.
 *
 * The caller steps it: {@link receive}, {@link heard} and {@link tick} take in what happened, and add to `outputs` what
 * the caller has to do. This file only dispatches. The ideas, in reading order:
 *
 * | idea | files |
 * |---|---|
 * | a configuration, and what a change does to it | `configuration.ts`, `config-change.ts`, `roster.ts` |
 * | the phases of an incarnation | `phase.ts`, `bootstrap.ts`, `admitting.ts` |
 * | quorums | `quorum.ts`, `deaths.ts` |
 * | agreeing on a change | `consensus.ts`, `proposing.ts`, `learning.ts`, `catching-up.ts` |
 * | what goes into a change | `requesting.ts`, `batch.ts`, `excluding.ts`, `seating.ts` |
 * | the last copy of a state survives | `last-copy.ts` |
 * | a stalled process learns that the others went on | `notices.ts` |
 * | one directory for the nodes of a machine | `directories.ts` |
 * | a missing process has ended | `fates.ts`, `inquiring.ts`, `goodbye.ts` |
 * | a node knows that it is still in | `lease.ts` |
 * | failure detection | `detector.ts`, `suspicion.ts`, `heartbeat.ts`, `liveness-connections.ts`, `relaying.ts` |
 * | going on without a quorum | `restart/`, `forcing.ts`, `force-advice.ts`, `sole-survivor.ts` |
 * | two lineages of one domain | `meeting.ts`, `precedence.ts` |
 * | packets of another version | `other-versions.ts` |
 */
import { assert, assertNever } from '../assert.js';
import { incarnationOf, type ConfigNumber, type Millis, type NodeId } from '../ids.js';
import { addressBytesMax, nameBytesMax, smallDomainMax } from '../limits.js';
import { encodeUtf8 } from '../wire/utf8.js';
import { noteSought, onHello, onOffer } from './admitting.js';
import { takeRequest } from './batch.js';
import { join, noteCandidate, noteContact, noteLocalProbe, onInvitation, onReply, discover } from './bootstrap.js';
import { catchUp, noteNumber, onAsk, onConfigChanges, onForgotten } from './catching-up.js';
import { unicast, replyTo, memberOf, lastResort, peerOf, wake, Control, isMember } from './control.js';
import { askForDeaths, countDeath, noteStall } from './deaths.js';
import { awake, hear, muteFrom, noteBacklog, silentSince } from './detector.js';
import { noteWanted } from './exemptions.js';
import { forgetFates } from './fates.js';
import { inquire, onDeath } from './inquiring.js';
import { keepForcing, onForce } from './forcing.js';
import { foundersOf, tellOfFounding } from './founding.js';
import type { Found } from './found.js';
import { answerOtherLineage, beat, beatAlong, beatBack } from './heartbeat.js';
import { judge, takeReport, unsuspect, sayWhetherQuorate } from './suspicion.js';
import { departWhenKnown } from './learning.js';
import { receiveLease, renewLease } from './lease.js';
import { refuseDirectory, noteDomain, yieldToStronger } from './meeting.js';
import { isInward, isRestart } from './messages.js';
import type { ControlMessage, ControlMessageOf, InwardMessage, RelayedMessage } from './messages.js';
import type { ControlOptions } from './options.js';
import { yieldToOtherVersion } from './other-versions.js';
import { surviveAlone } from './sole-survivor.js';
import type { Sender } from './outputs.js';
import { noteDomainHeard } from './phase.js';
import { onBallot, onVote, propose } from './proposing.js';
import { alarm, answer, onAlarm, onAnswer, onPoll, poll } from './relaying.js';
import { onGroupRefusal, request, reviewHolders } from './requesting.js';
import { receiveRestart } from './restart/answering.js';
import { runRecoveryRound } from './restart/recovery-round.js';
import { tellsOfWrites } from './restart/provisional.js';
import { hasForked, takeFormerIncarnation, takeWritten } from './restart/votes.js';
import { holdersOf } from './roster.js';
import { isLarge, nodeByIncarnation } from './configuration.js';
import { isGone, noteDeserted, noteReach, probeDue } from './liveness-connections.js';

export { domainTag } from './domain-ids.js';
export type { Control, ControlOptions };
export type { Destination, ControlOutput } from './outputs.js';
export { isQuorate, lackOf, missedBy } from './suspicion.js';
export { controlMessage, isWelcome } from './messages.js';
export type { ControlMessage } from './messages.js';
export { noteArriving, noteStreaming, livenessConnectionBroke } from './liveness-connections.js';
export { endView, joinGroup, leaveDomain, leaveGroup, prepareToLeave } from './requesting.js';

/** A node that is about to look for its domain. */
export function createMembership(options: ControlOptions, now: Millis): Control {
  assert(encodeUtf8(options.name).length <= nameBytesMax, `a node's name has at most ${nameBytesMax} bytes`);
  assert(encodeUtf8(options.address).length <= addressBytesMax, `an address has at most ${addressBytesMax} bytes`);
  assert(Number.isSafeInteger(options.incarnation) && options.incarnation > 0, 'an incarnation is a positive integer');
  const m = new Control(options, now);
  takeFormerIncarnation(m, now);
  return m;
}

/**
 * What a packet shows besides its sender: the tag of the sender's domain, the number of its configuration, and whether
 * the packet went to all.
 */
export interface PacketStamp {
  readonly tag: number;
  readonly number: ConfigNumber;
  readonly isToAll: boolean;
}

/**
 * Takes in that a packet came from another node. It is a sign of life, and shows the number of the sender's
 * configuration. The caller calls this for every packet, before it takes in the content; the call is cheap.
 */
export function heard(m: Control, from: Sender, { tag, number, isToAll }: PacketStamp, now: Millis): void {
  if (m.phase.kind === 'over' || from.incarnation === m.options.incarnation) return;
  awaken(m, now);
  const peer = peerOf(m, from, now);
  hear(m.detector, peer, now, isToAll);
  // a busy node sends packets more often than it names its domain: while that lives, this node bootstraps no other
  if (tag !== 0) noteDomainHeard(m, now);
  if (m.config !== null && number <= m.config.number) peer.sameAt = now;
  // the node is alive beside the one that claims its address
  if (peer.claimedAt !== null && now > peer.claimedAt + 2 * m.options.heartbeat) peer.claimedAt = null;
  // in the steady state nothing is new, and this is all that a packet costs
  const isNews = tag !== peer.tag || number !== peer.number || number !== m.config?.number || peer.pushAt !== null;
  if (isNews) noteNumber(m, from, { tag, number }, now);
  // the founding may have waited for this node to know of the last voter
  if (isNews && m.config?.number === number && foundersOf(m.config) > 0) wake(m, now);
  if (!isGone(m, peer, now) && now < muteFrom(m.detector, peer)) unsuspect(m, from.incarnation, now);
  if (m.beats.news || m.detector.resumedAt !== null) wake(m, now);
  if (m.phase.kind === 'departing') departWhenKnown(m, now);
}

/** Takes in a control message from another node. The caller has passed the message's packet to {@link heard} before. */
export function receive(m: Control, from: Sender, message: ControlMessage, now: Millis): void {
  if (m.phase.kind === 'over' || from.incarnation === m.options.incarnation) return;
  awaken(m, now);
  if (isRestart(message)) return receiveRestart(m, from, message, now);
  if (isInward(message)) return receiveInward(m, from, message, now);
  switch (message.kind) {
    case 'hello':
      return m.phase.kind === 'discovering' ? noteCandidate(m.phase, from, now) : onHello(m, from, message, now);
    case 'invitation':
      return onInvitation(m, message, now);
    case 'challenge':
    case 'refusal':
    case 'expired':
    case 'welcome':
      return onReply(m, message, now);
    case 'heartbeat':
      return onHeartbeat(m, from, message, now);
    case 'poll':
    case 'answer':
    case 'alarm':
      return receiveRelayed(m, from, message, now);
    case 'lease-request':
    case 'lease-grant':
      return receiveLease(m, from, message, now);
    default:
      assertNever(message);
  }
}

function receiveRelayed(m: Control, from: Sender, message: RelayedMessage, now: Millis): void {
  if (message.domain !== (m.phase.kind === 'joining' ? m.phase.domain : m.config?.id)) return;
  if (message.kind === 'poll') onPoll(m, from, message, now);
  else if (message.kind === 'answer') onAnswer(m, from, message, now);
  else onAlarm(m, from, message, now);
  if (m.beats.news) wake(m, now);
}

function receiveInward(m: Control, from: Sender, message: InwardMessage, now: Millis): void {
  if (message.domain !== m.config?.id) return;
  stepInward(m, from, message, now);
  const isCrowd = m.config.nodes.length + m.admission.offers.size > smallDomainMax;
  // among many nodes, the next tick looks once at all that they want
  if ((message.kind === 'offer' || message.kind === 'request') && isCrowd) wake(m, now);
  // a vote may have decided, a request may be waiting
  else propose(m, now);
}

function stepInward(m: Control, from: Sender, message: InwardMessage, now: Millis): void {
  switch (message.kind) {
    case 'offer':
      return onOffer(m, from, message, now);
    case 'request':
      return takeRequest(m, from, message, now);
    case 'group-refusal':
      return onGroupRefusal(m, message, now);
    case 'prepare':
    case 'accept':
      return onBallot(m, from, message, now);
    case 'promise':
    case 'accepted':
    case 'rejected':
      return onVote(m, from, message, now);
    case 'decided':
      return onConfigChanges(m, [message.configChange], now);
    case 'force':
      return onForce(m, from, message);
    case 'ask':
      return onAsk(m, from, message, now);
    case 'config-changes':
      if (m.config && hasForked(m, message.configChanges)) return refuseDirectory(m, m.config, m.config.id);
      return onConfigChanges(m, message.configChanges, now);
    case 'forgotten':
      return onForgotten(m, message);
    default:
      return assertNever(message);
  }
}

function onHeartbeat(m: Control, from: Sender, message: ControlMessageOf<'heartbeat'>, now: Millis): void {
  if (m.config === null || message.domain !== m.config.id) {
    // a survivor without a quorum may still wait for a lineage that this member knows to have ended
    if (message.size === 0 && m.config !== null && m.ledger.ended.includes(message.domain))
      unicast(m, replyTo(m, from), { kind: 'ended', domain: message.domain });
    const discoveredDomain = noteDomain(m, message, now);
    const own = m.config === null ? m.recovered?.config : null;
    const isOfMember = (m.peers.get(from.incarnation)?.tag ?? 0) !== 0;
    if (own && own.id !== message.domain && discoveredDomain?.precedence && isOfMember)
      answerOtherLineage(m, own, from, now);
    return;
  }
  if (!m.isWritten && tellsOfWrites(m, message)) takeWritten(m);
  const node = nodeByIncarnation(m.config, from.incarnation);
  if (node === undefined) return beatBack(m, from, message.number, now);
  const peer = peerOf(m, node, now);
  peer.lag = message.lag;
  peer.strangers = message.strangers;
  if (node === m.config.nodes[0] && isLarge(m.config) && message.suspected.length === 0) beatAlong(m, now);
  // a new suspect may be something to propose
  if (takeReport(m, node, message.suspected, now)) propose(m, now);
}

/**
 * Does what is due. The caller calls this at {@link nextTick} or later. `behind`: the caller still has packets to read.
 */
export function tick(m: Control, now: Millis, behind = false): void {
  if (m.phase.kind === 'discovering') yieldToOtherVersion(m, m.phase, now);
  if (m.phase.kind === 'over') return;
  awaken(m, now);
  // a tick comes at least this often, so that this process can tell its own pauses from the silence of others
  m.wakeAt = now + m.options.heartbeat;
  if (behind) {
    // the queued packets may also show a domain to join
    noteBacklog(m.detector, m.options.heartbeat, now);
    wake(m, m.detector.judgeFrom);
  } else if (m.phase.kind === 'discovering') discover(m, m.phase, now);
  else if (m.phase.kind === 'joining') join(m, m.phase, now);
  inquire(m, now);
  if (!behind) runRecoveryRound(m, now);
  probeDue(m, now);
  judge(m, now);
  askForDeaths(m, now);
  yieldToStronger(m, now);
  keepForcing(m, now);
  surviveAlone(m, now);
  reviewHolders(m, now);
  tellOfFounding(m, now);
  request(m, now);
  propose(m, now);
  catchUp(m, now);
  departWhenKnown(m, now);
  poll(m, now);
  alarm(m, now);
  renewLease(m, now);
  beat(m, now);
  answer(m, now);
  prune(m, now);
}

/** The system says that a node's process is dead. */
export function noteDeath(m: Control, id: NodeId, now: Millis): void {
  onDeath(m, id, now);
  countDeath(m, id, now);
}

/** Takes in the result of a probe. */
export function noteProbe(m: Control, address: string, found: Found, now: Millis): void {
  noteDeserted(m, address, found, now);
  if (m.phase.kind === 'joining') noteContact(m, m.phase, address, found, now);
  else noteReach(m, address, found, now);
}

/** Takes in what the machine shows of other processes that have the domain open. */
export function onLocalProbe(m: Control, found: Found, now: Millis, reading?: readonly NodeId[]): void {
  noteStall(m, found, now, reading);
  if (m.phase.kind === 'discovering') noteLocalProbe(m, m.phase, found, now);
  else if (m.phase.kind === 'member' && found === 'somebody') noteSought(m, now);
}

/** A member of this node has applied a write. The others hear of that at once, since it decides when domains meet. */
export function noteWritten(m: Control, now: Millis): void {
  if (m.isWritten) return;
  takeWritten(m);
  m.beats.news = true;
  wake(m, now);
}

/** When `tick` is due. */
export function nextTick(m: Control): Millis {
  return m.wakeAt;
}

/** Notes that a packet to all went out, so that no heartbeat is due. */
export function multicastSent(m: Control, now: Millis): void {
  m.beats.lastMulticast = now;
}

function awaken(m: Control, now: Millis): void {
  if (!awake(m.detector, now)) return;
  if (m.detector.resumedAt === now) noteWanted(m, now);
  if (isMember(m)) sayWhetherQuorate(m, m.config, now);
  // this node tells the others at once how late it runs
  m.beats.news = true;
  wake(m, now);
}

/** Forgets the domains, addresses and nodes that have nothing to do with this node any more. */
function prune(m: Control, now: Millis): void {
  if (now - m.lastPruned < m.options.timeout) return;
  m.lastPruned = now;
  const forget = <K, V>(map: Map<K, V>, timeOf: (value: V) => Millis, timeouts = 1): void => {
    for (const [key, value] of map) if (now - timeOf(value) > timeouts * m.options.timeout) map.delete(key);
  };
  if (m.phase.kind !== 'joining') forget(m.discoveredDomains, ({ heardAt }) => heardAt, 3);
  // the offers before a withdrawal can no longer arrive
  forget(m.admission.withdrawn, (at) => at);
  forget(m.probing.probes, ({ dueAt }) => dueAt);
  forgetFates(m);
  const holders = new Set(holdersOf(m.config).map(({ id }) => incarnationOf(id)));
  for (const [incarnation, peer] of m.peers) {
    if (now - silentSince(peer) < lastResort(m) || holders.has(incarnation)) continue;
    if (!memberOf(m, incarnation)) m.peers.delete(incarnation);
  }
}

/**
 * Catching up. Every packet header has the number of its sender's configuration. A node that sees a lower number than
 * its own pushes the missing changes; one that sees a higher number pulls them. Both first wait a moment, for changes
 * that are in flight.
 *
 * A joiner may know the change that admitted it before the older nodes do, if the proposer died after telling it alone.
 * Then the joiner pushes the change to them. So does a node that learns of its own exclusion.
 */
import type { ConfigNumber, Millis } from '../ids.js';
import { answersPerHeartbeat, datagramsInVain } from '../limits.js';
import { log, unicast, isMember, jittered, lastResort, peerOf, replyTo, wake, type Control } from './control.js';
import { configChangesAfter, tail } from './config-change-log.js';
import { domainTag } from './domain-ids.js';
import { believedProposer } from './suspicion.js';
import { learn } from './learning.js';
import type { ControlMessageOf } from './messages.js';
import type { Peer } from './peers.js';
import { isOldExclusion } from './sole-survivor.js';
import type { Sender } from './outputs.js';
import { endOrLeave } from './phase.js';
import { draw } from './random.js';
import { isBlank } from './restart/ledger.js';
import { isLarge, nodeByIncarnation, type ConfigChange, type Config } from './configuration.js';

const pushersInLargeDomain = 3;

/** Notes which configuration a packet shows its sender to be in. */
export function noteNumber(m: Control, from: Sender, shown: Pick<Peer, 'tag' | 'number'>, now: Millis): void {
  const peer = peerOf(m, from, now);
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
  const config = m.config;
  if (config === null || peer.number === config.number) {
    peer.pushAt = null;
    peer.pushes = 0;
    return;
  }
  if (isBehind(peer, config, from)) {
    peer.pushAt ??= Math.max(now + patienceToPush(m, config), peer.pushFrom);
    wake(m, peer.pushAt);
  } else if (peer.tag === domainTag(config.id) && m.phase.kind === 'member') {
    m.learner.behindSince ??= now;
    m.learner.ask = { to: from.incarnation, at: m.learner.ask?.at ?? now + jittered(m, m.options.heartbeat / 8) };
    wake(m, m.learner.ask.at);
  }
}

/** True if a node lacks configuration changes or, when it was just let in, the whole configuration. */
function isBehind(peer: Peer, config: Config, from: Pick<Sender, 'incarnation'>): boolean {
  if (peer.tag === 0) return nodeByIncarnation(config, from.incarnation) !== undefined;
  return peer.number < config.number && peer.tag === domainTag(config.id);
}

/**
 * How long this node waits before it sends missing configuration changes. The proposer sends them first. If that does
 * not help, the others do, but not all at once.
 */
function patienceToPush(m: Control, config: Config): Millis {
  const first = m.phase.kind === 'member' && believedProposer(m, config).id === m.id;
  return first ? m.options.heartbeat / 2 : 1.5 * jittered(m, m.options.heartbeat);
}

/**
 * True if this node sends what another lacks. In a large domain the proposer does, and a few others at random. A node
 * that is behind is most often only slow, and a copy from every node would make it slower.
 */
function isTurnToPush(m: Control, config: Config): boolean {
  if (!isLarge(config) || m.phase.kind !== 'member' || believedProposer(m, config).id === m.id) return true;
  return draw(m.random) * config.nodes.length < pushersInLargeDomain;
}

/** Sends missing configuration changes to the nodes that are behind, and requests those that this node lacks. */
export function catchUp(m: Control, now: Millis): void {
  if (m.config === null) return;
  for (const [incarnation, peer] of m.peers) {
    if (peer.pushAt === null) continue;
    if (!isBehind(peer, m.config, { incarnation })) peer.pushAt = null;
    else if (peer.pushAt > now) wake(m, peer.pushAt);
    else {
      if (isTurnToPush(m, m.config)) supply(m, m.config, { incarnation, address: peer.address }, peer);
      peer.pushAt = null;
      peer.pushFrom = now + 2 * m.options.heartbeat;
    }
  }
  askWhenDue(m, m.config, now);
}

function askWhenDue(m: Control, config: Config, now: Millis): void {
  if (m.learner.ask === null || m.phase.kind !== 'member') return;
  const peer = m.peers.get(m.learner.ask.to);
  // a dead node cannot send its configuration changes; a quorum has to find out whether another node has them
  if (peer === undefined || peer.number <= config.number || peer.heardAt < now - m.options.timeout) {
    m.learner.ask = null;
    m.learner.behindSince = null;
    return;
  }
  if (m.learner.behindSince !== null && now - m.learner.behindSince >= lastResort(m)) {
    giveUp(m, config, 'nobody has the decrees that this node lacks');
    return;
  }
  if (now >= m.learner.ask.at) {
    m.learner.ask.at = now + m.options.heartbeat;
    const to = replyTo(m, { incarnation: m.learner.ask.to, address: peer.address });
    unicast(m, to, { kind: 'ask', domain: config.id, after: config.number });
  }
  wake(m, m.learner.ask.at);
}

/** Sends one node the configuration changes or the configuration that it lacks. */
function supply(m: Control, config: Config, to: Sender, peer: Peer): void {
  peer.pushes += 1;
  const isAgain = peer.pushes > datagramsInVain;
  if (peer.tag === 0) unicast(m, replyTo(m, to), welcomeOf(m, config), isAgain);
  else answer(m, config, to, peer.number, isAgain);
}

/** Rate limit on large answers, so that small requests cause no flood. A node that gets none asks again later. */
export function mayAnswer(m: Control, to: Sender, now: Millis): boolean {
  const peer = peerOf(m, to, now);
  if (now < peer.answerFrom) return false;
  peer.answerFrom = now + m.options.heartbeat / answersPerHeartbeat;
  return true;
}

/** Sends the configuration changes after a number, or says that this node has forgotten them. */
function answer(m: Control, config: Config, to: Sender, after: ConfigNumber, isAgain = false): void {
  // includes the last change that the other has, so that it can detect a fork by a copied directory
  const withLast = m.ledger.groupRecords.size > 0 ? configChangesAfter(m.log, after - 1) : [];
  const configChanges = withLast.length > 1 ? withLast : configChangesAfter(m.log, after);
  const member = nodeByIncarnation(config, to.incarnation) !== undefined ? 'in' : 'out';
  if (configChanges.length > 0)
    unicast(m, replyTo(m, to), { kind: 'config-changes', domain: config.id, configChanges }, isAgain);
  else unicast(m, replyTo(m, to), { kind: 'forgotten', domain: config.id, number: config.number, member }, isAgain);
}

/** The configuration for a node that was just let in, with the changes that led to it, and the ledger. */
export function welcomeOf(m: Control, config: Config): ControlMessageOf<'welcome' | 'config-snapshot'> {
  const { ledger } = m;
  if (!isBlank(ledger)) return { kind: 'config-snapshot', config, configChanges: tail(m.log), ledger };
  return { kind: 'welcome', config, configChanges: tail(m.log) };
}

/** A node requests configuration changes. */
export function onAsk(m: Control, from: Sender, message: ControlMessageOf<'ask'>, now: Millis): void {
  if (m.config !== null && message.after < m.config.number && mayAnswer(m, from, now))
    answer(m, m.config, from, message.after);
}

/** A proposer sends a ballot for a change that is decided already. Sends it the decision at once. */
export function correct(m: Control, from: Sender, wanted: ConfigNumber, now: Millis): void {
  if (m.config === null || peerOf(m, from, now).number >= m.config.number) return;
  if (mayAnswer(m, from, now)) answer(m, m.config, from, wanted - 1);
}

/** Takes in those of the decided configuration changes that come next. */
export function onConfigChanges(m: Control, configChanges: readonly ConfigChange[], now: Millis): void {
  for (const configChange of configChanges) {
    if (isOldExclusion(m, configChange, now)) return;
    if (isMember(m) && configChange.number === m.config.number + 1) learn(m, configChange, now);
  }
}

/**
 * Another node has forgotten the configuration changes that this one lacks. If that node is in a later configuration
 * and this one is not in it, this node is out for good: an identity that is out never comes back in. Otherwise other
 * nodes may still have the changes.
 */
export function onForgotten(m: Control, message: ControlMessageOf<'forgotten'>): void {
  if (!isMember(m) || message.number <= m.config.number) return;
  if (message.member === 'out') giveUp(m, m.config, 'excluded, so long ago that the decree is forgotten');
}

/** Ends this incarnation at once. Without the missing configuration change it has nothing to serve to others. */
function giveUp(m: Control, config: Config, why: string): void {
  log(m, 'info', why, { founding: config.id, number: config.number });
  m.outputs.push({ kind: 'excluded', why, config });
  endOrLeave(m, { kind: 'restart', why });
}

/**
 * The learner of Paxos. A node gets its first configuration whole, and then applies each change in order, without a
 * gap. A change that removes the node begins its departure.
 */
import { assert } from '../assert.js';
import { incarnationOf, type ConfigNumber, type Millis, type NodeId } from '../ids.js';
import { logChangesKept } from '../limits.js';
import { followInAdmission, noteAdmitted } from './admitting.js';
import { resetBackoff } from './backoff.js';
import { createInstance } from './consensus.js';
import { log, unicast, isMember, lastResort, peerOf, wake, type Control } from './control.js';
import { append, tail } from './config-change-log.js';
import { departuresIn, applyConfigChange, groupsTouchedBy } from './config-change.js';
import { domainTag } from './domain-ids.js';
import { followInExemptions } from './exemptions.js';
import { followInFates } from './fates.js';
import { tellOfHolders } from './inquiring.js';
import { endWithGoodbye } from './goodbye.js';
import { heartbeatOf } from './heartbeat.js';
import { noteNewVote } from './lease.js';
import { becomeDeparting, becomeMember, end } from './phase.js';
import { confirmsDeaths, isQuorum, votersOf } from './quorum.js';
import { forgetReleases, reconsider } from './requesting.js';
import { dropRound } from './restart/recovered-state.js';
import { followInLedger } from './restart/ledger.js';
import { tellsOfWrites } from './restart/provisional.js';
import { isLarge, nodeOf, type ConfigChange, type Config, type NodeInfo } from './configuration.js';
import { updateLivenessConnections } from './liveness-connections.js';
import { followTimes } from './timing.js';

/** Installs this node's first configuration, of a domain that it has just bootstrapped or that has admitted it. */
export function enter(m: Control, config: Config, configChanges: readonly ConfigChange[], now: Millis): void {
  assert(nodeOf(config, m.id) !== undefined, 'a first state contains its holder');
  becomeMember(m);
  noteNewVote(m, now);
  m.log.push(...configChanges);
  m.learner.establishedFrom = m.discoveredDomains.get(config.id)?.isEstablished ? -Infinity : now + lastResort(m);
  m.isWritten ||= tellsOfWrites(m, m.discoveredDomains.get(config.id));
  m.discoveredDomains.delete(config.id);
  const { instance, recovered } = m;
  moveTo(m, config, config.nodes, now);
  // what the folder has promised in this configuration still holds
  if (recovered?.config?.number === config.number) m.instance = instance;
  followInLedger(m.ledger, config, config);
  m.ledger.ended = m.ledger.ended.filter((id) => id !== config.id);
  m.outputs.push({ kind: 'installed', config, configChange: null }, { kind: 'joined' });
  log(m, 'info', 'in the domain', { founding: config.id, number: config.number, size: config.nodes.length });
  updateLivenessConnections(m);
  reconsider(m, null, now);
}

/** Takes in the next configuration change. */
export function learn(m: Control, configChange: ConfigChange, now: Millis): void {
  assert(isMember(m), 'only members learn decrees');
  const before = m.config;
  const config = applyConfigChange(before, configChange);
  append(m.log, configChange);
  forgetConfigChanges(m, config, now);
  followInLedger(m.ledger, before, config);
  moveTo(m, config, joinersOf(config), now);
  followInAdmission(m, before, configChange, now);
  followInFates(m, before, configChange, now);
  forgetTheGone(m, before, config);
  if (nodeOf(config, m.id) === undefined) {
    depart(m, config, configChange, now);
    updateLivenessConnections(m);
    return;
  }
  log(m, 'info', 'decree', {
    number: configChange.number,
    changes: configChange.changes.length,
    size: config.nodes.length,
  });
  m.outputs.push({ kind: 'installed', config, configChange });
  sayGoodbye(m, before, configChange, now);
  updateLivenessConnections(m);
  const touched = groupsTouchedBy(configChange);
  // the ledger may have heard of more durable groups since the last configuration change
  reconsider(m, touched && [...touched, ...m.ledger.groupRecords.keys()], now);
}

/** The nodes that are new in this configuration. */
export function joinersOf(config: Config): readonly NodeInfo[] {
  return config.nodes.filter((node) => node.joined === config.number);
}

function moveTo(m: Control, config: Config, watched: readonly NodeInfo[], now: Millis): void {
  m.config = config;
  m.instance = createInstance(config.number + 1);
  m.learner.movedAt = now;
  resetBackoff(m, now, now);
  if (m.recovered) dropRound(m.recovered);
  forgetReleases(m, config);
  m.learner.behindSince = null;
  followInExemptions(m, config);
  // in a large domain only newcomers show a new configuration at once, and the others with their next heartbeat
  m.beats.news ||= !isLarge(config) || watched.some(({ id }) => id === m.id);
  for (const node of watched) {
    if (node.id === m.id) continue;
    const peer = peerOf(m, node, now);
    peer.watchedAt = now;
    peer.address = node.address;
    noteAdmitted(m, node);
    // this node sends the configuration to a newcomer that does not show in time that it knows the configuration
    if (peer.tag === 0) peer.pushAt ??= now + 2 * m.options.heartbeat;
  }
  followTimes(m, config);
  wake(m, now);
}

function forgetTheGone(m: Control, before: Config, config: Config): void {
  const staying = new Set(config.nodes.map(({ id }) => id));
  for (const { id } of before.nodes) {
    if (staying.has(id)) continue;
    m.suspects.delete(id);
    m.deaths.confirmed.delete(id);
    m.suspicion.reports.delete(id);
    m.requests.delete(id);
    m.lastCopy.leavers.delete(id);
    for (const report of m.suspicion.reports.values()) report.delete(id);
  }
}

/** The domain goes on without this node. The node stays until a quorum of the others knows that. */
function depart(m: Control, config: Config, configChange: ConfigChange, now: Millis): void {
  const cause = departuresIn(configChange).get(m.id);
  if (cause === 'left') return becomeDeparting(m, 'left', 'left', now);
  const why = cause === 'failed' ? 'the others did not hear this node' : 'this node and others did not hear each other';
  becomeDeparting(m, 'excluded', why, now);
  m.outputs.push({ kind: 'excluded', why, config });
}

/**
 * Ends this incarnation once a quorum of the configuration without it *knows* that configuration, or after ten timeouts
 * (D7, D8). To have voted is not to know. Until then, all nodes that know it may be gone the next moment. Those that
 * stay could then never learn it, since some of the votes that decided it are not theirs.
 */
export function departWhenKnown(m: Control, now: Millis): void {
  if (m.phase.kind !== 'departing' || m.config === null) return;
  const deadline = m.phase.since + lastResort(m);
  // an excluded voter's next incarnation knows the configuration change too, and the others may need its vote
  const staysAVoter = m.phase.cause === 'excluded' && m.leavingSince === null && votersOf(m.config) > 0;
  if (!staysAVoter && !isKnown(m, m.config, now) && now < deadline) {
    wake(m, Math.min(deadline, now + m.options.heartbeat));
    return;
  }
  const { cause, why } = m.phase;
  if (cause === 'left') tellOfHolders(m, m.config);
  if (cause === 'left' || m.leavingSince !== null) endWithGoodbye(m);
  else end(m, { kind: 'restart', why });
}

/**
 * True if a quorum knows of this node's departure. A higher number at any node is proof as well: a quorum of nodes that
 * knew the departure has decided the next configuration change.
 */
function isKnown(m: Control, config: Config, now: Millis): boolean {
  const tag = domainTag(config.id);
  if ([...m.peers.values()].some((peer) => peer.tag === tag && peer.number > config.number)) return true;
  const knows = (id: NodeId): boolean => {
    const peer = m.peers.get(incarnationOf(id));
    return peer !== undefined && peer.tag === tag && peer.number >= config.number;
  };
  if (!isQuorum(config, knows)) return false;
  // with verified deaths, any node may be the only one left: so all nodes that can be heard have to know
  const silent = now - m.options.timeout;
  const isSilent = (node: NodeInfo) => (m.peers.get(node.incarnation)?.heardAt ?? -Infinity) <= silent;
  return !confirmsDeaths(config) || config.nodes.every((node) => knows(node.id) || isSilent(node));
}

/** Shows each leaver that this node knows of its leave: a leaver waits until a quorum does. */
function sayGoodbye(m: Control, before: Config, configChange: ConfigChange, now: Millis): void {
  for (const change of configChange.changes) {
    const leaver = change.kind === 'leave' ? nodeOf(before, change.node) : undefined;
    if (leaver !== undefined) unicast(m, leaver, heartbeatOf(m, now));
  }
}

/**
 * Compacts the log. It keeps its last entries whatever their size, and they may name thousands of groups that are gone.
 * So a large log drops the oldest entries that all nodes have. What a joiner or the disk gets stays.
 */
function forgetConfigChanges(m: Control, config: Config, now: Millis): void {
  const { log } = m;
  let changes = log.reduce((sum, configChange) => sum + configChange.changes.length, 0);
  if (changes <= logChangesKept) return;
  const last = Math.min(knownToAll(m, config, now), config.number - tail(log).length);
  for (let oldest = log[0]; oldest && oldest.number <= last && changes > logChangesKept; oldest = log[0]) {
    changes -= oldest.changes.length;
    log.shift();
  }
}

/** The last configuration change known to all: the domain's nodes, those that have just gone, and joiners. */
function knownToAll({ id, peers, admission, options }: Control, config: Config, now: Millis): ConfigNumber {
  const tag = domainTag(config.id);
  let known = config.number;
  for (const node of config.nodes)
    if (node.id !== id) known = Math.min(known, peers.get(node.incarnation)?.number ?? 0);
  for (const peer of peers.values())
    if (peer.tag === tag && now - peer.heardAt <= options.timeout) known = Math.min(known, peer.number);
  for (const { seen, lastAt } of admission.offers.values())
    if (now - lastAt <= options.timeout) known = Math.min(known, seen);
  return known;
}

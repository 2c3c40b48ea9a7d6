/**
 * Suspicion: whom this node suspects, whom the others report, and whether this node is in touch with a quorum.
 *
 * A suspicion is the opinion of one node (`detector.ts`), which reports it in its heartbeats and may take it back. Only
 * a configuration change excludes a node (`excluding.ts`). Without a quorum, the node's groups are wedged.
 */
import { must } from '../assert.js';
import { incarnationOf, type Incarnation, type Millis, type NodeId } from '../ids.js';
import { heartbeatsToComeRound } from '../limits.js';
import { resetBackoff } from './backoff.js';
import { log, isMember, signalsOf, wake, type Control } from './control.js';
import { suspectedFrom } from './deaths.js';
import { connectedBy, muteFrom, noteDoubt, silentSince, suspectAt, unheardSince } from './detector.js';
import { noteWanted, reviewExemptions } from './exemptions.js';
import type { Peer } from './peers.js';
import { areTooLight, canDoWithout, isQuorum, votersOf } from './quorum.js';
import { nodeByIncarnation, type Config, type NodeInfo } from './configuration.js';
import { lookAt } from './liveness-connections.js';

/**
 * True if the nodes that this node does not suspect form a quorum of its configuration. Without a quorum the domain can
 * decide nothing.
 *
 * In two cases a node has to wait although it hears a quorum:
 *
 * - The node is in touch again and sees that others are in a later configuration. It first has to learn whether it is
 *   in that configuration.
 * - The node stalled for so long that the others may have gone on without it. It first has to hear a quorum again.
 */
export function isQuorate(m: Control): boolean {
  if (!isMember(m) || (!m.suspicion.quorate && lagsBehind(m))) return false;
  if (hasJustResumed(m, m.config) || isLeftBehind(m, m.config)) return false;
  if (m.suspicion.reports.size > 0 && votersOf(m.config) > 0) return isHeardByQuorum(m, m.config);
  if (m.suspects.size === 0) return true;
  const unsuspected = m.config.nodes.filter(({ id }) => !m.suspects.has(id));
  return !areTooLight(m.config, unsuspected) && canDoWithout(m, m.config, m.suspects);
}

/**
 * True if this node asks for a later configuration, or still counts on a node that has shown one. The asking ends after
 * a timeout of silence, but the detector may be more patient with that node (D13).
 */
export function lagsBehind({ config, learner, peers, suspects }: Control): boolean {
  if (config === null) return false;
  const isAhead = ({ incarnation }: NodeInfo): boolean => (peers.get(incarnation)?.number ?? 0) > config.number;
  return learner.behindSince !== null || config.nodes.some((node) => !suspects.has(node.id) && isAhead(node));
}

/** True if a voter has asked in vain for a later configuration for a timeout. Nobody hears it, and it may be out. */
function isLeftBehind({ learner, detector, options }: Control, config: Config): boolean {
  const { behindSince } = learner;
  return behindSince !== null && votersOf(config) > 0 && behindSince + options.timeout <= detector.awakeAt;
}

/**
 * True if a quorum hears this node and is heard by it. A domain with a stated number of voters may be unable to exclude
 * a node that has stopped hearing, and then needs a recovery round (Q2).
 */
function isHeardByQuorum(m: Control, config: Config): boolean {
  const isDeafToMe = (node: NodeInfo) =>
    (m.suspicion.reports.get(node.id)?.get(m.id) ?? Infinity) + m.options.timeout <=
    (m.peers.get(node.incarnation)?.reportedAt ?? 0);
  // a newcomer that never gets its welcome reports nobody
  const isUnaware = (node: NodeInfo) =>
    node.id !== m.id &&
    signalsOf(m, node).tag === 0 &&
    m.learner.movedAt + m.options.timeout <= signalsOf(m, node).heardAt;
  const inTouch = config.nodes.filter((node) => !m.suspects.has(node.id) && !isDeafToMe(node) && !isUnaware(node));
  return !areTooLight(config, inTouch) && isQuorum(config, (id) => inTouch.some((node) => node.id === id));
}

/**
 * True if this process stalled for longer than the timeout, and has not heard a quorum since or has only just
 * resumed. The others may be deciding a configuration change without this node. Whatever it sent before that change
 * arrives would be lost.
 */
function hasJustResumed(m: Control, config: Config): boolean {
  const { resumedAt, awakeAt } = m.detector;
  if (resumedAt === null) return false;
  const canGoOnWithout = !isQuorum(config, (id) => id === m.id);
  if (canGoOnWithout && awakeAt < resumedAt + heartbeatsToComeRound * m.options.heartbeat) return true;
  return !canDoWithout(m, config, new Set(unheardOf(m, config, resumedAt)));
}

/** The nodes that this node has not heard since its process resumed. */
function unheardOf(m: Control, config: Config, since: Millis): readonly NodeId[] {
  return config.nodes.filter((node) => node.id !== m.id && signalsOf(m, node).heardAt <= since).map(({ id }) => id);
}

/** The nodes that this one misses: it cannot hear them or, if its process stalled, has not heard them since. */
export function missedBy(m: Control, config: Config): readonly NodeId[] {
  if (hasJustResumed(m, config)) return unheardOf(m, config, m.detector.resumedAt ?? -Infinity);
  return config.nodes.filter(({ id }) => m.suspects.has(id)).map(({ id }) => id);
}

/** Why this node is not in touch with a quorum, in words; empty if it is. */
export function lackOf(m: Control): string {
  if (m.config === null || isQuorate(m)) return '';
  const missing = missedBy(m, m.config);
  const heard = m.config.nodes.filter(({ id }) => !m.suspects.has(id));
  if (hasJustResumed(m, m.config)) {
    const who = missing.length === 0 ? 'it looks whether they have' : `${missing.join(', ')} not heard since`;
    return `this process stood still, and others may have gone on without it: ${who}`;
  }
  if (missing.length === 0)
    return !lagsBehind(m) && m.suspicion.reports.size > 0
      ? `these nodes do not hear this one: ${[...m.suspicion.reports.keys()].join(', ')}`
      : 'others are in a later state, which is being fetched';
  if (areTooLight(m.config, heard)) return `no node with a weight can be heard: ${missing.join(', ')} missing`;
  const voters = votersOf(m.config);
  return `no quorum of the ${voters > 0 ? `${voters} voters` : `${m.config.nodes.length} nodes`} can be heard: ${missing.join(', ')} missing`;
}

/**
 * True if broken links keep a node from a majority of the stated voters. The domain may be too small to exclude it (Q1),
 * so the next in age has to propose, and to let other voters in (E7).
 */
export function isStranded(m: Control, config: Config, { id }: NodeInfo): boolean {
  if (votersOf(config) === 0 || m.suspects.size + m.suspicion.reports.size === 0) return false;
  const misses = (one: NodeId, other: NodeId): boolean =>
    one === m.id ? m.suspects.has(other) : !m.suspects.has(one) && m.suspicion.reports.get(one)?.has(other) === true;
  return !isQuorum(config, (other) => !misses(id, other) && !misses(other, id));
}

/** The node that ought to propose: the oldest that this node does not suspect, and if possible no stranded one. */
export function believedProposer(m: Control, config: Config): NodeInfo {
  const isHeard = (node: NodeInfo): boolean => !m.suspects.has(node.id);
  return must(
    config.nodes.find((node) => isHeard(node) && !isStranded(m, config, node)) ?? config.nodes.find(isHeard),
    'a node that does not suspect itself',
  );
}

/** Suspects the nodes that have been silent for too long. */
export function judge(m: Control, now: Millis): void {
  if (!isMember(m)) return;
  reviewExemptions(m, m.config, now);
  for (const node of m.config.nodes) {
    if (node.id === m.id || m.suspects.has(node.id)) continue;
    const peer = signalsOf(m, node);
    if (peer.exemptUntil === Infinity && peer.goneAt === null) continue;
    const due = Math.max(suspectAt(m.detector, peer), suspectedFrom(m, m.config, node, peer));
    if (due > now) wake(m, due);
    else suspect(m, node, peer, now);
  }
  sayWhetherQuorate(m, m.config, now);
  if (m.suspicion.quorate) m.detector.resumedAt = null;
}

function suspect(m: Control, node: NodeInfo, peer: Peer, now: Millis): void {
  const why = reasonToSuspect(m, peer, now);
  m.suspects.add(node.id);
  m.beats.news = true;
  m.outputs.push({ kind: 'suspect', who: node.id, why, address: node.address, hasCrashed: peer.goneAt !== null });
}

function reasonToSuspect(m: Control, peer: Peer, now: Millis): string {
  const isMute = now >= muteFrom(m.detector, peer) && unheardSince(peer) < silentSince(peer);
  const silence = isMute
    ? `none of its multicasts has come for ${Math.round(now - unheardSince(peer))} ms`
    : `silent for ${Math.round(now - silentSince(peer))} ms`;
  if (peer.goneAt !== null && peer.claimedAt === null) return 'crashed: nobody listens at its address any more';
  if (peer.goneAt !== null) return 'crashed: its stream broke, and a newer incarnation has its address';
  return peer.claimedAt === null ? silence : `${silence}, and its address is claimed by a newer incarnation`;
}

/** This node has heard a suspect again. */
export function unsuspect(m: Control, incarnation: Incarnation, now: Millis): void {
  if (m.suspects.size === 0 || m.config === null) return;
  const node = nodeByIncarnation(m.config, incarnation);
  if (node === undefined || !m.suspects.delete(node.id)) return;
  // a quorum may have spared it for long (J8), and the others are about to hear it too: their old reports show no broken link
  if (m.suspicion.quorate) for (const report of m.suspicion.reports.values()) report.delete(node.id);
  m.beats.news = true;
  m.outputs.push({ kind: 'unsuspect', who: node.id });
  sayWhetherQuorate(m, m.config, now);
}

/** True if this node leaves, and all that it misses have ended. That is usual when a whole domain stops (Q4). */
export function stopsWithOthers(m: Control): boolean {
  return m.pendingChanges.isLeaving && [...m.suspects].every((id) => isSurelyGone(m, id));
}

/** Checks again whether this node is in touch with a quorum, and tells of a change. */
export function sayWhetherQuorate(m: Control, config: Config, now: Millis): void {
  const quorate = isQuorate(m);
  if (quorate === m.suspicion.quorate) return;
  m.suspicion.quorate = quorate;
  if (quorate) m.suspicion.quorateSince = now;
  m.outputs.push({ kind: 'quorate' });
  if (!quorate) {
    const line = 'not in touch with a quorum: waiting. Start the missing nodes, or repair the network';
    return log(m, stopsWithOthers(m) ? 'info' : 'warn', line, { number: config.number, why: lackOf(m) });
  }
  // this node may be about to hear the others as well: it excludes no node for coming back last
  // but the domain may have decided an earlier proposal: the sooner this node settles that, the less it surprises the
  // nodes that come back
  resetBackoff(m, Math.max(m.backoff.quietUntil, now + 2 * m.options.heartbeat), now);
  wake(m, now);
  log(m, 'info', 'in touch with a quorum again', { number: config.number });
}

/** Takes in a node's report of its suspects. True if the report names a node that the last one did not. */
export function takeReport(m: Control, reporter: NodeInfo, suspected: readonly Incarnation[], now: Millis): boolean {
  const before = m.suspicion.reports.get(reporter.id);
  if (m.config === null || suspected.length === 0) {
    m.suspicion.reports.delete(reporter.id);
    return false;
  }
  if (suspected.includes(m.options.incarnation)) {
    noteDoubt(m.detector, now);
    noteWanted(m, now);
  }
  const report = new Map<NodeId, Millis>();
  const news: NodeInfo[] = [];
  for (const incarnation of suspected) {
    const node = nodeByIncarnation(m.config, incarnation);
    if (node === undefined || node.id === reporter.id || isPremature(m, reporter, node, now)) continue;
    report.set(node.id, before?.get(node.id) ?? now);
    if (report.get(node.id) === now) news.push(node);
  }
  m.suspicion.reports.set(reporter.id, report);
  nameBrokenLinks(m, m.config, reporter, now);
  signalsOf(m, reporter).reportedAt = now;
  for (const node of news) if (node.id !== m.id && !m.suspects.has(node.id)) lookAt(m, m.config, node, now);
  return news.length > 0;
}

/** At the proposer: logs once that a node has reported, for half a timeout, others whom this one still hears. */
function nameBrokenLinks(m: Control, config: Config, reporter: NodeInfo, now: Millis): void {
  // a departing node is not in its configuration, and may suspect all that are
  if (!isMember(m) || believedProposer(m, config).id !== m.id) return;
  const { reportedAt } = signalsOf(m, reporter);
  const { timeout } = m.options;
  const unheard = config.nodes.filter((node) => {
    const since = m.suspicion.reports.get(reporter.id)?.get(node.id) ?? Infinity;
    if (now < since + timeout / 2 || reportedAt >= since + timeout / 2) return false;
    return node.id === m.id || (!m.suspects.has(node.id) && signalsOf(m, node).heardAt > since);
  });
  if (unheard.length === 0) return;
  const names = unheard.map(({ id }) => id).join(', ');
  log(m, 'warn', `a link is broken: ${reporter.id} does not hear ${names}. Repair the network between them`, {
    address: reporter.address,
  });
}

/** True if a suspicion that this node does not share may only mean that two far nodes are still connecting (E12). */
function isPremature(m: Control, reporter: NodeInfo, suspected: NodeInfo, now: Millis): boolean {
  if (suspected.id === m.id || m.suspects.has(suspected.id)) return false;
  return [reporter, suspected].some((node) => now < connectedBy(m.detector, signalsOf(m, node)));
}

/** True if there is more evidence than silence that a node has crashed. */
export function isSurelyGone(m: Control, id: NodeId): boolean {
  return m.deaths.confirmed.has(id) || (m.peers.get(incarnationOf(id))?.goneAt ?? null) !== null;
}

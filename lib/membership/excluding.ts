/**
 * Exclusion: who proposes, and whom it excludes. A suspicion is one node's opinion; an exclusion is agreed (E7).
 *
 * The proposer proposes to exclude a node in three cases:
 *
 * - The proposer suspects the node itself.
 * - Most nodes that the proposer hears suspect the node.
 * - One node has reported another for a timeout, while the proposer hears both: their link is broken. Then one of the
 *   two goes. Otherwise their groups would never agree again.
 *
 * A living node goes only if the domain can spare it. Any other exclusion could not be proposed, and the proposer would
 * insist on it for good. So the nodes that do not hear a needed node go instead.
 *
 * A proposer that no quorum hears excludes only its own suspects.
 * A proposer that seems to have stopped hearing the others excludes only nodes that have surely crashed (E10).
 */
import type { Millis, NodeId } from '../ids.js';
import { signalsOf, type Control } from './control.js';
import { silentSince, unheardSince } from './detector.js';
import { isStranded, isSurelyGone } from './suspicion.js';
import { canGoOn, isQuorum, keepsQuorum, votersOf } from './quorum.js';
import { exclusionOf, ageRank, nodeOf, type Config, type Exclusion, type NodeInfo } from './configuration.js';

/**
 * True if this node may propose: it suspects every older node, and so do most of the nodes that it hears. If they do
 * not, the fault may lie between this node and the older one alone. Then the older node gets the time to notice the
 * fault and to exclude this one. A death that the system has confirmed needs no other witness.
 */
export function mayPropose(m: Control, config: Config, now: Millis): boolean {
  const isFit = (node: NodeInfo) =>
    !m.suspects.has(node.id) && !isDeaf(m, config, node) && !isStranded(m, config, node);
  if (config.nodes.find((node) => node.id === m.id || isFit(node))?.id !== m.id) return false;
  return config.nodes.slice(0, ageRank(config, m.id)).every((older) => {
    if (m.deaths.confirmed.has(older.id) || isDeaf(m, config, older) || isStranded(m, config, older)) return true;
    const heard = heardBy(m, config, older.id);
    if (2 * (reportersOf(m, heard, older.id) + 1) > heard.length) return true;
    return now - silentSince(signalsOf(m, older)) >= 6 * m.options.timeout;
  });
}

/**
 * True if a node has reported for a timeout that it misses too many nodes for a quorum. Such a node lives and can be
 * heard, but it cannot decide anything. If it were the proposer, all nodes would wait for it.
 *
 * This node does not suspect it for being deaf. If nodes reported such suspicions in turn, they could come to take each
 * other for deaf.
 */
function isDeaf(m: Control, config: Config, node: NodeInfo): boolean {
  const report = m.suspicion.reports.get(node.id);
  if (report === undefined || node.id === m.id) return false;
  const { reportedAt, number } = signalsOf(m, node);
  const long = reportedAt - m.options.timeout;
  // a recovery round may have let in nodes of which a deaf voter has never learned, so it cannot report them
  const isStuck = votersOf(config) > 0 && number < config.number && m.learner.movedAt <= long;
  if (!isStuck && 2 * report.size < config.nodes.length) return false;
  const isUnknown = (id: NodeId) => isStuck && (nodeOf(config, id)?.joined ?? 0) > number;
  return !isQuorum(config, (other) => (report.get(other) ?? Infinity) > long && !isUnknown(other));
}

/** The exclusions that the proposer ought to propose: the dead first, then living nodes that others do not hear. */
export function exclusions(m: Control, config: Config, now: Millis): readonly Exclusion[] {
  const suspects = config.nodes.filter((node) => m.suspects.has(node.id));
  const isDeafItself = !hearsMost(m, config, now);
  const dead = isDeafItself ? suspects.filter(({ id }) => isSurelyGone(m, id)) : suspects;
  const failed = dead.map(({ id }) => exclusionOf(id, 'failed', m.deaths.confirmed.has(id)));
  const accused = new Set([...m.suspicion.reports.values()].flatMap((report) => [...report.keys()]));
  if (accused.size === 0 || isDeafItself || !isHeardByMost(m, config)) return failed;
  const going = [...failed];
  for (const exclusion of remedy(m, config, failed, accused, now))
    if (keepsQuorum(config, { changes: [...going, exclusion] })) going.push(exclusion);
  return going;
}

/**
 * The living nodes that have to go until the rest hear each other. They may be too many for one change. There are none
 * if a link between two needed nodes would stay broken: a view change could not end then.
 */
function remedy(
  m: Control,
  config: Config,
  failed: readonly Exclusion[],
  accused: ReadonlySet<NodeId>,
  now: Millis,
): readonly Exclusion[] {
  const going: Exclusion[] = [];
  let left = config.nodes.filter(({ id }) => !failed.some(({ node }) => node === id));
  const remove = (node: NodeInfo, cause: Exclusion['cause']): void => {
    going.push(exclusionOf(node.id, cause));
    left = left.filter((other) => other !== node);
  };
  for (const node of left) {
    const isUnheard = isDeaf(m, config, node) || (accused.has(node.id) && isOutvoted(m, config, node));
    if (isUnheard && canSpare(m, config, left, node)) remove(node, causeOf(m, config, node, now));
  }
  const isAnyAccused = (): boolean => left.some(({ id }) => accused.has(id));
  while (isAnyAccused()) {
    const loser = loserOf(m, config, left, now);
    if (loser === null) break;
    remove(loser, 'excluded');
  }
  const needed = isAnyAccused() ? left.filter((node) => !canSpare(m, config, left, node)) : [];
  if (needed.some(({ id }) => reportersOf(m, needed, id) > 0)) return [];
  return going;
}

/** True if no node of some quorum reports this one. If not, the fault may lie here, and a proposal would only wait. */
function isHeardByMost(m: Control, config: Config): boolean {
  return isQuorum(config, (id) => !m.suspects.has(id) && m.suspicion.reports.get(id)?.has(m.id) !== true);
}

/** True if this node could go on with the others of these nodes: they have enough voters. */
function canSpare(m: Control, config: Config, nodes: readonly NodeInfo[], node: NodeInfo): boolean {
  const rest = nodes.filter((other) => other !== node);
  return node.id !== m.id && canGoOn(config, rest);
}

/**
 * True if this node has just heard multicasts of at least half of the nodes that it does not suspect. If not, this node
 * itself has most likely stopped hearing, and will suspect one node after the other. Then it leaves the judgement to
 * the others.
 */
function hearsMost(m: Control, config: Config, now: Millis): boolean {
  const { heartbeat, timeout } = m.options;
  const others = config.nodes.filter(({ id }) => id !== m.id && !m.suspects.has(id));
  const lately = now - Math.max(3 * heartbeat, timeout / 2);
  return 2 * others.filter((node) => unheardSince(signalsOf(m, node)) >= lately).length >= others.length;
}

/**
 * The cause to give for excluding a node that most others do not hear. `excluded`: the node lives, and this node hears
 * it. `failed`: the node has fallen silent here too or has broken its connection, and this node merely does not suspect
 * it yet.
 */
function causeOf(m: Control, config: Config, node: NodeInfo, now: Millis): 'failed' | 'excluded' {
  // the connections of a deaf voter break again and again, and J8 would wait for ever for its silence
  const isDeafVoter = votersOf(config) > 0 && isDeaf(m, config, node);
  if (!isDeafVoter && (m.peers.get(node.incarnation)?.probes ?? 0) > 0) return 'failed';
  return now - silentSince(signalsOf(m, node)) > 2 * m.options.heartbeat ? 'failed' : 'excluded';
}

/** True if most of the nodes that this node hears, itself included, report that they do not hear the given node. */
function isOutvoted(m: Control, config: Config, node: NodeInfo): boolean {
  const heard = heardBy(m, config, node.id);
  return 2 * reportersOf(m, heard, node.id) > heard.length;
}

/** The nodes that this node hears, itself included, without the given one. */
function heardBy(m: Control, config: Config, except: NodeId): readonly NodeInfo[] {
  return config.nodes.filter((node) => node.id !== except && !m.suspects.has(node.id));
}

function reportersOf(m: Control, reporters: readonly NodeInfo[], who: NodeId): number {
  return reporters.filter((node) => m.suspicion.reports.get(node.id)?.has(who)).length;
}

/**
 * The next node that has to go, since one of these has reported another for a timeout. It is the node in most
 * such pairs. By then all nodes have reported one that has failed, so the pairs that are left are broken links.
 *
 * Only time with a quorum counts. When a partition heals, some links come back a little later than others.
 */
function loserOf(m: Control, config: Config, left: readonly NodeInfo[], now: Millis): NodeInfo | null {
  const long = now - m.options.timeout;
  const { quorate, quorateSince, reports } = m.suspicion;
  if (!quorate || quorateSince > long) return null;
  const deafSince = (a: NodeInfo, b: NodeInfo): Millis => reports.get(a.id)?.get(b.id) ?? Infinity;
  const brokenSince = (a: NodeInfo, b: NodeInfo): Millis => Math.min(deafSince(a, b), deafSince(b, a));
  let loser: NodeInfo | null = null;
  let most = 0;
  for (const node of left) {
    const feuds = left.filter((other) => brokenSince(node, other) < Infinity);
    const lasting = feuds.filter((other) => brokenSince(node, other) <= long).length;
    if (lasting === 0 || !canSpare(m, config, left, node)) continue;
    // fresh reports break a tie, since those of one fault never come at the same moment
    const rank = lasting * left.length + feuds.length;
    // after that the fault is likelier at a node whose multicasts do not come here either, and else at one that is deaf
    const isMute = unheardSince(signalsOf(m, node)) < long;
    const isDeafEnd = feuds.some((other) => deafSince(node, other) < Infinity);
    const blame = 4 * rank + 2 * Number(isMute) + Number(isDeafEnd);
    // if that does not tell, the younger goes, which comes later in the list
    if (blame >= most) {
      most = blame;
      loser = node;
    }
  }
  return loser;
}

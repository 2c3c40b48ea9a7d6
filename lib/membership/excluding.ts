/**
 * Exclusion: who proposes, and whom it excludes. A suspicion is one node's opinion; an exclusion is agreed (E7).
 *
 * The proposer proposes to exclude a node in three cases:
 *
 * - The proposer suspects the node itself.
 * - Most nodes that the proposer hears suspect the node, and the domain can spare it.
 * - One node has reported another for a timeout, while the proposer hears both: their link is broken. Then one of the
 *   two goes. Otherwise their groups would never agree again.
 *
 * A proposer that seems to have stopped hearing the others excludes only nodes that have surely crashed (E10).
 */
import type { Millis, NodeId } from '../ids.js';
import { signalsOf, type Control } from './control.js';
import { silentSince, unheardSince } from './detector.js';
import { isStranded, isSurelyGone } from './suspicion.js';
import { isQuorum, keepsWeight, votersOf } from './quorum.js';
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
  if (accused.size === 0 || isDeafItself) return failed;
  const living = config.nodes.filter((node) => !dead.includes(node));
  let rest = living;
  for (const node of living.filter(({ id }) => id !== m.id)) {
    const isReported = accused.has(node.id) && isOutvoted(m, config, node);
    if (isDeaf(m, config, node) || (isReported && canSpare(config, rest, node)))
      rest = rest.filter((other) => other !== node);
  }
  const outvoted = living.filter((node) => !rest.includes(node));
  const unlucky = rest.some(({ id }) => accused.has(id)) ? losers(m, config, rest, now) : [];
  return [
    ...failed,
    ...outvoted.map((node) => exclusionOf(node.id, causeOf(m, config, node, now))),
    ...unlucky.map(({ id }) => exclusionOf(id, 'excluded')),
  ];
}

/**
 * True if the other nodes keep the quorum and the weight without this one. If not, its exclusion could not be proposed.
 * To blame it for a broken link would then stop the domain for good.
 */
function canSpare(config: Config, nodes: readonly NodeInfo[], node: NodeInfo): boolean {
  const stay = nodes.filter((other) => other !== node);
  return isQuorum(config, (id) => stay.some((other) => other.id === id)) && keepsWeight(config, stay);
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
 * The nodes that have to go, until none of the given nodes has reported another for a timeout. The node in most such
 * pairs goes first. By then all nodes have reported one that has failed, so the pairs that are left are broken links.
 * A node that the domain cannot spare goes last.
 */
function losers(m: Control, config: Config, nodes: readonly NodeInfo[], now: Millis): readonly NodeInfo[] {
  const long = now - m.options.timeout;
  const deaf = (a: NodeInfo, b: NodeInfo) => (m.suspicion.reports.get(a.id)?.get(b.id) ?? Infinity) <= long;
  const lost: NodeInfo[] = [];
  for (;;) {
    const left = nodes.filter((node) => !lost.includes(node));
    const feudsOf = (node: NodeInfo) => left.filter((other) => deaf(node, other) || deaf(other, node)).length;
    const feuding = left.filter((node) => node.id !== m.id && feudsOf(node) > 0);
    const spare = feuding.filter((node) => canSpare(config, left, node));
    let loser: NodeInfo | null = null;
    let most = 0;
    for (const node of spare.length > 0 ? spare : feuding) {
      // at a tie the fault is likelier at a node whose multicasts do not come here either, and else at one that is deaf
      const isMute = unheardSince(signalsOf(m, node)) < long;
      const blame = 4 * feudsOf(node) + 2 * Number(isMute) + Number(left.some((other) => deaf(node, other)));
      // if that does not tell, the younger goes, which comes later in the list
      if (blame >= most) {
        most = blame;
        loser = node;
      }
    }
    if (loser === null) return lost;
    lost.push(loser);
  }
}

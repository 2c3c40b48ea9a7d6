/**
 * Judging: which nodes this node suspects, and which nodes it wants to exclude from the domain.
 *
 * Suspicion is the opinion of one node, which tells the others in its heartbeats. Exclusion is a decision of the
 * domain. The proposer proposes to exclude a node in three cases:
 *
 * - The proposer suspects the node itself.
 * - Most nodes that the proposer hears suspect the node.
 * - One node has reported another for a timeout, while the proposer hears both: their link is broken. Then one of
 *   the two goes. Otherwise their groups would never agree again.
 *
 * A proposer that seems to have stopped hearing the others excludes only nodes that have surely crashed.
 */
import { must } from '../assert.js';
import { incarnationOf, type Incarnation, type Millis, type NodeId } from '../ids.js';
import { heartbeatsToComeRound } from '../limits.js';
import { log, wake, type Membership, type Outputs } from './control.js';
import { mournedFrom, noteDoubt } from './deaths.js';
import { connectedBy, muteFrom, silentSince, suspectAt, unheardSince } from './detector.js';
import { noteWanted, reviewExcuses } from './excuses.js';
import type { Peer } from './others.js';
import { areTooLight, canDoWithout, isQuorum, votersOf, weightOf } from './quorum.js';
import { ageRank, nodeByIncarnation, nodeOf, type DomainState, type Exclusion, type NodeInfo } from './state.js';
import { lookAt } from './tether.js';

/** True if this node suspects the given one. */
export function isSuspected(m: Membership, id: NodeId): boolean {
  return m.suspects.has(id);
}

/**
 * True if the nodes that this node does not suspect form a quorum of its state. Without a quorum the domain can decide
 * nothing.
 *
 * In two cases a node has to wait although it hears a quorum:
 *
 * - The node is in touch again and sees that others are in a later state. It first has to learn whether it is in that
 *   state.
 * - The node stood still for so long that the others may have gone on without it. It first has to hear a quorum again.
 */
export function isQuorate(m: Membership): boolean {
  if (m.phase.kind !== 'member' || m.state === null || (!m.quorate && m.behindSince !== null)) return false;
  if (isDazed(m, m.state) || isLeftBehind(m, m.state)) return false;
  if (m.reports.size > 0 && votersOf(m.state) > 0) return isHeardByQuorum(m, m.state);
  if (m.suspects.size === 0) return true;
  const unsuspected = m.state.nodes.filter(({ id }) => !m.suspects.has(id));
  return !areTooLight(m.state, unsuspected) && canDoWithout(m, m.state, m.suspects);
}

/** True if a voter has asked for a later state for a timeout in vain. Nobody hears it, and it may be excluded there. */
function isLeftBehind({ behindSince, detector, options }: Membership, state: DomainState): boolean {
  return behindSince !== null && votersOf(state) > 0 && behindSince + options.timeout <= detector.awakeAt;
}

/**
 * True if a quorum hears this node and is heard by it. A domain with a stated number of voters may be unable to exclude
 * a node that has stopped hearing, and then needs a roll call (Q2).
 */
function isHeardByQuorum(m: Membership, state: DomainState): boolean {
  const isDeafToMe = (node: NodeInfo) =>
    (m.reports.get(node.id)?.get(m.id) ?? Infinity) + m.options.timeout <=
    (m.peers.get(node.incarnation)?.reportedAt ?? 0);
  // a newcomer that never gets its welcome reports nobody
  const isUnaware = (node: NodeInfo) =>
    node.id !== m.id && signalsOf(m, node).tag === 0 && m.movedAt + m.options.timeout <= signalsOf(m, node).heardAt;
  const inTouch = state.nodes.filter((node) => !m.suspects.has(node.id) && !isDeafToMe(node) && !isUnaware(node));
  return !areTooLight(state, inTouch) && isQuorum(state, (id) => inTouch.some((node) => node.id === id));
}

/**
 * True if this process stood still for longer than the timeout, and has not heard a quorum since or has only just
 * resumed. The others may be deciding a decree without this node. Whatever it sent before that decree arrives would be
 * lost.
 */
function isDazed(m: Membership, state: DomainState): boolean {
  const { resumedAt, awakeAt } = m.detector;
  if (resumedAt === null) return false;
  const canGoOnWithout = !isQuorum(state, (id) => id === m.id);
  if (canGoOnWithout && awakeAt < resumedAt + heartbeatsToComeRound * m.options.heartbeat) return true;
  return !canDoWithout(m, state, new Set(unheardOf(m, state, resumedAt)));
}

/** The nodes that this node has not heard since its process resumed. */
function unheardOf(m: Membership, state: DomainState, since: Millis): readonly NodeId[] {
  return state.nodes.filter((node) => node.id !== m.id && signalsOf(m, node).heardAt <= since).map(({ id }) => id);
}

/** This process has stood still: checks whether this node may go on. */
export function doubtOneself(m: Membership, now: Millis, out: Outputs): void {
  if (m.state !== null && m.phase.kind === 'member') sayWhetherQuorate(m, m.state, now, out);
}

/** The nodes that this one misses: it cannot hear them or, if its process stood still, has not heard them since. */
export function missedBy(m: Membership, state: DomainState): readonly NodeId[] {
  if (isDazed(m, state)) return unheardOf(m, state, m.detector.resumedAt ?? -Infinity);
  return state.nodes.filter(({ id }) => m.suspects.has(id)).map(({ id }) => id);
}

/** Why this node is not in touch with a quorum, in words; empty if it is. */
export function lackOf(m: Membership): string {
  if (m.state === null || isQuorate(m)) return '';
  const missing = missedBy(m, m.state);
  const heard = m.state.nodes.filter(({ id }) => !m.suspects.has(id));
  if (isDazed(m, m.state)) {
    const who = missing.length === 0 ? 'it looks whether they have' : `${missing.join(', ')} not heard since`;
    return `this process stood still, and others may have gone on without it: ${who}`;
  }
  if (missing.length === 0)
    return m.behindSince === null && m.reports.size > 0
      ? `these nodes do not hear this one: ${[...m.reports.keys()].join(', ')}`
      : 'others are in a later state, which is being fetched';
  if (areTooLight(m.state, heard)) {
    const { minimumWeight } = m.state.rules;
    return `nodes that can be heard weigh ${weightOf(heard)}, not more than ${minimumWeight}: ${missing.join(', ')} missing`;
  }
  const voters = votersOf(m.state);
  return `no quorum of the ${voters > 0 ? `${voters} voters` : `${m.state.nodes.length} nodes`} can be heard: ${missing.join(', ')} missing`;
}

/** The node that ought to propose: the oldest that this node does not suspect. */
export function believedProposer(m: Membership, state: DomainState): NodeInfo {
  return must(
    state.nodes.find((node) => !m.suspects.has(node.id)),
    'a node that does not suspect itself',
  );
}

/** Suspects the nodes that have been silent for too long. */
export function judge(m: Membership, now: Millis, out: Outputs): void {
  if (m.state === null || m.phase.kind !== 'member') return;
  reviewExcuses(m, m.state, now);
  for (const node of m.state.nodes) {
    if (node.id === m.id || m.suspects.has(node.id)) continue;
    const peer = signalsOf(m, node);
    if (peer.excusedUntil === Infinity && peer.goneAt === null) continue;
    const due = Math.max(suspectAt(m.detector, peer), mournedFrom(m, m.state, node, peer));
    if (due > now) wake(m, due);
    else suspect(m, node, reasonToSuspect(m, peer, now), out);
  }
  sayWhetherQuorate(m, m.state, now, out);
  if (m.quorate) m.detector.resumedAt = null;
}

/**
 * True if a node has reported for a timeout that it misses too many nodes for a quorum. Such a node lives and can be
 * heard, but it cannot decide anything. If it were the proposer, all nodes would wait for it.
 *
 * This node does not suspect it for being deaf. If nodes reported such suspicions in turn, they could come to take each
 * other for deaf.
 */
function isDeaf(m: Membership, state: DomainState, node: NodeInfo): boolean {
  const report = m.reports.get(node.id);
  if (report === undefined || node.id === m.id) return false;
  const { reportedAt, number } = signalsOf(m, node);
  const long = reportedAt - m.options.timeout;
  // a roll call may have let in nodes of which a deaf voter has never learned, so it cannot report them
  const isStuck = votersOf(state) > 0 && number < state.number && m.movedAt <= long;
  if (!isStuck && 2 * report.size < state.nodes.length) return false;
  const isUnknown = (id: NodeId) => isStuck && (nodeOf(state, id)?.joined ?? 0) > number;
  return !isQuorum(state, (other) => (report.get(other) ?? Infinity) > long && !isUnknown(other));
}

function suspect(m: Membership, node: NodeInfo, why: string, out: Outputs): void {
  m.suspects.add(node.id);
  m.news = true;
  out.push({ kind: 'suspect', who: node.id, why, address: node.address });
}

function reasonToSuspect(m: Membership, peer: Peer, now: Millis): string {
  const isMute = now >= muteFrom(m.detector, peer) && unheardSince(peer) < silentSince(peer);
  const silence = isMute
    ? `none of its multicasts has come for ${Math.round(now - unheardSince(peer))} ms`
    : `silent for ${Math.round(now - silentSince(peer))} ms`;
  if (peer.goneAt !== null && peer.claimedAt === null) return 'crashed: nobody listens at its address any more';
  if (peer.goneAt !== null) return 'crashed: its stream broke, and a newer incarnation has its address';
  return peer.claimedAt === null ? silence : `${silence}, and its address is claimed by a newer incarnation`;
}

/** This node has heard a suspect again. */
export function unsuspect(m: Membership, incarnation: Incarnation, now: Millis, out: Outputs): void {
  if (m.suspects.size === 0 || m.state === null) return;
  const node = nodeByIncarnation(m.state, incarnation);
  if (node === undefined || !m.suspects.delete(node.id)) return;
  m.news = true;
  out.push({ kind: 'unsuspect', who: node.id });
  sayWhetherQuorate(m, m.state, now, out);
}

function sayWhetherQuorate(m: Membership, state: DomainState, now: Millis, out: Outputs): void {
  const quorate = isQuorate(m);
  if (quorate === m.quorate) return;
  m.quorate = quorate;
  out.push({ kind: 'quorate' });
  // this node may be about to hear the others as well: it excludes no node for coming back last
  if (quorate) {
    m.quietUntil = Math.max(m.quietUntil, now + 2 * m.options.heartbeat);
    // but the domain may have decided an earlier proposal: the sooner this node settles that, the less it surprises the
    // nodes that come back
    m.attempts = 0;
    m.retryAt = now;
    wake(m, now);
  }
  if (quorate) log(out, 'warn', 'in touch with a quorum again', { number: state.number });
  else log(out, 'warn', 'not in touch with a quorum: waiting', { number: state.number, why: lackOf(m) });
}

/** Takes in a node's report of its suspects. True if the report names a node that the last one did not. */
export function takeReport(
  m: Membership,
  reporter: NodeInfo,
  suspected: readonly Incarnation[],
  now: Millis,
  out: Outputs,
): boolean {
  const before = m.reports.get(reporter.id);
  if (m.state === null || suspected.length === 0) {
    m.reports.delete(reporter.id);
    return false;
  }
  if (suspected.includes(m.options.incarnation)) {
    noteDoubt(m, now);
    noteWanted(m, now);
  }
  const report = new Map<NodeId, Millis>();
  const news: NodeInfo[] = [];
  for (const incarnation of suspected) {
    const node = nodeByIncarnation(m.state, incarnation);
    if (node === undefined || node.id === reporter.id || isPremature(m, reporter, node, now)) continue;
    report.set(node.id, before?.get(node.id) ?? now);
    if (report.get(node.id) === now) news.push(node);
  }
  m.reports.set(reporter.id, report);
  nameBrokenLinks(m, m.state, reporter, now, out);
  signalsOf(m, reporter).reportedAt = now;
  for (const node of news) if (node.id !== m.id && !m.suspects.has(node.id)) lookAt(m, m.state, node, now);
  return news.length > 0;
}

/** At the proposer: logs, once, that a node has reported others for half a timeout whom this one has heard meanwhile. */
function nameBrokenLinks(m: Membership, state: DomainState, reporter: NodeInfo, now: Millis, out: Outputs): void {
  if (believedProposer(m, state).id !== m.id) return;
  const { reportedAt } = signalsOf(m, reporter);
  const { timeout } = m.options;
  const unheard = state.nodes.filter((node) => {
    const since = m.reports.get(reporter.id)?.get(node.id) ?? Infinity;
    if (now < since + timeout / 2 || reportedAt >= since + timeout / 2) return false;
    return node.id === m.id || (!m.suspects.has(node.id) && signalsOf(m, node).heardAt > since);
  });
  if (unheard.length === 0) return;
  const names = unheard.map(({ id }) => id).join(', ');
  log(out, 'warn', `a link is broken: ${reporter.id} does not hear ${names}`, { address: reporter.address });
}

/** True if a suspicion that this node does not share may only mean that two far nodes are still connecting (E12). */
function isPremature(m: Membership, reporter: NodeInfo, suspected: NodeInfo, now: Millis): boolean {
  if (suspected.id === m.id || m.suspects.has(suspected.id)) return false;
  return [reporter, suspected].some((node) => now < connectedBy(m.detector, signalsOf(m, node)));
}

/**
 * True if this node may propose: it suspects every older node, and so do most of the nodes that it hears. If they do
 * not, the fault may lie between this node and the older one alone. Then the older node gets the time to notice the
 * fault and to exclude this one. A death that the system has confirmed needs no other witness.
 */
export function mayPropose(m: Membership, state: DomainState, now: Millis): boolean {
  if (state.nodes.find((node) => node.id === m.id || isFit(m, state, node))?.id !== m.id) return false;
  return state.nodes.slice(0, ageRank(state, m.id)).every((older) => {
    if (m.confirmed.has(older.id) || isDeaf(m, state, older)) return true;
    const heard = heardBy(m, state, older.id);
    if (2 * (reportersOf(m, heard, older.id) + 1) > heard.length) return true;
    return now - silentSince(signalsOf(m, older)) >= 6 * m.options.timeout;
  });
}

function isFit(m: Membership, state: DomainState, node: NodeInfo): boolean {
  return !m.suspects.has(node.id) && !isDeaf(m, state, node);
}

/** True if there is more evidence than silence that a node has crashed. */
export function isSurelyGone(m: Membership, id: NodeId): boolean {
  return m.confirmed.has(id) || (m.peers.get(incarnationOf(id))?.goneAt ?? null) !== null;
}

/** The exclusions that the proposer ought to propose: the dead first, then living nodes that others do not hear. */
export function exclusions(m: Membership, state: DomainState, now: Millis): readonly Exclusion[] {
  const suspects = state.nodes.filter((node) => m.suspects.has(node.id));
  const isDeafItself = !hearsMost(m, state, now);
  const dead = isDeafItself ? suspects.filter(({ id }) => isSurelyGone(m, id)) : suspects;
  const accused = new Set<NodeId>();
  for (const report of m.reports.values()) for (const id of report.keys()) accused.add(id);
  if (accused.size === 0 || isDeafItself)
    return dead.map(({ id }) => ({ kind: 'exclude', node: id, cause: 'failed', dead: m.confirmed.has(id) }));
  const outvoted = state.nodes.filter(
    (node) =>
      node.id !== m.id &&
      !dead.includes(node) &&
      (isDeaf(m, state, node) || (accused.has(node.id) && isOutvoted(m, state, node))),
  );
  const rest = state.nodes.filter((node) => !dead.includes(node) && !outvoted.includes(node));
  const unlucky = rest.some(({ id }) => accused.has(id)) ? losers(m, rest, now) : [];
  return [
    ...dead.map(({ id }) => ({ kind: 'exclude', node: id, cause: 'failed', dead: m.confirmed.has(id) }) as const),
    ...outvoted.map((node) => {
      return { kind: 'exclude', node: node.id, cause: causeOf(m, node, now), dead: false } as const;
    }),
    ...unlucky.map(({ id }) => ({ kind: 'exclude', node: id, cause: 'excluded', dead: false }) as const),
  ];
}

/**
 * True if this node has just heard multicasts of at least half of the nodes that it does not suspect. If not, this node
 * itself has most likely stopped hearing, and will suspect one node after the other. Then it leaves the judgement to
 * the others.
 */
function hearsMost(m: Membership, state: DomainState, now: Millis): boolean {
  const { heartbeat, timeout } = m.options;
  const others = state.nodes.filter(({ id }) => id !== m.id && !m.suspects.has(id));
  const lately = now - Math.max(3 * heartbeat, timeout / 2);
  return 2 * others.filter((node) => unheardSince(signalsOf(m, node)) >= lately).length >= others.length;
}

/**
 * The cause to give for excluding a node that most others do not hear. `excluded`: the node lives, and this node hears
 * it. `failed`: the node has fallen silent here too or has broken its connection, and this node merely does not suspect
 * it yet.
 */
function causeOf(m: Membership, node: NodeInfo, now: Millis): 'failed' | 'excluded' {
  if ((m.peers.get(node.incarnation)?.probes ?? 0) > 0) return 'failed';
  return now - silentSince(signalsOf(m, node)) > 2 * m.options.heartbeat ? 'failed' : 'excluded';
}

/** True if most of the nodes that this node hears, itself included, report that they do not hear the given node. */
function isOutvoted(m: Membership, state: DomainState, node: NodeInfo): boolean {
  const heard = heardBy(m, state, node.id);
  return 2 * reportersOf(m, heard, node.id) > heard.length;
}

/** The nodes that this node hears, itself included, without the given one. */
function heardBy(m: Membership, state: DomainState, except: NodeId): readonly NodeInfo[] {
  return state.nodes.filter((node) => node.id !== except && !m.suspects.has(node.id));
}

function reportersOf(m: Membership, reporters: readonly NodeInfo[], who: NodeId): number {
  return reporters.filter((node) => m.reports.get(node.id)?.has(who)).length;
}

/**
 * The nodes that have to go, until none of the given nodes has reported another for a timeout. The node in most such
 * pairs goes first. By then all nodes have reported one that has failed, so the pairs that are left are broken links.
 */
function losers(m: Membership, nodes: readonly NodeInfo[], now: Millis): readonly NodeInfo[] {
  const long = now - m.options.timeout;
  const deaf = (a: NodeInfo, b: NodeInfo) => (m.reports.get(a.id)?.get(b.id) ?? Infinity) <= long;
  const lost: NodeInfo[] = [];
  for (;;) {
    const left = nodes.filter((node) => !lost.includes(node));
    let loser: NodeInfo | null = null;
    let most = 0;
    for (const node of left) {
      if (node.id === m.id) continue;
      const feuds = left.filter((other) => deaf(node, other) || deaf(other, node)).length;
      // at a tie the fault is likelier at a node whose multicasts do not come here either, and else at one that is deaf
      const isMute = unheardSince(signalsOf(m, node)) < long;
      const blame = 4 * feuds + 2 * Number(isMute) + Number(left.some((other) => deaf(node, other)));
      // if that does not tell, the younger goes, which comes later in the list
      if (feuds > 0 && blame >= most) {
        most = blame;
        loser = node;
      }
    }
    if (loser === null) return lost;
    lost.push(loser);
  }
}

function signalsOf(m: Membership, node: NodeInfo): Peer {
  return must(m.peers.get(node.incarnation), 'everybody in the state is watched');
}

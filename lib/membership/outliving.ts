/**
 * The sole survivor: on one machine, a node goes on after deaths that do not count for its quorum.
 *
 * A death does not count at a node that was stalled, since the dead may have gone on without it (`deaths.ts`). Such a
 * node must decide nothing more in its lineage. But it has the last copy of its states (`last-copy.ts`). So it forces a new
 * lineage, as an operator could (`forcing.ts`), once no other process can go on with the old one:
 *
 * - All nodes that it misses are confirmed dead, and none has a disk from which it could come back with more.
 * - The dead may have admitted others. If those ran, this node would have heard them within a timeout. If they were
 *   stalled, the machine would show their unread packets.
 * - Where the machine shows nothing, no packet may have come from such a node. Otherwise this node only restarts as a new
 *   incarnation, as after any exclusion.
 *
 * So a write that the dead confirmed without this node is lost, but only with every process that held it.
 */
import type { Millis } from '../ids.js';
import type { Membership } from './control.js';
import { isExplained, lookSoon } from './deaths.js';
import { domainTag } from './domain-ids.js';
import { force } from './forcing.js';
import { believedProposer } from './judging.js';
import type { Peer } from './others.js';
import { log, type Outputs } from './outputs.js';
import { end } from './phase.js';
import { confirmsDeaths, isHeavy, isQuorum } from './quorum.js';
import { hasFolder, nodeByIncarnation, type Decree, type DomainState, type NodeInfo } from './state.js';

/** Founds the domain anew if this node lacks a quorum, and nobody else can go on. */
export function outlive(m: Membership, now: Millis, out: Outputs): void {
  const { state, detector, deaths, options } = m;
  if (m.suspicion.quorate || m.phase.kind !== 'member' || state === null || !confirmsDeaths(state)) return;
  if (m.suspects.size === 0 || m.learner.behindSince !== null || m.leavingSince !== null || m.phase.forcing !== null)
    return;
  const missing = state.nodes.filter(({ id }) => m.suspects.has(id));
  const diedAt = Math.max(...missing.map((node) => deathOf(m, node) ?? Infinity));
  if (diedAt === Infinity || believedProposer(m, state).id !== m.id) return;
  if (!mayInherit(m, missing) && !mayOutlive(m, state, missing)) return;
  lookSoon(m, now, out);
  const waitedUntil = Math.max(diedAt, detector.awakeSince) + options.timeout;
  if (deaths.lastLook === null || deaths.lastLook.at < waitedUntil || mayOthersLive(m, state, now)) return;
  const why = `${missing.map(({ id }) => id).join(', ')} died around a time when this process stood still`;
  if (mayInherit(m, missing) || mayNewcomerHide(m, state)) {
    out.push({ kind: 'excluded', why, state });
    return end(m, { kind: 'restart', why }, out);
  }
  log(out, 'warn', `${why}: it goes on with what it has; what they did without it is lost`, { number: state.number });
  const names = state.nodes.filter((node) => !missing.includes(node)).map(({ name }) => name);
  const forced: Outputs = [];
  force(m, names, now, forced);
  // their texts speak of an operator
  for (const output of forced) if (output.kind !== 'log') out.push('why' in output ? { ...output, why } : output);
}

/** When the node's death was confirmed; undefined if it was not, or if the node's silence before was unexplained. */
function deathOf(m: Membership, { incarnation }: NodeInfo): Millis | undefined {
  const death = m.peers.get(incarnation)?.death;
  return death?.isExplained ? death.at : undefined;
}

/** True if the other nodes may found the domain anew without these dead ones, should they have to. */
function mayOutlive(m: Membership, state: DomainState, dead: readonly NodeInfo[]): boolean {
  const living = state.nodes.filter((node) => !dead.includes(node));
  // the founder's states replace those of the others
  const isWhole = living.length === 1 || m.lastCopy.lacking.size === 0;
  return isWhole && !dead.some(hasFolder) && isHeavy(state, living);
}

/** True if a new life of this node may find the folders of these dead ones in its directory, and take them over (P6). */
function mayInherit({ estate }: Membership, dead: readonly NodeInfo[]): boolean {
  return estate?.isOnDisk === true && dead.some(hasFolder);
}

/** True if a process outside this node's state may be in a domain of this name, and run or stand still. */
function mayOthersLive({ deaths, options, peers }: Membership, state: DomainState, now: Millis): boolean {
  if (deaths.lastLook?.found === 'somebody') return true;
  return [...peers].some(([incarnation, peer]) => {
    const isOutside = peer.tag !== 0 && nodeByIncarnation(state, incarnation) === undefined;
    return (isOutside || isAhead(peer, state)) && now - peer.heardAt <= options.timeout;
  });
}

function isAhead({ tag, number }: Peer, state: DomainState): boolean {
  return tag === domainTag(state.id) && number > state.number;
}

/** True if a later state has a node that this one's lacks, and the machine cannot show whether that one stands still. */
function mayNewcomerHide({ deaths, peers }: Membership, state: DomainState): boolean {
  if (deaths.lastLook?.found === 'nobody') return false;
  return [...peers].some(([incarnation, peer]) => isAhead(peer, state) && !nodeByIncarnation(state, incarnation));
}

/**
 * True if this decree excludes this node, and may have waited in its socket while its process stood still. The node
 * passes it over: a node that lives will tell it again. If none does, this node has the newest state that is left.
 */
export function isOldExclusion({ detector, id, options, state }: Membership, decree: Decree, now: Millis): boolean {
  if (!confirmsDeaths(state) || detector.resumedAt === null) return false;
  const isFresh = now > detector.resumedAt + options.heartbeat / 2;
  return !isFresh && decree.changes.some((change) => change.kind === 'exclude' && change.node === id);
}

/**
 * True if nothing but a process that stands still, or has just done so, can keep this node from going on. Such a wait
 * ends by itself when that process goes on or dies.
 */
export function isOnlyDelayed(m: Membership, now: Millis): boolean {
  const { state, options } = m;
  if (options.quorum !== 'verified-deaths') return false;
  if (state === null || m.phase.kind !== 'member') return true;
  // this process has just resumed, and its detector does not know yet
  if (now - m.detector.awakeAt > options.timeout / 2) return true;
  const missing = state.nodes.filter(({ id }) => m.suspects.has(id));
  const dead = missing.filter((node) => deathOf(m, node) !== undefined);
  const isAwaited = ({ incarnation }: NodeInfo): boolean => {
    const peer = m.peers.get(incarnation);
    // a process may outlast its node
    return peer !== undefined && isExplained(m, peer, now) && now <= (peer.goneAt ?? now) + options.timeout;
  };
  const living = state.nodes.filter((node) => !dead.includes(node));
  if (!missing.every((node) => dead.includes(node) || isAwaited(node))) return false;
  if (dead.every(({ id }) => m.deaths.confirmed.has(id))) return dead.length === 0 || isHeavy(state, living);
  return (
    isQuorum(state, (id) => living.some((node) => node.id === id)) || mayOutlive(m, state, dead) || mayInherit(m, dead)
  );
}

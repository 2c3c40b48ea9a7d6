/**
 * Verified deaths (`quorum: 'verified-deaths'`): the operating system confirms that a process is dead, and Paxos
 * decides without it.
 *
 * On one machine the system can tell for certain that a process is dead. Then a domain need not stop when most of its
 * nodes die at once. But a survivor may not simply go on: before they died, the dead may have decided something that
 * the survivor does not know. Above all, they may have decided to go on without it. So two rules hold:
 *
 * - A proposer decides a configuration change, or has prepared a ballot, once a majority has answered *and so has every
 *   node that the proposer does not suspect*. It also does once all nodes have answered except those whose deaths
 *   count.
 * - A death counts at a node that last heard the dead one in no later configuration than its own (or in the next
 *   configuration, if it has voted for that). The node must have been awake for long enough by then, *and ever since*.
 *   Then any suspicion against it is older than that, and it would have heard of anything that was decided without it.
 *
 * The rules rest on one assumption: of two running processes of the machine, each hears the other within the shortest
 * timeout of their nodes. So a suspected node has stalled, or is dead. It notices such a stall itself, since all wait
 * for it at least for its own timeout (`timing.ts`). Among many nodes, the timeout begins only when a node is no longer
 * exempt from heartbeats (`exemptions.ts`).
 *
 * The dead one may have stalled for any time before it died. It came to suspect nobody through that: a process that
 * resumes first reads its packets, and hears all who run (`detector.ts`). But a long silence may also mean that the
 * assumption is broken. So the death does not count if the machine showed meanwhile that it did not stall. If the node
 * is heard again after such a silence, the survivor treats the silence as a stall of its own.
 *
 * Then two proposers never decide differently about one configuration change. Say p decided in a lower ballot, with the
 * answers of the nodes A, and q in a higher one, with the answers of the nodes B. If A and B share a node, q learns the
 * value of the lower ballot and proposes it again. They always share one:
 *
 * - If A and B are both majorities, they do.
 * - If both decided because all who did not answer were dead, neither p nor q was dead to the other. So both are in A
 *   and in B.
 * - If A is a majority without q, and q decided because all who did not answer were dead, then p suspected q when p
 *   decided. Let t be the last time at which q heard p in that configuration: p decided after t. But p's death counts
 *   at q. So q was awake for so long before t that p had heard q and given up any suspicion. From then until p's death
 *   q was awake, so p came to no new one. That is a contradiction.
 * - The same holds with p and q exchanged.
 *
 * `quorum: 'majority'` needs no such assumption. `npm run verify -- explore --verified-deaths` tries the rules in every
 * order of events. `sole-survivor.ts` says what becomes of a node at which deaths do not count.
 */
import type { Millis, NodeId } from '../ids.js';
import { log, isMember, wake, type Control } from './control.js';
import { hasStalled } from './detector.js';
import { domainTag } from './domain-ids.js';
import type { Found } from './found.js';
import type { Peer } from './peers.js';
import { canDoWithout, confirmsDeaths } from './quorum.js';
import { nodeOf, type Config, type NodeInfo } from './configuration.js';

/** Prefixes the identity of a process that is known only by its pid. In another container it means another one. */
export const bareIdMark = 'pid only ';

/** True if this node's system could take the process for another, which has the same pid on another machine. */
export function isBare({ options }: Control, process: string): boolean {
  return process.startsWith(bareIdMark) || options.process.startsWith(bareIdMark);
}

/** Asks the system about the nodes that have been silent for longer than living nodes are. */
export function askForDeaths(m: Control, now: Millis): void {
  if (!isMember(m) || !confirmsDeaths(m.config)) return;
  if (now < m.deaths.confirmAt) {
    wake(m, m.deaths.confirmAt);
    return;
  }
  const { heartbeat, timeout } = m.options;
  let pause = Infinity;
  for (const { id, incarnation, process } of m.config.nodes) {
    const peer = m.peers.get(incarnation);
    if (id === m.id || peer === undefined || process === '' || m.deaths.confirmed.has(id)) continue;
    const silence = now - Math.max(peer.heardAt, peer.watchedAt);
    // after one crash there may be more, of nodes that are exempt from heartbeats
    const isExempt = peer.exemptUntil === Infinity && m.suspects.size === 0;
    if ((isExempt || silence < 2.5 * heartbeat) && !m.suspects.has(id) && peer.goneAt === null) continue;
    pause = Math.min(pause, silence > 2 * timeout ? heartbeat : heartbeat / 4);
    if (silence >= timeout / 2 && peer.death === undefined) lookSoon(m, now);
    m.outputs.push({ kind: 'confirm', who: id, process });
  }
  if (pause === Infinity) return;
  m.deaths.confirmAt = now + pause;
  wake(m, m.deaths.confirmAt);
}

/**
 * The time from which this node suspects a crashed node. That is at once, unless it costs the quorum: then this node
 * waits up to a heartbeat, since the system may confirm the death a moment later, which gives the quorum back. A killed
 * process closes its sockets some milliseconds before it is dead.
 */
export function suspectedFrom(m: Control, config: Config, { id, process }: NodeInfo, peer: Peer): Millis {
  if (peer.goneAt === null || !confirmsDeaths(config) || process === '') return -Infinity;
  return canDoWithout(m, config, new Set([id, ...m.suspects])) ? -Infinity : peer.goneAt + m.options.heartbeat;
}

/** The system says that a node's process is dead. So the node has crashed, whether or not its death counts. */
export function countDeath(m: Control, id: NodeId, now: Millis): void {
  if (!isMember(m)) return;
  const node = nodeOf(m.config, id);
  const peer = node && m.peers.get(node.incarnation);
  if (!node || !peer || id === m.id || m.deaths.confirmed.has(id)) return;
  // the answer may be from after a stall that the detector has not seen yet: this node asks again
  if (!confirmsDeaths(m.config) || hasStalled(m.detector, now)) return;
  if (isBare(m, node.process) && peer.goneAt === null) return seekWitness(m, peer, now);
  peer.goneAt ??= now;
  peer.death ??= { at: now, isExplained: isExplained(m, peer, now) };
  wake(m, now);
  const why = whyNot(m, m.config, peer, now);
  if (why === null) m.deaths.confirmed.add(id);
  else if (!peer.isDeathLogged) {
    peer.isDeathLogged = true;
    log(m, 'info', 'a death is confirmed that does not count', { peer: id, why });
  }
}

/** A pid that is unused here proves a death only once nobody listens at the node's address either. */
function seekWitness(m: Control, peer: Peer, now: Millis): void {
  // on one machine every living node can be connected to (E4)
  peer.reached = true;
  if (peer.probes > 0) return;
  peer.probes = 1;
  peer.probeAt = now;
  wake(m, now);
}

/** Why a death does not count, or null if it does. */
function whyNot(m: Control, config: Config, peer: Peer, now: Millis): string | null {
  const { timeout } = m.options;
  // the dead node may have been in the next configuration already, if this node has voted for that configuration
  const ahead = m.instance.acceptor.accepted === null ? 0 : 1;
  // a newcomer may have died before it showed that it is in the domain: it was in no configuration then, and has
  // decided nothing since
  const isHere = (peer.tag === 0 || peer.tag === domainTag(config.id)) && peer.number <= config.number + ahead;
  if (!isHere) return 'it was not heard in this state';
  // for a timeout after its first offer nobody can suspect this node, so nothing was decided without its vote: a node
  // that died unheard has decided nothing either
  const isNewHere = now <= m.detector.offeredAt + timeout && m.detector.awakeSince === -Infinity;
  if (isNewHere && peer.heardAt === -Infinity) return null;
  if (!isExplained(m, peer, now)) return 'it had not been heard for longer than the timeout';
  const sameAt = peer.number <= config.number ? peer.heardAt : peer.sameAt;
  // the first packets after a cut may be as old as those after a stall
  const isAwake = sameAt >= Math.max(m.detector.awakeSince, peer.cutOffAt ?? -Infinity) + 1.5 * timeout;
  return isAwake ? null : 'this process had stood still, or others did not hear it';
}

/** Probes the machine for stalled processes, at most once a heartbeat. */
export function lookSoon(m: Control, now: Millis): void {
  const { deaths, options } = m;
  if (now < deaths.lookAt) return wake(m, deaths.lookAt);
  deaths.lookAt = now + options.heartbeat;
  m.outputs.push({ kind: 'look' });
}

/** The nodes that have missed a heartbeat. If some process stalls, a probe finds out whether these do. */
export function silentNodes(m: Control, now: Millis): readonly NodeInfo[] {
  if (!isMember(m) || !confirmsDeaths(m.config)) return [];
  return m.config.nodes.filter(({ id, incarnation }) => {
    const peer = m.peers.get(incarnation);
    if (id === m.id || peer === undefined || peer.exemptUntil > now) return false;
    return now - Math.max(peer.heardAt, peer.watchedAt) > 1.5 * m.options.heartbeat;
  });
}

/**
 * Takes in a probe of the machine, which checks the assumption above. While a node is silent, it has to leave its packets
 * unread. If it has read them for a timeout, it runs and is not heard. Its silence is then *unexplained*, and this node
 * never goes on by itself without it. `silence`: the machine cannot tell. `reading`: these nodes do not stall, whoever does.
 */
export function noteStall(m: Control, found: Found, now: Millis, reading: readonly NodeId[] = []): void {
  if (!isMember(m) || !confirmsDeaths(m.config)) return;
  m.deaths.lastLook = { found, at: now };
  for (const { id, incarnation } of m.config.nodes) {
    const peer = m.peers.get(incarnation);
    if (peer === undefined) continue;
    const mayStall = found !== 'nobody' && !reading.includes(id);
    if (isExplained(m, peer, now)) {
      if (mayStall) peer.stillAt = now;
      continue;
    }
    // a later stall of this process must not explain it
    peer.lostAfter = peer.heardAt;
    if (!mayStall) peer.cutOffAt = now;
  }
}

/** True if the node was heard within the timeout, or if one of the two processes stalled since it was. */
export function isExplained({ detector, options }: Control, peer: Peer, now: Millis): boolean {
  if (peer.lostAfter === peer.heardAt) return false;
  return now - Math.max(peer.heardAt, peer.stillAt ?? -Infinity, detector.awakeSince) <= options.timeout;
}

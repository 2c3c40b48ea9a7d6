/**
 * Liveness connections: connections that nodes keep only because a crash breaks them.
 *
 * When a process dies, its system closes its connections, within a few milliseconds of a `kill -9`. A broken connection
 * is evidence of a crash, but no proof: networks reset connections of living processes too. So a broken liveness
 * connection counts only if a probe, a new connection to the same address, is refused. Then nobody listens there any
 * more. Two cases are left to the detector's timeout: a stopped process still listens, as far as its system can tell,
 * and a machine that is gone does not answer at all.
 *
 * In a large domain a node has liveness connections to its neighbours in age only. When a node reports a suspect, all
 * others probe that suspect too, so that each has an opinion of its own.
 *
 * A node may live although nobody can connect to it: behind address translation, all its connections are those that it
 * opened itself. So each node probes every newcomer of the domain until it has reached the newcomer once. A refusal
 * counts only after that, and only for the same incarnation of the newcomer. Among many nodes of one machine, a node
 * probes only its neighbours and the two oldest in this way.
 *
 * A firewall or a proxy can fake all of this. So it leads to a suspicion, and never to the loss of a state (`fates.ts`).
 *
 * This node may read the last packets of a dead one after the probe. So for a timeout no packet from the dead node
 * counts as a sign of life.
 */
import { backoff } from '../backoff.js';
import { incarnationOf, type Millis } from '../ids.js';
import { isMember, peerOf, wake, type Control } from './control.js';
import { hear, roundTripOf } from './detector.js';
import { domainTag } from './domain-ids.js';
import type { Found } from './found.js';
import type { Peer } from './peers.js';
import { confirmsDeaths } from './quorum.js';
import { ageRank, type Config, type NodeInfo, type Seat } from './configuration.js';

/** In a domain of up to this many nodes, each node has a liveness connection to every other. */
const meshMax = 16;
/** In a larger domain, each node connects to this many older ones, and as many younger ones connect to it. */
const neighbours = 3;
/** The proposer and the node that would take over from it. */
const heads = 2;
/**
 * How often a node probes an address whose liveness connection broke, until it hears the other node again. One probe is
 * not enough: a system that ends a process closes one socket after the other, often the listening one last. In a third
 * of all kills the first probe still got in. A network may also lose a probe. The pauses between probes begin with a
 * 64th of a heartbeat and double up to a whole one.
 */
const probesMax = 16;
const pausesPerHeartbeat = 64;
/**
 * How many nodes a node probes at a time to find out whether it can connect to them. In a large domain, probing all at
 * once would be a storm.
 */
const reachesMax = 8;
/**
 * After this many timeouts a node again probes one to which it could not connect: somebody may forward a port later.
 */
const reachTimeouts = 5;

/** Asks for the liveness connections that this node ought to have in the domain's new configuration. */
export function updateLivenessConnections(m: Control): void {
  const to = isMember(m) ? livenessConnectionsOf(m, m.config) : [];
  const before = m.probing.livenessAddresses;
  if (to.length === before.length && to.every((address, i) => address === before[i])) return;
  m.probing.livenessAddresses = to;
  m.outputs.push({ kind: 'tether', to });
}

/**
 * The addresses to which this node opens liveness connections. One connection serves both ends, so the younger of two
 * nodes opens it. In a ring, the oldest node's elders are the youngest nodes.
 */
function livenessConnectionsOf(m: Control, { nodes }: Config): readonly string[] {
  const rank = nodes.findIndex(({ id }) => id === m.id);
  if (nodes.length <= meshMax) return nodes.slice(0, rank).map(({ address }) => address);
  return Array.from({ length: neighbours }, (_, i) => (nodes.at(rank - 1 - i) as NodeInfo).address);
}

/** A connection to this address has broken. */
export function livenessConnectionBroke(m: Control, address: string, now: Millis): void {
  for (const peer of peersAt(m, address)) {
    peer.brokeAt = now;
    // the claim to the address and the broken liveness connection are two independent signs of a crash
    if (peer.claimedAt !== null) peer.goneAt ??= now;
    if (peer.goneAt !== null) continue;
    peer.probes = probesMax;
    peer.probeAt = isLeftToOthers(m, address) ? now + m.options.heartbeat : now;
  }
  wake(m, now);
}

/**
 * True if others notice a crash at this address, and need no witness. Many nodes may have a stream to the oldest, and
 * each that finds its crash tells all others.
 */
function isLeftToOthers({ id, config }: Control, address: string): boolean {
  if (config === null || config.nodes.length <= meshMax || !confirmsDeaths(config)) return false;
  const own = ageRank(config, id);
  const distance = Math.abs(own - config.nodes.findIndex((node) => node.address === address));
  return own >= heads && Math.min(distance, config.nodes.length - distance) > neighbours;
}

/**
 * A part of a packet has come over a connection. For a far node that is a sign of life, as its heartbeats wait behind
 * the packet. Nothing vouches for a part, so it ends no suspicion, and does not count as a packet to all (E9). Nor
 * does it show its sender's configuration, so it counts for nothing where deaths are confirmed (D15).
 */
export function noteArriving(m: Control, address: string, now: Millis): void {
  if (confirmsDeaths(m.config)) return;
  noteStreaming(m, address, now);
  for (const peer of peersAt(m, address)) {
    if (peer.claimedAt === null && roundTripOf(m.detector, peer) > 0) hear(m.detector, peer, now, false);
  }
}

/** Bytes have come over a connection. A far node's packets to all may wait behind them (E9). */
export function noteStreaming(m: Control, address: string, now: Millis): void {
  if (m.detector.farthest > 0) for (const peer of peersAt(m, address)) peer.streamedAt = now;
}

/**
 * Another node suspects the given one, so this node probes it once. In a large domain it first waits for a heartbeat,
 * unless its opinion is needed. Each node that finds the crash tells all others, which would hold up the exclusion.
 */
export function lookAt(m: Control, config: Config, node: NodeInfo, now: Millis): void {
  const peer = peerOf(m, node, now);
  if (peer.probes > 0 || peer.goneAt !== null) return;
  const isTakeover = ageRank(config, node.id) < heads && !confirmsDeaths(config);
  const isNeeded = config.nodes.length <= meshMax || ageRank(config, m.id) < heads || isTakeover;
  peer.probes = 1;
  peer.probeAt = isNeeded ? now : now + m.options.heartbeat;
  wake(m, peer.probeAt);
}

/** Makes the probes that are due. */
export function probeDue(m: Control, now: Millis): void {
  if (!isMember(m)) return;
  reachDue(m, m.config, now);
  for (const { incarnation, address } of m.config.nodes) {
    const peer = m.peers.get(incarnation);
    if (peer === undefined || peer.probes === 0) continue;
    if (peer.probeAt <= now) {
      // infinite until the probe is answered
      peer.probeAt = Infinity;
      m.outputs.push({ kind: 'probe', to: address });
    } else wake(m, peer.probeAt);
  }
}

/**
 * In a large domain: when a node first probes another, by the ranks of both. If all probed all at once, a hundred nodes
 * would open ten thousand connections. Neighbours notice a crash, the oldest acts on it, and most nodes have to notice
 * the crash of the oldest. So these pairs come at once, and the others one by one. On one machine the others never do,
 * since the system can tell them of a crash. For the same reason, probes of and by the oldest wait there until the
 * groups have had time for their new views.
 */
function firstReachAt({ options, learner }: Control, own: number, other: number, { watchedAt }: Peer): Millis {
  const distance = Math.abs(own - other);
  const isHead = Math.min(own, other) < heads;
  if (distance <= neighbours) return -Infinity;
  if (options.quorum === 'majority') return isHead ? -Infinity : watchedAt + distance * options.timeout;
  return isHead ? learner.movedAt + options.heartbeat : Infinity;
}

/** Probes nodes of which this one does not know whether it can connect to them. */
function reachDue(m: Control, { nodes }: Config, now: Millis): void {
  const unknown: Peer[] = [];
  const own = nodes.findIndex(({ id }) => id === m.id);
  nodes.forEach(({ incarnation }, rank) => {
    const peer = rank === own ? undefined : m.peers.get(incarnation);
    if (peer === undefined || peer.reached) return;
    if (nodes.length <= meshMax || firstReachAt(m, own, rank, peer) <= now) unknown.push(peer);
  });
  let free = reachesMax - unknown.filter(({ reachAt }) => reachAt === Infinity).length;
  for (const peer of unknown) {
    if (peer.reachAt > now) wake(m, peer.reachAt);
    else if (free > 0) {
      free -= 1;
      peer.reachAt = Infinity;
      m.outputs.push({ kind: 'probe', to: peer.address });
    }
  }
}

/** Takes in the result of a probe. */
export function noteReach(m: Control, address: string, found: Found, now: Millis): void {
  for (const peer of peersAt(m, address)) {
    if (found === 'somebody' && !peer.reached) peer.reachedAfter = now - peer.watchedAt;
    if (found === 'somebody') peer.reached = true;
    if (peer.reachAt === Infinity) {
      peer.reachAt = now + reachTimeouts * m.options.timeout;
      // the next node's turn
      wake(m, now);
    }
    if (peer.probes === 0 || peer.probeAt !== Infinity) continue;
    peer.probes -= 1;
    if (found === 'nobody') {
      peer.probes = 0;
      if (peer.reached) peer.goneAt ??= now;
      wake(m, now);
    } else if (peer.probes > 0) {
      const pause = backoff(1 / pausesPerHeartbeat, 1, probesMax - 1 - peer.probes);
      peer.probeAt = now + pause * m.options.heartbeat;
      wake(m, peer.probeAt);
    }
  }
}

/** True if a node was found to have crashed, so that its packets are no sign of life. */
export function isGone(m: Control, peer: Peer, now: Millis): boolean {
  const { heartbeat, timeout } = m.options;
  if (peer.brokeAt !== null && now > peer.brokeAt + 2 * heartbeat) {
    peer.brokeAt = null;
    // one more probe, in case the node sent this packet before it died
    peer.probes = Math.min(peer.probes, 1);
  }
  if (peer.goneAt !== null && now > peer.goneAt + timeout) peer.goneAt = null;
  return peer.goneAt !== null;
}

/**
 * What this node knows of the configuration's nodes at an address. Between two incarnations of a node there are two of
 * them for a moment.
 */
function peersAt(m: Control, address: string): readonly Peer[] {
  const nodes = isMember(m) ? m.config.nodes.filter((node) => node.id !== m.id && node.address === address) : [];
  return nodes.flatMap(({ incarnation }) => m.peers.get(incarnation) ?? []);
}

/** The answer of a probe counts for so many timeouts. The next probe follows after one. */
const timeoutsKnown = 3;

/** True if the seat's address has lately refused a connection. Probes the address when that is due. */
export function isUnattended(m: Control, { id, address }: Seat, now: Millis): boolean {
  // some living nodes can never be connected to (E4)
  const peer = m.peers.get(incarnationOf(id));
  if (address === m.options.address || (peer?.reached === false && peer.heardAt > -Infinity)) return false;
  const { timeout } = m.options;
  const probe = m.probing.probes.get(address) ?? { dueAt: now, desertedAt: -Infinity };
  m.probing.probes.set(address, probe);
  if (now >= probe.dueAt) {
    probe.dueAt = now + timeout;
    m.outputs.push({ kind: 'probe', to: address, isKnown: true });
  }
  return now - probe.desertedAt <= timeoutsKnown * timeout;
}

/** Takes in the result of a probe. */
export function noteDeserted(m: Control, address: string, found: Found, now: Millis): void {
  const probe = m.probing.probes.get(address);
  if (probe) probe.desertedAt = found === 'nobody' ? now : -Infinity;
}

/** True if a later incarnation has the seat's address, and is no node of this lineage. */
export function isReplaced(m: Control, config: Config, { id, address }: Seat, now: Millis): boolean {
  if (address === m.options.address) return id !== m.id;
  const tag = domainTag(config.id);
  const last = m.peers.get(incarnationOf(id))?.heardAt ?? -Infinity;
  const since = Math.max(last, now - m.options.timeout);
  return [...m.peers].some(
    ([incarnation, peer]) =>
      incarnation > incarnationOf(id) && peer.address === address && peer.tag !== tag && peer.heardAt > since,
  );
}

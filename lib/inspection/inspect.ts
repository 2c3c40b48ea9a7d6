/** Read-only queries of a node's core: its buffers, counters, failure detector and stability matrices. */
import type { Millis, NodeId, Seqno, ViewId } from '../ids.js';
import { isPaused } from '../group/ack-vectors.js';
import { ownWindow } from '../group/window.js';
import { departuresIn } from '../membership/config-change.js';
import { lagOf } from '../membership/detector.js';
import { lackOf } from '../membership/suspicion.js';
import type { LeaveCause } from '../membership/configuration.js';
import { queueLengthOf } from '../state/group.js';
import type { Node } from '../state/node.js';
import { Malformed, Reader } from '../wire/bytes.js';
import { readHeader } from '../wire/packet.js';
import { isPartitionable } from '../membership/group-modes.js';

/** What a node buffers. All numbers are zero when nothing is under way. */
export interface Gauge {
  /** Frames of multicasts that are not known to be stable, and their bytes. */
  readonly unstable: number;
  readonly unstableBytes: number;
  /** The node's own multicasts that wait to be sent, and point-to-point messages that wait to be sent. */
  readonly queued: number;
  /** Frames behind a gap, frames for a view to come, and point-to-point messages that wait for what they follow. */
  readonly reorder: number;
  /** Multicasts of which a part has come, and pieces of point-to-point messages that are not complete. */
  readonly reassembly: number;
}

/** What a node buffers, over all its groups. */
export function gauge(node: Node): Gauge {
  let [unstable, unstableBytes, queued, reorder, reassembly] = [0, 0, 0, 0, 0];
  for (const group of node.groups.values()) {
    queued += queueLengthOf(group);
    reorder += group.future.length + group.early.length;
    for (const stream of group.current?.streams ?? []) {
      unstable += stream.chunks.length;
      unstableBytes += stream.unstableBytes;
      reorder += stream.ahead.length;
      if (stream.partial !== null) reassembly++;
    }
  }
  for (const { p2pMessages } of node.links.values()) {
    queued += p2pMessages.held.length;
    reorder += p2pMessages.early.length;
    reassembly += p2pMessages.pieces.length;
  }
  return { unstable, unstableBytes, queued, reorder, reassembly };
}

/**
 * All counters of a node. Sizes are in bytes.
 *
 * - `packetsOut` counts the packets sent. `packetsWithoutDataOut` counts those of them that hold no part of a
 *   multicast, a state or a point-to-point message, and `acksOut` those of these that acknowledge.
 * - `bytesOut` counts the bytes sent. `payloadBytesOut` counts those of multicasts, states and point-to-point messages
 *   as they were encoded: a multicast once, however often it was repeated, and what goes over a link as often as it
 *   does.
 * - `framesResent` counts the frames, of any sender, that this node sent a second time.
 * - `suspicions` says how often the node began to suspect another, and `suspected` how many nodes it suspects at
 *   present.
 * - `creditBytes` is what the node may send before something of its own is stable.
 */
export function statistics(node: Node): Readonly<Record<string, number>> {
  return {
    ...gauge(node),
    nodes: node.domain?.nodes.length ?? 0,
    groups: node.groups.size,
    asking: node.asks.open.size,
    packetsIn: node.packetsIn,
    packetsOut: node.packetsOut,
    bytesOut: node.bytesOut,
    packetsWithoutDataOut: node.out.counts.withoutData,
    acksOut: node.out.counts.acks,
    payloadBytesOut: node.out.counts.payloadBytes,
    framesResent: node.out.counts.resent,
    suspicions: node.suspicions,
    suspected: node.membership.suspects.size,
    roundTripMillis: Math.round(node.distances.longest),
    creditBytes: Math.max(0, ownWindow(node) - node.window.unstable),
    droppedMalformed: node.dropped.malformed,
    droppedForeign: node.dropped.foreign,
    droppedUnknown: node.dropped.unknown,
    datagramBytesMax: node.out.datagramBytesMax,
    pieces: node.pieces.partial.size,
  };
}

/**
 * What holds a group up: the bytes of all senders that are not known to be stable, and the number of members that the
 * senders wait for.
 */
export function holding(node: Node, name: string): { readonly unstableBytes: number; readonly behind: number } {
  const current = node.groups.get(name)?.current;
  if (!current) return { unstableBytes: 0, behind: 0 };
  return {
    unstableBytes: current.streams.reduce((sum, stream) => sum + stream.unstableBytes, 0),
    behind: current.paused.reduce((sum, paused) => sum + paused, 0),
  };
}

/** True if this node's member of a group is so far behind that the senders wait for it. */
export function isBehind(node: Node, name: string): boolean {
  const group = node.groups.get(name);
  return group !== undefined && group.current !== null && isPaused(node, group);
}

/**
 * True if the group can do without this member's state for a while. It cannot do without the state of the oldest
 * member, or all members might let theirs go at the same time. Nor can it while this member gives somebody its state.
 */
export function isDispensable(node: Node, name: string): boolean {
  const group = node.groups.get(name);
  return group !== undefined && group.current !== null && group.current.rank > 0 && group.giving.size === 0;
}

/** True if this member is the second oldest and keeps up, while senders wait for the oldest. */
export function canRelieve(node: Node, name: string): boolean {
  const state = node.groups.get(name)?.current;
  return state?.rank === 1 && state.paused[0] === 1 && !isBehind(node, name);
}

/** What a wedged member waits for; null if the member is not wedged, or has no view yet. */
export function wedgedFor(node: Node, name: string): string | null {
  const group = node.groups.get(name);
  return group?.current && !node.quorate && !isPartitionable(group.settings) ? lackOf(node.membership) : null;
}

/** A node of the domain, as this one hears it. */
export interface Hearing {
  readonly id: NodeId;
  readonly suspected: boolean;
  /** How long ago its last packet came; null for this node itself, and for one that was never heard. */
  readonly silence: Millis | null;
  /** The worst delay of its event loop lately, as the node last said. Older delays fade. */
  readonly lag: Millis;
}

/** How this node hears the others, oldest first. */
export function hearing({ domain, membership, self }: Node, now: Millis): readonly Hearing[] {
  return (domain?.nodes ?? []).map(({ id, incarnation }) => {
    const peer = id === self ? undefined : membership.peers.get(incarnation);
    const heardAt = peer?.heardAt ?? -Infinity;
    return {
      id,
      suspected: membership.suspects.has(id),
      silence: heardAt === -Infinity ? null : Math.max(0, now - heardAt),
      lag: id === self ? lagOf(membership.detector, now) : (peer?.lag ?? 0),
    };
  });
}

/** What a quorum is missing, in words. Null if this node hears a quorum, or is in no domain. */
export function lack(node: Node): string | null {
  return node.domain === null || node.quorate ? null : lackOf(node.membership);
}

/** The nodes that went lately, and why, the latest last, as far back as the log of configuration changes reaches. */
export function departures({ membership }: Node): ReadonlyMap<NodeId, LeaveCause> {
  return new Map(membership.log.flatMap((configChange) => [...departuresIn(configChange)]));
}

/** How much each member has received in one view of a group. */
export interface Matrix {
  readonly view: ViewId;
  /** By rank. */
  readonly members: readonly NodeId[];
  /** The ack vector of each member, by rank: the highest contiguous seqno of each sender that it is known to have. */
  readonly received: readonly (readonly Seqno[])[];
  /** By rank: true if the member's actor is behind. */
  readonly paused: readonly boolean[];
}

/**
 * The stability matrix of a group in which this node has a member, as this node knows it; null before the member's
 * first view.
 */
export function matrixOf(node: Node, name: string): Matrix | null {
  const current = node.groups.get(name)?.current;
  if (!current) return null;
  const { view, stability, paused } = current;
  const received = view.members.map((_, observer) =>
    view.members.map((__, sender) => stability.received(observer, sender)),
  );
  const members = view.members.map((member) => member.node);
  return { view: view.id, members, received, paused: Array.from(paused, (value) => value === 1) };
}

/** Bytes of point-to-point messages to another node that wait to be sent. */
export function heldBytes(node: Node, to: NodeId): number {
  return node.links.get(to)?.p2pMessages.heldBytes ?? 0;
}

/** True if a packet is from this node's domain, in a later configuration than this node knows. */
export function isLater({ out }: Node, bytes: Uint8Array): boolean {
  try {
    const { domain, lineage, number } = readHeader(new Reader(bytes));
    return domain === out.domain && lineage === out.lineage && number > out.number;
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
    return false;
  }
}

/**
 * Finds the nodes that unicast datagrams do not reach, although multicasts do (A2). Their groups send to all nodes.
 *
 * A member has a *doubt* about another whenever one of the two reminds the other or requests frames. It then pings that
 * node by unicast. After some pings in vain it also pings by multicast. A node that answers only those is on a
 * *detour*, until a unicast ping is answered again. A node that is dead, stalled or slow answers both kinds or neither,
 * so it causes no detour.
 */
import { backoff } from '../backoff.js';
import { type Millis, type NodeId, incarnationOf } from '../ids.js';
import { pingDelayMax, pingsBeforeDetour, repeatDelay } from '../limits.js';
import { Section } from '../wire/packet.js';
import { type RoutingMessage, routingMessage } from '../wire/routing-messages.js';
import { encode } from '../wire/schema.js';
import type { Audience } from './audience.js';
import { type Packer, type PacketOutbox, addSection, byMulticast, toNode } from './outbox.js';

/** A doubt about the unicast route to a node and back. */
interface Doubt {
  /** Unanswered pings; null once the node has answered. Then no new doubt arises until `pingAt`. */
  pings: number | null;
  pingAt: Millis;
  /** True if the node has answered a ping by multicast. */
  isAnswering?: true;
}

/** What a node knows of the routes of its groups. */
export class Routing {
  /** A cache, by the ranks of a view. Null: the view's packets go to all nodes. */
  readonly audiences = new Map<ReadonlyMap<NodeId, number>, Audience | null>();
  readonly doubts = new Map<NodeId, Doubt>();
  readonly detours = new Set<NodeId>();
  /** The channels to which this node subscribes, and until when. */
  readonly subscriptions = new Map<number, Millis>();
  /** When this node may next ask for a copy of all groups' packets. */
  tapAt: Millis = -Infinity;
}

/** Adds a message to a packet. */
export function addRouting(out: PacketOutbox, packer: Packer, message: RoutingMessage): void {
  addSection(out, packer, Section.routing, encode(routingMessage, message));
}

/** Has the next tick ping a node, unless this node pings it already or has just had its answer. */
export function doubt({ doubts }: Routing, peer: NodeId): void {
  if (!doubts.has(peer)) doubts.set(peer, { pings: 0, pingAt: -Infinity });
}

/** Sends the pings that are due. `roundTrip`: that to the farthest node. Returns the nodes whose detours begin. */
export function ping(
  out: PacketOutbox,
  { audiences, doubts, detours }: Routing,
  addresses: ReadonlyMap<NodeId, string>,
  roundTrip: Millis,
  now: Millis,
): NodeId[] {
  const begun: NodeId[] = [];
  for (const [peer, each] of doubts) {
    if (now < each.pingAt) continue;
    const address = addresses.get(peer);
    if (address === undefined || each.pings === null) {
      doubts.delete(peer);
      detours.delete(peer);
      continue;
    }
    if (each.isAnswering && !detours.has(peer)) {
      detours.add(peer);
      audiences.clear();
      begun.push(peer);
    }
    addRouting(out, toNode(out, incarnationOf(peer), address), { kind: 'ping' });
    if (each.pings >= pingsBeforeDetour && !detours.has(peer))
      addRouting(out, byMulticast(out, incarnationOf(peer)), { kind: 'detour-ping' });
    each.pingAt = now + roundTrip + backoff(repeatDelay, pingDelayMax, each.pings++);
  }
  return begun;
}

/** A node has answered a unicast ping. */
export function takePong({ audiences, doubts, detours }: Routing, peer: NodeId, now: Millis): void {
  if (doubts.has(peer)) doubts.set(peer, { pings: null, pingAt: now + pingDelayMax });
  if (detours.delete(peer)) audiences.clear();
}

/** A node has answered a multicast ping. After a stall its other answer may come a moment later, so this one waits. */
export function takeDetourPong({ doubts }: Routing, peer: NodeId, now: Millis): void {
  const each = doubts.get(peer);
  if (each === undefined || each.isAnswering || (each.pings ?? 0) <= pingsBeforeDetour) return;
  each.isAnswering = true;
  each.pingAt = now + repeatDelay;
}

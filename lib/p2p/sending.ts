/**
 * Point-to-point messages: what one node says to another alone, for a member, a reply or an actor there. They are
 * reliable, and arrive in the order in which they were sent. They keep causality across groups and nodes: the receiving
 * node hands a message out only after everything that the sender had sent or delivered before, in whatever group.
 *
 * - A message leaves after the causal and total multicasts that this node had taken in before it, so that these have a
 *   seqno.
 * - It carries what has changed in its sender's causal past since the last message to the same node: the configuration
 *   of the domain and, for each group, the view and how much of each sender's stream was sent or delivered (only causal
 *   and total multicasts count).
 * - The receiver waits until it is in that configuration and has delivered as much, or has installed a later view,
 *   which implies it.
 * - If a message tells of groups in which the receiver is no member, the receiver passes that on with messages of its
 *   own. Say p asks q, q asks r, and r multicasts to a group of p's: that multicast follows p's multicasts, although q
 *   never saw the group.
 *
 * State transfers share the link but carry no past. They wait for nothing, and point-to-point messages may wait for
 * them.
 */
import type { HeldP2pMessage, P2pQueues } from '../links/p2p-queues.js';
import { roundTripTo } from '../links/distances.js';
import type { Group } from '../state/group.js';
import type { NodeId } from '../ids.js';
import { batchesMax, batchMembersMax, p2pOverheadBytes, p2pHeldBytesMax, pieceBytesMax } from '../limits.js';
import { type Node, trace } from '../state/node.js';
import { traceQueued } from '../state/tracing.js';
import { concat, Writer } from '../wire/bytes.js';
import { Link, hasRoom, sendOver } from '../links/link.js';
import { type CausalContext, type P2pMessage, type LinkMessage, linkContext, linkMessage } from '../links/messages.js';
import { contextFor } from './past.js';

const noContext: CausalContext = { state: 0, groups: [] };
const head = new Writer();

/** The link to another node, made when it is first needed; undefined if the node is not in the domain. */
export function linkTo(node: Node, peer: NodeId): Link | undefined {
  const address = node.addresses.get(peer);
  let link = node.links.get(peer);
  if (!link && address !== undefined) {
    link = new Link(peer, address, roundTripTo(node.distances, peer));
    node.links.set(peer, link);
  }
  return link;
}

/** L7: lets the next message to each member of a shard name the last view that this node had before it left. */
export function keepViewOfShard(node: Node, { name, id, isShard, lastInstall }: Group): void {
  if (!isShard || !lastInstall) return;
  for (const { node: peer } of node.domain?.groups.get(name)?.members ?? []) {
    if (peer !== node.self) linkTo(node, peer)?.p2pMessages.shardsLeft.set(name, { id, view: lastInstall.target });
  }
}

/** True if the link to a node has room for more state; false if the node is gone. */
export function linkHasRoom(node: Node, to: NodeId): boolean {
  const link = node.links.get(to);
  return link ? hasRoom(link) : node.addresses.has(to);
}

/** True while so much waits for a node's acknowledgements that no further reply should be made for it. */
export function linkIsFull(node: Node, to: NodeId): boolean {
  const link = node.links.get(to);
  return link !== undefined && link.p2pMessages.heldBytes > p2pHeldBytesMax / 2 && !hasRoom(link);
}

/** True if everything that was sent on the link to a node has arrived; false if the node is gone. */
export function linkIsIdle(node: Node, to: NodeId): boolean {
  const link = node.links.get(to);
  return link ? link.unacknowledged.length === 0 : node.addresses.has(to);
}

/**
 * Sends a point-to-point message to another node, at the end of the batch of steps or later. False if it is not sent:
 * one of the two nodes is not in the domain any more, or too much waits for the other node already.
 */
export function postP2pMessage(node: Node, to: NodeId, p2pMessage: P2pMessage, payload: Uint8Array): boolean {
  // a node that was excluded may have lost the causal past of its message
  const link = node.membership.phase.kind === 'member' ? linkTo(node, to) : undefined;
  // requests and replies wait for room before they come here, so theirs is a last resort
  const bytesMax = (p2pMessage.kind === 'direct' || p2pMessage.kind === 'remote' ? 1 : 8) * p2pHeldBytesMax;
  if (!link || link.p2pMessages.heldBytes > bytesMax) return false;
  const after: { group: Group; message: number }[] = [];
  for (const group of node.queueing) {
    if (group.queue.length === 0) node.queueing.delete(group);
    if (group.lastOrdered <= group.acceptedMessage) continue;
    after.push({ group, message: group.lastOrdered });
    if (node.options.trace) traceQueued(node, group);
  }
  link.p2pMessages.sent++;
  trace(node, { e: 'tell', to: link.peer, n: link.p2pMessages.sent });
  link.p2pMessages.held.push({ p2pMessage, payload, after });
  link.p2pMessages.heldBytes += payload.length + p2pOverheadBytes;
  node.writing.add(link);
  return true;
}

/** Sends the held messages of a link that wait for nothing any more. True if there were any. */
export function sendHeld(node: Node, link: Link): boolean {
  const { p2pMessages } = link;
  let moved = false;
  while (mayLeave(p2pMessages.held.first) && hasRoom(link)) {
    const { p2pMessage, payload } = takeHeld(p2pMessages);
    const rest = writePieces(node, link, payload);
    // the first message tells the past of all that leave together
    write(node, link, moved ? noContext : contextFor(node, link.peer, p2pMessages), p2pMessage, rest);
    moved = true;
  }
  return moved;
}

/** Sends all pieces of a payload but the last, and returns that. */
function writePieces(node: Node, link: Link, payload: Uint8Array): Uint8Array {
  let at = 0;
  for (; payload.length - at > pieceBytesMax; at += pieceBytesMax) {
    write(node, link, noContext, { kind: 'piece' }, payload.subarray(at, at + pieceBytesMax));
  }
  return payload.subarray(at);
}

/** Sends bytes that a state transfer needs. They must not wait for multicasts, which may be waiting for that transfer. */
export function sendUnordered(node: Node, to: NodeId, payload: Uint8Array): void {
  const link = node.membership.phase.kind === 'member' ? linkTo(node, to) : undefined;
  if (link) write(node, link, noContext, { kind: 'unordered' }, writePieces(node, link, payload));
}

function mayLeave(next: HeldP2pMessage | undefined): next is HeldP2pMessage {
  return next?.after.every(({ group, message }) => group.ended || group.acceptedMessage >= message) ?? false;
}

function mayShare(message: P2pMessage): message is P2pMessage & { kind: 'batches' } {
  const first = message.kind === 'batches' ? message.batches[0]?.first : undefined;
  return first !== undefined && (first.kind !== 'applied' || first.members.length <= batchMembersMax);
}

/** Takes the first held message. Batches take those behind them along (R10). */
function takeHeld(queues: P2pQueues): Omit<HeldP2pMessage, 'after'> {
  const { held, heldBytes } = queues;
  const first = held.shift() as HeldP2pMessage;
  queues.heldBytes -= first.payload.length + p2pOverheadBytes;
  if (held.length === 0 || !mayShare(first.p2pMessage)) return first;
  const [batches, payloads] = [[...first.p2pMessage.batches], [first.payload]];
  for (let next = held.first; mayLeave(next) && mayShare(next.p2pMessage); next = held.first) {
    if (batches.length === batchesMax || heldBytes - queues.heldBytes + next.payload.length > pieceBytesMax) break;
    queues.heldBytes -= next.payload.length + p2pOverheadBytes;
    batches.push(...next.p2pMessage.batches);
    payloads.push((held.shift() as HeldP2pMessage).payload);
  }
  const last = payloads.pop() as Uint8Array;
  return payloads.length === 0 ? first : { p2pMessage: { kind: 'batches', batches }, payload: concat(payloads, last) };
}

/** Sends a message on the link: a point-to-point message, a piece of one, or a piece of a state. */
function write(node: Node, link: Link, context: CausalContext, message: LinkMessage, payload: Uint8Array): void {
  head.clear();
  linkContext.write(head, context);
  linkMessage.write(head, message);
  sendOver(node.out, link, head.followedBy(payload), node.now);
}

/** Sends a piece of a state, or word of one. Such a message waits for nothing. */
export function sendState(
  node: Node,
  to: NodeId,
  message: LinkMessage & { kind: 'state' | 'served' | 'taken' | 'out-of-band' },
  payload: Uint8Array,
): void {
  const link = linkTo(node, to);
  if (link) write(node, link, noContext, message, payload);
}

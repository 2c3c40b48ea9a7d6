/**
 * Demultiplexes incoming packets: checks the header, and passes each section to its handler. Packets that are
 * malformed, from an unknown node or for another incarnation are counted and dropped.
 */
import type { Millis, NodeId } from '../ids.js';
import { carryOut } from './outputs.js';
import { checkCut, receiveFlush, activateView } from '../group/flush.js';
import { flushFormOf } from '../wire/flush-messages.js';
import { receiveData, receiveAckVector } from '../group/receive.js';
import { receiveNak } from '../group/repair.js';
import { linkTo } from '../p2p/sending.js';
import { receiveP2pMessage } from './point-to-point.js';
import { takeEcho } from './measuring.js';
import { takeRouting } from './routing.js';
import { carryOutOrder, takeAdminRpc } from './force-orders.js';
import { receiveOver, takeLinkAck } from '../links/link.js';
import { controlMessage, heard, isWelcome, receive as receiveControl } from '../membership/membership.js';
import { addSection, toNode } from '../links/outbox.js';
import { hasWaited, hearOtherVersion } from '../membership/other-versions.js';
import type { Node } from '../state/node.js';
import { show } from '../inspection/node-reports.js';
import { Malformed, Reader, countMalformed } from '../wire/bytes.js';
import {
  type PacketHeader,
  Section,
  hasThisVersion,
  readHeader,
  readOtherVersion,
  readSection,
  subscribers,
  whose,
} from '../wire/packet.js';
import { takePiece } from '../wire/pieces.js';

/**
 * True if bytes are no packet of this domain. The node counts them, and need not be stepped for them. Noise must cost
 * little, so this makes no error for each packet and wakes nobody.
 */
export function turnAway(node: Node, bytes: Uint8Array): boolean {
  const of = whose(bytes, node.out.domain);
  if (of === 'ours' || of === 'another-version') return false;
  node.packetsIn++;
  if (of === 'none') node.dropped.malformed++;
  else node.dropped.foreign++;
  return true;
}

/** Takes in a packet, from wherever it came. */
export function receivePacket(node: Node, bytes: Uint8Array, from: string, now: Millis): void {
  if (turnAway(node, bytes)) return;
  const r = new Reader(bytes);
  node.packetsIn++;
  try {
    if (!hasThisVersion(bytes)) return receiveOtherVersion(node, bytes, from, now);
    const header = readHeader(r);
    const { source, destination } = header;
    const isForMe = destination === 0 || destination === subscribers || destination === node.options.incarnation;
    if (source === node.options.incarnation || !isForMe) {
      node.dropped.foreign++;
      return;
    }
    const sender = { incarnation: source, address: from };
    const shown = { tag: header.lineage, number: header.number, isToAll: destination === 0 };
    heard(node.membership, sender, shown, now);
    carryOut(node);
    while (r.left > 0) {
      const { kind, end } = readSection(r);
      receiveSection(node, header, from, kind, new Reader(bytes, r.at, end));
      r.at = end;
    }
  } catch (error) {
    countMalformed(node.dropped, error);
  }
}

/** A notice is as small as the smallest packets, so nobody can use it to flood another's address. */
function receiveOtherVersion(node: Node, bytes: Uint8Array, from: string, now: Millis): void {
  const packet = readOtherVersion(bytes);
  node.dropped.foreign++;
  if (hearOtherVersion(node.membership, packet, from, now)) {
    const body = Uint8Array.of(Number(hasWaited(node.membership, now)));
    addSection(node.out, toNode(node.out, packet.source, from), Section.notice, body);
  }
  carryOut(node);
}

function receiveSection(node: Node, header: PacketHeader, from: string, kind: number, r: Reader): void {
  if (kind === Section.piece) {
    const whole = takePiece(node.pieces, header.source, r, node.now);
    if (whole?.kind === Section.piece) throw new Malformed('a piece of a piece');
    if (whole) receiveSection(node, header, from, whole.kind, new Reader(whole.body));
    return;
  }
  if (kind === Section.question) return show(node, header, from, r);
  if (kind === Section.instruction) return carryOutOrder(node, header, from, r);
  if (kind === Section.adminRpc) return takeAdminRpc(node, header, from, r);
  if (kind === Section.control) {
    // one welcome goes to all for several joiners, and holds the whole configuration
    if (header.destination === 0 && node.membership.phase.kind !== 'joining' && isWelcome(r)) return;
    const message = controlMessage.read(r);
    r.mustEnd();
    const sender = { incarnation: header.source, address: from };
    receiveControl(node.membership, sender, message, node.now);
    carryOut(node);
    return;
  }
  const source = node.sources.get(header.source);
  if (source === undefined) node.dropped.unknown++;
  else if (kind === Section.link || kind === Section.linkAck) receiveOnLink(node, source, kind, r);
  else if (kind === Section.echo) takeEcho(node, source, r);
  else if (kind === Section.routing) takeRouting(node, source, r);
  else receiveForGroup(node, source, kind, r);
}

function receiveOnLink(node: Node, source: NodeId, kind: number, r: Reader): void {
  const link = linkTo(node, source);
  if (!link) return;
  if (kind === Section.linkAck) {
    takeLinkAck(link, r, node.now);
    for (const group of node.lastReplies.keys()) node.dirty.add(group);
    for (const group of node.donors) {
      const giving = group.giving.get(source);
      if (giving && (!giving.complete || link.unacknowledged.length === 0)) node.dirty.add(group);
    }
    return;
  }
  receiveOver(link, r, (message) => receiveP2pMessage(node, link, new Reader(message)));
}

function receiveForGroup(node: Node, source: NodeId, kind: number, r: Reader): void {
  const group = node.groupsById.get(r.varint());
  if (!group || group.ended) {
    node.dropped.unknown++;
    return;
  }
  if (kind !== Section.flush) activateView(node, group);
  switch (kind) {
    case Section.data:
      receiveData(node, group, source, r.varint(), r);
      checkCut(node, group);
      return;
    case Section.ackVector:
      return receiveAckVector(node, group, source, r.varint(), r);
    case Section.nak:
      return receiveNak(node, group, source, r.varint(), r);
    case Section.flush: {
      const message = flushFormOf(group.durability !== null).read(r);
      r.mustEnd();
      receiveFlush(node, group, source, message);
      node.dirty.add(group);
      return;
    }
    default:
      throw new Malformed(`section kind ${kind}`);
  }
}

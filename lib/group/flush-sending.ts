/** Sends the messages of a flush: by datagram, and after some retries also by stream and by multicast. */
import type { Node } from '../state/node.js';
import { type NodeId, incarnationOf } from '../ids.js';
import { flushRepeatEveryWay, flushRepeatOverStream } from '../limits.js';
import { addEveryWay, addSection, overStream, toNode, addBesides } from '../links/outbox.js';
import { Writer } from '../wire/bytes.js';
import { Section } from '../wire/packet.js';
import { type FlushMessage, flushFormOf } from '../wire/flush-messages.js';
import { toMembers } from './addressing.js';
import type { Group } from '../state/group.js';
import type { AgreedView } from '../state/view.js';
import { mayTryEveryWay } from '../membership/control.js';

/**
 * Sends a message by datagram. It also takes the other routes (W1) if this member's retransmissions got no answer, or
 * if those of the other node got none (`inVain`).
 */
export function sendTo(node: Node, group: Group, to: NodeId, message: FlushMessage, inVain = false): void {
  const address = node.addresses.get(to);
  if (address === undefined) return;
  const body = encode(group, message);
  const incarnation = incarnationOf(to);
  const delay = group.flush?.repeatDelay ?? flushRepeatOverStream;
  if (inVain || delay >= flushRepeatEveryWay) {
    const add = !node.domain || mayTryEveryWay(node.membership, node.domain) ? addEveryWay : addBesides;
    add(node.out, to, address, Section.flush, body);
    return;
  }
  addSection(node.out, toNode(node.out, incarnation, address), Section.flush, body);
  if (delay >= flushRepeatOverStream) {
    addSection(node.out, overStream(node.out, incarnation, address), Section.flush, body);
  }
}

/** Sends a message to all members of a target. */
export function sendToAll(node: Node, group: Group, target: AgreedView, message: FlushMessage): void {
  addSection(node.out, toMembers(node, target), Section.flush, encode(group, message));
}

const scratch = new Writer();

/** The bytes of a message. They are valid until the next call. */
function encode(group: Group, message: FlushMessage): Uint8Array {
  scratch.clear();
  scratch.varint(group.id);
  flushFormOf(group.durability !== null).write(scratch, message);
  return scratch.bytes.subarray(0, scratch.length);
}

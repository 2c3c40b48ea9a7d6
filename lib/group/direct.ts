/** Direct messages: point-to-point messages from one member to another. They arrive in FIFO and causal order. */
import { type Node, log } from '../state/node.js';
import { type NodeId, nameOf } from '../ids.js';
import { postP2pMessage } from '../p2p/sending.js';
import type { P2pMessage } from '../links/messages.js';
import { emit } from './output.js';
import type { Group } from '../state/group.js';

type DirectMessage = P2pMessage & { readonly kind: 'direct' };

/** Sends a message to one member of the current view. */
export function sendDirect(node: Node, group: Group, to: NodeId, payload: Uint8Array): void {
  const member = group.current?.view.members.find((each) => each.node === to);
  if (!member) {
    logDropped(node, group, to, 'not a member');
    return;
  }
  const p2pMessage = { kind: 'direct', group: group.name, from: group.joined, to: member.joined } as const;
  if (to === node.self) receiveDirect(node, to, p2pMessage, payload);
  else if (!postP2pMessage(node, to, p2pMessage, payload))
    logDropped(node, group, to, 'too much waits to be sent to it; send less, or check that node');
}

function logDropped(node: Node, { name }: Group, to: NodeId, why: string): void {
  log(node, 'warn', `a direct message is dropped: ${why}`, { group: name, to });
}

/** Takes in a message for this node's member. A message to an earlier membership of this node is dropped. */
export function receiveDirect(node: Node, from: NodeId, p2pMessage: DirectMessage, payload: Uint8Array): void {
  const group = node.groups.get(p2pMessage.group);
  if (!group || group.ended) return;
  if (p2pMessage.to === group.joined) {
    emit(node, group, { kind: 'direct', from: { id: from, name: nameOf(from), joined: p2pMessage.from }, payload });
  } else log(node, 'info', 'a direct message to a member that has left is dropped', { group: group.name, from });
}

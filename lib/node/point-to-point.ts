/** Receives point-to-point messages and pieces of state from the links, and passes each to its handler. */
import { assertNever } from '../assert.js';
import { receiveDirect } from '../group/direct.js';
import { receiveState } from '../group/transfer.js';
import type { NodeId } from '../ids.js';
import { p2pOverheadBytes, p2pEarlyBytesMax, pieceBytesMax } from '../limits.js';
import { sendHeld } from '../p2p/sending.js';
import type { Link } from '../links/link.js';
import { type P2pMessage, type LinkMessage, linkContext, linkMessage } from '../links/messages.js';
import { isDue, passOn } from '../p2p/past.js';
import { checkBatches } from '../requests/batches.js';
import { takeBatch } from '../requests/serving.js';
import { type Reader, concat, owned } from '../wire/bytes.js';
import { type Node, log, trace } from '../state/node.js';
import { pass } from '../group/output.js';

const nothing = new Uint8Array(0);

/** Takes in a message from a link. False if there is no room for it now: the peer then retransmits it. */
export function receiveP2pMessage(node: Node, link: Link, body: Reader): boolean {
  const context = linkContext.read(body);
  const p2pMessage = linkMessage.read(body);
  const payload = owned(body.raw(body.left));
  if (p2pMessage.kind === 'state' || p2pMessage.kind === 'served' || p2pMessage.kind === 'taken') {
    const group = node.groups.get(p2pMessage.group);
    if (group && !group.ended) return receiveState(node, group, link.peer, p2pMessage, payload);
    if (p2pMessage.kind !== 'taken') noteLostState(node, p2pMessage);
    return true;
  }
  if (p2pMessage.kind === 'out-of-band') {
    const group = node.groups.get(p2pMessage.group);
    if (group && !group.ended)
      pass(node, group, { kind: 'out-of-band', from: link.peer, view: p2pMessage.view, payload });
    return true;
  }
  const { p2pMessages } = link;
  if (p2pMessage.kind === 'batches') checkBatches(p2pMessage, p2pMessages.piecesBytes + payload.length);
  if (p2pMessages.earlyBytes > p2pEarlyBytesMax) return false;
  if (p2pMessage.kind === 'piece') {
    p2pMessages.piecesBytes += payload.length + p2pOverheadBytes;
    if (p2pMessages.piecesBytes <= piecesBytesMax(node)) p2pMessages.pieces.push(payload);
    return true;
  }
  const isTooLarge = p2pMessages.piecesBytes > piecesBytesMax(node);
  // the point-to-point messages behind it must not wait for ever
  if (isTooLarge)
    log(
      node,
      'warn',
      'a message is dropped, it is larger than the limit here: give all nodes the same limits.messageBytesMax',
      { from: link.peer },
    );
  const whole = p2pMessages.pieces.length > 0 ? concat(p2pMessages.pieces, payload) : payload;
  p2pMessages.pieces = [];
  p2pMessages.piecesBytes = 0;
  if (p2pMessage.kind === 'unordered') {
    if (!isTooLarge) node.lastEffects.push({ kind: 'remote', from: link.peer, payload: whole });
    return true;
  }
  const early = isTooLarge ? { context, p2pMessage: null, payload: nothing } : { context, p2pMessage, payload: whole };
  p2pMessages.early.push(early);
  p2pMessages.earlyBytes += early.payload.length + p2pOverheadBytes;
  node.writing.add(link);
  return true;
}

/** The bytes that the pieces of the largest point-to-point message count for. */
function piecesBytesMax({ options: { messageBytesMax } }: Node): number {
  return messageBytesMax + p2pOverheadBytes * Math.ceil(messageBytesMax / pieceBytesMax);
}

/**
 * Notes that a state came, in part or whole, for a member that this node no longer has. The next member must not take
 * it for its own.
 */
export function noteLostState(node: Node, { group, view }: LinkMessage & { kind: 'state' | 'served' }): void {
  // a group that the domain does not know will have no such member
  if (!node.domain?.groups.has(group)) return;
  node.lostStates.set(group, Math.max(view, node.lostStates.get(group) ?? 0));
}

/** Sends and hands out the point-to-point messages that wait for nothing any more. True if there were any. */
export function moveP2pMessages(node: Node): boolean {
  let moved = false;
  for (const link of node.writing) {
    moved = sendHeld(node, link) || moved;
    moved = handOutEarly(node, link) || moved;
    if (link.p2pMessages.held.length === 0 && link.p2pMessages.early.length === 0) node.writing.delete(link);
  }
  return moved;
}

function handOutEarly(node: Node, link: Link): boolean {
  const { p2pMessages } = link;
  let moved = false;
  for (let next = p2pMessages.early.first; next && isDue(node, next.context); next = p2pMessages.early.first) {
    p2pMessages.early.shift();
    p2pMessages.earlyBytes -= next.payload.length + p2pOverheadBytes;
    passOn(node, next.context);
    for (let left = next.p2pMessage?.kind === 'batches' ? next.p2pMessage.batches.length : 1; left > 0; left--)
      trace(node, { e: 'told', from: link.peer, n: ++p2pMessages.read });
    if (next.p2pMessage) handOut(node, link.peer, next.p2pMessage, next.payload);
    moved = true;
  }
  return moved;
}

function handOut(node: Node, from: NodeId, p2pMessage: P2pMessage, payload: Uint8Array): void {
  switch (p2pMessage.kind) {
    case 'direct':
      return receiveDirect(node, from, p2pMessage, payload);
    case 'batches': {
      let at = 0;
      const take = (length: number): Uint8Array => (length > 0 ? payload.subarray(at, (at += length)) : nothing);
      for (const { first, lengths, wantsOne } of p2pMessage.batches)
        takeBatch(node, from, first, lengths.map(take), wantsOne);
      return;
    }
    case 'request':
    case 'refused':
    case 'applied':
    case 'reply':
      return takeBatch(node, from, p2pMessage, [payload], false);
    case 'remote':
      node.lastEffects.push({ kind: 'remote', from, payload });
      return;
    default:
      assertNever(p2pMessage);
  }
}

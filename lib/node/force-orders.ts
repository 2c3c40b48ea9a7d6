/**
 * Takes in what an operator sends from outside the domain: admin RPCs, and orders to force the domain on
 * (`inspection/force-orders.ts`).
 *
 * The network may duplicate or delay an order, and an attacker may replay it. So a node takes an order only if it
 * quotes a *situation*, a status report of this incarnation, that is recent, still true, and later than the last order.
 */
import { nodeId } from '../ids.js';
import { showEvery } from '../limits.js';
import { adminRpc } from '../inspection/admin-rpc.js';
import { type ForceOrder, type Situation, instruction, orderHoldsFor } from '../inspection/force-orders.js';
import { provenObserver, reply } from '../inspection/node-reports.js';
import { situationOf } from '../inspection/situation.js';
import { reasonOf } from '../membership/authorizing.js';
import { type Node, type TakenOrder, log } from '../state/node.js';
import type { ObserverIdentity } from '../state/options.js';
import type { Reader } from '../wire/bytes.js';
import type { PacketHeader } from '../wire/packet.js';
import { forceNode } from './forcing.js';
import { carryOut } from './outputs.js';

/** Carries out an operator's order. Without an order it reports the situation, at most once in `showEvery`. */
export function carryOutOrder(node: Node, { source, destination }: PacketHeader, from: string, r: Reader): void {
  const { name, metadata, proof, order } = instruction.read(r);
  r.mustEnd();
  const observer = provenObserver(node, source, from, proof);
  // an order to all would hold for the node's next incarnation too
  const isOrder = order !== null && destination !== 0;
  if (observer === null || (node.now < observer.answerFrom && !isOrder)) return;
  observer.answerFrom = node.now + showEvery;
  const operator = { id: nodeId(name, source), name, address: from, metadata };
  const denial = node.options.authorize({ kind: 'join', force: true, ...operator });
  if (denial !== null) return reply(node, source, from, { kind: 'refused', why: reasonOf(denial) });
  const situation = situationOf(node);
  const outcome = isOrder ? { refusal: reasonOf(take(node, operator, order, situation)) } : null;
  reply(node, source, from, { kind: 'situation', ...situation, outcome });
}

/** Takes an order, unless it was taken before. Returns why it has failed, or nothing. */
function take(node: Node, { id, address }: ObserverIdentity, order: ForceOrder, situation: Situation): string {
  const last = node.order;
  if (last?.operator === id && last.at === order.at) return last.refusal;
  if (order.at > situation.at || situation.at - order.at > orderHoldsFor) return 'the order came too late';
  if (last && order.at <= last.takenAt) return 'another order came first';
  // an order that fails is used up too: it must not succeed after the operator was told that it has failed
  const taken: TakenOrder = { operator: id, at: order.at, takenAt: situation.at, refusal: '' };
  node.order = taken;
  if (order.digest !== situation.digest) taken.refusal = 'things have changed since they were shown';
  else {
    const nodes = situation.nodes.join(' ');
    log(node, 'warn', 'an operator orders from outside to force the domain on', { operator: id, address, nodes });
    forceNode(node, situation.nodes);
    carryOut(node);
  }
  return taken.refusal;
}

/** Hands a message of an admin RPC to the host, once its sender has shown that it is at its address. */
export function takeAdminRpc(node: Node, { source, destination }: PacketHeader, from: string, r: Reader): void {
  const message = adminRpc.read(r);
  r.mustEnd();
  // a request to all would be carried out by each
  if (destination === 0) return;
  const id = node.sources.get(source);
  const address =
    id === undefined ? provenObserver(node, source, from, message.proof)?.address : node.addresses.get(id);
  if (address !== undefined) node.lastEffects.push({ kind: 'admin-rpc', source, from: address, adminRpc: message });
}

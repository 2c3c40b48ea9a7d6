/**
 * Orders, stock and payment as three replicated actors. Start it in several terminals, and kill any of them: each order
 * is charged once, or its item goes back on the shelf.
 *
 *     node orders.js NAME
 *
 * Each process places two orders, and one of its cards gets no answer. Start ann and bob, and kill ann within five
 * seconds: her timer still fires, once. The program needs no outbox, no retries and no check for repetitions.
 */
import { dispatch, type Ref, start } from 'nact';
import { groups, leaveDomain, type ReplicatedContext, spawnReplicated } from 'nact-groups';

type Ended = { type: 'paid' | 'expired' | 'sold out'; id: string };
type Order = { type: 'place'; id: string; card: string } | Ended;
type Reserve = { type: 'reserve'; id: string; card: string } | Ended;
type Charge = { id: string; card: string; replyTo: Ref<Ended> };
type Shelf = { left: number; held: Set<string> };

const [name = 'anonymous'] = process.argv.slice(2);
const system = start(groups({ domain: process.env['DOMAIN'] ?? 'orders', name }));
process.once('SIGTERM', () => void leaveDomain(system));

function order(open: number, msg: Order, ctx: ReplicatedContext<Order>): number {
  if (msg.type === 'place') ctx.send(stock, { type: 'reserve', id: msg.id, card: msg.card });
  else console.log(`${msg.id}: ${msg.type}`); // every replica shows it
  return open + (msg.type === 'place' ? 1 : -1);
}

function reserve(shelf: Shelf, msg: Reserve, ctx: ReplicatedContext<Reserve>): Shelf {
  const { id } = msg;
  if (msg.type === 'reserve' && shelf.left === 0) ctx.send(orders, { type: 'sold out', id });
  else if (msg.type === 'reserve') {
    ctx.send(payment, { id, card: msg.card, replyTo: ctx.self });
    ctx.after(5000, { type: 'expired', id }, { name: id }); // unless the payment comes first
    return { left: shelf.left - 1, held: shelf.held.add(id) };
  } else if (shelf.held.delete(id)) {
    ctx.cancel(id);
    ctx.send(orders, msg);
    if (msg.type === 'expired') return { ...shelf, left: shelf.left + 1 };
  }
  return shelf;
}

function charge(charged: number, { id, card, replyTo }: Charge, ctx: ReplicatedContext<Charge>): number {
  if (card === 'blocked') return charged; // no answer
  ctx.send(replyTo, { type: 'paid', id });
  return charged + 1;
}

const orders = spawnReplicated(system, order, 'orders', { initialState: 0 });
const stock = spawnReplicated(system, reserve, 'stock', { initialState: { left: 10, held: new Set<string>() } });
const payment = spawnReplicated(system, charge, 'payment', { initialState: 0 });

for (const card of ['good', 'blocked']) dispatch(orders, { type: 'place', id: `${name}'s ${card} card`, card });

/**
 * One actor for each cart, in three of all processes. Start it in several terminals, and kill any of them: no cart loses
 * an item. Type `ann tea` to add an item, `ann` to see a cart, and `ann pay` to end it.
 *
 *     node carts.js NAME
 *
 * A cart begins with its first item. It ends when its owner pays, or half an hour after its last item.
 */
import { createInterface } from 'node:readline';
import { start } from 'nact';
import { ask, groups, leaveDomain } from 'nact-groups';
import { type KeyedContext, spawnSharded } from 'nact-groups/sharding';

type ToCart = { type: 'add'; item: string } | { type: 'show' | 'pay' | 'expire' };

const [name = 'anonymous'] = process.argv.slice(2);
const system = start(groups({ domain: process.env['DOMAIN'] ?? 'carts', name }));
process.once('SIGTERM', () => void leaveDomain(system).then(() => process.exit()));

function cart(before: string[], msg: ToCart, ctx: KeyedContext<ToCart, string>): string[] {
  const items = msg.type === 'add' ? [...before, msg.item] : before;
  ctx.reply(`${ctx.key} ${msg.type === 'pay' ? 'pays for' : 'has'} ${items.join(', ') || 'nothing'}`);
  if (msg.type === 'add') ctx.after(30 * 60_000, { type: 'expire' }, { name: 'idle' });
  else if (msg.type !== 'show' || items.length === 0) ctx.remove();
  return items;
}

const carts = spawnSharded(system, cart, 'carts', { initialState: [], shards: 16, rebalanceAfter: 1000 });

carts.placement.subscribe(({ isSettled, nodes, shards }) => {
  const own = shards.filter(({ holders }) => holders.includes(name));
  if (isSettled) console.log(`${name} holds ${own.length} of ${shards.length} shards, among ${nodes.length}`);
});

for await (const line of createInterface({ input: process.stdin })) {
  const [owner = '', word] = line.trim().split(/\s+/);
  const msg: ToCart =
    word === undefined ? { type: 'show' } : word === 'pay' ? { type: 'pay' } : { type: 'add', item: word };
  await ask(carts.of(owner), msg, { replies: 'one' }).then(
    ([reply]) => console.log(reply?.value),
    (error: unknown) => console.error(String(error)),
  );
}

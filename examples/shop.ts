/**
 * A shop in several processes: shared carts, one order at a time, a common rate limit, and live news in the browser.
 *
 *     PORT=3000 node shop.js     and with 3001 and 3002 in two more terminals
 *
 * Fill a cart at one server, kill that server, and buy at another. If a server dies during a sale, another one runs the job
 * again. An order names its items, so the second run sells nothing else. Give a real payment the job's `id`.
 *
 * A copy of this program also needs shop.html, and the package `express`.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import express from 'express';
import { start } from 'nact';
import { groups, leaveDomain } from 'nact-groups';
import { jobs, lock, rateLimit, sharedMap, topic } from 'nact-groups/toolkit';

type Item = { id: string; name: string };
type Order = { user: string; ids: string[] };
const { DOMAIN = 'web-shop', PORT = '3000' } = process.env;
const system = start(groups({ domain: DOMAIN }));
const carts = sharedMap<Item[]>(system, 'carts', { ttl: 30 * 60_000 });
const limit = rateLimit(system, 'changes', { limit: 30, window: 60_000 });
const news = topic<{ id: string; text: string }>(system, 'news');
const till = lock(system, 'till');
const orders = jobs(system, 'orders', (order: Order, { id }) => till.run(() => sell(id, order)));

const cartOf = async (user: string) => (await carts.fetch(user))?.value ?? [];
async function sell(id: string, { user, ids }: Order): Promise<Item[]> {
  const sold = (await cartOf(user)).filter((item) => ids.includes(item.id));
  if (sold.length > 0) await news.publish({ id, text: `${user} bought ${sold.map(({ name }) => name).join(', ')}` });
  return carts.update(user, (cart = []) => cart.filter((item) => !ids.includes(item.id)));
}

const page = readFileSync(new URL('../../examples/shop.html', import.meta.url), 'utf8');
const app = express().get('/', (_req, res) => res.send(page));
app.post('/*any', async ({ ip = '' }, res, next) => ((await limit.take(ip)).allowed ? next() : res.sendStatus(429)));
app.get('/carts/:user', ({ params }, res) => res.json(carts.get(params.user) ?? []));
app.post('/carts/:user/:item', async ({ params }, res) => {
  res.json(await carts.update(params.user, (cart = []) => [...cart, { id: crypto.randomUUID(), name: params.item }]));
});
app.post('/orders/:user', async ({ params: { user } }, res) => {
  res.json(await orders.add({ user, ids: (await cartOf(user)).map(({ id }) => id) }).done);
});
app.get('/news', (_req, res) => {
  res.type('text/event-stream').flushHeaders();
  const reader = news.subscribe({ last: 10 }).subscribe((sale) => res.write(`data: ${JSON.stringify(sale)}\n\n`));
  res.on('close', () => reader.unsubscribe());
});

await Promise.all([carts, limit, news, orders].map((tool) => tool.ready()));
const server = app.listen(Number(PORT), '127.0.0.1');
server.on('listening', () => console.log(`http://127.0.0.1:${PORT}/`));
await once(process, 'SIGTERM');
await Promise.race([once(server.close(), 'close'), setTimeout(1000)]);
await leaveDomain(system);
process.exit();

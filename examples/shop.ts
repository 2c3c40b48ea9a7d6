/** A shop in several processes: shared carts, one order at a time, a common rate limit, and live news in the browser. */
import { readFileSync } from 'node:fs';
import express from 'express';
import { start } from 'nact';
import { groups, leaveDomain } from 'nact-groups';
import { jobs, lock, rateLimit, sharedMap, topic } from 'nact-groups/toolkit';

const { DOMAIN = 'web-shop', PORT = '3000' } = process.env;
const system = start(groups({ domain: DOMAIN }));
const carts = sharedMap<string[]>(system, 'carts', { ttl: 30 * 60_000 });
const limit = rateLimit(system, 'changes', { limit: 30, window: 60_000 });
const news = topic<string>(system, 'news');
const till = lock(system, 'till');
const orders = jobs(system, 'orders', (user: string) => till.run(() => sell(user)));

async function sell(user: string): Promise<string[]> {
  const sold = (await carts.fetch(user))?.value ?? [];
  if (sold.length > 0) await news.publish(`${user} bought ${sold.join(', ')}`);
  return carts.update(user, (cart = []) => cart.slice(sold.length)); // keeps what was added meanwhile
}

const page = readFileSync(new URL('../../examples/shop.html', import.meta.url), 'utf8');
const app = express().get('/', (_req, res) => res.send(page));
app.post('/*any', async ({ ip = '' }, res, next) => ((await limit.take(ip)).allowed ? next() : res.sendStatus(429)));
app.get('/carts/:user', ({ params }, res) => res.json(carts.get(params.user) ?? []));
app.post('/carts/:user/:item', async ({ params }, res) => {
  res.json(await carts.update(params.user, (cart = []) => [...cart, params.item]));
});
app.post('/orders/:user', async ({ params }, res) => res.json(await orders.add(params.user).done));
app.get('/news', (_req, res) => {
  res.type('text/event-stream').flushHeaders();
  const reader = news.subscribe({ last: 10 }).subscribe((line) => res.write(`data: ${JSON.stringify(line)}\n\n`));
  res.on('close', () => reader.unsubscribe());
});

await Promise.all([carts, limit, news, orders].map((tool) => tool.ready()));
app.listen(Number(PORT), '127.0.0.1').on('listening', () => console.log(`http://127.0.0.1:${PORT}/`));
process.once('SIGTERM', () => void leaveDomain(system).then(() => process.exit()));

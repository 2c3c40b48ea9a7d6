/** One server: the gateway, the routes for signing in, and the page. It has no TLS, so it listens only on loopback. */
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import express from 'express';
import { leaveDomain, readiness } from 'nact-groups';
import { api } from './api.js';
import { market, system } from './market.js';
import { signIn } from './sign-in.js';

const { PORT = '3000' } = process.env;
const filesAt = (path: string, base = import.meta.url) => express.static(fileURLToPath(new URL(path, base)));

const app = express();
app.use(({ hostname }, response, next) => {
  response.set('content-security-policy', "frame-ancestors 'none'");
  // another site can point its own name at this address
  if (['127.0.0.1', 'localhost'].includes(hostname)) next();
  else response.sendStatus(403);
});
app.use(api);
app.use(signIn);
app.use('/client', filesAt('.', import.meta.resolve('nact-groups/client')));
app.get('/errors.js', filesAt('.'));
app.use('/page', filesAt('page'));
app.use(filesAt('../../../examples/market/public'));

await Promise.all(Object.values(market).map((objects) => objects.ready()));
const server = app.listen(Number(PORT), '127.0.0.1');

async function stop(): Promise<void> {
  api.close();
  // the routes for signing in still need the domain
  await Promise.race([once(server.close(), 'close'), setTimeout(1000)]);
  await leaveDomain(system);
  process.exit();
}

/** A deploy must not end a server that the others need, as they may after a crash. */
async function retire(): Promise<void> {
  while (!readiness(system).canStop) await setTimeout(100);
  await stop();
}

process.on('message', () => void retire());
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => void stop());
await once(server, 'listening');

// a deploy waits for this before it stops the next server
while (!readiness(system).isSafe) await setTimeout(100);
process.send?.('safe');

/** One server: the gateway, the routes for signing in, and the page. It has no TLS, so it listens only on loopback. */
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import express from 'express';
import { leaveDomain } from 'nact-groups';
import { accounts } from './accounts.js';
import { api } from './api.js';
import { assistants } from './assistants.js';
import { chats } from './chats.js';
import { listings } from './listings.js';
import { orders } from './orders.js';
import { sessions } from './sessions.js';
import { signIn } from './sign-in.js';
import { system } from './system.js';
import { wallets } from './wallets.js';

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
app.use('/page', filesAt('page'));
app.use(filesAt('../../../examples/market/public'));

await Promise.all([accounts, assistants, chats, listings, orders, sessions, wallets].map((objects) => objects.ready()));
await once(app.listen(Number(PORT), '127.0.0.1'), 'listening');

await new Promise((resolve) => process.on('SIGINT', resolve).on('SIGTERM', resolve));
await leaveDomain(system);
process.exit();

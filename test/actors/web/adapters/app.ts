/** A web server with all four adapters, as a user would write it. The tests start several, each in its own process. */
import { once } from 'node:events';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import express from 'express';
import { rateLimit } from 'express-rate-limit';
import session from 'express-session';
import Keyv from 'keyv';
import { Server } from 'socket.io';
import type * as Limits from '../../../../actors/web/adapters/express-rate-limit.js';
import type * as Sessions from '../../../../actors/web/adapters/express-session.js';
import type * as Caches from '../../../../actors/web/adapters/keyv.js';
import type * as Sockets from '../../../../actors/web/adapters/socket-io/index.js';
import { assignmentOf } from '../../../../bench/processes.js';
import { serve } from '../../../../bench/remote.js';

declare module 'express-session' {
  interface SessionData {
    visits?: number;
  }
}

// by the entries of the package, as a CommonJS program loads them
const require = createRequire(import.meta.url);
const { RateLimitStore } = require('nact-groups/express-rate-limit') as typeof Limits;
const { SessionStore } = require('nact-groups/express-session') as typeof Sessions;
const { KeyvStore } = require('nact-groups/keyv') as typeof Caches;
const { createAdapter } = require('nact-groups/socket.io') as typeof Sockets;

const { domain, name } = assignmentOf<{ domain: string; name: string }>();
// no node is excluded because the machine is busy
const node = { domain, name, detector: { timeout: 10_000 } };
const keyv = new Keyv(new KeyvStore(node), { throwOnErrors: true });
const sessions = new SessionStore(node);
const counts = new RateLimitStore(node);

const app = express();
app.get('/limited', rateLimit({ limit: 50, windowMs: 600_000, store: counts }), (_req, res) => res.end());
app.use(session({ store: sessions, secret: 'test', resave: false, saveUninitialized: false }));
app.get('/visit', (req, res) => res.json((req.session.visits = (req.session.visits ?? 0) + 1)));
app.get('/logout', (req, res) => req.session.destroy(() => res.end()));
const server = app.listen(0, '127.0.0.1');
const listening = once(server, 'listening');

const io = new Server(server, { adapter: createAdapter(node) });
io.on('connection', (socket) => void (socket.data = name));
io.on('who', (doomed: string, ack: (name: string) => void) => {
  if (doomed === name) process.kill(process.pid, 'SIGKILL');
  else ack(name);
});

const served = {
  /** Resolves with the server's address when every adapter works. */
  async url(_: null): Promise<string> {
    const counted = new Promise((resolve) => sessions.length(resolve));
    await Promise.all([listening, keyv.has(''), counts.get(''), counted, io.fetchSockets()]);
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  },
  set: ([key, value]: [string, unknown]) => keyv.set(key, value),
  get: (keys: string[]) => keyv.getMany<unknown>(keys),
  emit: (value: unknown) => io.emit('news', value),
  poll: (_: null): Promise<unknown> => io.timeout(30_000).emitWithAck('poll'),
  sockets: async (_: null) => (await io.fetchSockets()).map(({ data }) => data as string).sort(),
  /** Asks the other servers for their names. The one that is named dies instead of answering. */
  who: (doomed: string): Promise<unknown> => io.serverSideEmitWithAck('who', doomed),
  /** Closes the adapters, after which nothing may keep the process alive. */
  async close(_: null): Promise<void> {
    await Promise.all([keyv.disconnect(), sessions.close(), counts.shutdown(), io.close()]);
    process.channel?.unref();
  },
};

/** The functions that such a process serves. */
export type App = typeof served;

serve(served);

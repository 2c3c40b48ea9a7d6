/**
 * A worker of a cluster that counts its visits with three stores, and never asks whether they are ready. `DOMAIN` and `PORT`
 * say where it runs, and `ENDING` what it does at a signal.
 */
import express from 'express';
import { rateLimit } from 'express-rate-limit';
import session from 'express-session';
import Keyv from 'keyv';
import { RateLimitStore } from '../../../../actors/web/adapters/express-rate-limit.js';
import { SessionStore } from '../../../../actors/web/adapters/express-session.js';
import { KeyvStore } from '../../../../actors/web/adapters/keyv.js';

const { DOMAIN = '', PORT, ENDING } = process.env;
const app = express();
// before the stores exist, as where Socket.IO gets a server that listens already
const server = app.listen(Number(PORT), '127.0.0.1');

const node = { domain: DOMAIN };
const keyv = new Keyv<number>(new KeyvStore(node), { throwOnErrors: true });
app.use(rateLimit({ limit: 1000, windowMs: 600_000, store: new RateLimitStore(node, { name: 'visits' }) }));
app.use(session({ store: new SessionStore(node), secret: 'test', resave: false, saveUninitialized: false }));
app.get('/', async (req, res) => {
  const cached = ((await keyv.get('visits')) ?? 0) + 1;
  await keyv.set('visits', cached);
  req.session.visits = (req.session.visits ?? 0) + 1;
  res.json([req.session.visits, cached, 1000 - Number(res.getHeader('x-ratelimit-remaining'))]);
});

if (ENDING === 'close') process.once('SIGTERM', () => server.close(() => process.exit(7)));

/**
 * The auctions in a browser: three server processes behind one address, and a button that kills one of them.
 *
 *     npm run auctions     prints the address; PORT changes the port
 *
 * Open the page in two windows, and bid. The button "Kill this server" sends SIGKILL to that process. The page goes on at
 * another server, and a new one starts. No bid is lost, and none counts twice. The state is only in memory.
 *
 * The page, auction-site.html, has no code for repeating a call or for reconnecting, and it needs no bundler.
 *
 * This site believes any name, and lets any visitor kill a server. So it listens only on the loopback address. A real site
 * checks a cookie or a token in `authenticate`.
 */
import cluster from 'node:cluster';
import { readFileSync } from 'node:fs';
import { unescape } from 'node:querystring';
import { fileURLToPath } from 'node:url';
import express from 'express';
import { start } from 'nact';
import { groups } from 'nact-groups';
import { expose, gateway } from 'nact-groups/gateway';
import { z } from 'zod';
import { auctionHouse, closingMillis } from './auctions.js';

const { PORT = '3000', DOMAIN = `auction-site-${PORT}` } = process.env;
const hosts = [`127.0.0.1:${PORT}`, `localhost:${PORT}`];
const lots = ['vase', 'clock', 'lamp'];

/** Keeps three servers running. They share the port, and end with this process. */
function supervise(): void {
  // the servers accept connections themselves, so none is handed to a server that has just died
  cluster.schedulingPolicy = cluster.SCHED_NONE;
  cluster.once('listening', () => console.log(`http://127.0.0.1:${PORT}/`));
  const up = new Set<number>();
  let doomed = 0;
  // the state is only in memory, so a kill waits until the last victim is replaced
  const strike = () => up.size === 3 && up.delete(doomed) && cluster.workers?.[doomed]?.process.kill('SIGKILL');
  cluster.on('message', (_from, { kill }: { kill: number }) => {
    doomed = kill;
    strike();
  });
  cluster.on('listening', ({ id }) => {
    console.log(`server ${id} is up`);
    up.add(id);
    strike();
  });
  cluster.on('exit', ({ id }, code, signal) => {
    if (!signal) process.exit(code);
    up.delete(id);
    console.log(`server ${id} has died of ${signal}`);
    cluster.fork();
  });
  for (let n = 0; n < 3; n++) cluster.fork();
}

/** Runs one server: a node of the domain, its gateway, and the page. */
async function serve(name: string): Promise<void> {
  const system = start(groups({ domain: DOMAIN, detector: { timeout: 5000 } }));
  const { auctions, wallets } = auctionHouse(system, async ({ to, text }) => console.log('mail', { to, text }));

  const api = gateway(system, {
    name,
    // this believes any name; a real site checks a cookie or a token here
    authenticate: ({ headers: { bidder } }) => (bidder ? { id: unescape(String(bidder)).slice(0, 40) } : undefined),
    expose: {
      auctions: expose(auctions, {
        allow: (_user, lot) => lots.includes(lot),
        watch: ({ isOpen, bids }) => {
          const top = bids.at(-1);
          return { isOpen, bids: bids.slice(-4).reverse(), endsAt: top && top.at.getTime() + closingMillis };
        },
        methods: { offer: { input: [z.number().int().positive()] } },
      }),
      wallets: expose(wallets, { allow: (user, owner) => user.id === owner, watch: (money) => money }),
    },
  });

  const page = readFileSync(new URL('../../examples/auction-site.html', import.meta.url), 'utf8');
  const app = express();
  // another site can point its own name at this address
  app.use(({ headers: { host = '' } }, res, next) => (hosts.includes(host) ? next() : res.sendStatus(403)));
  app.use(api);
  app.use('/client', express.static(fileURLToPath(new URL('.', import.meta.resolve('nact-groups/client')))));
  app.get('/', (_req, res) => res.set('content-security-policy', "frame-ancestors 'none'").send(page));
  app.post('/kill/:server', ({ headers, params }, res) => {
    if (headers.origin !== `http://${headers.host ?? ''}`) res.sendStatus(403);
    else res.sendStatus(202).on('close', () => process.send?.({ kill: Number(params.server) }));
  });

  await Promise.all([auctions.ready(), wallets.ready()]);
  app.listen(Number(PORT), '127.0.0.1');
}

if (cluster.worker) await serve(String(cluster.worker.id));
else supervise();

/** One server behind nginx. Its arguments are the domain, the port, and the step by which a bid raises the price. */
import { fileURLToPath } from 'node:url';
import express from 'express';
import { start } from 'nact';
import { z } from 'zod';
import { expose, gateway } from '../../../actors/web/gateway/index.js';
import { groups, leaveDomain } from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { page } from './page.js';

const [domain = '', port = '', step = ''] = process.argv.slice(2);

/** It takes every bid, so a call that took effect twice is in `bids` twice. */
const lot = defineObject({
  state: () => ({ price: 0, bids: [] as string[] }),
  methods: {
    bid({ state, user }, serial: number) {
      state.price += Number(step);
      const bid = `${user?.id ?? ''} ${serial} +${step} ${state.price}`;
      state.bids.push(bid);
      return bid;
    },
  },
});

const system = start(groups({ domain, detector: { timeout: 20_000, discovery: 1500 } }));
const lots = spawnObjects(system, lot, 'lots', { shards: 3 });
const api = gateway(system, {
  name: port,
  authenticate: ({ headers: { bidder } }) => (typeof bidder === 'string' ? { id: bidder } : undefined),
  expose: {
    lots: expose(lots, {
      allow: () => true,
      watch: ({ price, bids }) => ({ price, last: bids.at(-1) }),
      methods: { bid: { input: [z.number()] } },
    }),
    ledgers: expose(lots, { allow: () => true, watch: ({ bids }) => bids }),
  },
});

process.once('SIGTERM', () => void leaveDomain(system).then(() => process.exit()));
await lots.ready();
express()
  .use(api)
  .use('/client', express.static(fileURLToPath(new URL('../../../actors/web/client', import.meta.url))))
  .get('/', (_request, response) => response.send(page))
  .listen(Number(port), '127.0.0.1')
  .on('listening', () => console.log('listening'));

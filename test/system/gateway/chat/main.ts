/**
 * One server of a chat. Its arguments are the domain, the port, the detector's timeout, the folder of its library, and that
 * of the released one in a test of both. Each view and event names the user for whom it was made.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import express from 'express';
import { start } from 'nact';
import { z } from 'zod';
import type * as Gateway from '../../../../actors/web/gateway/index.js';
import type * as Core from '../../../../actors/index.js';
import type * as Objects from '../../../../actors/objects/index.js';
import { page, sourcePage, wordsInPoem } from './page.js';

const [domain = '', port = '', timeout = '', library = '', released = ''] = process.argv.slice(2);
const load = (entry: string): Promise<unknown> => import(pathToFileURL(`${library}/actors/${entry}`).href);
const { groups, leaveDomain } = (await load('index.js')) as typeof Core;
const { defineObject, spawnObjects } = (await load('objects/index.js')) as typeof Objects;
const { expose, gateway } = (await load('web/gateway/index.js')) as typeof Gateway;

const system = start(groups({ domain, voters: 3, detector: { timeout: Number(timeout), discovery: 1500 } }));
const room = defineObject({
  state: () => ({ count: 0 }),
  emits: {} as { count: number } | { secretOf: string | undefined },
  methods: {
    say(ctx) {
      ctx.state.count += 1;
      ctx.emit({ secretOf: ctx.user?.id });
      ctx.emit({ count: ctx.state.count });
      return ctx.state.count;
    },
  },
});
const rooms = spawnObjects(system, room, 'rooms', { shards: 1 });

const poet = defineObject({
  state: () => 0,
  methods: {
    async *recite() {
      const run = randomUUID();
      for (let word = 0; word < wordsInPoem; word++) yield await sleep(50, `${run} ${word}`);
      return run;
    },
    async *hum(ctx) {
      for (;;) yield await sleep(500, ctx.user?.id);
    },
  },
});

const api = gateway(system, {
  name: port,
  authenticate: ({ headers }) => ({ id: headers.authorization ?? 'guest' }),
  expose: {
    rooms: expose(rooms, {
      allow: () => true,
      watch: ({ count }, { id }) => ({ count, user: id }),
      methods: { say: { input: [] } },
    }),
    poets: expose(spawnObjects(system, poet, 'poets', { shards: 3, timeLimit: 600_000 }), {
      allow: () => true,
      methods: { recite: { input: [] }, hum: { input: [] } },
    }),
    talk: expose(rooms, {
      allow: () => true,
      events: (event, { id }) => ('count' in event || event.secretOf === id ? { ...event, user: id } : undefined),
      presence: { input: z.string(), user: ({ id }) => id },
    }),
  },
});

process.once('SIGTERM', () => void leaveDomain(system).then(() => process.exit()));
await rooms.ready();
express()
  .use(api)
  .use('/client', express.static(fileURLToPath(new URL('../../../../actors/web/client', import.meta.url))))
  .use('/released', express.static(`${released || library}/actors/web/client`))
  .get('/', (_request, response) => response.send(page))
  .get('/source', (_request, response) => response.send(sourcePage))
  .get('/away', (_request, response) => response.send('<title>Away</title>'))
  .listen(Number(port), '127.0.0.1')
  .on('listening', () => console.log('listening'));

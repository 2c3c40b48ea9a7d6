/** Pages stay open through a deploy. So the client and the gateway each work with that of the last release. */
import { createServer } from 'node:http';
import test from 'ava';
import { start } from 'nact';
import * as client from '../../../actors/web/client/index.js';
import * as gateways from '../../../actors/web/gateway/index.js';
import * as core from '../../../actors/index.js';
import * as objects from '../../../actors/objects/index.js';
import { listening } from '../../actors/web/gateway/site.js';
import { freshDomain } from '../../harness/waiting.js';
import { lastRelease, load, needing } from '../processes/release.js';

const present = { ...core, ...objects, ...gateways, ...client };
const origin = 'https://shop.example';

for (const old of ['client', 'gateway']) {
  needing(test.serial, lastRelease)(
    `calls, repetitions and subscriptions work with a ${old} of ${lastRelease}`,
    async (t) => {
      const entries = ['index.js', 'objects/index.js', 'gateway/index.js', 'client/index.js'];
      const released = await load<typeof present>(lastRelease, ...entries);
      const library = old === 'gateway' ? released : present;
      const system = start(library.groups({ domain: freshDomain(), transport: library.memory(library.memoryHub()) }));
      t.teardown(() => library.leaveDomain(system));
      const counter = library.defineObject({ state: () => 0, methods: { up: (ctx) => ++ctx.state } });
      const counters = library.spawnObjects(system, counter, 'counters', { shards: 1 });
      const api = library.gateway(system, {
        authenticate: () => ({ id: 'ann' }),
        origins: [origin],
        expose: {
          counters: library.expose(counters, { allow: () => true, watch: (n) => n, methods: { up: { input: [] } } }),
        },
      });
      const sent = new Set<string>();
      const exposed = new Set<unknown>();
      const server = createServer((request, response) => {
        const { headers, socket } = request;
        for (const name of Object.keys(headers)) sent.add(name);
        if (headers['idempotency-key'] && !headers['idempotency-repeated'])
          response.end = (() => socket.destroy()) as never;
        // a client probes a slow gateway without the headers of its page
        if (headers.origin)
          response.on('finish', () => exposed.add(response.getHeader('access-control-expose-headers')));
        api(request, response);
      });
      const { connect } = old === 'client' ? released : present;
      const headers = () => ({ origin, authorization: String(Math.random()) });
      const page = connect<typeof api>(`${await listening(t, server)}/api`, { headers });
      t.teardown(page.close);
      t.is(await page.counters.of('k', { idempotencyKey: 'mine' }).up(), 1);
      t.is(await page.counters.of('k').up(), 2);
      for (const turn of ['first', 'second'])
        t.is(await new Promise((resolve) => page.counters.of('k').watch(resolve)), 2, turn);
      // a site's own rules of CORS may list the headers that it lets pass
      const usual = /^(accept|content|sec|host|connection|origin|authorization|user-agent)/;
      t.deepEqual(
        [...sent].filter((name) => !usual.test(name)),
        ['idempotency-key', 'idempotency-repeated'],
      );
      t.deepEqual([...exposed], ['retry-after, gateway-user']);
    },
  );
}

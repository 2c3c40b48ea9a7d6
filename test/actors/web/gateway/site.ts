/** Some servers of one domain in this process, each with a gateway on a real port. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { ExecutionContext } from 'ava';
import { type Ref, start } from 'nact';
import * as v from 'valibot';
import { z } from 'zod';
import { expose, gateway, type GatewayOptions } from '../../../../actors/web/gateway/index.js';
import { groups, leaveDomain, memory, memoryHub, spawnReplicated } from '../../../../actors/index.js';
import { defineObject, type ObjectProps, spawnObjects } from '../../../../actors/objects/index.js';
import { sharedMap } from '../../../../actors/toolkit/index.js';
import { patient, rememberingLogger } from '../../../harness/systems.js';
import { freshDomain } from '../../../harness/waiting.js';

const list = defineObject({
  state: () => ({ items: [] as { by: string; text: string; at: Date }[], secret: 'hidden field' }),
  methods: {
    add: (ctx, text: string) => ctx.state.items.push({ by: ctx.user?.id ?? '', text, at: new Date(0) }),
    count: (ctx, plus?: number) => ctx.state.items.length + (plus ?? 0),
    echo: (_ctx, value: unknown) => value,
    wait: (_ctx, millis: number) => new Promise<void>((resolve) => setTimeout(resolve, millis)),
    fail(ctx, isListed: boolean): void {
      ctx.state.items.length = 0;
      throw isListed ? new RangeError('too low') : new Error('the password is swordfish');
    },
    clear: (ctx) => ctx.remove(),
    unlisted: (ctx) => ctx.state.secret,
  },
});

/** What a test may change. */
export interface SiteOptions extends Partial<Omit<GatewayOptions<never>, 'expose'>> {
  readonly props?: ObjectProps;
}

/** The user is in the header `x-user`. Keys that begin with `private` belong to ann, and only she may clear a list. */
export function spawnSite(system: Ref<never>, { props, ...options }: SiteOptions = {}) {
  const lists = spawnObjects(system, list, 'lists', { shards: 2, ...props });
  const total = spawnReplicated(system, (sum: number, n: number) => sum + n, 'total', { initialState: 0 });
  const [prices, carts] = [sharedMap<number>(system, 'prices'), sharedMap<string[]>(system, 'carts', { shards: 2 })];
  const api = gateway(system, {
    authenticate: ({ headers }: IncomingMessage) => (headers['x-user'] ? { id: String(headers['x-user']) } : undefined),
    expose: {
      lists: expose(lists, {
        allow: (user, key) => !key.startsWith('private') || user.id === 'ann',
        watch: ({ items }, user) => items.map(({ by, text, at }) => ({ text, at, isOwn: by === user.id })),
        methods: {
          add: { input: [z.string().min(1)] },
          count: { input: [v.optional(v.number())] },
          echo: { input: [z.unknown()] },
          wait: { input: [z.number()] },
          fail: { input: [z.boolean()], errors: ['RangeError'] },
          clear: { input: [], allow: (user) => user.id === 'ann' },
        },
      }),
      total: expose(total, { allow: () => true, watch: (sum) => sum }),
      prices: expose(prices, { allow: () => true, watch: (price) => price }),
      carts: expose(carts, { allow: () => true, watch: (skus) => skus?.length }),
    },
    ...options,
  });
  return { system, api, lists, total, prices, carts };
}

/** The type from which clients take theirs. */
export type Api = ReturnType<typeof spawnSite>['api'];

/** Listens on a free port of loopback until the test ends. Resolves with the origin. */
export async function listening(t: ExecutionContext, server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Starts one server for each name. `url` is that of its gateway. */
export async function startSite(t: ExecutionContext, options: SiteOptions = {}, names = ['a']) {
  const [hub, domain] = [memoryHub(), freshDomain()];
  const servers = [];
  for (const name of names) {
    const log = rememberingLogger();
    const system = start(
      { name: `${name}-${domain}` },
      groups({ domain, name, transport: memory(hub), logger: log.logger, ...patient }),
    );
    t.teardown(() => leaveDomain(system));
    const site = spawnSite(system, { name, ...options });
    const server = createServer(site.api);
    await site.lists.ready();
    servers.push({ ...site, log, server, url: `${await listening(t, server)}/api` });
  }
  return servers as [(typeof servers)[0], ...typeof servers];
}

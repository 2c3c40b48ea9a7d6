/** Orders behind named queries, at one gateway or several. */
import { createServer } from 'node:http';
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { z } from 'zod';
import {
  connect,
  type GatewayError,
  type QueryPage,
  readQuery,
  watchQuery,
} from '../../../../../actors/web/client/index.js';
import { expose, gateway, type GatewayLimits } from '../../../../../actors/web/gateway/index.js';
import { defineObject, spawnObjects, type User } from '../../../../../actors/objects/index.js';
import { eventually } from '../../../../harness/waiting.js';
import { userOf } from '../asking.js';
import { listening, startSite } from '../site.js';

const order = defineObject({
  state: () => ({ buyer: '', at: new Date(0), note: '', text: '' }),
  indexes: { byBuyer: (s) => [s.buyer, s.at], byTime: (s) => s.at, byNote: (s) => s.note },
  methods: {
    place: (ctx, buyer: string, at: number, note: string = '') =>
      void (ctx.state = { buyer, at: new Date(at), note, text: '' }),
    pad: (ctx, length: number) => void (ctx.state.text = 'x'.repeat(length)),
    cancel: (ctx) => ctx.remove(),
  },
});

/** The rules that a test may replace. */
class Hooks {
  allow = (_user: User, key: string): unknown => !key.startsWith('locked');
  watch = (_key: string | undefined): boolean => true;
  range = (): unknown => false;
}

/** A buyer sees the time of an order, and nobody its note. */
function spawnShop(system: Ref<never>, hooks: Hooks, limits: GatewayLimits) {
  const orders = spawnObjects(system, order, 'orders', { shards: 2 });
  const api = gateway(system, {
    authenticate: userOf,
    limits,
    expose: {
      orders: expose(orders, {
        allow: async (user, key) => hooks.allow(user, key) as boolean,
        watch: ({ buyer, at }, user, key) => hooks.watch(key) && buyer === user.id && { at },
        queries: {
          mine: { index: 'byBuyer', range: (user) => ({ prefix: [user.id], reverse: true }), limitMax: 3 },
          since: {
            index: 'byBuyer',
            input: z.number().transform((millis) => new Date(millis)),
            range: async (user, date) => user.id !== 'guest' && { prefix: [user.id], from: [user.id, date] },
          },
          all: { index: 'byTime', range: () => ({ all: true }) },
          noted: { index: 'byNote', input: z.string().min(1), range: (_user, text) => ({ startsWith: text }) },
          any: { index: 'byTime', input: z.unknown(), range: () => ({ all: true }) },
          hooked: { index: 'byNote', range: () => hooks.range() as false },
        },
      }),
      plain: expose(orders, { allow: () => true, watch: () => 0 }),
    },
  });
  return { orders, api };
}

/** Starts one server for each name. */
export async function startShop(t: ExecutionContext, names = ['a'], limits: GatewayLimits = {}) {
  const hooks = new Hooks();
  const shops = [];
  for (const { system, log } of await startSite(t, {}, names)) {
    const { orders, api } = spawnShop(system, hooks, limits);
    const server = createServer(api);
    const url = `${await listening(t, server)}/api`;
    const clientOf = (user: string) => {
      const client = connect<typeof api>(url, { headers: { 'x-user': user } });
      t.teardown(client.close);
      return client;
    };
    await orders.ready();
    shops.push({ system, log, orders, api, server, url, hooks, clientOf });
  }
  return shops as [(typeof shops)[0], ...typeof shops];
}

/** The keys of a page, and a plus if it has a cursor. */
export function textOf({ items, cursor }: QueryPage<unknown>): string {
  return items.map(({ key }) => key).join(' ') + (cursor === undefined ? '' : ' +');
}

const codeOf = (error: unknown): string => (error as GatewayError).code;

/** The texts of a live page so far, or the code of its refusal. */
export class Watched {
  readonly seen: string[] = [];
  readonly stop: () => void;

  constructor(objects: unknown, name: unknown, options?: unknown) {
    const note = (text: string): unknown => this.seen.push(text);
    this.stop = watchQuery(
      objects as never,
      name as never,
      options as never,
      (page) => note(textOf(page)),
      (error) => note(codeOf(error)),
    );
  }

  until(text: string): Promise<void> {
    return eventually(
      () => this.seen.at(-1) === text,
      () => `"${text}" after ${JSON.stringify(this.seen)}`,
    );
  }
}

/** The text of a page that is read, or the code of its refusal. */
export function outcomeOf(objects: unknown, name: unknown, options?: unknown): Promise<string> {
  const read = readQuery as (...args: unknown[]) => Promise<QueryPage<unknown>>;
  return read(objects, name, options).then(textOf, codeOf);
}

/** Checks that a read and a subscription both have this outcome. */
export async function gives(
  t: ExecutionContext,
  expected: string,
  ...asked: Parameters<typeof outcomeOf>
): Promise<void> {
  t.is(await outcomeOf(...asked), expected, JSON.stringify(asked.slice(1)));
  const watched = new Watched(...asked);
  await eventually(() => watched.seen.length > 0, 'a first page');
  watched.stop();
  t.deepEqual(watched.seen, [expected]);
}

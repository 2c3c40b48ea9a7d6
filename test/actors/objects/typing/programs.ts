/** A user's files. A line that ends in `// error: PATTERN` must have one such error, and no other line may have any. */
import { shapes } from './shapes.js';

const prelude = `
import type { Ref } from 'nact';
import { connect, emitted, presence, readQuery, watchRange } from 'nact-groups/client';
import { expose, gateway } from 'nact-groups/gateway';
import { callAs, collection, defineObject, type ObjectContext, spawnObjects } from 'nact-groups/objects';
import { testObject } from 'nact-groups/testkit';
import { z } from 'zod';
declare const system: Ref<never>;
`;

const wallet = `
import { order } from './order.mjs';
export const wallet = defineObject({
  state: () => ({ cents: 0 }),
  methods: {
    pay: (ctx, cents: number) => (ctx.state.cents -= cents),
    async buy(ctx): Promise<number> {
      return ctx.objects(order).of('1').place(ctx.key);
    },
    async close(ctx) {
      const { items } = await ctx.objects(order).index('byBuyer').list({ prefix: [ctx.key] });
      for (const { key } of items) ctx.send(ctx.objects(order).of(key)).erase();
      await ctx.objects(wallet).of('bank').pay('all'); // error: 'string'.*'number'
      return ctx.state.cents;
    },
  },
});
`;

const order = `
import { wallet } from './wallet.mjs';
export const order = defineObject({
  state: () => ({ buyer: '' }),
  indexes: { byBuyer: ({ buyer }) => [buyer, 1] },
  atomic: ['place'],
  methods: {
    place: (ctx, buyer: string) => ctx.objects(wallet).of(buyer).pay(5),
    erase: (ctx) => ctx.remove(),
  },
});
`;

const methods = `
const counter = defineObject({
  state: () => 0,
  methods: {
    add: (ctx, n: number) => (ctx.state += n),
    one(ctx) { return this.add(ctx, 1); },
    two(ctx): number { return this.add(ctx, 2); },
    later(ctx) { return ctx.after(1, this).add(1); },
    wrong(ctx) { this.add(ctx, 'x'); }, // error: 'string'.*'number'
    stale(ctx) { ctx.send(this).gone(); }, // error: 'gone'
    own(ctx) { this.state += 1; }, // error: 'state'
    page: (ctx, limit = 20) => ctx.state + limit,
    find: (ctx, text: string, from: number, isExact = false) => ctx.state,
    untyped: (ctx, item) => ctx.state + item.price,
    many: (ctx, a: 1, b: 1, c: 1, d: 1, e: 1, f, ...more: number[]) => ctx.state,
    none: () => 1,
  },
});
const ref = spawnObjects(system, counter, 'c').of('x');
export const all: Promise<number>[] = [ref.add(1), ref.one(), ref.two(), ref.page(), ref.page(5)];
ref.page('twenty'); // error: string|twenty
ref.find('', 0, 1); // error: boolean
defineObject({ state: () => 0, atomic: ['ad'], methods: { add: (ctx) => ++ctx.state } }); // error: "ad".*"add"
defineObject({ state: () => 0, methods: { add: (ctx: ObjectContext<string>) => 1 } }); // error: string
defineObject({ ...counter, version: 1, previous: counter, upgrade: Number });
defineObject<number, { add(ctx: ObjectContext<number>): void }>({ state: () => 0, methods: { add(ctx) { this.add(ctx); } } });
export const list = <T,>() => defineObject({
  state: () => [] as T[],
  methods: { put: (ctx, item: T) => ctx.state.push(item), again(ctx, item: T) { ctx.send(this).put(item); } },
});
`;

const wrapped = `
declare function logged<F>(method: F): F;
declare function timed<C, A extends unknown[], R>(method: (ctx: C, ...args: A) => R): (ctx: C, ...args: A) => R;
declare function guarded<S, A extends unknown[], R>(method: (ctx: ObjectContext<S>, ...args: A) => R): typeof method;
defineObject({ state: () => 0, methods: { logged: logged((ctx, n: number) => ctx.key.length + n) } }).methods.logged;
defineObject({ state: () => 0, methods: { timed: timed((ctx: ObjectContext<number>, n: number) => ctx.state + n) } }).methods.timed;
defineObject({ state: () => 0, methods: { guarded: guarded((ctx, n: number) => ctx.key + n) } }).methods.guarded;
export const around = <M extends Record<string, (ctx: ObjectContext<number>, ...args: any[]) => any>>(methods: M) => defineObject({ state: () => 0, methods });
`;

const rooms = `
const rooms = spawnObjects(system, defineObject({
  state: () => ({ n: 0 }),
  emits: '',
  collections: { lines: collection<number, string>() },
  indexes: { byN: ({ n }) => n, other: ({ n }) => -n },
  methods: { add: (ctx, n: number) => (ctx.state.n += n), zero(ctx) {}, role: (ctx) => ctx.user?.role },
}), 'rooms');
`;

const served = `${rooms}
const api = gateway(system, {
  authenticate: () => ({ id: 'ann', role: 'boss' }),
  expose: {
    rooms: expose(rooms, {
      allow: (user) => user.role === 'boss',
      watch: (state, user) => ({ n: state.n, role: user.role }),
      events: (line, user) => user.role + line,
      presence: { input: z.boolean(), user: (user) => user.role },
      methods: {
        add: { input: [z.number()], allow: (user) => user.role === 'boss' },
        zero: { input: [] },
      },
      collections: {
        lines: { watch: (line, user) => user.role + line },
      },
      queries: {
        mine: { index: 'byN', range: (user) => ({ from: user.role.length }) },
      },
    }),
  },
});
const page = connect<typeof api>('/api');
const hall = page.rooms.of('hall');
hall.add(1).then((n) => n + 1);
hall.watch((view) => view.role.length);
emitted(hall, (item) => item.kind);
presence(hall, true).subscribe((all) => all?.length);
watchRange(hall, 'lines').subscribe((rows) => rows?.length);
readQuery(page.rooms, 'mine').then(({ items }) => items[0]?.value.n);
`;

const user = `${served}
callAs(rooms.of('hall'), { user: { id: 'ann', role: 'boss' } }).role();
callAs(rooms.of('hall'), { user: { id: 'ann' } }); // error: 'role'
gateway(system, { authenticate: () => ({ id: 'ann' }), expose: {} }); // error: 'role'
expose(rooms, { watch: ({ n }) => n, methods: { gone: { input: [] } } }); // error: no method gone
hall.role(); // error: 'role'
hall.watch((view) => view.secret); // error: 'secret'
`;

const others = `
import type { GroupRef } from 'nact-groups';
import type { Listing } from 'nact-groups/gateway';
import type { Objects } from 'nact-groups/objects';
import type { Sharded } from 'nact-groups/sharding';
declare const [actor, keyed]: [GroupRef<never, number>, Sharded<never, number>];
expose(actor, { wach: () => 1 }); // error: 'wach'
expose(keyed, { wach: () => 1 }); // error: 'wach'
expose<number, string>(actor, { watch: String });
export const open = <Actor extends GroupRef<never, number>>(given: Actor) => expose(given, { watch: (n) => n + 1 });
export const pass = <S, M, L extends Listing<M>>(given: Objects<S, M>, methods: L) => expose(given, { methods });
`;

/** The members that release 0.4.0 demanded of a hand-written double. */
const doubles = `
import type { GroupRef } from 'nact-groups';
import type { Gateway } from 'nact-groups/gateway';
import type { Objects } from 'nact-groups/objects';
import type { Placement, Sharded } from 'nact-groups/sharding';
import type { TestObject } from 'nact-groups/testkit';
import type { RemoteMap, ShardedMap } from 'nact-groups/toolkit';
import type { RequestListener } from 'node:http';
import type { Observable } from 'rxjs';
declare function double<Names extends string, Base = unknown>(): NoInfer<Record<Names, never> & Base>;
type Keyed = 'of' | 'shardOf' | 'ready' | 'count' | 'keys' | 'giveUp';
type Placed = GroupRef<never> & { placement: Observable<Placement> };
const placement: Placement = { nodes: [], replicas: 3, shards: [], isSettled: true };
const objects: Objects<number, object> = double<Keyed, Placed>();
const sharded: Sharded<string> = double<Keyed | 'clear', Placed>();
const map: ShardedMap<string> = double<'keys' | 'watch' | 'giveUp', RemoteMap<string>>();
const api: Gateway<object> = double<'fastify' | 'openApi' | 'close', RequestListener>();
const alone: TestObject<number, object> = double<'ref' | 'state' | 'sends' | 'events' | 'timers' | 'advance'>();
expose(objects, { watch: (n) => n + 1, methods: { untyped: { input: [] } } });
`;

/** More that compiled with release 0.4.0. */
const released = `
import { type Environment, environment, type GroupRef } from 'nact-groups';
import type { GatewayClient, Remote } from 'nact-groups/client';
import type { Exposed, WatchRules } from 'nact-groups/gateway';
import type { User } from 'nact-groups/objects';
declare function double<Names extends string>(): NoInfer<Record<Names, never>>;
declare const [actor, ann]: [GroupRef<never, number>, User];
const env: Environment = double<
  | 'system' | 'codec' | 'messageBytesMax' | 'reload' | 'now' | 'elapsed' | 'leadOf' | 'restoreLead' | 'after' | 'soon'
  | 'inRealTime' | 'beforeSend' | 'warn' | 'error' | 'isCutOff' | 'isOnlyDelayed' | 'standstill' | 'hasLease'
  | 'isStopped' | 'onStop' | 'onLeave' | 'onReadiness' | 'isLeaving' | 'isApplying'
>();
const rules: WatchRules<number, number> = { watch: (n) => n };
rules.watch?.(1, ann, 'key');
const byHand: Exposed<false, number> = { '~types': { hasKeys: false, view: 1, methods: {} } };
const counters = spawnObjects(system, defineObject({ state: () => 0, methods: { up: (ctx) => ++ctx.state } }), 'c');
const api = gateway(system, {
  authenticate: 'public',
  expose: { byHand, actor: expose(actor, rules), counters: expose(counters, { watch: (n) => n, methods: { up: { input: [] } } }) },
});
const ctx = { state: 1, key: 'cast' } as ObjectContext<number>;
defineObject({
  state: () => 0,
  version: 1,
  upgrade(old: string, { key }) { return this.state({ key }); },
  methods: { up: (ctx) => ++ctx.state, typed(ctx: ObjectContext<number>) { this.up(ctx); } },
}).methods.up(ctx);
declare const remote: Remote<number, object>;
const page: GatewayClient<typeof api> = {
  ...double<'status' | 'close'>(),
  byHand: remote,
  actor: remote,
  counters: { of: () => ({ ...remote, up: async () => 1 }) },
};
`;

/** What has come since loses nothing by that. */
const added = `
expose(counters, { watch: (n, user, key, exists): boolean => exists });
emitted(page.actor, () => 1); // error: ~events
`;

const changed = `
import type { ObjectDefinition } from 'nact-groups/objects';
const state = () => ({ n: 0, plan: 'free' as 'free' | 'paid', tags: [] as string[], home: null as { town: string } | null });
const previous = defineObject({
  state,
  defaults: { n: 1, plan: 'free', tags: [], home: { zip: '' }, isNew: false, note: '' },
  methods: { f(ctx) { ctx.state.isNew = true; ctx.state.note = 'x'; ctx.state.plan = 'paid'; } },
});
defineObject({ state, defaults: { n: 'x' }, methods: { f: (ctx) => ctx.state.n } }); // error: not assignable
defineObject({ state, defaults: { home: { town: 1 } }, methods: { f() {} } }); // error: not assignable
defineObject({ version: 1, previous, state: () => 0, upgrade: (old: { n: number }) => old.n, methods: { f() {} } });
const around = <Value,>(value: Value) => defineObject({ state: () => ({ value }), defaults: { n: 0 }, methods: { f() {} } });
const themed = defineObject({
  state: () => ({ prefs: { size: 1 } }),
  defaults: { tags: [] as string[], prefs: { theme: 'dark' }, limits: { rows: 5 } },
  methods: { f() {} },
});
const tested = testObject(themed, { initialState: { prefs: { size: 2 } } });
tested.state.prefs.theme.concat(...tested.state.tags);
tested.other(themed, 'k', { initialState: { prefs: { size: 2, theme: 'light' }, limits: {} } });
testObject(previous, { initialState: { home: null } });
testObject(themed, { initialState: { prefs: { theme: 'light' } } }); // error: size
testObject(themed, { initialState: { tags: [] } }); // error: prefs
testObject(themed, { initialState: { prefs: { size: 2 }, tags: [1] } }); // error: not assignable
const begin = <State,>(code: ObjectDefinition<State, object>, initialState: State) => testObject(code, { initialState });
`;

function mistaken(right: string, wrong: string, error: string): string {
  return served
    .split('\n')
    .map((line) => (line.includes(right) ? `${line.replace(right, wrong)} // error: ${error}` : line))
    .join('\n');
}

/** By their names. One file, of either kind, states the user's type for both kinds. */
export function programs(kind: 'mts' | 'cts'): [name: string, text: string][] {
  return Object.entries({
    [`auth.${kind}`]: "declare module 'nact-groups/objects' { interface User { role: string } }",
    'wallet.mts': wallet,
    'order.mts': order,
    'methods.mts': methods,
    'wrapped.mts': wrapped,
    'user.mts': user,
    'user.cts': user,
    'others.mts': others,
    'changed.mts': changed,
    'shapes.mts': shapes,
    'doubles.mts': doubles,
    'released.mts': released + added,
    'schema.mts': mistaken('z.number()', 'z.string()', "'string' is not assignable to type 'number'"),
    'arity.mts': mistaken('z.number()', '', 'requires 1'),
    'method.mts': mistaken('add: {', 'plus: {', 'the objects have no method plus'),
    'collection.mts': mistaken('lines: { watch', 'rows: { watch', 'the objects have no collection rows'),
    'index.mts': mistaken("index: 'byN'", "index: 'byAge'", '"byAge".*"byN"'),
  }).map(([name, text]) => [name, prelude + text]);
}

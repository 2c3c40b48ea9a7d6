/** New fields, renamed methods, and upgrades that throw. */
import test from 'ava';
import type { Ref } from 'nact';
import { firstValueFrom } from 'rxjs';
import { explain, read } from '../../../../actors/index.js';
import {
  callAs,
  collection,
  defineObject,
  exists,
  type ObjectDefinition,
  type ObjectProps,
  removeObject,
  spawnObjects,
  watch,
  watchRange,
} from '../../../../actors/objects/index.js';
import { testObject } from '../../../../actors/testkit/index.js';
import { domainOf } from '../scripted.js';
import { refusalOf } from '../../../../actors/web/gateway/refusals.js';
import { phrases } from '../../../harness/phrases.js';
import { secondTier, sweep } from '../../../harness/tiers.js';

const groups = { directory: 'data' };
const atOnce = { atOnce: true };

function program<State, Methods extends object, Rows, Indexes, Unique>(
  code: ObjectDefinition<State, Methods, never, Rows, Indexes, Unique>,
  props: ObjectProps = {},
) {
  return (system: Ref<never>) =>
    spawnObjects(system, code, 'users', { shards: 1, durable: true, attempts: 2, ...props });
}

const user = defineObject({
  state: () => ({ email: '', visits: 0, address: { town: '' } }),
  collections: { posts: collection<number, { text: string }>() },
  indexes: { byVisits: (state) => state.visits },
  unique: { email: (state) => state.email || undefined },
  methods: {
    join(ctx, email: string) {
      ctx.state.email = email;
      ctx.collections.posts.set(1, { text: 'hi' });
    },
    visit: (ctx) => ++ctx.state.visits,
    plan(ctx, millis: number) {
      ctx.after(millis, this).visit();
    },
  },
});

const tagged = (rank: number) =>
  defineObject({
    state: () => ({ email: '', visits: 0, address: { town: '' } }),
    defaults: { tags: [] as string[], rank, address: { zip: '?' } },
    collections: { posts: collection<number, { text: string; likes: number }>({ defaults: { likes: 0 } }) },
    indexes: { byRank: (state) => state.rank },
    methods: {
      tag: (ctx, tag: string) => ctx.state.tags.push(tag),
      label: (ctx) => ctx.state.address.town + ctx.state.address.zip,
    },
  });

test('all readers see a default, and old code keeps its field', async (t) => {
  const old = await domainOf(t, { nodes: 1, groups, spawn: program(user) });
  for (const key of ['ann', 'bob']) await old.until(old.node('a').actors.of(key).join(key));
  const domain = await old.deploy(program(tagged(1)), atOnce);
  const users = () => domain.node('a').actors;
  t.is(await domain.until(users().of('ann').tag('x')), 1);
  const state = { email: 'bob', visits: 0, address: { town: '', zip: '?' }, tags: [], rank: 1 };
  t.deepEqual(await domain.until(read(users().of('bob'), (own) => own)), state);
  t.deepEqual(await domain.until(firstValueFrom(watch(users().of('bob')))), state);
  t.deepEqual(await domain.until(firstValueFrom(watchRange(users().of('bob'), 'posts'))), [
    [1, { text: 'hi', likes: 0 }],
  ]);
  t.is(await domain.until(users().of('nobody').label()), '?');
  t.is(await domain.until(users().index('byRank').count()), 2, 'a method that only reads stores nothing');
  await domain.deploy(program(tagged(2)), atOnce);
  t.is((await domain.until(users().index('byRank').get(2)))?.key, 'bob');
  t.notRegex(domain.log.join(), phrases('and is built again'), 'the stamp has told of the default');
  await domain.deploy(program(user), atOnce);
  await old.until(old.node('a').actors.of('ann').visit());
  await domain.deploy(program(tagged(2)), atOnce);
  t.is(await domain.until(users().of('ann').tag('y')), 2);
});

const themed = (theme: string) =>
  defineObject({
    state: () => ({ address: { town: '' } }),
    defaults: { theme, address: { theme }, editor: { theme } },
    atomic: ['look'],
    methods: {
      field: (ctx) => void (ctx.state.theme = theme),
      nested: (ctx) => void (ctx.state.address.theme = theme),
      inDefault: (ctx) => void (ctx.state.editor.theme = theme),
      around: (ctx) => void (ctx.state.address = { ...ctx.state.address, theme }),
      whole: (ctx) => void (ctx.state = { ...ctx.state, theme }),
      look: (ctx) => ({ state: ctx.state, copy: structuredClone(ctx.state) }),
    },
  });

test('a field that is set to its default keeps that value when the default changes', async (t) => {
  const ways = ['field', 'nested', 'inDefault', 'around', 'whole', 'look'] as const;
  const old = await domainOf(t, { nodes: 1, groups, spawn: program(user) });
  for (const way of ways) await old.until(old.node('a').actors.of(`old ${way}`).visit());
  const domain = await old.deploy(program(themed('light')), atOnce);
  const both = (way: string) => ['old', 'new'].map((age) => domain.node('a').actors.of(`${age} ${way}`));
  for (const way of ways) for (const ref of both(way)) await domain.until<unknown>(ref[way]());
  await domain.deploy(program(themed('dark')), atOnce);
  for (const way of ways)
    for (const ref of both(way)) {
      const { state, copy } = await domain.until(ref.look());
      t.is(state.theme, way === 'look' ? 'dark' : 'light', ref.key);
      t.deepEqual(copy, state);
    }
});

test('defaults alone do not make an object exist for its own transaction', async (t) => {
  const code = defineObject({
    state: () => ({}),
    defaults: { rank: 1 },
    atomic: ['choose'],
    methods: {
      async choose(ctx): Promise<boolean[]> {
        const self = ctx.objects(code).of(ctx.key);
        const before = await exists(self);
        ctx.state.rank = 1;
        return [before, await exists(self)];
      },
    },
  });
  const domain = await domainOf(t, { nodes: 1, groups, spawn: program(code) });
  t.deepEqual(await domain.until(domain.node('a').actors.of('ann').choose()), [false, true]);
});

test('defaults leave null alone, and state() fills nothing', (t) => {
  const order = defineObject({
    state: () => null as { note: string | null; at?: number } | null,
    defaults: { note: '', isGift: false },
    methods: { isGift: (ctx) => ctx.state?.isGift },
  });
  t.is(testObject(order).state, null);
  const timed: typeof order = { ...order, state: () => ({ note: '', at: 1, isGift: true }) };
  t.deepEqual<unknown, unknown>(testObject(timed, { stored: { version: 0, state: { note: null } } }).state, {
    note: null,
    isGift: false,
  });
});

test('a stored object that lacks a field of state() gets one warning with the remedy', async (t) => {
  const old = await domainOf(t, { nodes: 1, groups, spawn: program(user) });
  await old.until(old.node('a').actors.of('ann').visit());
  const next = defineObject({
    state: () => ({ visits: 0, tags: [''] }),
    methods: { tag: (ctx) => ctx.state.tags.pop() },
  });
  const domain = await old.deploy(program(next), atOnce);
  await t.throwsAsync(domain.until(domain.node('a').actors.of('ann').tag()), { instanceOf: TypeError });
  await domain.until(read(domain.node('a').actors.of('ann'), () => undefined));
  t.is(domain.log.filter((line) => /of\('ann'\) is stored without tags: .*schema.*defaults/.test(line)).length, 1);
});

test('wrong defaults and former names are refused with the remedy', (t) => {
  for (const [wrong, message] of [
    [{ defaults: () => ({}) }, /defaults must be a plain object/],
    [{ defaults: { at: Date.now } }, /defaults\.at/],
    [{ formerly: { enter: 'visit' } }, /present name \(join, visit, plan\).*'enter'/],
    [{ formerly: { join: 'visit' } }, /give no other method that name/],
    [{ formerly: { join: 1 } }, /former name of 'join'/],
  ] as const)
    t.throws(() => testObject({ ...user, ...(wrong as object) }), { message });
});

test('former names that contradict those of previous are refused', (t) => {
  const base = { state: () => 0, upgrade: Number };
  const previous = defineObject({ ...base, formerly: { b: 'a' }, methods: { b() {} } });
  const next = (c: string[]) => defineObject({ ...base, version: 1, previous, formerly: { c }, methods: { c() {} } });
  for (const wrong of [['b', 'a'], ['b'], ['z', 'a', 'b']])
    t.throws(() => next(wrong), { name: 'InvalidOption', message: /stored as 'a'.*of 'c'.*oldest first/ });
  t.notThrows(() => next(['a', 'b']));
  t.notThrows(() => defineObject({ ...base, version: 1, previous, formerly: { a: 'b' }, methods: { a() {} } }));
});

/** Its method `name` is atomic, and `relay` calls that from a journal. */
function counters(name: string, formerly: Record<string, string> = {}, relayFails = false) {
  type Calls = Record<string, (...args: unknown[]) => Promise<unknown>>;
  return (system: Ref<never>, node: string) => {
    const code = defineObject({
      state: () => 0,
      formerly,
      atomic: [name],
      methods: {
        async [name](ctx: { state: number }, other?: string) {
          if (other === undefined) return ++ctx.state;
          await call(other);
          throw new Error('undone');
        },
        plan(ctx, millis: number) {
          void (ctx.after(millis, this) as unknown as Calls)[name]?.();
          void (ctx.send(this) as unknown as Calls)[name]?.();
        },
        async relay() {
          await call('inner');
          if (relayFails) throw new Error('not yet');
        },
      },
    });
    const all = program(code, { replica: node === 'a' })(system);
    const call = (key: string, method = name, args: unknown[] = [], idempotencyKey?: string): Promise<unknown> =>
      (callAs(all.of(key), { idempotencyKey }) as unknown as Calls)[method]!(...args);
    return { call, countOf: (key: string) => read(all.of(key), Number) };
  };
}

for (const [direction, from, to] of [
  ['forwards', 'up', 'raise'],
  ['back', 'raise', 'up'],
] as const)
  test(`a renamed method keeps its timers, journals, receipts and callers: ${direction}`, async (t) => {
    const named = (name: string, relayFails = false) =>
      counters(name, name === 'up' ? {} : { raise: 'up' }, relayFails);
    const domain = await domainOf(t, {
      nodes: 2,
      groups,
      spawn: (system, node) => named(node === 'a' ? from : to, true)(system, node),
    });
    const actors = () => domain.node('b').actors;
    t.is(await domain.until(actors().call('mixed')), 1);
    t.is(await domain.until(domain.node('a').actors.call('keyed', from, [], 'once')), 1);
    await domain.until(actors().call('timed', 'plan', [4000]));
    await t.throwsAsync(domain.until(actors().call('outer', 'relay', [], 'once')), { message: 'not yet' });
    await domain.deploy(named(to), atOnce);
    t.is(await domain.until(actors().call('keyed', to, [], 'once')), 1);
    await domain.until(actors().call('outer', 'relay', [], 'once'));
    await t.throwsAsync(domain.until(actors().call('root', to, ['branch'])), { message: 'undone' });
    t.deepEqual(await domain.until(Promise.all(['timed', 'inner', 'branch'].map(actors().countOf))), [2, 1, 0]);
  });

type User = ReturnType<typeof user.state>;
const refuse = (): never => {
  throw new TypeError('no town');
};

test('an upgrade that throws harms only its object, which can be mended or removed', async (t) => {
  const domain = await domainOf(t, { nodes: 1, groups, spawn: program(user) });
  const users = () => domain.node('a').actors;
  const listed = async () => (await domain.until(users().index('byVisits').list())).items.map(({ key }) => key).join();
  for (const key of ['ann', 'bob', 'cy']) await domain.until(users().of(key).join(key));
  await domain.until(users().of('bob').plan(3000));
  const broken = program({ ...user, version: 1, upgrade: (old: User) => (old.email === 'ann' ? old : refuse()) });
  const message = /users.of\('bob'\) has version 0.*no town.*removeObject/;
  await t.throwsAsync(domain.deploy(broken, atOnce), { message });
  const thrown = { instanceOf: TypeError, message: 'no town' };
  t.deepEqual(Object.keys(await t.throwsAsync(domain.until(users().of('bob').visit()), thrown)), []);
  await t.throwsAsync(domain.until(read(users().of('bob'), String)), thrown);
  await t.throwsAsync(domain.until(firstValueFrom(watch(users().of('bob')))), thrown);
  t.regex(domain.log.join('\n'), message);
  t.regex(domain.log.join('\n'), /users.of\('cy'\) has version 0/);
  t.regex(explain(users()).waiting.join(), message);
  t.is(await listed(), 'ann');
  t.is((await domain.until(users().index('email').list())).items.length, 1);
  await t.throwsAsync(domain.until(users().of('dan').join('cy')), { name: 'NotUnique' });
  t.true(await domain.until(removeObject(users().of('cy'))));
  t.false(await domain.until(removeObject(users().of('cy'))));
  await domain.until(users().of('dan').join('cy'));
  await domain.deploy(program({ ...user, version: 1, upgrade: (old: User) => old }), atOnce);
  t.is(await domain.until(users().of('bob').visit()), 2, 'its timer has waited');
  t.is(await listed(), 'ann,dan,bob');
});

const routes = ['call', 'read', 'atomic', 'deep', 'wrap', 'any', 'undo', 'deep undo'] as const;
type Route = (typeof routes)[number];

/** Each route leads to the object 'broken', and then counts at its own. */
function routed(upgradeBroken?: (old: number) => unknown) {
  const code = defineObject({
    state: () => 0,
    version: upgradeBroken ? 1 : 0,
    upgrade: (old: number, { key }) => (key === 'broken' ? (upgradeBroken?.(old) as number) : old),
    atomic: ['atomic'],
    methods: {
      up: (ctx) => ++ctx.state,
      plan(ctx, route: Route) {
        ctx.after(0, this)[route === 'atomic' ? route : 'go'](route);
        ctx.send(this)[route === 'atomic' ? route : 'go'](route);
      },
      repeat(ctx) {
        ctx.after(1000, this, { name: 'sweep', every: 1000 }).go('call');
      },
      async atomic(ctx, _: Route): Promise<void> {
        await this.go(ctx, 'deep');
      },
      async go(ctx, route: Route): Promise<void> {
        const all = ctx.objects(code);
        const broken = all.of('broken');
        if (!route.endsWith('undo')) await all.of('earlier').up();
        try {
          if (route === 'read') await read(broken, Number);
          else if (route === 'deep') await all.of(`behind ${ctx.key}`).go('call');
          else if (route === 'deep undo') await all.of(`behind ${ctx.key}`).go('undo');
          else await (route === 'any' ? Promise.any([broken.up()]) : broken.up());
        } catch (cause) {
          if (route === 'undo') throw ctx.afresh(cause);
          throw route === 'wrap' ? new Error('wrapped', { cause }) : cause;
        }
        ctx.state += 1;
      },
    },
  });
  return program(code);
}

const faults: Record<string, () => void> = { throws: refuse, 'gives nothing': () => undefined };

for (const [fault, upgrade] of sweep(Object.entries(faults)))
  secondTier(`timers and sends wait for another object whose upgrade ${fault}`, async (t) => {
    const domain = await domainOf(t, { nodes: 1, groups, spawn: routed() });
    const of = (key: string) => domain.node('a').actors.of(key);
    await domain.until(of('broken').up());
    await t.throwsAsync(domain.deploy(routed(upgrade), atOnce));
    for (const route of routes) await domain.until(of(route).plan(route));
    await domain.advance(1000);
    await domain.deploy(routed(Number), atOnce);
    await domain.advance(3000);
    for (const route of routes)
      t.is(await domain.until(read(of(route), Number)), route.endsWith('undo') ? 0 : 2, route);
    t.is(await domain.until(read(of('earlier'), Number)), 16, 'no earlier effect has doubled');
  });

test("another object's broken upgrade stops no repeating timer, and its error is not for clients", async (t) => {
  const domain = await domainOf(t, { nodes: 1, groups, spawn: routed() });
  const of = (key: string) => domain.node('a').actors.of(key);
  await domain.until(of('broken').up());
  await t.throwsAsync(domain.deploy(routed(refuse), atOnce));
  await domain.until(of('sweeper').repeat());
  await domain.advance(3500);
  t.is(await domain.until(read(of('earlier'), Number)), 3);
  for (const route of ['call', 'undo'] as const) {
    const error = await t.throwsAsync(domain.until(of(route).go(route)));
    t.is(refusalOf(of(route), error, [error.name]), undefined);
  }
});

test('deploy runs the upgrades of rows', async (t) => {
  const domain = await domainOf(t, { nodes: 1, groups, spawn: program(user) });
  await domain.until(domain.node('a').actors.of('ann').join('ann'));
  const next = {
    ...user,
    version: 1,
    upgrade: (old: User) => old,
    collections: { posts: collection({ upgrade: refuse }) },
  };
  await t.throwsAsync(domain.deploy(program(next), atOnce), {
    message: /row 1 in 'posts' of users.of\('ann'\).*no town/,
  });
});

test('testObject begins with what an old version has stored', async (t) => {
  const posts = collection<number, { text: string }>({ upgrade: (text: string) => ({ text }) });
  const next = {
    ...user,
    version: 2,
    upgrade: (visits: number) => ({ ...user.state({ key: '' }), visits }),
    collections: { posts },
  };
  const ann = testObject(next, { stored: { version: 1, state: 7, rows: { posts: [[1, 'hi']] } } });
  t.is(await ann.ref.visit(), 8);
  t.deepEqual(ann.collections.posts, [[1, { text: 'hi' }]]);
});

/** Collections with errors, removals, steps, versions, watchers, the test kit and the command line. */
import test from 'ava';
import { type Ref, start } from 'nact';
import { groups, leaveDomain } from '../../../../actors/index.js';
import { isDeadItem } from '../../../../actors/objects/replica/rows/areas.js';
import {
  collection,
  defineObject,
  type ObjectContext,
  type SpawnedObjects,
  spawnObjects,
  watch,
  watchRange,
} from '../../../../actors/objects/index.js';
import { testObject } from '../../../../actors/testkit/index.js';
import { runCli } from '../../../harness/commands.js';
import { patient, rememberingLogger } from '../../../harness/systems.js';
import { secondTier } from '../../../harness/tiers.js';
import { freshDomain } from '../../../harness/waiting.js';
import { coldProps } from '../cold/rows.js';
import { domainOf, fail, seen, upTo } from '../scripted.js';
import { type Script, started } from './shelves.js';

const next = (ctx: ObjectContext<{ count: number }>): number => ++ctx.state.count;

const room = defineObject({
  state: () => ({ count: 0 }),
  collections: { lines: collection<number, { text: string }>(), visits: collection<[string, Date], null>() },
  methods: {
    say(ctx, ...texts: string[]) {
      for (const text of texts) ctx.collections.lines.set(next(ctx), { text });
    },
    page: (ctx, before?: number) => ctx.collections.lines.list({ before, reverse: true, limit: 2 }),
    visit: (ctx, user: string, at: Date) => ctx.collections.visits.set([user, at], null),
    visitsOf: (ctx, user: string) => ctx.collections.visits.list({ prefix: [user] }),
    async *recite(ctx, fails: boolean) {
      for (const [key, { text }] of await ctx.collections.lines.list()) {
        yield text;
        ctx.collections.lines.delete(key);
      }
      return fails ? fail() : ctx.collections.lines.list();
    },
    // @ts-expect-error -- a key of another type
    wrong: (ctx) => ctx.collections.lines.get('1'),
  },
});

const fill =
  (count: number): Script =>
  (ctx) =>
    upTo(count).forEach((n) => ctx.collections.a.set(n, n));
const all: Script = (ctx) => ctx.collections.a.list();

test('testObject has typed collections, and a stream commits its rows only at its end', async (t) => {
  const hall = testObject(room, { initialRows: { lines: [[0, { text: 'a' }]] } });
  await hall.ref.say('b', 'c');
  const page: [number, { text: string }][] = await hall.ref.page(2);
  t.deepEqual(page, hall.collections.lines.slice(0, 2).reverse());
  for (const user of ['ann', 'anna']) await hall.ref.visit(user, new Date(5));
  t.deepEqual(await hall.ref.visitsOf('ann'), [[['ann', new Date(5)], null]]);
  await t.throwsAsync(hall.ref.recite(true));
  t.deepEqual(
    hall.collections.lines.map(([, { text }]) => text),
    ['a', 'b', 'c'],
  );
  t.deepEqual([await hall.ref.recite(false), hall.collections.lines], [[], []]);
});

secondTier('bad keys, values, ranges and names get clear errors', async (t) => {
  const { run, shelves } = await started(t, { stateBytesMax: 1000 }, { nodes: ['a', 'z'] });
  const fails = (f: Script, message: RegExp) => t.throwsAsync(run(f), { message });
  const cycle: unknown[] = [];
  cycle.push(cycle);
  for (const key of [undefined, null, NaN, {}, 1n, new Date(NaN), '\ud800', [true], 'x'.repeat(3000), cycle]) {
    await fails((ctx) => ctx.collections.a.set(key as never, 1), /^a key of 'a' must be/);
    await fails((ctx) => ctx.collections.a.get(key as never), /^a key of 'a' must be/);
  }
  await fails((ctx) => ctx.collections.a.set(1, undefined), /use null, or delete it/);
  await fails((ctx) => ctx.collections.a.set(1, { f: fail }), /value\.f/);
  await fails((ctx) => ctx.collections.a.set(1, 'x'.repeat(1000)), /a row in 'a'.*stateBytesMax/);
  await fails((ctx) => upTo(5000).forEach((n) => ctx.collections.a.set(n, 'x'.repeat(900))), /less at a time/);
  for (const range of [{ limit: -1 }, { limit: Infinity }, { prefix: 1 }, { after: null }, { reverse: 1 }, { lmit: 1 }])
    await fails((ctx) => ctx.collections.a.list(range as never), new RegExp(Object.keys(range).join()));
  await run(fill(10_001));
  await fails(all, /only 10000 rows .* give a limit/);
  t.is(await run(async (ctx) => (await ctx.collections.a.list({ after: 1 })).length), 10_000);
  t.throws(() => watchRange(shelves.of('k'), 'toString' as never), { message: /'shelves' has \(a, ab\)/ });
  for (const collections of [[], { a: collection }, { a: new Map() }, { a: { upgrade: 1 } }, { '': collection() }])
    t.throws(() => defineObject({ state: () => 0, collections, methods: { next() {} } }), { name: 'InvalidOption' });
});

test('an object with rows exists, and a deletion creates none', async (t) => {
  const { run, domain, shelves } = await started(t);
  await run((ctx) => ctx.collections.a.delete(1));
  t.is(await domain.until(shelves.count()), 0);
  await run(fill(1));
  t.is(await domain.until(shelves.count()), 1);
});

secondTier('a removal hides all rows at once, and frees them in steps that outlast its coordinator', async (t) => {
  const { run, domain, itemKeys, coordinator } = await started(t);
  const victim = await coordinator();
  await run(fill(10_000));
  await run(fill(1), 'k2');
  await run((ctx) => ctx.remove());
  await run(fill(1));
  t.deepEqual(await run(all), [[1, 1]]);
  domain.crash(victim);
  const keys = new Set(itemKeys());
  t.true(keys.size > 1000);
  const alive = [...keys].filter((key) => !isDeadItem(key, (mark) => keys.has(mark)) && key[0] !== 'd');
  await domain.until(() => itemKeys().length <= 5);
  t.deepEqual(itemKeys(), alive);
  t.deepEqual([await run(all), await run(all, 'k2')], [[[1, 1]], [[1, 1]]]);
});

test('neither a step, nor what it calls, nor late code writes a row', async (t) => {
  const { run, domain } = await started(t);
  await t.throwsAsync(
    run((ctx, here) => ctx.step('s', () => fill(1)(ctx, here))),
    { message: /inside ctx.step/ },
  );
  await t.throwsAsync(
    run((ctx, { call }) => ctx.step('s', () => call('k', fill(1))), 'other'),
    { message: /may not call/ },
  );
  await run((ctx, here) => void here.sleep(5).then(() => [fill(1)(ctx, here), all(ctx, here)]));
  await domain.advance(50);
  t.deepEqual(await run(all), []);
});

test('a retry gets the result of a step that has read rows only while those are unchanged', async (t) => {
  const { run, keyed } = await started(t);
  let actions = 0;
  await run(fill(1));
  const attempt = keyed(async (ctx, here) => {
    await ctx.step('charge', () => (++actions, all(ctx, here)));
    fail();
  });
  await t.throwsAsync(attempt(), { message: 'no' });
  await t.throwsAsync(attempt(), { message: 'no' });
  await run(fill(2));
  await t.throwsAsync(attempt(), { message: /another call has changed/ });
  t.is(actions, 1);
});

test('each range has the effect of an awaited call, beside the state and other ranges', async (t) => {
  const { run, domain, shelves } = await started(t);
  const ref = shelves.of('k');
  const leaving = watchRange(ref, 'ab').subscribe();
  const first = seen(watchRange(ref, 'a', { limit: 1 }));
  const last = seen(watchRange(ref, 'a', { limit: 1, reverse: true }));
  const states = seen(watch(ref));
  await domain.until(() => states.length > 0);
  await run(fill(1));
  leaving.unsubscribe();
  await run(fill(2));
  const late = seen(watchRange(ref, 'a', { limit: 1 }));
  await run((ctx) => ++ctx.state);
  t.is(states.at(-1), 1);
  await run((ctx) => ctx.remove());
  t.deepEqual(
    [first, last, late],
    [
      [[], [[1, 1]], []],
      [[], [[1, 1]], [[2, 2]], []],
      [[[1, 1]], []],
    ],
  );
  await domain.leave('z');
  t.is(first.at(-1), 'complete');
});

test('reads end in the order of their calls, and many ranges follow one call', async (t) => {
  const { run, shelves } = await started(t, coldProps(), { nodes: ['a', 'z'] });
  const ranges = upTo(70).map((from) => seen(watchRange(shelves.of('k'), 'a', { from, limit: 1 })));
  await run(fill(70));
  t.deepEqual(
    ranges.map((pages) => pages.at(-1)),
    upTo(70).map((n) => [[n, n]]),
  );
  const order: unknown[] = [];
  await run(({ collections: { a } }) => {
    a.set(2, 'at hand');
    return Promise.all([1, 2].map(async (key) => order.push(await a.get(key))));
  });
  t.deepEqual(order, [1, 'at hand']);
});

secondTier('rows are upgraded as they are read, and a watcher follows through the deploy and a split', async (t) => {
  const louder = defineObject({
    version: 1,
    previous: room,
    upgrade: (old: { count: number }) => old,
    state: () => ({ count: 0 }),
    collections: {
      lines: collection<number, string>({
        upgrade: (old: { text: string }, { key, version }) => `${old.text} ${key} ${version}`,
      }),
    },
    methods: {
      say: (ctx, text: string) => ctx.collections.lines.set(next(ctx), text),
      page: (ctx) => ctx.collections.lines.list(),
    },
  });
  const program = (code: typeof room) => (system: Ref<never>) => spawnObjects(system, code, 'rooms', { shards: 2 });
  const domain = await domainOf(t, { spawn: program(room) });
  const hall = (node: string) => domain.node(node).actors.of('hall');
  await domain.until(hall('a').say('old'));
  await domain.deploy(program(louder as never));
  const pages = seen(watchRange(hall('b'), 'lines'));
  const untyped: SpawnedObjects<unknown, object> = domain.node('a').actors;
  await domain.until(untyped.split(0));
  await domain.advance(1000);
  await domain.until(hall('a').say('new'));
  await domain.until(() => pages.length === 2);
  const expected = [
    [1, 'old 1 0'],
    [2, 'new'],
  ];
  t.deepEqual([await domain.until(hall('a').page()), pages[1]], [expected, expected]);
});

secondTier('the command line prints ranges', async (t) => {
  t.timeout(300_000);
  const domain = freshDomain();
  const system = start({ name: domain }, groups({ domain, logger: rememberingLogger().logger, ...patient }));
  t.teardown(() => leaveDomain(system));
  const hall = spawnObjects(system, room, 'rooms', { shards: 2 }).of('hall');
  const said = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await runCli(...`actor rows rooms hall ${line} --domain ${domain}`.split(' '));
    return `${code} ${stdout}${stderr}`;
  };
  await hall.say(...upTo(1200).map(String));
  for (const user of ['ann', 'bob']) await hall.visit(user, new Date(0));
  t.is(
    await said('lines'),
    `0 ${upTo(1200)
      .map((n) => `${n}\t{"text":"${n}"}\n`)
      .join('')}`,
  );
  t.is(await said('lines --before 10 --reverse --limit 1'), '0 9\t{"text":"9"}\nmore rows follow: raise --limit\n');
  t.regex(await said('visits --prefix ["bob"] --json'), /^0 {"key":\["bob",.*1970.*\],"version":0,"value":null}\n$/);
  t.regex(await said('lnes'), /^1 .*\(lines, visits\), not 'lnes'/);
});

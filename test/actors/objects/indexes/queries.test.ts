/** What callers see of an index while its code stays the same. */
import test from 'ava';
import { defineObject, type Objects, spawnObjects } from '../../../../actors/objects/index.js';
import { Shelf } from '../../../../actors/storage/store/volumes/shelf.js';
import { testObject } from '../../../../actors/testkit/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { coldProps } from '../cold/rows.js';
import { domainOf, fail, never, nodes, seen, upTo } from '../scripted.js';
import { byA, byB, keysOf, script, started } from './kit.js';

const order = defineObject({
  state: () => ({ buyer: '', at: 0, isOpen: true }),
  indexes: {
    byBuyer: (state) => [state.buyer, state.at],
    open: { by: (state, { key }) => (state.isOpen ? key : undefined), revision: 1 },
  },
  methods: { place: (ctx, buyer: string, at: number) => void Object.assign(ctx.state, { buyer, at }) },
});

test.serial('an index has typed names, keys and states, also in 64 shards that are blank', async (t) => {
  const domain = await domainOf(t, { nodes: 1, spawn: (system) => spawnObjects(system, order, 'orders') });
  const orders = domain.node('a').actors;
  const { list, count } = orders.index('byBuyer');
  t.deepEqual(await domain.until(list()), { items: [], cursor: undefined });
  for (const n of upTo(5)) await domain.until(orders.of(`o${n}`).place(n === 3 ? 'anna' : 'ann', n));
  const { items } = await domain.until(list({ prefix: ['ann'], reverse: true, limit: 3 }));
  t.deepEqual(
    items.map(({ state }): number => state.at),
    [5, 4, 2],
  );
  t.is(await domain.until(orders.index('open').count({ after: 'o2' })), 3);
  // @ts-expect-error a buyer is a string
  t.is(await domain.until(count({ prefix: [1] })), 0);
  // @ts-expect-error no such index
  t.throws(() => orders.index('toString'), { message: /'orders' has \(byBuyer, open\), not 'toString'/ });
  // @ts-expect-error an object is no key
  defineObject({ state: () => ({ a: 1 }), indexes: { x: (state) => state }, methods: { f() {} } });
  t.truthy(orders satisfies Objects<ReturnType<typeof order.state>, typeof order.methods>);
});

test.serial('a page beyond the cache is one read of the store, however many shards it has', async (t) => {
  const groups = { limits: { cacheBytesMax: 20_000 } };
  const { domain, fill, keys } = await started(t, { durable: true, shards: 16, snapshotEvery: 20 }, { groups });
  await fill(300, (a) => ({ a, note: ''.padEnd(3000) }));
  await domain.advance(5000);
  const { prototype } = Shelf;
  const readUnion = Reflect.get(prototype, 'readUnion');
  const pages: number[] = [];
  t.teardown(() => void Object.assign(prototype, { readUnion }));
  prototype.readUnion = async function (request) {
    const page = await readUnion.call(this, request);
    pages.push(page.keys.length);
    return page;
  };
  t.is(await keys({ from: 100, limit: 3 }), 'k100 k101 k102');
  t.deepEqual(pages, [4]);
});

test.serial('bad definitions and ranges are named', async (t) => {
  const bad = [
    null,
    [byA],
    { 'a b': byA },
    { x: 'a' },
    { x: async () => never },
    { x: { by: byA } },
    { x: { key: byA } },
  ];
  for (const indexes of bad)
    t.throws(() => defineObject({ ...order, indexes } as never), { name: 'InvalidOption', message: /index/ });
  const { list, count, watch } = (await started(t)).cards().index('x');
  for (const range of [
    null,
    { limit: -1 },
    { prefix: 1 },
    { from: {} },
    { offset: 1 },
    { cursor: '' },
    { cursor: null },
  ]) {
    await t.throwsAsync(list(range as never), { name: 'InvalidOption' });
    t.throws(() => watch(range as never), { name: 'InvalidOption' });
  }
  await t.throwsAsync(count({ limit: 1 } as never), { message: /no option 'limit'/ });
});

test.serial('a function that throws or gives a bad key fails the call, which commits nothing', async (t) => {
  const { set, keys } = await started(t, {}, {}, { indexes: { x: ({ a, note }) => (note ? fail(note) : a) } });
  await set('k', { a: 1 });
  await t.throwsAsync(set('k', { note: 'oops' }), { message: /index 'x'.*cards.of\('k'\).*oops.*undefined to leave/ });
  for (const a of [NaN, {}, [1, undefined], 'long'.repeat(600)])
    await t.throwsAsync(set('k', { a } as never), { message: /index 'x'.*its key must be/ });
  t.is(await keys({ from: 1, to: 1 }), 'k');
  await t.throwsAsync(testObject(order).ref.place('ann', NaN), { message: /index 'byBuyer'.*not NaN/ });
});

test.serial('a cursor only narrows its range', async (t) => {
  const { domain, cards, fill, keys } = await started(t, {}, {}, { indexes: { x: byA, y: byB } });
  await fill(9);
  for (const reverse of [false, true]) {
    const { cursor } = await domain.until(cards().index('x').list({ limit: 2, reverse }));
    t.is(await keys({ from: 5, to: 5, reverse, cursor }), 'k5');
    t.is(await keys({ ...(reverse ? { from: 9 } : { to: 1 }), reverse, cursor }), '');
    await t.throwsAsync(keys({ reverse: !reverse, cursor }), { message: /^cursor must be/ });
    await t.throwsAsync(keys({ reverse, cursor }, 'y'), { message: /^cursor must be/ });
  }
  const { items, cursor } = await domain.until(cards().index('x').list({ limit: 9, cursors: true }));
  t.is(cursor, undefined);
  t.is(await keys({ cursor: items[6]?.cursor }), 'k8 k9');
});

test.serial('a page is whole if one shard of one group has all of it', async (t) => {
  const { domain, cards, fill, keys } = await started(t, { shards: 2 });
  const isLow = (n: number): boolean => cards().shardOf(`k${n}`) === 0;
  await fill(200, (n) => ({ a: isLow(n) ? n : 1000 + n }));
  const expected = upTo(200)
    .filter(isLow)
    .slice(0, 70)
    .map((n) => `k${n}`)
    .join(' ');
  t.is(await keys({ limit: 70 }), expected);
  await domain.until(cards().split(0));
  t.is(await keys({ limit: 70 }), expected);
  t.is(await domain.until(cards().index('x').count()), 200);
});

test.serial('a page that is too large fails, and a count does not', async (t) => {
  const { domain, cards, fill, keys } = await started(t, { shards: 1 }, { nodes: 1 });
  await fill(3, (a) => ({ a, note: 'x'.repeat(1_500_000) }));
  await t.throwsAsync(keys({ limit: 3 }), { code: 'too-large' });
  t.is(await domain.until(cards().index('x').count()), 3);
  t.is(await keys({ limit: 2 }), 'k1 k2');
});

secondTier.serial('objects that move in a range are on each page once, with fitting states', async (t) => {
  const { domain, cards, fill } = await started(t, coldProps());
  await fill(8);
  const moves = upTo(8).map(async (n) => {
    for (const step of upTo(25))
      await cards()
        .of(`k${n}`)
        .set({ a: (n * step * 7) % 31 });
  });
  for (const _ of upTo(12)) {
    const { items } = await domain.until(cards().index('x').list({ limit: 8 }));
    const found = items.map(({ state }) => state.a as number);
    t.is(new Set(items.map(({ key }) => key)).size, 8);
    t.deepEqual(
      found,
      found.toSorted((one, other) => one - other),
    );
  }
  await domain.until(Promise.all(moves));
});

test.serial('a live page follows its range through a split and a crash, and ends with its process', async (t) => {
  const { domain, cards, fill, set, keys, coordinator } = await started(t, {}, { nodes });
  await fill(5);
  const pages = seen(cards().index('x').watch({ limit: 2 }));
  const steps = [
    () => set('k5', { a: 9 }),
    () => set('k2', { a: 2, note: 'only the state' }),
    () => set('k1', {}),
    () => domain.until(cards().split(0)),
    () => set('k4', { a: 0 }),
    async () => domain.crash(await coordinator('k2')),
    () => domain.until(cards().of('k2').remove()),
  ];
  for (const step of steps) {
    await step();
    const present = await keys({ limit: 2 });
    await domain.advance(200);
    t.is(keysOf(pages.at(-1)), present);
  }
  await domain.leave('z');
  t.is(pages.pop(), 'complete');
  t.deepEqual(pages.map(keysOf), ['k1 k2', 'k1 k2', 'k2 k3', 'k4 k2', 'k4 k3']);
});

test.serial('a coordinator that is cut off answers no query with old rows', async (t) => {
  const { domain, set, coordinator } = await started(t, {}, { nodes });
  const old = await coordinator();
  const { count } = domain.node(old).actors.index('x');
  t.is(await domain.until(count()), 0);
  domain.partition(
    [old],
    nodes.filter((name) => name !== old),
  );
  await set('k', { a: 1 });
  const counted = count();
  await domain.advance(1000);
  domain.heal();
  t.is(await domain.until(counted), 1);
});

test.serial('a resumed method gets the answer of its first run', async (t) => {
  const { domain, cards, coordinator } = await started(t, {}, { nodes });
  const victim = await coordinator();
  let hasWritten = false;
  const call = cards()
    .of('k')
    .act(
      script(async (_, { cards: own, node }) => {
        const count = await own.index('x').count();
        await own.of(`n${count}`).set({ a: 1 });
        hasWritten = true;
        return node === victim ? never : [count, keysOf(await own.index('x').list())];
      }),
    );
  await domain.until(() => hasWritten);
  domain.crash(victim);
  t.deepEqual(await domain.until(call), [0, 'n0']);
});

test.serial('transactions that query wait neither for themselves nor for each other, and see no intent', async (t) => {
  const { domain, cards, keys } = await started(t);
  const both = script(async (ctx, { cards: own, sleep }) => {
    await own.of(`${ctx.key}2`).set({ a: 1 });
    await sleep(50);
    return own
      .index('x')
      .count()
      .finally(() => sleep(500));
  });
  t.deepEqual(await domain.until(Promise.all(['p', 'q'].map((key) => cards().of(key).transact(both)))), [0, 0]);
  t.is(await keys(), 'p2 q2');
});

test.serial('a query sees each confirmed transaction', async (t) => {
  const { domain, cards } = await started(t, coldProps([0, 0, 5]), { nodes });
  await domain.until(cards().split(0));
  for (const a of upTo(10)) {
    const write = script((_, here) => Promise.all(upTo(4).map((n) => here.cards.of(`k${n}`).set({ a }))));
    const counted = cards()
      .of(`r${a}`)
      .transact(write)
      .then(() => cards().index('x').count({ from: a }));
    t.is(await domain.until(counted), 4);
  }
});

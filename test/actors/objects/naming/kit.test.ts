/** Under `testObject`, the objects that a method names come into being. */
import test from 'ava';
import { defineObject, NotUnique } from '../../../../actors/objects/index.js';
import { testObject } from '../../../../actors/testkit/index.js';
import { courier, order, wallet } from './shop.js';

test('named objects can be seeded and looked at, and roll back with an atomic method', async (t) => {
  const first = testObject(order);
  const ann = first.other(wallet, 'ann', { initialState: { cents: 10, email: '', parcels: [] } });
  await t.throwsAsync(first.ref.place('ann', [6, 6]), { message: 'too poor' });
  t.is(ann.state.cents, 10);
  await first.ref.place('bob', [6, 6]);
  t.deepEqual([first.state.left, ann.other(wallet, 'bob').state.cents], [88, 88]);
  t.is(ann.other(order, 'test'), first);
  first.other(wallet, 'never stored');
  t.is(await first.ref.census(), 2);
  t.is(await testObject(order).ref.census(), 0);
  t.throws(() => first.other(wallet, 'bob', { timeLimit: 5 }), { message: /'bob' is in use already/ });
  await t.throwsAsync(ann.ref.buy(), { code: 'cycle' });
});

test('doubles stand in for services and methods, and a send that throws stays', async (t) => {
  const first = testObject(order);
  const ann = first.other(wallet, 'ann');
  first.replace(wallet, { pay: (ctx, cents) => void (ctx.state.cents += cents) });
  await first.ref.place('ann', [500]);
  await t.throwsAsync(first.deliver(), { message: /lacks the service 'courier'/ });
  first.provide(courier, { book: (id) => `parcel ${id}` });
  await first.deliver();
  await first.deliver();
  t.deepEqual(ann.state, { cents: 600, email: '', parcels: ['parcel test'] });
  // @ts-expect-error no such method
  t.throws(() => first.replace(wallet, { pai() {} }), { name: 'InvalidOption' });
});

test('an index lists the named objects in pages', async (t) => {
  const ann = testObject(wallet, { key: 'ann' });
  for (const key of ['c', 'a', 'b']) await ann.other(order, key).ref.place('ann', [1]);
  await ann.other(order, 'd').ref.place('bob', [1]);
  const { keys, cursor } = await ann.ref.ordered();
  t.deepEqual([keys, await ann.ref.ordered(cursor)], [['c', 'a'], { keys: ['b'], cursor: undefined }]);
});

test('one of the named objects gets a unique value', async (t) => {
  const { other, ref } = testObject(wallet);
  const at = (key: string) => other(wallet, key).ref;
  const races = [(key: string) => at(key).claim('plain'), (key: string) => at(key).handOver([[`${key}2`, 'atomic']])];
  for (const race of races) await Promise.all([race('a'), t.throwsAsync(race('b'), { instanceOf: NotUnique })]);
  const move: [string, string][] = [
    ['a', ''],
    ['b', 'plain'],
  ];
  await t.throwsAsync(ref.handOver([...move, ['a', 'plain']]), { instanceOf: NotUnique });
  await ref.handOver(move);
  t.is(other(wallet, 'b').state.email, 'plain');
});

test('a previous definition names the same objects', async (t) => {
  const first = testObject(order);
  const newer: typeof wallet = { ...wallet, version: 1, previous: wallet, upgrade: (state: never) => state };
  const ann = first.other(newer, 'ann');
  await first.ref.place('ann', [5]);
  t.is(ann.state.cents, 95);
});

test('objects of two types with one key have different ids', async (t) => {
  const payer = defineObject({ state: () => 0, methods: { charge: (ctx) => ctx.id } });
  const ann = testObject(payer, { key: 'ann' });
  t.not(await ann.ref.charge(), await ann.other({ ...payer }, 'ann').ref.charge());
});

test('a send that throws holds up only the later ones of its sender to its target', async (t) => {
  let isBroken = true;
  const box = defineObject({
    state: (): string[] => [],
    methods: {
      put(ctx, text: string): void {
        if (isBroken && text === 'bad') throw new Error('broken');
        ctx.state.push(text);
      },
    },
  });
  const sender = defineObject({
    state: () => 0,
    methods: { post: (ctx, key: string, text: string) => void ctx.send(ctx.objects(box).of(key)).put(text) },
  });
  const first = testObject(sender);
  const boxes = () => ['a', 'b'].map((key) => first.other(box, key).state.join());
  await first.ref.post('a', 'bad');
  await first.ref.post('a', 'later');
  await first.ref.post('b', 'beside');
  await first.other(sender, 'second').ref.post('a', 'other');
  await t.throwsAsync(first.deliver(), { message: 'broken' });
  t.deepEqual(boxes(), ['other', 'beside']);
  isBroken = false;
  await first.deliver();
  t.deepEqual(boxes(), ['other,bad,later', 'beside']);
});

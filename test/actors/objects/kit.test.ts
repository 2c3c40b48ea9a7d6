/** Objects in the test kit: alone, and in a domain with virtual time. */
import { setTimeout as sleep } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import { environment, read } from '../../../actors/index.js';
import { defineObject, NotUnique, spawnObjects } from '../../../actors/objects/index.js';
import { testDomain, testObject } from '../../../actors/testkit/index.js';
import { secondTier } from '../../harness/tiers.js';

const hour = 3_600_000;

function shop() {
  const purse = defineObject({ state: () => 0, methods: { add: (ctx, n: number) => (ctx.state += n) } });
  const wallet = testObject(purse, { initialState: 100 });
  const definition = defineObject({
    state: ({ key }): unknown[] => [key],
    emits: '',
    methods: {
      async buy(ctx, price: number) {
        ctx.state.push(price);
        ctx.send(wallet.ref).add(1);
        ctx.after(hour, this, { name: 'idle' }).remind(price);
        ctx.emit(`bought for ${price}`);
        if (price < 0) throw new RangeError('no gifts');
        return await wallet.ref.add(-price);
      },
      remind(ctx, price: number) {
        if (price === 13) throw new Error('bad luck');
        ctx.after(hour, this).expire();
      },
      expire: (ctx) => ctx.remove(),
      keep: (ctx, value: unknown) => void ctx.state.push(value),
      hang: () => new Promise(() => undefined),
      spin(ctx) {
        ctx.after(0, this).spin();
      },
    },
  });
  return { wallet, definition, cart: testObject(definition, { key: 'ann' }) };
}

test('testObject gives typed calls, records effects, and fires timers', async (t) => {
  const { cart, wallet } = shop();
  const left: number[] = await Promise.all([cart.ref.buy(5), cart.ref.buy(7)]);
  t.deepEqual([left, cart.state, wallet.state], [[95, 88], ['ann', 5, 7], 88]);
  t.deepEqual(cart.sends, Array(2).fill({ to: wallet.ref, message: ['add', 1] }));
  t.deepEqual(cart.events, ['bought for 5', 'bought for 7']);
  t.deepEqual(cart.timers, [{ name: 'idle', dueIn: hour, message: ['remind', 7] }]);
  await cart.ref.keep(wallet.ref);
  t.is(cart.state.at(-1), wallet.ref);
  await cart.advance(2 * hour - 1);
  t.deepEqual(cart.timers, [{ name: null, dueIn: 1, message: ['expire'] }]);
  await cart.advance(1);
  t.deepEqual([cart.state, cart.timers], [['ann'], []]);
  // @ts-expect-error -- a wrong argument
  await cart.ref.remind('soon');
});

secondTier('testObject commits nothing of what fails', async (t) => {
  const { cart, definition } = shop();
  await t.throwsAsync(cart.ref.buy(-1), { instanceOf: RangeError, message: 'no gifts' });
  await t.throwsAsync(cart.ref.keep(Symbol()), { name: 'NotEncodable' });
  t.deepEqual([cart.state, cart.sends, cart.timers, cart.events], [['ann'], [], [], []]);
  await cart.ref.buy(13);
  await t.throwsAsync(cart.advance(2 * hour), { message: 'bad luck' });
  t.like(cart.timers, [{ dueIn: 0 }]);
  await t.throwsAsync(cart.advance(-1), { name: 'InvalidOption' });
  t.throws(() => testObject(definition, { kye: '' } as object), { message: /kye/ });
  const hasty = testObject(definition, { timeLimit: 5 });
  await t.throwsAsync(hasty.ref.hang(), { code: 'time-limit' });
  await hasty.ref.spin();
  await t.throwsAsync(hasty.advance(0), { message: /timers keep setting timers/ });
});

async function started(t: ExecutionContext) {
  const spawn = (system: Ref<never>) => {
    const { after, now, inRealTime } = environment(system);
    const worker = defineObject({
      state: (): number[] => [],
      methods: {
        async work(ctx, millis: number) {
          await new Promise<void>((resolve) => after(millis, resolve));
          ctx.state.push(millis);
        },
        chime(ctx) {
          if (ctx.state.push(now()) < 4) ctx.after(hour, this).chime();
        },
        query: () => inRealTime(sleep(50, 'rows')),
        fail: () => Promise.reject(new Error('down')),
      },
    });
    return spawnObjects(system, worker, 'workers', { shards: 1 }).of('one');
  };
  const domain = await testDomain({ spawn });
  t.teardown(() => domain.stop());
  const ref = domain.node('c').actors;
  return { domain, ref, state: () => domain.until(read(ref, (all) => all)) };
}

test('expectConverged waits for calls and due sends, also through a crash, but not for retries', async (t) => {
  const { domain, ref, state } = await started(t);
  let isDone = false;
  void ref.work(2000).then(() => (isDone = true));
  await t.throwsAsync(domain.expectConverged(500), { message: /shard 0 runs workers.of\('one'\).work/ });
  await domain.expectConverged();
  t.true(isDone);
  dispatch(ref, ['work', 900]);
  dispatch(ref, ['fail']);
  await domain.advance(300);
  t.regex(domain.missing() ?? '', /^a#.* runs /);
  domain.crash('a');
  await domain.expectConverged();
  t.deepEqual(await state(), [2000, 900]);
  t.is(await domain.until(ref.query()), 'rows');
});

test('a long advance runs each call, timer and retry at its time', async (t) => {
  const { domain, ref, state } = await started(t);
  await domain.advance(hour);
  const call = ref.chime();
  dispatch(ref, ['fail']);
  await domain.advance(1.5 * hour);
  await call;
  t.is(domain.log.filter((line) => line.includes('has failed for good')).length, 1);
  domain.crash('a');
  await domain.advance(24 * hour);
  const times = await state();
  t.deepEqual(
    times.map((time) => Math.round((time - (times[0] as number)) / 1000)),
    [0, 3600, 7200, 10_800],
  );
});

test('testObject shows its key in each index, and a bad key fails the call', async (t) => {
  const definition = defineObject({
    state: () => ({ price: 1 }),
    indexes: {
      byPrice: (s, { key }) => [s.price, key],
    },
    unique: {
      dear: { by: (s) => (s.price > 9 ? s.price : undefined), revision: 1 },
    },
    methods: { set: (ctx, price: number) => void (ctx.state.price = price), drop: (ctx) => ctx.remove() },
  });
  const tea = testObject(definition, { key: 'tea' });
  t.deepEqual(tea.indexes, {});
  await tea.ref.set(5);
  await t.throwsAsync(tea.ref.set(NaN), { message: /the index 'byPrice' cannot take/ });
  t.deepEqual(tea.indexes, { byPrice: [5, 'tea'] });
  await tea.ref.set(10);
  t.is(tea.indexes.dear satisfies number | undefined, 10);
  await tea.ref.drop();
  t.deepEqual(tea.indexes, {});
});

test('testObject refuses a value that is taken, and a calling method can catch that', async (t) => {
  const user = defineObject({
    state: () => ({ name: '', visits: 0 }),
    unique: { name: (s) => s.name.toLowerCase() || undefined },
    methods: { rename: (ctx, name: string) => ((ctx.state.name = name), ++ctx.state.visits) },
  });
  for (const atomic of [[], ['signUp']] as const) {
    const ann = testObject(user, { taken: { name: ['ann'] } });
    const refusal = await t.throwsAsync(ann.ref.rename('Ann'), { instanceOf: NotUnique });
    t.deepEqual([refusal.index, refusal.value, ann.indexes], ['name', 'ann', {}]);
    const signUp = () => ann.ref.rename('Ann').catch(() => ann.ref.rename('Ann2'));
    await testObject(defineObject({ state: () => 0, atomic, methods: { signUp } })).ref.signUp();
    t.deepEqual(ann.state, { name: 'Ann2', visits: 1 });
  }
  const holder = testObject(user, { initialState: { name: 'ann', visits: 0 }, taken: { name: ['ann'] } });
  t.is(await holder.ref.rename('ANN'), 1);
  for (const taken of [{ nam: [] }, { name: 'ann' }, { name: [null] }, ['ann']])
    t.throws(() => testObject(user, { taken: taken as never }), { name: 'InvalidOption', message: /taken/ });
});

/** An atomic method and its inner calls commit together or not at all. */
import assert from 'node:assert';
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { ask, multicast, read } from '../../../../actors/index.js';
import { callAs, defineObject, emitted, spawnObjects } from '../../../../actors/objects/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { coldProps } from '../cold/rows.js';
import { domainOf, fail, never, outcomes, seen, upTo } from '../scripted.js';
import { type Script, script, spawnBank, started, transfer } from './bank.js';

const small = { nodes: ['a', 'z'] };

for (const durable of [false, true]) {
  test(`states, rows, sends, timers and events follow the decision${durable ? ', on disk' : ''}`, async (t) => {
    const { domain, of, atomic, plain, balances, expectRest } = await started(t, { durable });
    const events = seen(emitted(of('y')));
    const everything = script((ctx, { of, self }) => {
      ctx.emit('paid');
      ctx.collections.lines.set(++ctx.state, 'paid');
      ctx.send(of('told')).add(1);
      ctx.after(10, self).add(10);
      return of('deep').add(1);
    });
    for (const count of [0, 1]) {
      const call = atomic('x', async (ctx, { of }) => {
        ctx.state += 1;
        await of('y').plain(everything);
        return count || fail();
      });
      t.deepEqual(await domain.until(outcomes([call])), [count || 'no']);
      await expectRest();
      t.deepEqual(await balances('x', 'y', 'deep', 'told'), count ? [101, 111, 101, 101] : [100, 100, 100, 100]);
      t.deepEqual(await domain.until(plain('y', (ctx) => ctx.collections.lines.list())), count ? [[101, 'paid']] : []);
      t.is(events.length, count);
    }
  });

  test(`later calls and reads see the earlier ones, also a removal${durable ? ', on disk' : ''}`, async (t) => {
    const { domain, atomic, plain, balances } = await started(t, { durable }, small);
    const write: Script = async (ctx) => {
      ctx.collections.lines.set(++ctx.state, '');
      return (await ctx.collections.lines.list()).map(([key]) => key);
    };
    void plain('y', write);
    const call = atomic('x', async (_, { of }) => [
      await of('y').plain(script(write)),
      await of('y').plain(script(write)),
      await read(of('y'), (state) => state),
      await read(of('x'), (state) => state),
      await of('y').plain(script((ctx) => ctx.remove())),
      await of('y').add(5),
      await of('y').plain(script(write)),
    ]);
    t.deepEqual(await domain.until(call), [[101, 102], [101, 102, 103], 103, 100, undefined, 105, [106]]);
    t.deepEqual(await domain.until(plain('y', write)), [106, 107]);
    t.deepEqual(await balances('y'), [107]);
  });
}

test('an inner call that throws takes back its own inner calls, and no others', async (t) => {
  const { domain, atomic, balances, expectRest } = await started(t, {}, small);
  const call = atomic('x', (_, { of }) =>
    outcomes([of('y1').plain(script(transfer('y', 500))), of('y2').atomic(script(transfer('y', 7))), of('y').add(1)]),
  );
  t.deepEqual(await domain.until(call), ['too little', 93, 108]);
  t.deepEqual(await balances('y', 'y1', 'y2'), [108, 100, 93]);
  await expectRest();
});

test('parallel calls that call each other both count', async (t) => {
  const { domain, atomic, balances } = await started(t, {}, small);
  const [there, back] = [script(transfer('y2', 1)), script(transfer('y1', 10))];
  await domain.until(atomic('x', (_, { of }) => Promise.all([of('y1').plain(there), of('y2').plain(back)])));
  t.deepEqual(await balances('y1', 'y2'), [109, 91]);
});

test('calls without an await belong to the transaction, and their errors fail it', async (t) => {
  const { domain, atomic, balances } = await started(t, {}, small);
  const untidy = (amount: number) =>
    atomic('x', (ctx, { of }) => {
      void of('y1')
        .add(amount)
        .then(() => of('y2').add(-amount));
      return ++ctx.state;
    });
  t.deepEqual(await domain.until(outcomes([untidy(500), untidy(5)])), ['too little', 101]);
  t.deepEqual(await balances('x', 'y1', 'y2'), [101, 105, 95]);
});

test.serial('an error without an await fails a run that has called nobody', async (t) => {
  const { domain, atomic, balances } = await started(t, {}, small);
  const untidy: Script = (ctx) => {
    void Promise.reject(new Error('no'));
    return ++ctx.state;
  };
  // ava would take the method's own error for one of the test
  const listeners = process.listeners('unhandledRejection');
  process.removeAllListeners('unhandledRejection');
  const calls = [atomic('x', untidy), atomic('x', (_, { of }) => of('y').plain(script(untidy)))];
  const ends = await domain.until(outcomes(calls));
  for (const listener of listeners) process.on('unhandledRejection', listener);
  t.deepEqual(ends, ['no', 'no']);
  t.deepEqual(await balances('x', 'y'), [100, 100]);
});

test.serial("the program's listeners and the log hear of a method's own error behind a call", async (t) => {
  const { domain, atomic } = await started(t, {}, small);
  const untidy: Script = async (_, { of, sleep }) => {
    void of('y')
      .add(1)
      .then(() => assert.fail('own'));
    await sleep(100);
    throw new Error('other');
  };
  const listeners = process.listeners('unhandledRejection');
  const heard: string[] = [];
  process
    .removeAllListeners('unhandledRejection')
    .on('unhandledRejection', (error: Error) => heard.push(error.message));
  const ends = await domain.until(outcomes([atomic('x', untidy)]));
  process.removeAllListeners('unhandledRejection');
  for (const listener of listeners) process.on('unhandledRejection', listener);
  t.deepEqual([ends, heard], [['other'], ['own']]);
  t.regex(domain.log.join('\n'), /has not awaited something that has failed: .*own/);
});

test('a read of a waiting caller, or of the own object, shows its changes so far', async (t) => {
  const { domain, atomic } = await started(t, {}, small);
  const descend =
    (next?: string, ...rest: string[]): Script =>
    (ctx, { of }) => {
      ctx.state += 1;
      if (next) return of(next).plain(script(descend(...rest)));
      return Promise.all(['x', 'y1', 'y2', 'y3'].map((key) => read(of(key), (state) => state)));
    };
  t.deepEqual(await domain.until(atomic('x', descend('y1', 'y2'))), [101, 101, 101, 100]);
});

test('a message that no rollback would take back is refused', async (t) => {
  const { domain, atomic, plain, balances } = await started(t, {}, small);
  const ways: Script[] = [
    (_, { of }) => dispatch(of('y'), ['add', 1]),
    (_, { of }) => void multicast(of('y'), ['add', 1]),
    async (_, { of }) => void (await ask(of('y'), ['add', 1], { replies: 'one' })),
  ];
  for (const way of ways) {
    await t.throwsAsync(domain.until(atomic('x', way)), { message: /roll back: write ctx.send\(ref\).add\(/ });
    await domain.until(plain('x', way));
    await domain.until(
      atomic('x', (ctx, here) => void here.sleep(20).then(() => t.notThrows(() => void way(ctx, here)))),
    );
  }
  await domain.advance(100);
  t.deepEqual(await balances('y'), [103]);
  t.regex(domain.log.join(), /a message is not sent: .*use ctx.send/);
});

test('a transaction does not give way to a slow read from the disk', async (t) => {
  const { domain, atomic } = await started(t, coldProps([200]), small);
  let runs = 0;
  await domain.until(atomic('x', (_, { of }) => (runs++, of('y').add(1))));
  t.is(runs, 1);
});

test('code that outlasts an atomic method changes nothing', async (t) => {
  const { domain, atomic, balances } = await started(t, {}, small);
  await domain.until(atomic('x', (_, { of, sleep }) => void sleep(50).then(() => of('y').add(1))));
  await domain.advance(100);
  t.deepEqual(await balances('y'), [100]);
  t.regex(domain.log.join(), /may not call ys.of\('y'\).add/);
});

test('a repetition with an idempotency key commits once, also if only others have changed', async (t) => {
  const { domain, of, balances } = await started(t, {}, small);
  const pay = script((_, { of }) => of('y').add(1));
  for (const _ of upTo(2)) t.is(await domain.until(callAs(of('x'), { idempotencyKey: 'k' }).atomic(pay)), 101);
  t.deepEqual(await balances('y'), [101]);
});

const large = script((ctx) => ctx.collections.lines.set(++ctx.state, 'x'.repeat(1_500_000)));
const refused: Record<string, [RegExp, Script]> = {
  'a step': [/move the step 'mail'/, (_, { of }) => of('y1').plain(script((ctx) => ctx.step('mail', () => 1)))],
  'a bad argument without an await': [/function/, (_, { of }) => void of('y1').add(fail as never)],
  'a cycle': [/wait for each other/, (_, { of }) => of('y1').plain(script(transfer('x', 1)))],
  'too much time': [/more than 10000 ms/, (_, { of }) => of('y1').plain(script(() => never))],
  'too many objects': [/more than 500 objects/, (_, { of }) => Promise.all(upTo(500).map((n) => of(`y${n}`).add(1)))],
  'too much for one object': [/make fewer calls/, (_, { of }) => Promise.all(upTo(3).map(() => of('y1').plain(large)))],
  'too many bytes': [/16777216 bytes/, (_, { of }) => Promise.all(upTo(12).map((n) => of(`y${n}`).plain(large)))],
};

for (const [what, [message, f]] of Object.entries(refused)) {
  test(`${what} aborts cleanly`, async (t) => {
    const { domain, atomic, balances, expectRest } = await started(t, {}, small);
    const call = atomic('x', (ctx, here) =>
      here
        .of('y')
        .add(++ctx.state)
        .then(() => f(ctx, here)),
    );
    await t.throwsAsync(domain.until(call), { message });
    await expectRest();
    t.deepEqual(await balances('x', 'y', 'y1'), [100, 100, 100]);
  });
}

test('durable objects and those in memory do not mix', async (t) => {
  const mixed = await started(
    t,
    { durable: true },
    { ...small, spawn: (system, node) => spawnBank(system, node, { durable: true }, {}) },
  );
  await t.throwsAsync(mixed.domain.until(mixed.atomic('x', transfer('y', 1))), {
    message: /only one of them is durable/,
  });
});

test('atomic names only methods', (t) => {
  // @ts-expect-error no such method
  t.throws(() => defineObject({ state: () => 0, atomic: ['pya'], methods: { pay() {} } }), { message: /pay.*pya/ });
});

test('an error that is awaited late fails nothing', async (t) => {
  const { domain, atomic, balances } = await started(t, {}, small);
  const call = atomic('x', async (_, { of, sleep }) => {
    const coupon = of('y1').add(-500);
    await Promise.all([of('y').add(1), sleep(50)]);
    return coupon.catch(() => 'no coupon');
  });
  t.is(await domain.until(call), 'no coupon');
  t.deepEqual(await balances('y'), [101]);
});

for (const paid of [0, 1]) {
  secondTier(`a send that has failed after ${paid} effects, and then becomes atomic`, async (t) => {
    const program = (atomic: string[]) => (system: Ref<never>, node: string) => {
      const { of } = spawnBank(system, node);
      const order = defineObject({
        state: () => 0,
        atomic,
        methods: {
          begin(ctx) {
            ctx.send(this).pay();
          },
          async pay() {
            await of('x').add(paid);
            if (atomic.length > 0) await of('y').add(1);
            fail();
          },
        },
      });
      return { of, orders: spawnObjects(system, order, 'orders', { shards: 1 }) };
    };
    const old = await domainOf(t, { nodes: ['a', 'b'], spawn: program([]) });
    await old.until(old.node('a').actors.orders.of('k').begin());
    await old.advance(500);
    const domain = await old.deploy(program(['pay']));
    await domain.advance(60_000);
    for (const key of ['x', 'y']) t.is(await domain.until(domain.node('a').actors.of(key).add(0)), 100 + paid);
    t.is(domain.log.join().includes('goes on as an ordinary one'), paid > 0);
  });
}

test('the log names an unhandled error after which an atomic method has hung', async (t) => {
  const { domain, atomic } = await started(t, {}, small);
  const call = atomic('x', (_, { of }) => new Promise((resolve) => void of('y').add(-500).then(resolve)));
  await t.throwsAsync(domain.until(call), { code: 'time-limit' });
  t.regex(domain.log.join(), /has not awaited something that has failed: Error: too little/);
});

/** Transactions neither deadlock nor starve, and crashes leave no lock. */
import test from 'ava';
import { read } from '../../../../actors/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { never, upTo } from '../scripted.js';
import { type Script, script, started, transfer } from './bank.js';

test('crossing transfers all succeed, each once and in the order of its caller', async (t) => {
  const { domain, atomic, balances, expectRest } = await started(t);
  const keys = ['x1', 'y1', 'x2', 'y2'];
  const calls = upTo(48).map((n) =>
    atomic(keys[n % 4]!, async (ctx, here) => {
      await transfer(keys[(n + 1 + (n % 3)) % 4]!, 1)(ctx, here);
      ctx.collections.lines.set(n, '');
      return (await ctx.collections.lines.list()).length;
    }),
  );
  t.deepEqual(
    await domain.until(Promise.all(calls)),
    upTo(48).map((n) => Math.ceil(n / 4)),
  );
  t.deepEqual(await balances(...keys), [100, 100, 100, 100]);
  await expectRest();
});

test('the older of two runs once', async (t) => {
  const { domain, atomic } = await started(t);
  const runs: string[] = [];
  const slowly = (from: string, to: string) =>
    atomic(from, (ctx, here) => (runs.push(from), here.sleep(100).then(() => transfer(to, 1)(ctx, here))));
  const older = slowly('x', 'y');
  await domain.advance(50);
  await domain.until(Promise.all([older, slowly('y', 'x')]));
  t.deepEqual(runs, ['x', 'y', 'y']);
});

test('the late abort of an attempt leaves the next one alone', async (t) => {
  const { domain, atomic, balances } = await started(t, {}, { nodes: ['a', 'z'] });
  const older = atomic('x1', (_, { of, sleep }) => sleep(50).then(() => of('y1').add(1)));
  await domain.advance(10);
  // the root learns of the lock of y2 only when y1 has rolled back
  const hang = script(async (_, { of }) => [await of('y2').add(1), await never]);
  let runs = 0;
  const younger = atomic('x2', async (_, { of, sleep }) => {
    await (++runs === 1 ? of('y1').plain(hang) : of('y2').add(1));
    await sleep(200);
  });
  await domain.until(Promise.all([older, younger]));
  t.deepEqual([runs, await balances('y1', 'y2')], [2, [101, 101]]);
});

test('a reader keeps writers out until the decision', async (t) => {
  const { domain, of, atomic, coordinatorOf } = await started(t);
  const victim = await coordinatorOf('y');
  const call = atomic('x', async (_, { of, sleep }) => [await of('y').add(0), await sleep(6000), await of('y').add(0)]);
  await domain.advance(50);
  domain.crash(victim);
  t.deepEqual(await domain.until(Promise.all([call, of('y').add(1)])), [[100, undefined, 100], 101]);
});

for (const root of ['x', 'x2']) {
  for (const inner of ['plain', 'atomic'] as const) {
    test(`ordinary methods with ${inner} inner calls the other way round do not starve ${root}`, async (t) => {
      const { domain, atomic, plain, balances, expectRest } = await started(t);
      const up = script((ctx) => ++ctx.state);
      let [count, isDone] = [0, false];
      const streams = upTo(3).map(async () => {
        for (; !isDone; count++) await plain('y', (_, { of, sleep }) => sleep(10).then(() => of('x')[inner](up)));
      });
      await domain.advance(50);
      const since = domain.now;
      const both: Script = (_, { of }) => of('x').plain(script(transfer('y', 1)));
      await domain.until(atomic(root, root === 'x' ? transfer('y', 1) : both));
      t.true(domain.now - since < 500);
      isDone = true;
      await domain.until(Promise.all(streams));
      t.deepEqual(await balances('x', 'y'), [99 + count, 101]);
      await expectRest();
    });
  }
}

for (const [wait, millis, passingMax] of [
  ['short', 200, 0],
  ['long', 900, 20],
] as const) {
  test(`a stream of inner calls does not starve a root with a ${wait} wait`, async (t) => {
    const { domain, atomic, plain, balances } = await started(t, {}, { nodes: ['a', 'z'] });
    let [passing, hasBegun, isDone] = [0, false, false];
    const repeat = async (key: string, f: Script): Promise<void> => {
      for (; !isDone;) await plain(key, f);
    };
    const slow = script((ctx, { sleep }) => ((passing += Number(hasBegun && ctx.state === 100)), sleep(300)));
    const streams = [
      ...upTo(2).map(() => repeat('y', (_, { sleep }) => sleep(millis))),
      ...upTo(3).map((n) => repeat(`x${n}`, (_, { of }) => of('x').plain(slow))),
    ];
    await domain.advance(50);
    await domain.until(atomic('x', (ctx, here) => ((hasBegun = true), transfer('y', 1)(ctx, here))));
    isDone = true;
    await domain.until(Promise.all(streams));
    t.true(passing <= passingMax, `${passing} calls have passed it`);
    t.deepEqual(await balances('x', 'y'), [99, 101]);
  });
}

secondTier('a seed repeats its run, although the ids of attempts are random', async (t) => {
  const play = async (): Promise<string[]> => {
    const { domain, atomic, coordinatorOf } = await started(t, { durable: true });
    const victim = await coordinatorOf('x1');
    const story: string[] = [];
    const calls = upTo(16).map(async (n) => {
      const [from, to] = [`${'xy'[n % 2]!}${n % 5}`, `${'yx'[n % 2]!}${n % 3}`];
      await atomic(from, (ctx, here) => (story.push(`${n} runs at ${domain.now}`), transfer(to, 1)(ctx, here)));
      story.push(`${n} ends at ${domain.now}`);
    });
    await domain.until(Promise.race(calls));
    domain.losePower(victim);
    await domain.until(Promise.all(calls));
    return story;
  };
  t.deepEqual(await play(), await play());
});

test('a timer that is cancelled while it gives way does not run', async (t) => {
  const { domain, atomic, plain, balances, expectRest } = await started(t);
  const expire = script(transfer('y', 1));
  await domain.until(plain('x', (ctx, { self }) => ctx.after(50, self, { name: 'expiry' }).atomic(expire)));
  const cancel = script((ctx) => ctx.cancel('expiry'));
  await domain.until(atomic('y', (_, { of, sleep }) => sleep(200).then(() => of('x').plain(cancel))));
  await expectRest();
  t.deepEqual(await balances('x', 'y'), [100, 100]);
});

test('the locks of a run that is lost with its caller become free', async (t) => {
  const { domain, balances, coordinatorOf, expectRest } = await started(t);
  const victim = await coordinatorOf('x');
  const hang = script((_, { of }) =>
    of('y')
      .add(1)
      .then(() => never),
  );
  domain.node(victim).actors.of('x').atomic(hang).catch(String);
  await domain.advance(50);
  domain.crash(victim);
  await coordinatorOf('x');
  await expectRest();
  t.deepEqual(await balances('y'), [100]);
});

for (const key of ['x', 'y']) {
  secondTier(`a transfer commits once, whenever the coordinator of ${key} crashes`, async (t) => {
    const { domain, atomic, balances, coordinatorOf, expectRest } = await started(t, { durable: true });
    await domain.until(atomic('x', transfer('y', 0)));
    const since = domain.now;
    await domain.until(atomic('x', transfer('y', 1)));
    const millis = domain.now - since;
    for (const step of upTo(12)) {
      const victim = await coordinatorOf(key);
      const call = atomic('x', transfer('y', 1));
      await domain.advance((step * millis) / 8);
      domain.crash(victim);
      t.is(await domain.until(call), 99 - step);
      t.deepEqual(await balances('x', 'y'), [99 - step, 101 + step]);
      await expectRest();
      await domain.join(victim);
      await domain.expectConverged();
    }
  });
}

test('an atomic method does not wait for the object whose ordinary method has called it', async (t) => {
  const { domain, plain } = await started(t);
  const look = script((_, { of }) => read(of('x'), (state) => state));
  await t.throwsAsync(domain.until(plain('x', (_, { of }) => of('y').atomic(look))), { code: 'cycle' });
});

test('a transaction waits for a full inbox without its locks', async (t) => {
  const { domain, atomic, plain, balances } = await started(t, { inboxMax: 2 });
  const tell = script((ctx, { of }) => (ctx.send(of('slow')).add(1), ++ctx.state));
  void plain('slow', (_, { sleep }) => sleep(5000));
  const calls: Promise<unknown>[] = [];
  for (const _ of upTo(5)) {
    calls.push(atomic('x', (_, { of }) => of('y').plain(tell)));
    await domain.advance(200);
  }
  t.deepEqual(await balances('y'), [102]);
  t.deepEqual(await domain.until(Promise.all(calls)), [101, 102, 103, 104, 105]);
});

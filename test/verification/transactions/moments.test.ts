/** Moments that random faults meet too seldom for a short run. */
import test, { type ExecutionContext } from 'ava';
import { sweep } from '../../harness/tiers.js';
import { spawnBank, started, transfer } from '../../actors/objects/atomic/bank.js';

/** Only the node `a` holds the keys with x, and only `b` those with y. So a fault strikes either root or participant. */
function startedApart(t: ExecutionContext) {
  const props = (replica: boolean) => ({ durable: true, shards: 1, replicas: 1, replica });
  return started(t, props(true), {
    nodes: ['a', 'b', 'z'],
    spawn: (system, node) => spawnBank(system, node, props(node === 'a'), props(node === 'b')),
  });
}

for (const [what, amount] of [
  ['the lock of a reader', 0],
  ['an intent', 5],
] as const) {
  test.serial(`${what} outlasts its coordinator`, async (t) => {
    const { domain, of, atomic } = await startedApart(t);
    await domain.until(of('y').add(1));
    let finish!: () => void;
    const gate = new Promise<void>((resolve) => (finish = resolve));
    const call = atomic('x', async (_, { of }) => [await of('y').add(amount), await gate]);
    await domain.advance(200);
    domain.crash('b');
    await domain.join('b');
    await domain.advance(1000);
    const sums: number[] = [];
    const later = of('y')
      .add(1)
      .then((sum) => sums.push(sum));
    await domain.advance(1000);
    t.deepEqual(sums, []);
    finish();
    await domain.until(Promise.all([call, later]));
    t.deepEqual(sums, [102 + amount]);
  });
}

for (const [role, slow] of sweep([
  ['root', 'a'],
  ['participant', 'b'],
] as const)) {
  test.serial(`all lose power while the ${role} has a slow disk, and a transfer is whole or absent`, async (t) => {
    const { domain, atomic, balances, expectRest } = await startedApart(t);
    // a power loss may keep what is not synced, so each moment comes several times
    for (const millis of [30, 30, 30, 90, 90, 90]) {
      await domain.until(atomic('x', transfer('y', 1)));
      await expectRest();
      domain.disk(slow).syncDelay = [60, 60];
      atomic('x', transfer('y', 1)).catch(String);
      await domain.advance(millis);
      for (const node of ['a', 'b']) domain.losePower(node);
      domain.disk(slow).syncDelay = [1, 1];
      for (const node of ['a', 'b']) domain.start(node);
      await domain.advance(3000);
      await expectRest();
      const [x = 0, y = 0] = await balances('x', 'y');
      t.is(x + y, 200);
    }
  });
}

test.serial('an attempt that has given way keeps its age', async (t) => {
  const { domain, atomic } = await started(t, {}, { nodes: ['a', 'z'] });
  const ends: string[] = [];
  const calls: Promise<unknown>[] = [];
  // the first wounds the second while the third waits
  for (const [root, before, after] of [
    ['x1', 50, 50],
    ['x2', 0, 200],
    ['x3', 0, 200],
  ] as const) {
    const call = atomic(root, async (_, { of, sleep }) => [
      await sleep(before),
      await of('y').add(1),
      await sleep(after),
    ]);
    calls.push(call.then(() => ends.push(root)));
    await domain.advance(10);
  }
  await domain.until(Promise.all(calls));
  t.deepEqual(ends, ['x1', 'x2', 'x3']);
});

/** `lock`, `whileLeader` and `leader` in the test kit. */
import test from 'ava';
import { domain } from '../../../actors/index.js';
import { type Lead, leader, lock, whileLeader } from '../../../actors/toolkit/index.js';
import { collect, times, trio } from './trio.js';

test.serial('first come, first served; a wait that has ended leaves the queue', async (t) => {
  const { shop, a, b, c, now, fails } = await trio(t, (system) => lock(system, 'till'));
  const hold = await now(a.acquire());
  const runs = [];
  for (const each of [c, a, b]) {
    runs.push(each.run(({ fence }) => fence));
    await fails(b.acquire({ timeout: 20 }), 'WaitTimedOut', /lock 'till'/);
  }
  const controller = new AbortController();
  const unwanted = b.acquire({ signal: controller.signal });
  controller.abort(new RangeError('enough'));
  await fails(unwanted, 'RangeError');
  t.is(await now(b.tryAcquire()), undefined);
  t.like([...(b.explain().summary?.[0]?.rows ?? [])][0], { 0: "lock 'till'", 1: 'a', 4: 3, 5: 'c, a, b' });
  await now(Promise.all([hold.release(), hold.release()]));
  const fences = [hold.fence, ...(await now(Promise.all(runs)))];
  t.deepEqual(fences, [...new Set(fences)].sort());
  await fails(
    a.run(() => Promise.reject(new RangeError('no'))),
    'RangeError',
  );
  t.truthy(await now(c.tryAcquire()));
  await shop.expectConverged();
});

for (const replica of [true, false]) {
  for (const fault of ['crash', 'leave', 'partition', 'close'] as const) {
    test.serial(`a holder ${replica ? 'with' : 'without'} a replica loses the lock by a ${fault}`, async (t) => {
      const { shop, a, c, now } = await trio(t, (system, name) =>
        lock(system, 'till', { replica: replica || name !== 'c' }),
      );
      const hold = { ...(await now(c.acquire())) };
      const next = a.acquire();
      if (fault === 'partition') shop.partition(['c']);
      else await (fault === 'close' ? now(c.close()) : shop[fault]('c'));
      t.true((await now(next)).fence > hold.fence);
      await shop.until(() => hold.lost.aborted, 500);
      await now(hold.release());
    });
  }
}

test.serial('a holder that was cut off but stayed in the view keeps others out until it releases', async (t) => {
  const { shop, a, b, now, fails } = await trio(t, (system) => lock(system, 'till'), { nodes: 2 });
  const hold = await now(b.acquire());
  shop.pause('a');
  await fails(b.acquire(), 'GroupWedged');
  t.true(hold.lost.aborted);
  shop.resume('a');
  await shop.expectConverged();
  t.is(await now(a.tryAcquire()), undefined);
  await now(hold.release());
  t.truthy(await now(a.tryAcquire()));
});

test.serial('a holder without a replica outlives one replica but not all, and fences still grow', async (t) => {
  const { shop, a, b, c, now } = await trio(t, (system) => system, { nodes: 5 });
  await now(Promise.all([lock(a, 'till').ready(), lock(b, 'till').ready()]));
  const hold = await now(lock(c, 'till', { replica: false }).acquire());
  shop.crash('a');
  t.is(await now(lock(b, 'till').tryAcquire()), undefined);
  t.false(hold.lost.aborted);
  shop.crash('b');
  await shop.until(() => hold.lost.aborted);
  t.true((await now(lock(shop.node('d').system, 'till').acquire())).fence > hold.fence);
});

test.serial('read locks cost no message while nobody writes, and do not starve a writer', async (t) => {
  const { shop, a, b, c, now } = await trio(t, (system, name) => lock(system, 'catalog', { shared: name !== 'c' }));
  const [first] = await now(Promise.all([a.acquire(), b.run(() => undefined)]));
  const sent = () => domain(shop.node('b').system).statistics()['payloadBytesOut'];
  const before = sent();
  for (let n = 0; n < 20; n++) await b.run(() => shop.advance(50));
  t.is(sent(), before);
  t.is(await now(c.tryAcquire()), undefined);
  const order: string[] = [];
  const writer = c.run(() => order.push('writer'));
  await shop.advance(20);
  const reader = a.run(() => order.push('reader'));
  await shop.advance(20);
  order.push('released');
  await now(Promise.all([first.release(), writer, reader]));
  t.deepEqual(order, ['released', 'writer', 'reader']);
  t.truthy(await now(c.tryAcquire()), 'a read lock that is only kept does not count');
});

test.serial('a process that has stalled does not use the read lock that it kept', async (t) => {
  const { shop, a, c, now } = await trio(t, (system) => lock(system, 'catalog', { whileWedged: 'queue' }));
  await now(c.run(() => undefined, { shared: true }));
  shop.pause('c');
  await now(a.acquire());
  shop.resume('c');
  t.is(await now(c.tryAcquire({ shared: true })), undefined);
});

test.serial('a semaphore has as many holders as permits', async (t) => {
  const { a, b, c, now } = await trio(t, (system) => lock(system, 'pool', { permits: 5 }));
  const holds = await now(Promise.all([a, b, c].flatMap((each) => times(3, () => each.tryAcquire()))));
  t.is(new Set(holds.flatMap((hold) => hold?.fence ?? [])).size, 5);
});

test.serial('waiting for a lock that oneself holds is an error', async (t) => {
  const { a, now, fails } = await trio(t, (system) => system);
  const till = () => lock(a, 'till');
  await fails(
    till().run(() => lock(a, 'other').run(() => till().acquire())),
    'WouldDeadlock',
    /already holds lock 'till'/,
  );
  const shared = { shared: true };
  await fails(
    till().run(() => till().acquire(), shared),
    'WouldDeadlock',
  );
  t.is(await now(till().run(() => till().run(() => 1, shared), shared)), 1);
  t.is(await now(till().run(() => till().tryAcquire())), undefined);
  const pool = lock(a, 'pool', { permits: 2 });
  t.is(await now(pool.run(() => pool.run(() => 2))), 2);
  await fails(
    pool.run(() => pool.run(() => pool.acquire())),
    'WouldDeadlock',
  );
});

test.serial('one process leads; the next one follows a partition, a crash and a close', async (t) => {
  const leads: Lead[] = [];
  const { shop, a, c, now } = await trio(t, (system) => whileLeader(system, 'nightly', (lead) => leads.push(lead)));
  const seen = collect(leader(shop.node('a').system, 'nightly'));
  await shop.until(() => seen.length > 0);
  shop.partition(['a']);
  await shop.until(() => leads.length === 2 && !a.isLeader);
  shop.heal();
  await shop.expectConverged();
  shop.crash('b');
  await shop.until(() => c.isLeader);
  await now(c.close());
  await shop.expectConverged();
  t.deepEqual(
    seen.map((who) => (who?.isMe ? 'me' : who?.name)),
    ['me', undefined, 'b', 'c', 'me'],
  );
  t.deepEqual(
    seen.flatMap((who) => who?.term ?? []),
    leads.map(({ term }) => term).sort(),
  );
  t.deepEqual(
    leads.map(({ signal }) => signal.aborted),
    [true, true, true, false],
  );
});

test.serial('a leader whose function throws hands the lead on, and the log says why', async (t) => {
  const { shop, b } = await trio(t, (system, name) =>
    whileLeader(system, 'nightly', () => name === 'b' || Promise.reject(new Error('no disk'))),
  );
  await shop.until(() => b.isLeader);
  t.regex(shop.log.join('\n'), /leader 'nightly' gives up the lead.*no disk/);
});

test.serial('the log reports a process that waits long for a lock that it has acquired', async (t) => {
  const { shop, a, now, fails } = await trio(t, (system) => lock(system, 'till'), { nodes: 1 });
  await now(a.acquire());
  await fails(a.acquire({ timeout: 20_000 }), 'WaitTimedOut');
  t.is(shop.log.filter((line) => line.includes("lock 'till', which it holds itself")).length, 1);
});

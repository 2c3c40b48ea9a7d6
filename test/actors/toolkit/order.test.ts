/** The calls of one process on one tool take effect in the order in which they were made, also if nobody awaits them. */
import test from 'ava';
import { jobs, rateLimit, sharedMap } from '../../../actors/toolkit/index.js';
import { times, trio } from './trio.js';

for (const replica of [true, false]) {
  test.serial(`a queue keeps the order of changes and looks, with replica: ${replica}`, async (t) => {
    const { c, now } = await trio(t, (system, name) => jobs(system, 'polls', { replica: replica || name !== 'c' }));
    const hourly = { every: 3_600_000 };
    await now(c.repeat('feed', 'old', hourly));
    const changes = Promise.all([c.stopRepeating('feed'), c.schedules(), c.repeat('feed', 'new', hourly)]);
    t.deepEqual(await now(changes), [true, [], undefined]);
    t.like(await now(c.schedules()), [{ data: 'new' }]);
    const looks = Promise.all([c.add(1, { id: 'x' }), c.get('x'), c.isPaused(), c.remove('x'), c.pause()]);
    t.like((await now(looks)).slice(1, 3), [{ state: 'waiting' }, false]);
  });
}

test.serial('result waits for the job of the calls before it', async (t) => {
  const { shop, a, now } = await trio(t, (system) => {
    const queue = jobs(system, 'squares', (n: number) => n * n);
    void queue.add(7, { id: 'early' });
    return { queue, early: queue.result('early').catch(String) };
  });
  t.is(await now(a.early), 49);
  const { queue } = a;
  await now(queue.add(3, { id: 'again', delay: 1000 }));
  const calls = Promise.all([queue.cancel('again'), queue.retry('again'), queue.result('again')]);
  t.deepEqual(await now(calls), [true, true, 9]);
  await shop.expectConverged();
});

for (const options of [{}, { shards: 2 }]) {
  test.serial(`all objects of a map keep one order of reads and writes: ${JSON.stringify(options)}`, async (t) => {
    const { a, now } = await trio(t, (system) => {
      const open = () => sharedMap<number>(system, 'm', options);
      return [open(), open()] as const;
    });
    const [one, other] = a;
    await now(one.ready());
    const calls = [one.update('k', () => 1), one.latest('k'), other.set('k', 2), one.fetch('k'), other.delete('k')];
    t.like(await now(Promise.all(calls)), [1, { value: 1 }, undefined, { value: 2 }, true]);
    await now(one.set('t', 1, { ttl: 60_000 }));
    t.like(await now(Promise.all([one.latest('t'), one.set('t', 2)])), [{ value: 1 }]);
    const many = one.setMany(times(1001, (n) => [`${n}`, n] as const));
    t.like(await now(Promise.all([many, other.fetch('1000')])), [undefined, { value: 1000 }]);
    const reading = one.update('5', async () => ((await other.fetch('5'))?.value ?? 0) + 1);
    t.is(await now(reading), 6, 'the function of an update may await a read');
  });
}

test.serial('a limit that estimates counts behind a reset, a refund and a clear', async (t) => {
  const { a, now } = await trio(t, (system) => rateLimit(system, 'api', { limit: 1, exact: false }));
  await now(a.take('ann'));
  for (const free of [() => a.reset('ann'), () => a.refund('ann'), () => a.clear()]) {
    const calls = await now(Promise.all([free(), a.get('ann'), a.take('ann'), a.take('ann')]));
    t.like(calls.slice(1), [{ used: 0 }, { allowed: true }, { allowed: false }]);
  }
});

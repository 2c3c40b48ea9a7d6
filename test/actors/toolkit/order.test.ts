/** The calls of one process on one tool take effect in the order in which they were made, also if nobody awaits them. */
import test from 'ava';
import { jobs, rateLimit, type RemoteMap, sharedMap } from '../../../actors/toolkit/index.js';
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
  test.serial(`a map keeps the order of reads and writes: ${JSON.stringify(options)}`, async (t) => {
    const { a: map, now } = await trio(t, (system) => sharedMap<number>(system, 'm', options));
    await now(map.ready());
    const calls = [map.update('k', () => 1), map.latest('k'), map.set('k', 2), map.fetch('k'), map.delete('k')];
    t.like(await now(Promise.all(calls)), [1, { value: 1 }, undefined, { value: 2 }, true]);
    await now(map.set('t', 1, { ttl: 60_000 }));
    t.like(await now(Promise.all([map.latest('t'), map.set('t', 2)])), [{ value: 1 }]);
    const many = map.setMany(times(1001, (n) => [`${n}`, n] as const));
    t.like(await now(Promise.all([many, map.fetch('1000')])), [undefined, { value: 1000 }]);
    const reading = map.update('5', async () => ((await map.fetch('5'))?.value ?? 0) + 1);
    t.is(await now(reading), 6, 'the function of an update may await a read');
  });
}

for (const options of [{}, { shards: 2 }]) {
  test.serial(`the function of an update may await other objects of its map: ${JSON.stringify(options)}`, async (t) => {
    const { a: open, now } = await trio(t, (system) => () => sharedMap<number>(system, 'm', options));
    const map = open();
    const uses: ((other: typeof map) => Promise<unknown>)[] = [
      (other) => other.ready(),
      (other) => other.close(),
      (other) => other.set('k', 0),
      (other) => other.update('k', () => 0),
      (other) => other.setMany([['j', 0]]),
      (other) => other.clear(),
    ];
    for (const use of uses) {
      let used: Promise<unknown> | undefined;
      t.is(await now(map.update('k', () => (used ??= use(open())).then(() => 1))), 1);
    }
  });
}

/** A map whose updates have to fetch before they run their functions. */
async function remote(t: Parameters<typeof trio>[0]) {
  const { a, c, now } = await trio(t, (system, name) =>
    name === 'c' ? sharedMap<number>(system, 'm', { replica: false }) : sharedMap<number>(system, 'm'),
  );
  await now(a.set('k', 1));
  return { map: c as RemoteMap<number>, now };
}

test.serial('the function of an update may await a read that was called before it ran', async (t) => {
  const { map, now } = await remote(t);
  for (const read of [() => map.count(), () => map.get('k'), () => map.latest('k')]) {
    const updated = map.update('k', () => cached.then(() => 2));
    const cached: Promise<unknown> = read();
    t.is(await now(updated), 2);
  }
});

test.serial('the function of an update may await a write to another key that follows a count', async (t) => {
  const { map, now } = await remote(t);
  const updated = map.update('k', () => written.then(() => 2));
  const calls = Promise.all([updated, map.count()]);
  const written: Promise<void> = map.set('j', 1);
  t.deepEqual(await now(calls), [2, 1]);
});

test.serial('count keeps its place between an update and later writes', async (t) => {
  const { map, now } = await remote(t);
  const calls = [map.update('j', () => 1), map.count(), map.delete('j'), map.delete('k'), map.count()];
  t.deepEqual(await now(Promise.all(calls)), [1, 2, true, true, 0]);
});

test.serial('a limit that estimates counts behind a reset, a refund and a clear', async (t) => {
  const { a, now } = await trio(t, (system) => rateLimit(system, 'api', { limit: 1, exact: false }));
  await now(a.take('ann'));
  for (const free of [() => a.reset('ann'), () => a.refund('ann'), () => a.clear()]) {
    const calls = await now(Promise.all([free(), a.get('ann'), a.take('ann'), a.take('ann')]));
    t.like(calls.slice(1), [{ used: 0 }, { allowed: true }, { allowed: false }]);
  }
});

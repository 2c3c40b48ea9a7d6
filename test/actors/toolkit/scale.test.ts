/** Many names, and a large map. With `MAP_ENTRIES=1000000` in the environment the map has its full size. */
// @alone because it measures the heap
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import test from 'ava';
import * as fc from 'fast-check';
import { domain } from '../../../actors/index.js';
import { Heap, place } from '../../../lib/heap.js';
import { lock, rateLimit, sharedMap, topic } from '../../../actors/toolkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { collect, times, trio } from './trio.js';

const entries = Number(process.env['MAP_ENTRIES'] ?? 200_000);

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

secondTier.serial('ten thousand locks, topics and limits make three groups, and leave no memory behind', async (t) => {
  const { shop, a, b, now } = await trio(t, (system) => system, { nodes: 2 });
  const use = async (name: string, system: typeof a) => {
    const hold = await lock(system, name).acquire();
    const news = topic(system, name, { keep: 0 });
    const subscription = news.subscribe().subscribe();
    await Promise.all([news.publish(1), rateLimit(system, name, { limit: 1, window: 10 }).take('k'), hold.release()]);
    subscription.unsubscribe();
  };
  const heapAfter = async (count: number) => {
    await now(Promise.all(times(count, (n) => use(`${count}.${n}`, n % 2 ? a : b))));
    await shop.advance(1500);
    collectGarbage();
    return process.memoryUsage().heapUsed;
  };
  const before = await heapAfter(2000);
  const grown = (await heapAfter(10_000)) - before;
  t.true(grown < 2_000_000, `${grown} bytes more`);
  t.is(domain(a).groups.length, 3);
});

secondTier.serial('all topics together keep 64 MiB, and those that were silent longest give way', async (t) => {
  const { a, now } = await trio(t, (system) => system, { nodes: 1 });
  await now(topic(a, 'lively').publish('first'));
  for (let n = 0; n < 70; n++)
    await now(Promise.all([topic(a, `t${n}`).publish(new Uint8Array(1_000_000)), topic(a, 'lively').publish(n)]));
  const kept = (name: string) => collect(topic(a, name).subscribe({ last: 100 })).length;
  t.deepEqual(['t0', 't2', 't3', 't69', 'lively'].map(kept), [0, 0, 1, 1, 71]);
});

secondTier.serial(`a joiner gets a map of ${entries} entries while reads and writes go on`, async (t) => {
  const { shop, a, now } = await trio(t, (system) => sharedMap<number>(system, 'large'), { nodes: 1 });
  // with shorter keys the transfer takes only two or three round trips
  const key = (n: number) => `k${n}`.padEnd(80, '.');
  await now(a.setMany(times(entries, (n) => [key(n), n] as const)));
  const joiner = shop.start('b').actors;
  await shop.until(() => joiner.status.state === 'transferring');
  let writes = 0;
  for (; !joiner.status.isCurrent; writes++) {
    t.is(a.get(key(entries - 1)), entries - 1 + writes);
    await now(a.increment(key(entries - 1)));
  }
  await now(joiner.ready());
  t.true(writes > 2, `${writes} writes during the transfer`);
  t.is(joiner.size, entries);
  let sum = 0;
  for (const value of joiner.values()) sum += value;
  t.is(sum, (entries * (entries - 1)) / 2 + writes);
});

test('a heap gives its items in order, whichever were removed', async (t) => {
  const property = fc.property(fc.array(fc.tuple(fc.integer(), fc.boolean()), { size: 'medium' }), (pairs) => {
    const items = pairs.map(([n, stays]) => ({ n, stays, [place]: -1 }));
    const heap = new Heap<(typeof items)[number]>(place, (one, other) => one.n < other.n);
    for (const item of items) heap.add(item);
    for (const item of items) if (!item.stays) heap.remove(item);
    const sorted = items.filter(({ stays }) => stays).sort((one, other) => one.n - other.n);
    return (
      heap
        .firsts(Infinity)
        .map(({ n }) => n)
        .join() === sorted.map(({ n }) => n).join()
    );
  });
  await t.notThrowsAsync(fc.assert(property));
});

secondTier.serial(
  'a process without a replica gets more than a backlog holds, and an error beyond the limit',
  async (t) => {
    const { b, now, fails } = await trio(t, (system, name) => sharedMap(system, 'files', { replica: name === 'a' }), {
      nodes: 2,
    });
    await now(b.set('file', new Uint8Array(1_500_000)));
    const read = (count: number) => Promise.all(times(count, async () => b.has('file')));
    t.true((await now(read(50))).every(Boolean));
    await fails(read(200), 'MulticastFailed', /too much has waited/);
    await now(b.ready());
    t.deepEqual(await now(read(1)), [true]);
  },
);

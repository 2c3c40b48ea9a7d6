/** What one awaited write after the other costs in packets, and when the other members deliver it (S7). */
import test, { type ExecutionContext } from 'ava';
import { domain as domainOf, multicast, read, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { lock, sharedMap, type SharedMap, topic } from '../../../actors/toolkit/index.js';
import { secondTier } from '../../harness/tiers.js';

/** How long every packet takes, in milliseconds. */
const hop = 0.1;

async function threeMembers(t: ExecutionContext) {
  const domain = await testDomain({
    nodes: 3,
    network: { delay: [hop, hop] },
    spawn: (system) => spawnReplicated(system, (count: number) => count + 1, 'count', { initialState: 0 }),
  });
  t.teardown(() => domain.stop());
  await domain.expectConverged();
  const packets = (kind: 'packetsIn' | 'packetsOut') =>
    domain.nodes.reduce((sum, { system }) => sum + (domainOf(system).statistics()?.[kind] ?? NaN), 0);
  const write = (name: string) => multicast(domain.node(name).actors, null, { uniform: true }).delivered;
  const counts = () => Promise.all(domain.nodes.map(({ actors }) => read(actors, (count) => count)));
  return { domain, packets, write, counts };
}

for (const [writer, most, hops] of [
  ['a', 6.5, 2],
  ['c', 8, 3],
] as const) {
  test(`in a chain of writes by ${writer}, the nodes receive at most ${most} packets for each, echoes included`, async (t) => {
    const { domain, packets, write, counts } = await threeMembers(t);
    const [before, from] = [packets('packetsIn'), domain.now];
    const chain = async () => {
      for (let written = 0; written < 200; written++) await write(writer);
    };
    await domain.until(chain());
    t.true(packets('packetsIn') - before <= 200 * most, `${packets('packetsIn') - before} packets`);
    t.true(domain.now - from < 201 * hops * hop, `the writer waits for no timer: ${domain.now - from} ms`);
    await domain.advance(3);
    t.deepEqual(await counts(), [200, 200, 200]);
  });
}

for (const [writer, expected] of [
  ['a', 3],
  ['c', 4],
] as const) {
  test(`all members deliver a single write of ${writer} at once, by ${expected} packets`, async (t) => {
    const { domain, packets, write, counts } = await threeMembers(t);
    await domain.until(write(writer));
    await domain.advance(10);
    const before = packets('packetsOut');
    await domain.until(write(writer));
    await domain.advance(0.9);
    t.deepEqual([await counts(), packets('packetsOut') - before], [[2, 2, 2], expected]);
  });
}

test('the others are at most 2 ms behind a chain that goes on', async (t) => {
  const { domain, write, counts } = await threeMembers(t);
  const lags: number[] = [];
  const chain = async () => {
    for (let written = 1; written <= 200; written++) {
      await write('a');
      lags.push(written - Math.min(...(await counts())));
    }
  };
  await domain.until(chain());
  t.true(Math.max(...lags) <= 2 + 2 / (2 * hop), `${Math.max(...lags)} writes`);
});

for (const isBeside of [false, true])
  secondTier(
    `the next holder of a lock finds the last write of a chain ${isBeside ? 'beside another' : 'in its replica'}`,
    async (t) => {
      const domain = await testDomain({
        nodes: 3,
        network: { delay: [hop / 2, hop] },
        spawn: (system) => ({
          guard: lock(system, 'sum'),
          map: sharedMap<number>(system, 'sums'),
          log: sharedMap<number>(system, 'log'),
        }),
      });
      t.teardown(() => domain.stop());
      const tools = domain.nodes.map(({ actors }) => actors);
      await domain.until(
        Promise.all(tools.flatMap(({ guard, map, log }) => [guard.ready(), map.ready(), log.ready()])),
      );
      const add = async (map: SharedMap<number>, log: SharedMap<number>) => {
        const sum = map.get('sum') ?? 0;
        await map.set('before', sum);
        await Promise.all([map.set('sum', sum + 1), isBeside && log.set('last', sum)]);
      };
      const turns = tools.map(async ({ guard, map, log }) => {
        for (let turn = 0; turn < 20; turn++) await guard.run(() => add(map, log));
      });
      await domain.until(Promise.all(turns));
      t.is((await domain.until(domain.node('a').actors.map.fetch('sum')))?.value, 60);
    },
  );

test('who hears of the last write of a chain by a topic finds it in the replica', async (t) => {
  const domain = await testDomain({
    nodes: 3,
    network: { delay: [hop, hop] },
    spawn: (system) => ({ news: topic<number>(system, 'news'), map: sharedMap<number>(system, 'prices') }),
  });
  t.teardown(() => domain.stop());
  await domain.until(Promise.all(domain.nodes.flatMap(({ actors }) => [actors.news.ready(), actors.map.ready()])));
  const seen: unknown[] = [];
  for (const { actors } of domain.nodes) actors.news.subscribe().subscribe(() => seen.push(actors.map.get('tea')));
  await domain.advance(10);
  const { news, map } = domain.node('b').actors;
  const change = async () => {
    for (const price of [1, 2, 3]) await map.set('tea', price);
    await news.publish(3);
  };
  await domain.until(change());
  await domain.advance(10);
  t.deepEqual(seen, [3, 3, 3]);
});

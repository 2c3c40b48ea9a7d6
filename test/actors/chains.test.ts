/** What one awaited write after the other costs in packets, and when the other members deliver it (S7). */
import test, { type ExecutionContext } from 'ava';
import { domain as domainOf, multicast, read, spawnReplicated } from '../../actors/index.js';
import { testDomain } from '../../actors/testkit/index.js';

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

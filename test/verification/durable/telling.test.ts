/** What the log says when a node cannot go on with its disk as it did. */
import test from 'ava';
import { multicast, read, spawnReplicated, type GroupsOptions } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';

const names = ['tea', 'rice', 'salt'];

/** Nodes with three durable sums. */
function shopOf(nodes: number, groups: Partial<GroupsOptions>, machine = (name: string): string => name) {
  const add = (sum: number, n: number): number => sum + n;
  return testDomain({
    nodes,
    groups,
    machine,
    spawn: (system) => names.map((name) => spawnReplicated(system, add, name, { initialState: 0, durable: true })),
  });
}

test('a restart with other options names them, while it waits and when it goes on', async (t) => {
  const options = { directory: 'data', quorum: 'verified-deaths', detector: { timeout: 1000 } } as const;
  const shop = await shopOf(2, options);
  t.teardown(() => shop.losePower());
  await shop.until(multicast(shop.node('a').actors[0]!, 1).durable);
  shop.losePower();
  Object.assign(options.detector, { timeout: 2000 });
  shop.start('a');
  await shop.advance(10_000);
  t.regex(shop.log.join('\n'), /the restart waits .* differ from the domain's: detector.timeout was 1000 and is 2000/);
  shop.start('b');
  t.is(await shop.until(read(shop.node('a').actors[0]!, (sum) => sum)), 1);
  t.regex(shop.log.join('\n'), /from its folders: detector.timeout was 1000 and is 2000/);
});

test('a node with the old options and no votes does not hold up a restart from a shared directory', async (t) => {
  const options = { directory: 'data', quorum: 'verified-deaths', detector: { timeout: 1000 } } as const;
  const shop = await shopOf(2, options, () => 'one');
  t.teardown(() => shop.losePower());
  await shop.until(multicast(shop.node('a').actors[0]!, 1).durable);
  shop.losePower();
  Object.assign(options.detector, { timeout: 3000 });
  shop.start('a');
  await shop.advance(500);
  Object.assign(options.detector, { timeout: 1000 });
  shop.start('b');
  t.is(await shop.until(read(shop.node('a').actors[0]!, (sum) => sum)), 1);
  t.is(await shop.until(read(shop.node('b').actors[0]!, (sum) => sum)), 1);
});

test('a broken disk stops a node with an error about one of its groups, not about each', async (t) => {
  const shop = await shopOf(1, { directory: 'data' });
  t.teardown(() => shop.losePower());
  const { actors } = shop.node('a');
  for (const ref of actors) await shop.until(multicast(ref, 1).durable);
  shop.disk('a').failsToSync = true;
  await shop.until(Promise.allSettled(actors.map((ref) => multicast(ref, 1).durable)));
  t.is(shop.log.filter((line) => /error .*stops, because it cannot keep '/.test(line)).length, 1);
});

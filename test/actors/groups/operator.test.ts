/** An operator's order from outside ends each wait for voters and for the holders of a state. */
import test, { type ExecutionContext } from 'ava';
import { type GroupRef, multicast, read, spawnReplicated } from '../../../actors/index.js';
import { type TestDomain, testDomain } from '../../../actors/testkit/index.js';
import { lossesIn } from '../../../actors/operations/cli/force-text.js';
import { nameOf } from '../../../lib/ids.js';
import { forceFromOutside } from '../../harness/operator.js';

type Shop = TestDomain<void>;

async function threeVoters(t: ExecutionContext, nodes: readonly string[]): Promise<Shop> {
  const shop = await testDomain<void>({ nodes: [], groups: { voters: 3 }, spawn: () => undefined });
  t.teardown(() => shop.nodes.forEach((node) => shop.crash(node)));
  for (const name of nodes) shop.start(name);
  await shop.advance(5000);
  return shop;
}

function sumAt(shop: Shop, name: string): GroupRef<number, number> {
  return spawnReplicated(shop.node(name).system, (sum: number, n: number) => sum + n, 'sum', { initialState: 0 });
}

async function add(shop: Shop, ref: GroupRef<number, number>, n: number): Promise<number> {
  await shop.until(multicast(ref, n).stable);
  return shop.until(read(ref, (sum) => sum));
}

test.serial('an order from outside lets one voter of three begin', async (t) => {
  const shop = await threeVoters(t, ['a']);
  const sum = sumAt(shop, 'a');
  t.like(await forceFromOutside(shop), { place: 'incomplete', nodes: ['a'] });
  t.is(await add(shop, sum, 1), 1);
});

test.serial('an order from outside lets the last voter of three go on with its state', async (t) => {
  const shop = await threeVoters(t, ['a', 'b', 'c']);
  const sum = sumAt(shop, 'c');
  await add(shop, sum, 1);
  shop.crash('a');
  shop.crash('b');
  await shop.advance(5000);
  t.like(await forceFromOutside(shop), { place: 'wedged', nodes: ['c'] });
  t.is(await add(shop, sum, 2), 3);
});

test.serial('an order from outside gives up the holder of a state, but not while it answers', async (t) => {
  const shop = await threeVoters(t, ['a', 'b', 'c']);
  await add(shop, sumAt(shop, 'c'), 1);
  shop.partition(['a', 'b'], ['c']);
  await shop.advance(5000);
  const sum = sumAt(shop, 'a');
  await shop.advance(5000);
  await t.throwsAsync(forceFromOutside(shop), { message: /c#\d+ still runs/ });
  shop.crash('c');
  const plan = await forceFromOutside(shop);
  t.like(plan, { place: 'holders', lost: ['sum'] });
  t.deepEqual(plan.missing.map(nameOf), ['c']);
  t.regex(lossesIn(plan).join(), /only c#\d+ hold.*'sum' may begin empty/);
  t.is(await add(shop, sum, 2), 2);
});

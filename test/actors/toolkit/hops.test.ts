/** How many hops a call takes without a replica, in virtual time. Any timer would take as long as many hops. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { jobs, lock, rateLimit, sharedMap, topic } from '../../../actors/toolkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { trio } from './trio.js';

/** How long every packet takes, in milliseconds. */
const hop = 0.01;

type Call = () => Promise<unknown>;

function callsOf(system: Ref<unknown>, replica: boolean): Record<string, Call> {
  const map = sharedMap<number>(system, 'sums', { replica });
  const queue = jobs<number>(system, 'mails', { replica });
  return {
    map: () => map.increment('n'),
    jobs: () => queue.add(1),
    limit: () => rateLimit(system, 'api', { replica, limit: 5 }).take('ann'),
    lock: () => lock(system, 'till', { replica }).tryAcquire(),
    topic: () => topic(system, 'news', { replica }).publish(1),
  };
}

/** The nodes a, b and c have replicas, and d has none. */
async function opened(t: ExecutionContext) {
  const { shop, now } = await trio(t, (system) => system, { nodes: 4, network: { delay: [hop, hop] } });
  /** The most hops that a call takes, if these are made one after the other, again and again. */
  async function hopsOf(calls: readonly Call[], rounds = 20): Promise<number> {
    let most = 0;
    const run = async () => {
      for (const call of Array.from({ length: rounds }, () => calls).flat()) {
        const since = shop.now;
        await call();
        most = Math.max(most, Math.round((shop.now - since) / hop));
      }
    };
    await shop.advance(50);
    await now(run());
    return most;
  }
  return { shop, now, hopsOf };
}

for (const [caller, where] of [
  ['d', 'without a replica'],
  ['b', 'with replica: false beside a replica'],
] as const) {
  secondTier.serial(`a call ${where} takes at most two hops more than at a replica`, async (t) => {
    const { shop, hopsOf } = await opened(t);
    let held: Record<string, Call> = {};
    for (const name of ['a', 'b', 'c']) {
      held = callsOf(shop.node(name).system, true);
      await hopsOf(Object.values(held), 1);
    }
    const remote = callsOf(shop.node(caller).system, false);
    await hopsOf(Object.values(remote), 1);
    for (const [tool, call] of Object.entries(remote)) {
      const [near, far] = [await hopsOf([held[tool] as Call]), await hopsOf([call])];
      t.true(near <= 3 && far <= near + 2, `${tool}: ${far} hops against ${near}`);
    }
    t.is(await hopsOf(Object.values(remote)), 4);
  });
}

test.serial('calls without a replica wait for no timer if their tools have different oldest replicas', async (t) => {
  const { shop, now, hopsOf } = await opened(t);
  const orders = ['abc', 'bca'];
  for (const order of orders) for (const name of order) await now(sharedMap(shop.node(name).system, order).ready());
  const maps = orders.map((name) => sharedMap<number>(shop.node('d').system, name, { replica: false }));
  const calls = maps.map((map) => () => map.increment('n'));
  await hopsOf(calls, 1);
  t.is(await hopsOf(calls), 4);
});

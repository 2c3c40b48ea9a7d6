/** The workload in the test kit, under faults that a seed chooses. */
import { type TestDomain, testDomain } from '../../../actors/testkit/index.js';
import { between, chance, createRandom, pick, type Random, shuffled } from '../../../transport/simulation/random.js';
import type { Fact } from './facts.js';
import { Workload } from './workload.js';

const names = ['a', 'b', 'c', 'd', 'client'];

/** Begins a fault at a node. The result ends the fault. */
type Fault = (shop: TestDomain<Workload>, name: string) => Promise<() => unknown>;

const faults: Record<string, Fault> = {
  async kill(shop, name) {
    shop.crash(name);
    return () => shop.start(name);
  },
  async leave(shop, name) {
    await shop.leave(name);
    return () => shop.start(name);
  },
  async stall(shop, name) {
    shop.pause(name);
    return () => shop.resume(name);
  },
  async partition(shop, name) {
    shop.partition([name]);
    return () => shop.heal();
  },
};

/** Strikes one or two nodes for a while. */
async function strike(shop: TestDomain<Workload>, fault: Fault, random: Random): Promise<void> {
  const [one, other] = shuffled(random, names) as [string, string];
  const ends = [await fault(shop, one)];
  await shop.advance(between(random, 0, 30));
  if (chance(random, 0.4)) ends.push(await pick(random, Object.values(faults))(shop, other));
  await shop.advance(pick(random, [50, 1000, 1500, 2500]));
  for (const end of ends) end();
}

/**
 * Plays one seed, and returns the facts. Even seeds keep their state on disk, and end with a power cut. Throws if a tool
 * makes no progress, or if the replicas differ.
 */
export async function simulate(seed: number, pace = 200): Promise<Fact[]> {
  const random = createRandom(seed);
  const durable = seed % 2 === 0;
  const facts: Fact[] = [];
  let [processes, ticks] = [0, 0];
  const shared = { durable, pace, clock: () => ++ticks, write: (fact: Fact) => facts.push(fact) };
  const shop = await testDomain({
    seed,
    nodes: [],
    groups: durable ? { directory: 'data' } : {},
    network: { loss: pick(random, [0, 0.02]), duplication: 0.01, delay: [0.1, pick(random, [1, 15])] },
    spawn: (system, name) =>
      new Workload(system, { ...shared, seed: seed * 1000 + ++processes, replica: name !== 'client' }),
  });
  const all = (step: 'progress' | 'rest' | 'conclude') =>
    shop.until(Promise.all(shop.nodes.map(({ actors }) => actors[step]())), 30_000);
  try {
    for (const name of names) await shop.join(name);
    await all('progress');
    for (const fault of shuffled(random, Object.values(faults))) {
      await strike(shop, fault, random);
      await all('progress');
    }
    shop.partition(...names.map((name) => [name]));
    await shop.advance(2500);
    shop.heal();
    if (durable) {
      await all('progress');
      shop.losePower();
      for (const name of shuffled(random, names)) shop.start(name);
    }
    for (const step of ['progress', 'rest', 'conclude'] as const) await all(step);
    await shop.expectConverged();
    return [...facts];
  } finally {
    shop.stop();
  }
}

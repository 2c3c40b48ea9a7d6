/** The workload in the test kit, under faults that a seed chooses. */
import { type NetworkConditions, type TestDomain, testDomain } from '../../../../actors/testkit/index.js';
import { schedule } from '../../../../transport/simulation/event-queue.js';
import {
  between,
  chance,
  createRandom,
  integer,
  pick,
  type SimulationRandom,
  shuffled,
} from '../../../../transport/simulation/random.js';
import type { Fact } from './facts.js';
import { Workload } from './workload.js';

const names = ['a', 'b', 'c', 'd', 'client'];

/** Begins a fault at a node. The result ends the fault. */
type Fault = (shop: TestDomain<Workload>, name: string) => Promise<() => unknown>;

const faults: Record<'kill' | 'leave' | 'stall' | 'partition', Fault> = {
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

/** What a course and its processes tell each other. */
interface Deployment {
  /** The limit that processes give from now on. */
  cap: number;
  /** The nodes that a job has crashed, and that have not started again. */
  readonly crashed: string[];
}

/** What the users of a deployment meet, beside faults. */
const events: Record<
  string,
  (shop: TestDomain<Workload>, random: SimulationRandom, deployment: Deployment) => Promise<void>
> = {
  compute: (shop, random) => shop.until(shop.node(pick(random, names)).actors.compute()),
  async poison(shop, random, { crashed }) {
    const anyone = () => pick(random, shop.nodes).actors;
    void anyone().poison();
    for (let left = integer(random, 2, 3); left > 0; left--) {
      await shop.until(() => crashed.length > 0);
      if (left === 1) await shop.until(anyone().cure());
      else await shop.advance(between(random, 0, 900));
      shop.start(crashed.pop() as string);
    }
  },
  async deploy(shop, random, deployment) {
    deployment.cap = pick(
      random,
      [0, 3, 7].filter((cap) => cap !== deployment.cap),
    );
    for (const name of shuffled(random, names)) {
      await shop.leave(name);
      await shop.until(shop.start(name).actors.progress());
    }
    await shop.until(shop.node(pick(random, names)).actors.fill());
  },
};

/** What happens in a run. */
interface Course {
  readonly nodes: readonly string[];
  readonly network: Partial<NetworkConditions>;
  readonly durable: boolean;
  /** Yields whenever every tool has to work again. */
  play(shop: TestDomain<Workload>, deployment: Deployment): AsyncIterable<void>;
}

/** Strikes one or two nodes for a while. */
async function strike(shop: TestDomain<Workload>, fault: Fault, random: SimulationRandom): Promise<void> {
  const [one, other] = shuffled(random, names) as [string, string];
  const ends = [await fault(shop, one)];
  await shop.advance(between(random, 0, 30));
  if (chance(random, 0.4)) ends.push(await pick(random, Object.values(faults))(shop, other));
  await shop.advance(pick(random, [50, 1000, 1500, 2500]));
  for (const end of ends) end();
}

/** Each kind of fault and of event, and a time without a majority. Even seeds keep their state on disk, and end with a power cut. */
function randomCourse(seed: number): Course {
  const random = createRandom(seed);
  return {
    nodes: names,
    network: { loss: pick(random, [0, 0.02]), duplication: 0.01, delay: [0.1, pick(random, [1, 15])] },
    durable: seed % 2 === 0,
    async *play(shop, deployment) {
      const steps = [
        ...Object.values(faults).map((fault) => () => strike(shop, fault, random)),
        ...Object.values(events).map((event) => () => event(shop, random, deployment)),
      ];
      for (const step of shuffled(random, steps)) yield step();
      shop.partition(...names.map((name) => [name]));
      await shop.advance(2500);
      yield shop.heal();
      if (!this.durable) return;
      shop.losePower();
      yield shuffled(random, names).forEach((name) => shop.start(name));
    },
  };
}

/** The oldest replica is cut off, the next one is killed, and the third stalls. */
export const shortCourse: Course = {
  nodes: ['a', 'b', 'c', 'client'],
  network: { delay: [0.1, 10] },
  durable: false,
  async *play(shop) {
    for (const [fault, name] of [
      [faults.partition, 'a'],
      [faults.kill, 'b'],
      [faults.stall, 'c'],
    ] as const) {
      const end = await fault(shop, name);
      await shop.until(shop.node('client').actors.progress());
      yield void end();
    }
  },
};

/** Plays a course, and returns the facts. Throws if a tool makes no progress, or if the replicas differ. */
export async function simulate(seed: number, course = randomCourse(seed)): Promise<Fact[]> {
  const { nodes, network, durable } = course;
  const facts: Fact[] = [];
  let [processes, ticks] = [0, 0];
  const shared = { durable, pace: 200, clock: () => ++ticks, write: (fact: Fact) => facts.push(fact) };
  const deployment: Deployment = { cap: 5, crashed: [] };
  const partOf = (name: string) => ({
    // also the id of the process, so it has to stay an exact integer
    seed: (seed % 1e9) * 1000 + ++processes,
    replica: name !== 'client',
    cap: deployment.cap,
    block(millis: number) {
      const node = shop.node(name);
      shop.pause(node);
      schedule(shop.simulation.agenda, shop.now + millis, () => shop.resume(node));
    },
    crash() {
      shop.crash(name);
      deployment.crashed.push(name);
    },
  });
  const shop: TestDomain<Workload> = await testDomain({
    seed,
    network,
    nodes: [],
    groups: durable ? { directory: 'data' } : {},
    spawn: (system, name) => new Workload(system, { ...shared, ...partOf(name) }),
  });
  shop.simulation.preemption = 1 / 16;
  const all = (step: 'progress' | 'rest' | 'conclude') =>
    shop.until(Promise.all(shop.nodes.map(({ actors }) => actors[step]())), 30_000);
  try {
    for (const name of nodes) await shop.join(name);
    await all('progress');
    for await (const _ of course.play(shop, deployment)) await all('progress');
    await all('rest');
    await all('conclude');
    await shop.expectConverged();
    return [...facts];
  } finally {
    shop.stop();
  }
}

/** The measurements of objects alone. Each starts a domain of its own, and gives one value for each side and round. */
import { MeasurementFailed } from '../crew.js';
import { Cluster, type Node } from '../shards/cluster.js';
import { turnMillis } from '../shards/counters/measure.js';
import { copies } from '../shards/counters/rows.js';
import { millisOf } from '../shards/measure.js';
import { outstanding } from '../shards/work.js';
import { mean } from '../statistics.js';
import type { ObjectsNode } from './node.js';
import { type Load, sale, sized, stateBytes, type Target } from './work.js';

/** What is measured, and for how long. */
export interface ObjectsPlan {
  readonly shards: number;
  /** The objects whose memory is measured. */
  readonly objects: number;
  readonly rounds: number;
  /** For one side in one round. */
  readonly millis: number;
  /** For each domain. */
  readonly warmUpMillis: number;
  /** The folder with Restate. */
  readonly modules: string;
  /** The folder of another version of this package. */
  readonly against?: string | undefined;
}

/** How long the sides are measured. */
export type Timing = Pick<ObjectsPlan, 'rounds' | 'millis' | 'warmUpMillis'>;

type Host = Node<ObjectsNode>;

/** Measures for so long, and resolves with its figure. */
type Side = (millis: number) => Promise<number>;

function inDomain<T>({ shards }: ObjectsPlan, measure: (cluster: Cluster<ObjectsNode>) => Promise<T>): Promise<T> {
  return Cluster.with(shards, copies, measure, new URL('node.js', import.meta.url));
}

/** The coordinator of the hot key, and two other hosts. */
async function rolesIn({
  caller,
  hosts,
}: Cluster<ObjectsNode>): Promise<Record<'coordinator' | 'cohort' | 'third', Host>> {
  const pid = await caller.call('coordinator', null);
  const coordinator = hosts.find(({ child }) => child.pid === pid);
  const [cohort, third] = hosts.filter((host) => host !== coordinator);
  if (!coordinator || !cohort || !third)
    throw new MeasurementFailed(`a method has run in process ${pid}, which is no host`);
  return { coordinator, cohort, third };
}

/** Runs `turn` at least once. */
async function warmUp({ warmUpMillis }: Timing, turn: () => Promise<unknown>): Promise<void> {
  const end = performance.now() + warmUpMillis;
  do await turn();
  while (performance.now() < end);
}

/** The sides take short turns, forwards and backwards. The value of a round is the mean of its turns. */
export async function inTurns(plan: Timing, sides: readonly Side[]): Promise<number[][]> {
  const turns = Math.ceil(plan.millis / turnMillis);
  const millis = plan.millis / turns;
  await warmUp(plan, async () => {
    for (const side of sides) await side(millis);
  });
  const all = sides.map((side) => ({ side, values: [] as number[] }));
  for (let turn = 0; turn < plan.rounds * turns; turn++)
    for (const { side, values } of turn % 2 === 0 ? all : all.toReversed()) values.push(await side(millis));
  return all.map(({ values }) =>
    Array.from({ length: plan.rounds }, (_, i) => mean(values.slice(i * turns, (i + 1) * turns))),
  );
}

/** Calls a second. */
function rateOf(host: Host, load: Load): Side {
  return async (millis) => {
    const from = performance.now();
    const { count } = await host.call('run', { ...load, millis });
    return (1000 * count) / (performance.now() - from);
  };
}

/** The median time of one call at a time, in microseconds. */
function timeOf(host: Host, target: Target): Side {
  return async (millis) => (await host.call('run', { target, lanes: 1, millis })).micros;
}

/** The rate of one key with many calls under way, and with one. */
export function measureHot(plan: ObjectsPlan): Promise<number[][]> {
  return inDomain(plan, async (cluster) => {
    const { cohort } = await rolesIn(cluster);
    await cohort.call('open', 'hot');
    return inTurns(
      plan,
      [outstanding, 1].map((lanes) => rateOf(cohort, { target: 'hot', lanes })),
    );
  });
}

/** The time of a call while another key of its shard is hot or hangs, and its usual time. */
export function measureBeside(plan: ObjectsPlan, trouble: 'hot' | 'hung'): Promise<number[][]> {
  return inDomain(plan, async (cluster) => {
    const { coordinator, cohort, third } = await rolesIn(cluster);
    await cohort.call('open', 'neighbours');
    await third.call('open', 'hot');
    const usual = timeOf(cohort, 'neighbours');
    const flood = rateOf(third, { target: 'hot', lanes: outstanding });
    const whileHung: Side = async (millis) => {
      await coordinator.call('hung', null);
      return usual(millis).finally(() => coordinator.call('release', null));
    };
    const beside: Side = async (millis) => {
      const [, micros] = await (trouble === 'hot'
        ? Promise.all([flood(millis), usual(millis)])
        : Promise.all([cohort.call('hang', null), whileHung(millis)]));
      return micros;
    };
    return inTurns(plan, [beside, usual]);
  });
}

/** The milliseconds until the slow methods of many keys are done. */
export function measureSlow(plan: ObjectsPlan): Promise<number[][]> {
  return inDomain(plan, async (cluster) => {
    const { cohort } = await rolesIn(cluster);
    return inTurns(plan, [() => millisOf(() => cohort.call('addSlowly', null))]);
  });
}

/** The orders a second that one object serves at its capacity, and then at each multiple of that. */
export function measureOverload(plan: ObjectsPlan): Promise<number[][]> {
  return inDomain(plan, async ({ caller, hosts }) => {
    await Promise.all([...hosts, caller].map((node) => node.call('openSale', null)));
    const millis = Math.max(plan.millis, sale.timeout);
    await warmUp(plan, () => caller.call('offer', { millis: 1000 }));
    const sides: number[][] = [[], ...sale.loads.map(() => [])];
    for (let round = 0; round < plan.rounds; round++) {
      const capacity = await caller.call('offer', { millis });
      sides[0]?.push(capacity);
      for (const [i, load] of sale.loads.entries())
        sides[i + 1]?.push(await caller.call('offer', { perSecond: load * capacity, millis }));
    }
    return sides;
  });
}

/** For each size of a state: the time of one call, and then the rate. */
export function measureSizes(plan: ObjectsPlan, sizes: readonly number[]): Promise<number[][]> {
  return inDomain(plan, async (cluster) => {
    const { cohort } = await rolesIn(cluster);
    for (const target of sizes) await cohort.call('open', target);
    const sides = sizes.flatMap((target) => [timeOf(cohort, target), rateOf(cohort, { target, lanes: sized.lanes })]);
    return inTurns({ ...plan, millis: plan.millis / 2 }, sides);
  });
}

/** The time of one call and then the rate, first with a schema and then without. */
export function measureSchema(plan: ObjectsPlan): Promise<number[][]> {
  return inDomain(plan, async (cluster) => {
    const nodes = [...cluster.hosts, cluster.caller];
    const hasZod = (await Promise.all(nodes.map((node) => node.call('openChecked', null)))).every(Boolean);
    if (!hasZod) throw new MeasurementFailed('it needs Zod: npm install zod');
    // the two types may have different coordinators, so no host calls
    const { caller } = cluster;
    const targets = ['checked', stateBytes] as const;
    for (const target of targets) await caller.call('open', target);
    return inTurns(
      plan,
      targets.flatMap((target) => [timeOf(caller, target), rateOf(caller, { target, lanes: sized.keys })]),
    );
  });
}

/** The bytes of an idle object at a host, beyond its key and its encoded state. Measured once. */
export function measureMemory(plan: ObjectsPlan): Promise<number[][]> {
  return inDomain(plan, async (cluster) => {
    const overheadOf = async (count: number): Promise<number> => {
      await cluster.fill(count);
      return mean(await cluster.memories()) - (await cluster.caller.call('payloadBytes', count));
    };
    // compiled code is no memory of the objects
    const few = Math.ceil(plan.objects / 50);
    const before = await overheadOf(few);
    return [[((await overheadOf(plan.objects)) - before) / (plan.objects - few)]];
  });
}

/** The longest wait of a call, from `kill -9` of a coordinator until the others have all replicas, in milliseconds. */
export function measureKill(plan: ObjectsPlan): Promise<number[][]> {
  async function kill(cluster: Cluster<ObjectsNode>): Promise<number> {
    const { caller, hosts } = cluster;
    const sweep = (): Promise<void> => caller.call('sweep', null);
    await cluster.add().call('ready', null);
    await cluster.settled();
    await warmUp({ ...plan, warmUpMillis: plan.warmUpMillis / plan.rounds }, sweep);
    await caller.call('beginProbe', null);
    const { coordinator } = await rolesIn(cluster);
    hosts.splice(hosts.indexOf(coordinator), 1);
    const first = await millisOf(() => Promise.all([coordinator.kill(), sweep()]));
    await cluster.settled();
    return Math.max(first, await caller.call('endProbe', null));
  }
  return inDomain(plan, async (cluster) => {
    const waits: number[] = [];
    while (waits.length < plan.rounds) waits.push(await kill(cluster));
    return [waits];
  });
}

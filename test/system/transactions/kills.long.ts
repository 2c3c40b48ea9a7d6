/** The workload and the checker of `npm run verify -- transactions`, on real processes that get `SIGKILL`. */
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { monotonic } from '../../harness/waiting.js';
import { faultsIn, figuresOf } from '../../verification/transactions/checker/check.js';
import { alarming } from '../../verification/transactions/rest.js';
import type { Told } from '../../verification/transactions/told.js';
import { Cluster, row } from '../chaos/sharding/cluster.js';

/** Stops a coordinator just after it has worked in this role. Then kills it or all processes, and starts them again. */
async function kill(cluster: Cluster, role: 'root' | 'participant', victims: 'it' | 'all'): Promise<void> {
  const from = monotonic();
  const find = () =>
    [...cluster.running].find(([, { process }]) =>
      process.events.some(({ event, at }) => event === 'run' && at > from),
    );
  await cluster.until(
    () => find() !== undefined,
    () => 'a method',
  );
  const [machine, { process }] = find()!;
  process.child.stdin?.write(`stall as a ${role}\n`);
  await process.event(({ event }) => event === 'stalled', 'stall', process.events.length, 180_000);
  const machines = victims === 'all' ? cluster.holders : [machine];
  await cluster.end('SIGKILL', ...machines);
  cluster.start(...machines);
  await cluster.settle();
}

async function faultsBy(cluster: Cluster, command: string): Promise<string[]> {
  return (await cluster.askAll(command)).flatMap(({ faults = [] }) => faults);
}

async function drain(cluster: Cluster): Promise<void> {
  let left: string[] = [];
  // a send on its way between two processes may escape one look
  const isIdle = async () => (left = await faultsBy(cluster, 'unfinished')).length === 0;
  await cluster.until(
    async () => (await isIdle()) && isIdle(),
    () => `the end of these:\n${left.join('\n')}`,
  );
}

async function conclude(t: ExecutionContext, cluster: Cluster): Promise<void> {
  const { lives, running } = cluster;
  await cluster.askAll('rest');
  await drain(cluster);
  t.deepEqual(await faultsBy(cluster, 'indexes'), []);
  await cluster.askAll('call all');
  await drain(cluster);
  const [lists = {}] = await cluster.askAll('lists');
  const evidence = {
    lists,
    told: lives
      .flatMap(({ process }) => process.events as unknown as Told[])
      .sort((one, other) => one.time - other.time),
    outages: lives.flatMap(({ process, end, endedAt }) =>
      end === 'with all' ? { processes: [process.name], from: endedAt, until: Infinity } : [],
    ),
    living: [...running.values()].map(({ process }) => process.name),
  };
  const alarms = lives.flatMap(({ process }) => process.log.filter((line) => alarming.test(line)));
  await cluster.end('SIGKILL', ...running.keys());
  const figures = figuresOf(evidence);
  t.log(
    Array.from(figures, ([what, count]) => `${what} ${count}`)
      .sort()
      .join('; '),
  );
  t.deepEqual([...faultsIn(evidence), ...alarms].slice(0, 20), []);
  t.true(figures.has('commits that change both types'));
}

for (const isDurable of [false, true]) {
  test.serial(`${isDurable ? 'on disk' : 'in memory'}: kills of roots and participants leave no anomaly`, async (t) => {
    const cluster = await Cluster.open(t, { over: 'loopback', isDurable, shards: 4, rate: 10 });
    cluster.program = [fileURLToPath(new URL('./node.js', import.meta.url))];
    cluster.start(...row(1));
    await cluster.settle();
    await kill(cluster, 'root', 'it');
    await cluster.askAll('split');
    await cluster.settle();
    for (const role of ['participant', 'root', 'participant', 'root'] as const) await kill(cluster, role, 'it');
    if (isDurable) await kill(cluster, 'root', 'all');
    await conclude(t, cluster);
  });
}

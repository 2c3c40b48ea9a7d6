/** The workload of objects on several machines, over each transport. `npm run verify -- objects` simulates the same. */
import test from 'ava';
import { whyNoNats } from '../../transport/nats/server.js';
import { whyNoHosts } from './hosts.js';
import { Trial } from './objects/trial.js';
import { client, Cluster, row } from './sharding/cluster.js';

async function strikeCoordinators(trial: Trial): Promise<void> {
  const { cluster } = trial;
  await trial.stall();
  cluster.start('a2');
  await cluster.settle();
  await trial.kill();
  await trial.cut();
  await cluster.end('SIGTERM', 'a2');
  await cluster.settle();
}

async function deployThrice(trial: Trial): Promise<void> {
  for (const release of [1, 2, 3]) await trial.deploy(release);
}

async function losePower({ cluster }: Trial): Promise<void> {
  const restore = await cluster.blackOut('a');
  await cluster.settle();
  await restore();
  await cluster.settle();
  const machines = [...cluster.running.keys()];
  await cluster.end('SIGKILL', ...machines);
  cluster.start(...machines);
  await cluster.settle();
}

const courses = [
  ['a stall, a kill and a cut of coordinators, and moves', strikeCoordinators, [false, true]],
  ['deploys of changed methods and of a changed shape', deployThrice, [false, true]],
  ['a blackout of a zone, and a kill of all', losePower, [true]],
] as const;
const noHosts = whyNoHosts(false);

for (const over of ['TCP', 'UDP', 'NATS'] as const) {
  const why = noHosts ?? (over === 'NATS' ? whyNoNats() : null);
  if (why !== null) console.log(`objects are not tried over ${over}: ${why}`);
  for (const [what, play, kinds] of courses) {
    for (const isDurable of kinds) {
      (why === null ? test.serial : test.serial.skip)(
        `${over}, ${isDurable ? 'on disk' : 'in memory'}: ${what}`,
        async (t) => {
          const trial = new Trial(t, await Cluster.open(t, { over, isDurable, shards: 4, rate: 5 }));
          trial.cluster.start(...row(1), client);
          await trial.cluster.settle();
          await play(trial);
          await trial.conclude();
        },
      );
    }
  }
}

test.serial('memos and sessions go away, also those of a killed process', async (t) => {
  const cluster = await Cluster.open(t, { over: 'loopback', isDurable: false, shards: 2, rate: 5 });
  const trial = new Trial(t, cluster, 10_000);
  cluster.start(...row(1));
  await cluster.settle();
  await trial.kill();
  await trial.expectSwept();
  await trial.conclude();
});

/** Durable objects in real processes under load. `chaos/objects.long.ts` has more faults, and each transport. */
import test from 'ava';
import { Trial } from '../chaos/objects/trial.js';
import { client, Cluster, row } from '../chaos/sharding/cluster.js';

test('callers and watchers notice only a delay when a coordinator is killed in the middle of a method', async (t) => {
  const cluster = await Cluster.open(t, { over: 'loopback', isDurable: true, shards: 3, rate: 5 });
  const trial = new Trial(t, cluster);
  cluster.start(...row(1), client);
  await cluster.settle();
  await trial.kill();
  await trial.conclude();
});

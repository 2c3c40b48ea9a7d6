/** Real processes with the workload of durable objects are killed at each step of a split. */
import test from 'ava';
import { allSteps } from '../../actors/splitting/steps.js';
import { Trial } from './objects/trial.js';
import { Cluster, row } from './sharding/cluster.js';

for (const victims of ['a coordinator', 'all'] as const) {
  test.serial(`durable objects outlast a kill of ${victims} at each step of a split`, async (t) => {
    const cluster = await Cluster.open(t, { over: 'loopback', isDurable: true, shards: 8, rate: 10 });
    const trial = new Trial(t, cluster);
    cluster.start(...row(1));
    t.is((await cluster.settle()).groups.length, 1);
    for (const step of allSteps) await trial.killInSplit(step, victims);
    // at the first step the split may be on no disk yet
    t.true(cluster.placement!.groups.length >= allSteps.length);
    await trial.conclude();
  });
}

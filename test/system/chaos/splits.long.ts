/** Real processes with the workload of durable objects are killed at the steps of a split. */
import test from 'ava';
import { allSteps } from '../../actors/sharding/splitting/steps.js';
import { Trial } from './objects/trial.js';
import { Cluster, row } from './sharding/cluster.js';

const courses = [
  ['a coordinator', allSteps],
  ['all', ['the child has a member', 'the child has a holder']],
] as const;

for (const [victims, steps] of courses) {
  test.serial(`durable objects outlast a kill of ${victims} in splits`, async (t) => {
    const cluster = await Cluster.open(t, { over: 'loopback', isDurable: true, shards: 8, rate: 10 });
    const trial = new Trial(t, cluster);
    cluster.start(...row(1));
    t.is((await cluster.settle()).groups.length, 1);
    for (const step of steps) await trial.killInSplit(step, victims);
    // at the first step the split may be on no disk yet
    t.true(cluster.placement!.groups.length >= 1 + steps.filter((step) => step !== allSteps[0]).length);
    await trial.conclude();
  });
}

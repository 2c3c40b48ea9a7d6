/** Sends into and out of groups of many shards arrive once and in order, through splits and crashes. */
import test from 'ava';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { crashInSplit, expectAll, pour, started } from './packed.js';

for (const durable of sweep([false, true], [true])) {
  const where = durable ? 'on disk' : 'in memory';

  for (const to of sweep(['left', 'right'] as const))
    test.serial(`sends to ${to === 'left' ? 'the same' : 'another'} type go through splits, ${where}`, async (t) => {
      const domain = await started(t, () => ({ durable }));
      await pour(domain, to, 20);
      const types = Object.values(domain.node('d').actors);
      for (const shard of [0, 3, 0]) await domain.until(Promise.all(types.map((type) => type.split(shard))));
      await expectAll(t, domain, to, 20);
    });

  secondTier.serial(`sends outlast crashes in a split, ${where}`, async (t) => {
    const victims = durable ? ['a', 'b', 'abc'] : ['a', 'b', 'c'];
    for (const [i, millis] of [1, 3, 6, 10, 17, 30].entries()) await crashInSplit(t, durable, millis, victims[i % 3]!);
  });
}

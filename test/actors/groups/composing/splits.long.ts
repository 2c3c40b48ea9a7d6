/** Crashes at each moment of a split of source and target. */
import test from 'ava';
import { crashInSplit } from './packed.js';

for (const durable of [false, true])
  for (const victims of durable ? ['a', 'b', 'c', 'abc'] : ['a', 'b', 'c'])
    for (let millis = 0; millis < 80; millis++)
      test.serial(`${victims} crash ${millis} ms into a split, ${durable ? 'on disk' : 'in memory'}`, (t) =>
        crashInSplit(t, durable, millis, victims),
      );

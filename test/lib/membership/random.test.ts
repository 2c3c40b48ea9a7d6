/** Random runs of control planes. The nodes agree all the time, and become one domain once all is well. */
import test from 'ava';
import { randomRun } from './random.js';

/** random.long.ts sets SEEDS; a failure names its seed. */
const seeds = Number(process.env['SEEDS'] ?? 50);

test('nodes agree whatever happens, and end up in one domain', (t) => {
  let configChanges = 0;
  let exclusions = 0;
  for (let seed = 0; seed < seeds; seed++) {
    const outcome = randomRun(seed);
    configChanges += outcome.configChanges;
    exclusions += outcome.exclusions;
  }
  t.true(configChanges > seeds);
  t.true(exclusions > 0);
});

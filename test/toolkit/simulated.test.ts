/** All tools at once in the test kit, under kills, leaves, stalls, partitions and restarts. */
import test from 'ava';
import { violationsIn } from './faults/checkers.js';
import { simulate } from './faults/simulated.js';

test('the tools keep their promises under each kind of fault', async (t) => {
  t.deepEqual(violationsIn(await simulate(1, 400)), []);
});

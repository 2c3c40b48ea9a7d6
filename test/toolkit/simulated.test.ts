/** All tools at once in the test kit. `npm run tools` is the long form. */
import test from 'ava';
import { violationsIn } from './faults/checkers.js';
import { shortCourse, simulate } from './faults/simulated.js';

test('the tools keep their promises under a partition, a kill and a stall', async (t) => {
  t.deepEqual(violationsIn(await simulate(1, shortCourse)), []);
});

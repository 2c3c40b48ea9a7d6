/** One short course of the black box. `npm run verify -- chaos` plays the others. */
import test from 'ava';
import { stageOf } from '../../harness/stage.js';
import { cutAndKill } from './black-box/courses.js';
import { playCourse } from './black-box/run.js';
import { whyNoHosts } from './hosts.js';

const why = whyNoHosts();
if (why !== null) console.log(`${cutAndKill.name} is not played: ${why}`);

(why === null ? test : test.skip)(`${cutAndKill.name}: ${cutAndKill.did}`, async (t) => {
  t.timeout(180_000);
  const { violations, excused, writes } = await playCourse(stageOf(t), cutAndKill, 0);
  t.deepEqual([...violations, ...excused], []);
  t.true(writes > 0);
});

/** A few rounds of restarts on real disks. `npm run verify -- trials --only restarts` plays hundreds. */
import test from 'ava';
import { stageOf } from '../../../harness/stage.js';
import { lastRelease, needing } from '../../../system/processes/release.js';
import { playSeries } from './rounds.js';
import { keyed, shared, withOlderNode } from './setups.js';

test.serial('what was durable outlives kills in one directory', async (t) => {
  const { confirmed } = await playSeries(stageOf(t), shared, 1, ['kill one', 'kill during recovery']);
  t.true(confirmed > 0);
});

test.serial('what was durable outlives kills and shutdowns with a directory each, over TCP with rekey', async (t) => {
  const { confirmed } = await playSeries(stageOf(t), keyed, 2, ['kill two', 'terminate all']);
  t.true(confirmed > 0);
});

needing(test.serial, lastRelease)('what was durable outlives a kill of all beside the last release', async (t) => {
  t.true((await playSeries(stageOf(t), withOlderNode(), 3, ['kill all'])).confirmed > 0);
});

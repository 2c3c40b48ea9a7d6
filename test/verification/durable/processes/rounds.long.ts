/** A few rounds of restarts on real disks. `npm run verify -- trials --only restarts` plays hundreds. */
import test from 'ava';
import { stageOf } from '../../../harness/stage.js';
import { playSeries } from './rounds.js';
import { keyed, shared } from './setups.js';

test.serial('what was durable outlives kills in one directory', async (t) => {
  const { confirmed } = await playSeries(stageOf(t), shared, 1, ['kill one', 'kill during recovery']);
  t.true(confirmed > 0);
});

test.serial('what was durable outlives kills and shutdowns with a directory each, over TCP with rekey', async (t) => {
  const { confirmed } = await playSeries(stageOf(t), keyed, 2, ['kill two', 'terminate all']);
  t.true(confirmed > 0);
});

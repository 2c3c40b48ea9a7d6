/** All tools at once in real processes. */
import test from 'ava';
import { stageOf } from '../../harness/stage.js';
import { violationsIn } from './faults/checkers.js';
import { playReal } from './faults/real.js';

test('the tools keep their promises while processes are killed, cut off, stopped and started again', async (t) => {
  t.deepEqual(violationsIn(await playReal(stageOf(t), 3, ['a', 'b', 'c'])), []);
});

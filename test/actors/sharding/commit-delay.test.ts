/** When a round of commits waits for more (rule Z12). */
import test from 'ava';
import type { Timer } from '../../../actors/groups/host/runtime/runtime.js';
import { CommitDelay } from '../../../actors/sharding/serving/commit-delay.js';

function timed() {
  const timers: { millis: number; run: () => void }[] = [];
  const ends: boolean[] = [];
  const after = (millis: number, run: () => void) => timers.push({ millis, run }) as unknown as Timer;
  const delay: CommitDelay = new CommitDelay({ after, cancel: () => timers.pop() }, () => ends.push(delay.holds(0)));
  return { delay, timers, ends };
}

test('a round waits until most callers are back, and for as long as the last one took at most', (t) => {
  const { delay, timers, ends } = timed();
  delay.begin(20, 20, 5);
  t.deepEqual([delay.holds(20), delay.holds(36), delay.holds(1), timers.length], [true, false, false, 0]);
  delay.begin(20, 20, 5);
  t.is(timers[0]?.millis, 5);
  timers[0]?.run();
  t.deepEqual(ends, [false]);
});

test('a few callers never wait', (t) => {
  const { delay } = timed();
  delay.begin(3, 1, 5);
  t.false(delay.holds(1));
});

test('callers that do not come back delay few rounds', (t) => {
  const { delay, timers, ends } = timed();
  for (let round = 0; round < 1000; round++) {
    delay.begin(20, 20, 5);
    timers.pop()?.run();
  }
  t.true(ends.length > 5 && ends.length < 25, `${ends.length} rounds`);
});

/** A batch is short, but an interruption does not use up its time. */
import test from 'ava';
import { Slice } from '../../actors/member/slice.js';

/** The time at which a batch ends whose items take so many milliseconds. */
function endOf(millisOf: (item: number) => number): number {
  const slice = new Slice(0);
  let [now, item] = [0, 0];
  do for (let left = slice.items; left > 0; left--) now += millisOf(item++);
  while (!slice.isOver(now));
  return now;
}

test('a batch of even items ends with the first look after five milliseconds', (t) => {
  for (const millis of [0.0001, 0.002, 0.02, 0.05, 0.1]) {
    const end = endOf(() => millis);
    t.true(end >= 5 && end <= 5 + 33 * millis, `${millis} ms for each: ${end}`);
  }
});

test('an interruption among quick items does not count', (t) => {
  t.is(Math.round(endOf((item) => (item === 1000 ? 8 : 0.001))), 5 + 8);
});

test('no number of interruptions makes a batch long', (t) => {
  t.true(endOf((item) => (item % 200 === 199 ? 2 : 0.001)) <= 25 + 2);
});

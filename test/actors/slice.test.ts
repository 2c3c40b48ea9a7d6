/** A batch is short, but an interruption does not use up its time. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import test from 'ava';
import { Round } from '../../actors/host/round.js';
import { Slice } from '../../actors/member/slice.js';

/** How long a batch lasts whose items take so many milliseconds. */
function endOf(millisOf: (item: number) => number, round = new Round()): number {
  const from = 1024;
  const slice = new Slice(from, round);
  let [taken, item] = [0, 0];
  do for (let left = slice.items; left > 0; left--) taken += millisOf(item++);
  while (!slice.isOver(from + taken));
  return taken;
}

test('a batch of even items ends with the first look after five milliseconds', (t) => {
  for (const millis of [0.0001, 0.002, 0.02, 0.05, 0.1]) {
    const end = endOf(() => millis);
    t.true(end >= 5 - 1e-9 && end <= 5 + 33 * millis, `${millis} ms for each: ${end}`);
  }
});

test('an interruption among quick items does not count', (t) => {
  t.is(Math.round(endOf((item) => (item === 1000 ? 8 : 0.001))), 5 + 8);
});

test('no number of interruptions makes a batch long', (t) => {
  t.true(endOf((item) => (item % 200 === 199 ? 2 : 0.001)) <= 25 + 2);
});

test('after a slow stride the batch looks at the clock after each item', (t) => {
  t.is(
    endOf((item) => (item < 32 ? 1 / 16 : 2)),
    2 + 2 + 2,
  );
});

test('each round of the event loop has a new allowance, and whole batches once the backlogs are gone', async (t) => {
  const round = new Round();
  const interrupted = (item: number): number => (item === 100 ? 20 : 0.001);
  t.is(Math.round(endOf(interrupted, round)), 5 + 20);
  t.is(Math.round(endOf(interrupted, round)), 20);
  for (let batches = 2; batches < 100; batches++) round.noteBusy();
  await nextTurn();
  t.is(round.shareMillis, 1);
  t.is(round.excuse(30), 20);
  await nextTurn();
  t.is(round.shareMillis, Infinity);
});

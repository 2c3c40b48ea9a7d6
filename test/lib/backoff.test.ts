/** The arithmetic of exponential backoff. */
import test from 'ava';
import { Backoff, backoff, doubled } from '../../lib/backoff.js';

test('a pause follows from the number of earlier ones, however large that is', (t) => {
  t.deepEqual(
    [0, 1, 3, 4, 5000].map((earlier) => backoff(100, 1000, earlier)),
    [100, 200, 800, 1000, 1000],
  );
});

test('a pause follows from the last one', (t) => {
  t.deepEqual([doubled(400, 1000), doubled(800, 1000)], [800, 1000]);
});

test('the pauses double up to a limit, and begin anew after a success', (t) => {
  const pauses = new Backoff(100, 1000);
  t.deepEqual(
    Array.from({ length: 6 }, () => pauses.next()),
    [100, 200, 400, 800, 1000, 1000],
  );
  pauses.reset();
  t.is(pauses.next(), 100);
});

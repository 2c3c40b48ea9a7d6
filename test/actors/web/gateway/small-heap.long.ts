/** Remembered calls with default limits and a heap of 256 MB. */
import test from 'ava';
import { phrases } from '../../../harness/phrases.js';
import { withHeap } from './small-heap.js';

for (const [load, calls] of [
  ['large results', 10_000],
  ['small results', 200_000],
  ['visitors', 50_000],
] as const) {
  test.serial(`the receipts of ${load} take about a quarter of the heap at most`, async (t) => {
    const { refused, megabytes } = await withHeap(t, 256, load, calls);
    t.true(refused > 0 && megabytes < 72);
  });
}

test.serial('one object takes a million calls from one client, and refuses none', async (t) => {
  t.timeout(30 * 60_000);
  const { counted, megabytes, log } = await withHeap(t, 256, 'likes', 1_000_000);
  t.is(counted, 1_000_000);
  t.true(megabytes < 32);
  t.notRegex(log, phrases('remembers too many calls'));
});

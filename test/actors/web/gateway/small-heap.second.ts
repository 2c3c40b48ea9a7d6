/** Remembered calls in a process whose heap has no room for all their results. */
import test from 'ava';
import { phrases } from '../../../harness/phrases.js';
import { withHeap } from './small-heap.js';

test.serial('a client that acknowledges its answers is never refused', async (t) => {
  const { counted, log } = await withHeap(t, 80, 'pages', 400);
  t.is(counted, 400);
  t.notRegex(log, phrases('remembers too many calls'));
});

test.serial('large results of many kinds are refused before the heap is full, and the log says so', async (t) => {
  const { counted, refused, log } = await withHeap(t, 80, 'large results', 3000);
  t.is(counted + refused, 3000);
  t.true(counted > 300 && refused > 0);
  t.regex(log, /remembers too many calls for its heap/);
});

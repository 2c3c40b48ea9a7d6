/** Pauses of a process are detected. */
import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { pollMillis, watchPauses } from '../../bench/pauses.js';

test('a blocked event loop shows as a pause of that length, which includes garbage collections', async (t) => {
  const end = watchPauses();
  // wait for the first check of the clock
  await sleep(4 * pollMillis);
  const from = performance.now();
  const kept: unknown[] = [];
  // a million objects cause a collection, however little of the time this process gets
  while (performance.now() < from + 60 || kept.length < 1e6) kept.push({ at: kept.length });
  const blocked = performance.now() - from;
  await sleep(4 * pollMillis);
  const { p50, p999, longest, garbage } = end();
  t.true(longest >= blocked - pollMillis, `${longest} of ${blocked} ms`);
  t.true(p50 <= p999 && p999 <= longest * 1.01, `${p50}, ${p999}`);
  t.true(garbage > 0 && garbage <= longest + pollMillis, `${garbage}`);
});

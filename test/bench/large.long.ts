/** The rows for objects larger than memory run to their end, at a small size. */
import test from 'ava';
import { largeRows } from '../../bench/large/rows.js';
import type { Results } from '../../bench/objects/run.js';
import { runBench } from './run.js';

const briefly = ['--size', '3', '--rounds', '1', '--seconds', '0.05', '--warm-up', '0'];

for (const [name, { claims }] of Object.entries(largeRows)) {
  test.serial(`row ${name} has a figure for each claim`, async (t) => {
    const { code, stderr, report } = await runBench('objects', '--only', name, ...briefly);
    t.is(code, 0, stderr);
    const { lines, skipped } = report as Results;
    // a host cannot catch up with less than it has missed
    const least = name === 'behind' ? 2.5 : 0;
    t.is(lines.filter(({ value }) => value > least).length, claims.length, stderr);
    t.is(lines.filter(({ verdict }) => verdict === 'skipped').length, skipped.length, stderr);
  });
}

/** The rows that reach across objects run to their end, at a small size. */
import test from 'ava';
import { acrossRows } from '../../bench/across/rows.js';
import type { Results } from '../../bench/objects/run.js';
import { runBench } from './run.js';

const briefly = ['--objects', '2000', '--rounds', '2', '--seconds', '0.05', '--warm-up', '0'];

for (const [name, { claims }] of Object.entries(acrossRows)) {
  test.serial(`row ${name} has a figure for each claim`, async (t) => {
    const { code, stderr, report } = await runBench('objects', '--only', name, ...briefly);
    t.is(code, 0, stderr);
    const { lines, skipped } = report as Results;
    t.is(lines.filter(({ value }) => value > 0).length, claims.length, stderr);
    const isPartial = lines.some(({ verdict }) => verdict === 'skipped');
    t.is(isPartial, skipped.length > 0, stderr);
  });
}

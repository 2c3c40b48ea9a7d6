/** The verdicts and the command line of the benchmark of gateways. */
import test from 'ava';
import { run } from '../../bench/gateway/command.js';
import { largestBurst } from '../../bench/gateway/measure.js';
import { rows } from '../../bench/gateway/rows.js';
import { type Claim, judge } from '../../bench/objects/report.js';

function verdictsOf(row: keyof typeof rows, ...sides: number[][]): (string | undefined)[] {
  return rows[row].claims.map((claim: Claim) => judge(row, claim, sides).verdict);
}

test('a goal holds for the ratio, and is skipped without the peer', (t) => {
  t.deepEqual(verdictsOf('calls', [5], [10]), ['reached']);
  t.deepEqual(verdictsOf('calls', [4], [10]), ['missed']);
  t.deepEqual(verdictsOf('change', [10], [10]), ['reached']);
  t.deepEqual(verdictsOf('memory', [11], [10]), ['missed']);
  t.deepEqual(verdictsOf('memory', [11]), ['skipped']);
  t.deepEqual(verdictsOf('copies', [2], [900], [500], [2]), ['missed', undefined, undefined]);
});

test('one slow recovery or one stampede misses its goal', (t) => {
  t.deepEqual(verdictsOf('kill', [500, 1001, 500], [15, 15, 15]), ['missed', 'reached']);
  t.deepEqual(verdictsOf('kill', [500, 500, 500], [15, 26, 15]), ['reached', 'missed']);
});

test('a burst is found wherever it begins', (t) => {
  t.is(largestBurst([110, 0, 90, 139, 140, 300]), 3);
  t.is(largestBurst([]), 0);
});

test('a wrong row or number is refused with what is allowed', async (t) => {
  await t.throwsAsync(run(['--only', 'warm']), { message: /--only warm: give any of calls, change/ });
  await t.throwsAsync(run(['--watchers', '0']), { message: /--watchers 0: give a .*number from/ });
});

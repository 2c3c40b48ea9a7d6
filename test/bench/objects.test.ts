/** The verdicts and the command line of the benchmark of objects. */
import test from 'ava';
import { checkBalances } from '../../bench/across/transfers.js';
import { run } from '../../bench/objects/command.js';
import { type Claim, judge } from '../../bench/objects/report.js';
import { rows } from '../../bench/objects/rows.js';

function verdictOf(row: keyof typeof rows, ...sides: number[][]): string | undefined {
  return judge(row, rows[row].claims[0] as Claim, sides).verdict;
}

test('a goal holds for the median of the ratios within the rounds', (t) => {
  t.is(verdictOf('rate', [6, 10, 60], [10, 50, 100]), 'reached');
  t.is(verdictOf('rate', [5], [10]), 'missed');
  t.is(verdictOf('single', [15], [10]), 'reached');
  t.is(verdictOf('beside-hot', [20], [10]), 'missed');
  t.is(verdictOf('http', [1000]), 'skipped');
});

test('one slow takeover misses the goal', (t) => {
  t.is(verdictOf('kill', [100, 501, 100]), 'missed');
  t.is(verdictOf('slow', [100, 501, 100]), 'reached');
});

test('a wrong row or length is refused with what is allowed', async (t) => {
  await t.throwsAsync(run(['--only', 'warm']), { message: /--only warm: give any of rate, http/ });
  await t.throwsAsync(run(['--seconds', '0']), { message: /--seconds 0: give a number from/ });
});

test('a lost transfer fails its row, although the sum of the money is right', (t) => {
  t.notThrows(() => checkBalances([7, 13], [7, 13]));
  t.throws(() => checkBalances([10, 10], [7, 13]), { message: 'account 0 has 10, not 7; the sum is off by 0' });
  t.throws(() => checkBalances([7], [7, 13]), { message: /account 1 .* off by -13/ });
});

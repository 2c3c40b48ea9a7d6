/** The comparison with the last release runs to its end. */
import test from 'ava';
import type { Comparison } from '../../bench/release/report.js';
import { commits, lastRelease, needing } from '../system/processes/release.js';
import { runBench } from './run.js';

const withHistory = needing(test.serial, lastRelease);

withHistory('floods and calls run in pairs with the last release', async (t) => {
  const rows = ['flood-64k', 'set-alone', 'import'];
  const briefly = ['--sets', '1', '--rounds', '2', '--seconds', '1', '--cold'];
  const { code, stderr, report } = await runBench('release', '--only', rows.join(), ...briefly);
  t.is(code, 0, stderr);
  t.true(stderr.includes(`against ${commits[lastRelease].slice(0, 7)}`), stderr);
  const { lines } = report as { lines: Comparison[] };
  t.like(
    lines,
    rows.map((row) => ({ row, pairs: 2 })),
  );
  t.true(
    lines.every(({ speed, cpu }) => speed.low > 0 && cpu.low > 0),
    stderr,
  );
});

withHistory('an unknown commit is a wrong command line', async (t) => {
  const { code, stderr } = await runBench('release', '--commit', 'no-such-commit');
  t.is(code, 2);
  t.regex(stderr, /--commit no-such-commit: git does not find it/);
});

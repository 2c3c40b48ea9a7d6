/** The benchmark of the toolkit runs to its end. It checks by itself what it reads, and that no message or job is lost. */
import test from 'ava';
import type { Row } from '../../bench/tools/measure.js';
import { runBench } from './run.js';

const names = ['reads', 'publishes', 'jobs', 'single-locks'];

test('each tool has a rate, beside that of Redis if it is installed', async (t) => {
  const { code, stderr, report } = await runBench(
    'tools',
    '--only',
    names.join(),
    '--rounds',
    '1',
    '--seconds',
    '0.01',
  );
  t.is(code, 0, stderr);
  const { rows, missing } = report as { rows: Row[]; missing: string[] };
  if (missing.length > 0) t.log(`Redis is left out: ${missing.join('; ')}`);
  t.deepEqual(
    rows.map(({ name, toolkit, redis }) => [name, [...toolkit, ...redis].filter((rate) => rate > 0).length]),
    names.map((name) => [name, missing.length > 0 ? 1 : 2]),
  );
});

/** The benchmark of the toolkit runs to its end. It checks by itself what it reads, and that no message or job is lost. */
import test from 'ava';
import type { Row } from '../../bench/tools/measure.js';
import { works } from '../../bench/tools/work.js';
import { runBench } from './run.js';

test('every kind of work has a rate, beside that of Redis if it is installed', async (t) => {
  const { code, stderr, report } = await runBench('tools', '--rounds', '1', '--seconds', '0.01');
  t.is(code, 0, stderr);
  const { rows, missing } = report as { rows: Row[]; missing: string[] };
  if (missing.length > 0) t.log(`Redis is left out: ${missing.join('; ')}`);
  t.deepEqual(
    rows.map(({ name, toolkit, redis }) => [name, [...toolkit, ...redis].filter((rate) => rate > 0).length]),
    Object.keys(works).map((name) => [name, missing.length > 0 ? 1 : 2]),
  );
});

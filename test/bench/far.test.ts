/** The benchmark of far sites runs real processes behind a delay, and refuses wrong options. */
import test from 'ava';
import { secondTier } from '../harness/tiers.js';
import { run } from '../../bench/far/command.js';
import type { Figures } from '../../bench/far/measure.js';
import { runBench } from './run.js';

test('far refuses a wrong command line with the remedy', async (t) => {
  await t.throwsAsync(run(['--delays', '50,long']), { message: /--delays long: give a number from 1 to 1000/ });
  await t.throwsAsync(run(['--transports', 'post']), { message: /give any of udp, tcp/ });
});

secondTier('far measures three sites, and an answer takes at least a round trip', async (t) => {
  const options = ['--quick', '--transports', 'udp', '--seconds', '0.3', '--jitter', '0'];
  const { code, report, stderr } = await runBench('far', ...options);
  t.is(code, 0, stderr);
  const [row] = (report as { rows: Figures[] }).rows;
  t.true(row !== undefined && row.ask >= 100 && row.megabytesPerSecond > 0, JSON.stringify(row));
});

/** The benchmark of sends and timers runs to its end. It checks by itself that no message or timer is lost. */
import test from 'ava';
import type { ComposingFigures } from '../../bench/composing/measure.js';
import { runBench } from './run.js';

test('a chain has a rate, and a timer takes at most 200 bytes beyond its message', async (t) => {
  const { code, stderr, report } = await runBench(
    'composing',
    '--rounds',
    '1',
    '--seconds',
    '0.05',
    '--timers',
    '300000',
  );
  t.is(code, 0, stderr);
  const { rates, timers } = report as ComposingFigures;
  t.true([...rates.single, ...rates.chain].every((rate) => rate > 0));
  for (const bytes of [timers.bytes, timers.bytesAtJoiner]) t.true(bytes > 50 && bytes <= 200, `${bytes} bytes`);
});

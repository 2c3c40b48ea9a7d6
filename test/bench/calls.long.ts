/** The benchmark of single calls runs to its end. It checks by itself each session, count, value and fence. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { type ExecutionContext } from 'ava';
import type { Line } from '../../bench/calls/command.js';
import { type Contender, rows } from '../../bench/calls/rows.js';
import { runBench } from './run.js';

async function measure(t: ExecutionContext, ...args: string[]): Promise<{ lines: Line[]; missing: string[] }> {
  const { code, stderr, report } = await runBench(
    'calls',
    ...'--rounds 1 --seconds 0.01 --warm-up 0'.split(' '),
    ...args,
  );
  t.is(code, 0, stderr);
  return report as { lines: Line[]; missing: string[] };
}

const isRedis = ({ crew }: Contender): boolean => crew === 'redis' || crew === 'replicated';

test.serial('each contender has times, and each goal a verdict', async (t) => {
  const { lines, missing } = await measure(t);
  if (missing.length > 0) t.log(`Redis is left out: ${missing.join('; ')}`);
  t.deepEqual(
    lines.map(({ row, label, median, p99, verdict }) => [
      row,
      label,
      median > 0 && p99 >= median,
      verdict !== undefined,
    ]),
    Object.entries(rows).flatMap(([row, all]) =>
      all
        .filter((each) => missing.length === 0 || !isRedis(each))
        .map(({ label, goal }) => [row, label, true, goal !== undefined]),
    ),
  );
  t.deepEqual(
    lines.filter(({ crew }) => crew === 'bare').map(({ datagrams }) => datagrams),
    [3, 3, 3, 3, 3],
  );
});

test.serial('without the packages for Redis it measures the library, and says what to install', async (t) => {
  const modules = mkdtempSync(path.join(tmpdir(), 'no-peers-'));
  t.teardown(() => rmSync(modules, { recursive: true }));
  const { lines, missing } = await measure(t, '--only', 'set-alone', '--modules', modules);
  t.deepEqual(
    lines.map(({ label }) => label),
    ['map.set'],
  );
  t.regex(missing.join('\n'), /npm install --prefix \S+ ioredis@.* connect-redis@/);
});

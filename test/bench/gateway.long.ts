/** The benchmark of gateways runs to its end, and what does not depend on the machine meets its goal. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'ava';
import { rows } from '../../bench/gateway/rows.js';
import type { Results } from '../../bench/objects/run.js';
import { runBench } from './run.js';

const briefly = ['--rounds', '1', '--seconds', '0.05', '--warm-up', '0', '--watchers', '150', '--clients', '60'];

for (const [name, { claims }] of Object.entries(rows)) {
  test.serial(`row ${name} has its figures`, async (t) => {
    const { code, stderr, report } = await runBench('gateway', '--only', name, ...briefly);
    t.is(code, 0, stderr);
    const { lines, skipped } = report as Results;
    for (const why of skipped) t.log(why);
    t.is(lines.filter(({ value }) => value > 0).length, claims.length, stderr);
    t.is(lines.filter(({ verdict }) => verdict === 'skipped').length, skipped.length, stderr);
    if (name === 'copies' || name === 'delta') t.is(lines[0]?.verdict, 'reached', stderr);
  });
}

test.serial('without Socket.IO, its row measures gateways and says what to install', async (t) => {
  const modules = mkdtempSync(path.join(tmpdir(), 'no-peers-'));
  t.teardown(() => rmSync(modules, { recursive: true }));
  const { code, stderr } = await runBench('gateway', '--only', 'change', '--modules', modules, ...briefly);
  t.is(code, 0, stderr);
  t.regex(stderr, /Socket\.IO +\d.* <= 1 +skipped/);
  t.regex(stderr, /npm install --prefix .* @socket\.io\/redis-adapter@/);
});

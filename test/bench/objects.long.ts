/** The benchmark of objects runs to its end, and what does not depend on the machine meets its goal. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'ava';
import type { Results } from '../../bench/objects/run.js';
import { rows } from '../../bench/objects/rows.js';
import { runBench } from './run.js';

const briefly = ['--rounds', '2', '--seconds', '0.05', '--warm-up', '0', '--shards', '4'];

for (const [name, { claims }] of Object.entries(rows).filter(([row]) => row !== 'memory')) {
  test.serial(`row ${name} has a figure for each side and round`, async (t) => {
    const { code, stderr, report } = await runBench('objects', '--only', name, ...briefly);
    t.is(code, 0, stderr);
    const { lines, skipped } = report as Results;
    for (const why of skipped) t.log(why);
    t.is(lines.flatMap(({ rounds }) => rounds).filter((value) => value > 0).length, 2 * claims.length, stderr);
    const lacksSide = lines.some(({ verdict }) => verdict === 'skipped');
    t.is(skipped.length, lacksSide ? 1 : 0, stderr);
  });
}

test.serial('an idle object takes at most 100 bytes beyond its key and its encoded state', async (t) => {
  const { code, stderr, report } = await runBench('objects', '--only', 'memory', '--objects', '250000', ...briefly);
  t.is(code, 0, stderr);
  const bytes = (report as Results).lines[0]?.value ?? NaN;
  t.log(`${bytes} bytes`);
  t.true(bytes > 10 && bytes <= 100);
});

test.serial('without Restate, its row measures objects and says what to install', async (t) => {
  const modules = mkdtempSync(path.join(tmpdir(), 'no-peers-'));
  t.teardown(() => rmSync(modules, { recursive: true }));
  const { code, stderr } = await runBench('objects', '--only', 'http', '--modules', modules, ...briefly);
  t.is(code, 0, stderr);
  t.regex(stderr, /Restate +\d.* >= 10 +skipped/);
  t.true(stderr.includes(`--prefix ${modules} @restatedev/restate-server@`), stderr);
});

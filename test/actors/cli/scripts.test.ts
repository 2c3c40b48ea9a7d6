/** A method that `npm run verify` offers is also in `npm run nightly`, in `npm run release-check` and in the manual. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import test from 'ava';
import { root } from '../../harness/stage.js';

const node = (...args: readonly string[]) => execFileSync(process.execPath, args, { cwd: root, encoding: 'utf8' });
const namesIn = (text: string, pattern: RegExp) => [...new Set(text.match(pattern))].sort();

test('a night, the release check and the manual have every method', (t) => {
  const methods = namesIn(node('.ci/verify.mjs', '--help'), /(?<=^ {2})\w+/gm);
  t.true(methods.includes('sim'));
  for (const tier of ['nightly', 'release-check'])
    t.deepEqual(namesIn(node(`.ci/${tier}.mjs`, '--list'), /(?<=^npm run verify -- )\w+/gm), methods);
  const [table = ''] = readFileSync(`${root}/docs/internals/verification.md`, 'utf8').split('\n## ');
  t.deepEqual(namesIn(table, /(?<=^\| `)\w+/gm), methods);
});

test('the seed draws the order of a sample, which leaves nothing out', (t) => {
  const list = (tier: string, seed: string) => node(`.ci/${tier}.mjs`, '--list', '--seed', seed, 'explore').split('\n');
  const drawn = list('release-check', '1');
  t.deepEqual(list('release-check', '1'), drawn);
  t.notDeepEqual(list('release-check', '2'), drawn);
  t.deepEqual(drawn.toSorted(), list('nightly', '1').sort());
});

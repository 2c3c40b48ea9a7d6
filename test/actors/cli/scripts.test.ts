/** A method that `npm run verify` offers is also in `npm run nightly` and in the manual. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import test from 'ava';
import { root } from '../../harness/stage.js';

const node = (...args: readonly string[]) => execFileSync(process.execPath, args, { cwd: root, encoding: 'utf8' });
const namesIn = (text: string, pattern: RegExp) => [...new Set(text.match(pattern))].sort();

test('a night and the manual have every method', (t) => {
  const methods = namesIn(node('.ci/verify.mjs', '--help'), /(?<=^ {2})\w+/gm);
  t.true(methods.includes('sim'));
  t.deepEqual(namesIn(node('.ci/nightly.mjs', '--list'), /(?<=^npm run verify -- )\w+/gm), methods);
  const [table = ''] = readFileSync(`${root}/docs/verification.md`, 'utf8').split('\n## ');
  t.deepEqual(namesIn(table, /(?<=^\| `)\w+/gm), methods);
});

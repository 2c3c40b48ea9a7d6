/** A method that `npm run verify` offers is also in the manual. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import test from 'ava';
import { root } from '../../../harness/stage.js';

const namesIn = (text: string, pattern: RegExp) => [...new Set(text.match(pattern))].sort();

test('the manual has every method', (t) => {
  const help = execFileSync(process.execPath, ['.ci/verify.mjs', '--help'], { cwd: root, encoding: 'utf8' });
  const methods = namesIn(help, /(?<=^ {2})\w+/gm);
  t.true(methods.includes('sim'));
  const [table = ''] = readFileSync(`${root}/docs/internals/verification.md`, 'utf8').split('\n## ');
  t.deepEqual(namesIn(table, /(?<=^\| `)\w+/gm), methods);
});

/**
 * Checks the format faster than `npm run format:check` does. oxfmt formats TypeScript as Prettier does. Prettier has the
 * last word on each file that oxfmt would change, and checks the files in other languages.
 */
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
mkdirSync('dist', { recursive: true });
copyFileSync('.prettierrc', 'dist/oxfmt.json');

const args = ['--config', 'dist/oxfmt.json', '--list-different', '**/*.ts'];
const { status, stdout, stderr, error } = spawnSync('node_modules/.bin/oxfmt', args, { encoding: 'utf8' });
const suspects = stdout?.split('\n').filter((line) => line !== '') ?? [];
if (status !== (suspects.length > 0 ? 1 : 0)) throw new Error(`oxfmt failed: ${error?.message ?? stdout + stderr}`);

for (const files of [suspects, ['.', '!**/*.ts']].filter(({ length }) => length > 0)) {
  const checked = spawnSync('node_modules/.bin/prettier', ['--check', ...files], { stdio: 'inherit' });
  if (checked.status !== 0) process.exitCode = 1;
}

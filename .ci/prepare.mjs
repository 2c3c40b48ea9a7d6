/**
 * Builds the package where npm makes it from sources: for `npm install` with a folder, or with the URL of a git
 * repository. In the latter case npm has installed the development dependencies.
 *
 * `npm ci` in a clone does not run this, because of .npmrc. There `npm run build` builds everything.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const compiler = fileURLToPath(new URL('../node_modules/@typescript/native/bin/tsc', import.meta.url));

if (existsSync(compiler)) {
  const parts = ['actors/operations/inspector/page', 'bench'];
  const { status } = spawnSync(process.execPath, [compiler, '-b', ...parts], { cwd: root, stdio: 'inherit' });
  process.exitCode = status ?? 1;
  if (status === 0) await import('./bundle.mjs');
} else if (!existsSync(fileURLToPath(new URL('../dist/package/actors/index.js', import.meta.url)))) {
  console.error(
    `nact-groups is not built, and what builds it is not installed: run \`npm ci && npm run build\` in ${root} first`,
  );
  process.exitCode = 1;
}

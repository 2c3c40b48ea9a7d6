/**
 * Runs rolldown.config.js and rollup.config.js. Unlike the bundlers' commands this prints no list of files, and writes only those that have changed:
 * every `npm run` builds first, while the programs of another one may be loading the package.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';
import { rollup } from 'rollup';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
const { default: bundles, dir } = await import('../rolldown.config.js');
const { default: declarations } = await import('../rollup.config.js');

const results = await Promise.all([
  ...bundles.map((options) => build({ ...options, write: false })),
  rollup(declarations).then((bundle) => bundle.generate(declarations.output)),
]);
const texts = new Map(
  results
    .flatMap(({ output }) => output)
    .map(({ fileName, code, source }) => [path.join(dir, fileName), code ?? source]),
);

for (const [file, text] of texts) {
  if (existsSync(file) && readFileSync(file, 'utf8') === text) continue;
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, text);
}

// the package must not get what only an earlier build has made
for (const file of readdirSync(dir, { recursive: true }).map((name) => path.join(dir, name)))
  if (!texts.has(file) && statSync(file).isFile()) rmSync(file);

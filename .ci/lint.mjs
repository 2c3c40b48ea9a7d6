/**
 * Applies the rules of eslint.config.js faster than `npm run lint` does.
 *
 * oxlint applies them to the TypeScript files, with TypeScript's native compiler. ESLint takes the scripts, and has
 * the last word on each file in which oxlint finds something.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { ESLint } from 'eslint';
import lent from './lint-plugin.mjs';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));

const whole = new ESLint();

/** Groups files by the rules that hold for them. The keys are configurations of oxlint. */
async function byConfiguration(files) {
  const groups = new Map();
  for (const file of files) {
    const all = Object.entries((await whole.calculateConfigForFile(file)).rules);
    const rules = Object.fromEntries(
      all
        .filter(([, [level]]) => level > 0)
        .map(([name, setting]) => [name in lent.rules ? `lent/${name}` : name, setting]),
    );
    const key = JSON.stringify({
      plugins: ['typescript'],
      jsPlugins: ['../.ci/lint-plugin.mjs'],
      categories: { correctness: 'off' },
      rules,
    });
    groups.set(key, [...(groups.get(key) ?? []), file]);
  }
  return groups;
}

/** The files in which oxlint finds something. Throws unless it has looked at all of them. */
function suspectsAmong([configuration, files]) {
  mkdirSync('dist', { recursive: true });
  writeFileSync('dist/oxlint.json', configuration);
  const args = [
    '--type-aware',
    '--report-unused-disable-directives',
    '--config',
    'dist/oxlint.json',
    '--format',
    'json',
    ...files,
  ];
  const { status, stdout, stderr, error } = spawnSync('node_modules/.bin/oxlint', args, {
    encoding: 'utf8',
    maxBuffer: Infinity,
  });
  const { diagnostics = [], number_of_files: seen } = stdout?.startsWith('{') ? JSON.parse(stdout) : {};
  const suspects = [...new Set(diagnostics.map(({ filename }) => filename))];
  const isExplained = status === 0 || (suspects.length > 0 && suspects.every((file) => file?.endsWith('.ts')));
  if (seen !== files.length || !isExplained) throw new Error(`oxlint failed: ${error?.message ?? stdout + stderr}`);
  return suspects;
}

const sources = ['lib', 'transport', 'actors', 'examples', 'bench', 'test']
  .flatMap((folder) => readdirSync(folder, { recursive: true }).map((file) => `${folder}/${file}`))
  .filter((file) => file.endsWith('.ts'));
const suspects = [...(await byConfiguration(sources))].flatMap(suspectsAmong);
const results = await whole.lintFiles(['**/*.{js,mjs,cjs}', ...suspects]);
process.stdout.write(await (await whole.loadFormatter()).format(results));
process.exitCode = results.some(({ errorCount }) => errorCount > 0) ? 1 : 0;

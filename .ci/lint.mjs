/**
 * Applies the rules of eslint.config.js faster than `npm run lint` does.
 *
 * ESLint applies the rules that need no types. oxlint applies the others, with TypeScript's native compiler. ESLint has
 * the last word on each file in which oxlint finds something.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { ESLint } from 'eslint';
import tseslint from 'typescript-eslint';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
const { disableTypeChecked } = tseslint.configs;
const whole = new ESLint();

/** Groups files by the rules with types that hold for them. The keys are configurations of oxlint. */
async function byConfiguration(files) {
  const groups = new Map();
  for (const file of files) {
    const all = Object.entries((await whole.calculateConfigForFile(file)).rules);
    const rules = Object.fromEntries(all.filter(([name, [level]]) => level > 0 && name in disableTypeChecked.rules));
    const key = JSON.stringify({ plugins: ['typescript'], categories: { correctness: 'off' }, rules });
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

// without types the result for a file depends on that file alone, so a cache cannot go stale
const cache = { cache: true, cacheStrategy: 'content', cacheLocation: 'node_modules/.cache/eslint/' };
// a comment that silences a rule with types would look unused here, so oxlint looks for unused ones
const overrideConfig = {
  ...disableTypeChecked,
  files: ['**/*.ts'],
  linterOptions: { reportUnusedDisableDirectives: 'off' },
};
const untyped = await new ESLint({ overrideConfig, ...cache }).lintFiles('.');
const sources = untyped.map(({ filePath }) => filePath).filter((file) => file.endsWith('.ts'));
const suspects = [...(await byConfiguration(sources))].flatMap(suspectsAmong);
const judged = suspects.length > 0 ? await whole.lintFiles(suspects) : [];

const results = [...new Map([...untyped, ...judged].map((result) => [result.filePath, result])).values()];
process.stdout.write(await (await whole.loadFormatter()).format(results));
process.exitCode = results.some(({ errorCount }) => errorCount > 0) ? 1 : 0;

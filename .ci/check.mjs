/**
 * What `npm test` runs: the build and the installation of the tools, then the static checks beside the tests.
 *
 * Every check runs even if another has failed, except after a failed build. The last line is `N passed, N failed`. Its
 * first number counts tests alone, and its second also the checks. Where the variable CI is set, a skip is a failure.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { runAva } from './ava.mjs';
import { writeSuites } from './suites.mjs';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
const folders = ['lib', 'transport', 'actors', 'examples', 'bench', 'test'];
/** So many shares make the whole second tier. */
const shares = 5;
const reportLinesMax = 120;

const usage = `npm test -- [options]
  without options   the first tier
  --all             both tiers
  --share N         the first tier, and one of ${shares} shares of the second; any whole number N chooses it
  --help`;

const script = (name) => ['npm', 'run', '--silent', name];

/** `isShown` prints the output of a check even if it passes. */
const staticChecks = [
  { name: 'lint', command: script('lint') },
  { name: 'format', command: script('format:check') },
  { name: 'import rules', command: script('imports') },
  { name: 'API as in its report', command: script('surface') },
  { name: 'nothing unused', command: script('unused') },
  { name: 'sizes', command: ['node', '.ci/sizes.mjs'], isShown: true },
  { name: 'dependencies', command: ['node', '.ci/dependencies.mjs'], isShown: true },
  {
    name: 'the package, installed into an empty project',
    command: ['node', '.ci/installed.mjs'],
    isShown: true,
    isSecondTier: true,
  },
  { name: 'site without warnings', command: [...script('docs'), '--', '--out', 'dist/site'], isSecondTier: true },
];

let passed = 0;
const failed = [];
const skipped = [];
/** The causes of the failures, to be printed again at the end: a log is often cut to its last lines. */
const causes = [];

/** Reads the command line. Returns a function that says whether the suite or check with an index runs its second tier. */
function readTiers() {
  try {
    const options = { all: { type: 'boolean' }, share: { type: 'string' }, help: { type: 'boolean' } };
    const { all = false, share, help } = parseArgs({ options }).values;
    if (help) {
      console.log(usage);
      process.exit(0);
    }
    if (share === undefined) return () => all;
    if (!/^\d{1,15}$/.test(share)) throw new Error(`--share: ${share} is not a whole number`);
    return (index) => all || index % shares === Number(share) % shares;
  } catch (error) {
    console.error(`${error.message}\n${usage}`);
    return process.exit(2);
  }
}

/**
 * Runs one check, and holds its output back until the end, so that it does not mix with ava's. A check says what it
 * leaves out by a line that begins with `skipped:`.
 */
async function check({ name, command: [command, ...args], isShown = false }) {
  const from = performance.now();
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (text) => (output += text));
  const [code] = await once(child, 'close');
  const ok = code === 0;
  console.log(`${ok ? '✔' : '✘'} ${name} (${((performance.now() - from) / 1000).toFixed(1)} s)`);
  if (!ok || isShown) process.stdout.write(output);
  for (const [, why] of output.matchAll(/^ *skipped: (.*)$/gm)) skipped.push(`${name}: ${why}`);
  if (!ok) {
    failed.push(name);
    causes.push(`${name}:`, ...output.split('\n').slice(-reportLinesMax));
  }
  return ok;
}

async function checkStatically(hasSecondTier) {
  for (const [index, each] of staticChecks.entries()) if (!each.isSecondTier || hasSecondTier(index)) await check(each);
}

async function test(hasSecondTier) {
  writeSuites(hasSecondTier);
  const result = await runAva();
  passed = result.passed;
  failed.push(...result.failed);
  skipped.push(...result.skipped);
  if (result.failed.length > 0) causes.push(...result.causes.slice(0, reportLinesMax));
  else if (passed === 0) failed.push('no test has passed');
}

/** Removes the output of sources that were renamed or deleted. Otherwise `npx ava` would go on running it. */
function removeOrphans() {
  for (const folder of folders) {
    if (!existsSync(`dist/${folder}`)) continue;
    for (const file of readdirSync(`dist/${folder}`, { recursive: true })) {
      const source = /^(.*?)(\.d\.ts|\.js)(\.map)?$/.exec(file);
      if (source && !existsSync(`${folder}/${source[1]}.ts`)) rmSync(`dist/${folder}/${file}`);
    }
  }
}

function printList(heading, lines) {
  if (lines.length > 0) console.log(`\n${heading}:\n${lines.map((line) => `  ${line}`).join('\n')}`);
}

const hasSecondTier = readTiers();
removeOrphans();
const preparations = [
  check({ name: 'build', command: script('build') }),
  check({ name: 'tools', command: ['node', '.ci/tools.mjs'] }),
];
if ((await Promise.all(preparations)).every(Boolean))
  await Promise.all([checkStatically(hasSecondTier), test(hasSecondTier)]);

if (process.env.CI) failed.push(...skipped.splice(0).map((title) => `skipped, which CI does not allow: ${title}`));
printList('Why', causes);
printList(`Skipped, ${skipped.length} in all (as root on Debian, .ci/packages installs what tests need)`, skipped);
printList('Failed', failed);
console.log(`\n${(performance.now() / 60_000).toFixed(1)} minutes\n${passed} passed, ${failed.length} failed`);
process.exitCode = failed.length === 0 ? 0 : 1;

/**
 * What `npm test` runs: the build, the static checks and the tests. With `--core` it is what `npm run test:core` runs:
 * the build, the import rules, and the tests that start no other program.
 *
 * Each check and each test counts as one. The counts go to dist/check.json, and the last line printed is `N passed, N
 * failed`. Every check runs even if another has failed, except after a failed build: nothing can be said about a tree
 * that does not build.
 */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { bundle } from './bundle.mjs';
import { lanes, longerLived, shortLived } from './lanes.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const folders = ['lib', 'transport', 'actors', 'examples', 'bench', 'test'];
const resultFile = 'dist/check.json';
process.chdir(root);

let passed = 0;
let failed = 0;
let tests = 0;
const failures = [];
/** The causes of the failures, to be printed again at the end: a log is often cut to its last lines. */
const reports = [];
const reportLinesMax = 120;

function count(ok, name) {
  if (ok) passed += 1;
  else {
    failed += 1;
    failures.push(name);
  }
}

/** Starts a tool of node_modules/.bin, or Node.js; the promise holds its exit code (null: killed by a signal). */
function tool(name, args, stdio, env = process.env, prefix = []) {
  const program = name === 'node' ? process.execPath : path.join('node_modules', '.bin', name);
  const [command, ...rest] = [...prefix, program, ...args];
  const child = spawn(command, rest, { stdio, env });
  const done = new Promise((resolve) => {
    child.on('error', (error) => {
      console.error(`${name}: ${error.message}`);
      resolve(1);
    });
    child.on('close', resolve);
  });
  return { child, done };
}

/**
 * Runs one check and holds its output back, so that two checks can run beside each other. It prints the output
 * afterwards if the check has failed or if `isShown` is set. `prefix` goes before the command.
 */
async function check(name, command, args, { isShown = false, prefix = yielding } = {}) {
  const from = performance.now();
  const { child, done } = tool(command, args, ['ignore', 'pipe', 'pipe'], process.env, prefix);
  const output = [];
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => output.push(chunk));
  const ok = (await done) === 0;
  console.log(`${ok ? '✔' : '✘'} ${name} (${((performance.now() - from) / 1000).toFixed(1)} s)`);
  if (!ok || isShown) process.stdout.write(Buffer.concat(output));
  if (!ok) reports.push(`${name}:`, ...Buffer.concat(output).toString().split('\n').slice(-reportLinesMax));
  count(ok, name);
  return ok;
}

/** Runs checks one after the other. */
async function checks(list) {
  for (const each of list) await check(...each);
}

/** Removes the output of sources that were renamed or deleted. Otherwise ava would go on running it. */
function removeOrphans() {
  for (const folder of folders) {
    if (!existsSync(`dist/${folder}`)) continue;
    for (const file of readdirSync(`dist/${folder}`, { recursive: true })) {
      const source = /^(.*?)(\.d\.ts|\.js)(\.map)?$/.exec(file);
      if (source && !existsSync(`${folder}/${source[1]}.ts`)) rmSync(`dist/${folder}/${file}`);
    }
  }
}

/**
 * Runs a lane of tests with ava's usual output and counts from that. (Its TAP output would be easier to read for a
 * program. But ava 7.0 crashes in it when a test times out or calls process.exit, and takes the rest of the run along.)
 *
 * The exit code decides whether all is well. If it is, the count is that of ava's own summary, otherwise that of the
 * lines that ava has marked.
 */
async function ava(lane, more, prefix = []) {
  const colour = process.stdout.isTTY ? ['--color'] : [];
  const args = [...colour, '--config', lane];
  // with TERM=linux ava would use other marks than those that this function looks for
  const env = { ...process.env, ...more, TERM: process.env.TERM === 'linux' ? 'xterm' : process.env.TERM };
  // no test reaches another machine, and Node.js would read all these certificates at each start
  delete env.NODE_EXTRA_CA_CERTS;
  const { child, done } = tool('ava', args, ['ignore', 'pipe', 'inherit'], env, [...prefix, ...network]);
  let marked = 0;
  let summary = 0;
  const wrong = [];
  /** What ava prints below its first rule: the causes of the failures. */
  let causes = null;
  for await (const line of createInterface({ input: child.stdout })) {
    console.log(line);
    const plain = stripVTControlCharacters(line);
    if (plain === '  ─') causes ??= [];
    causes?.push(line);
    const [, mark, title] = /^ {2}([✔✘]) (?:\[fail\]: )?(.*)$/.exec(plain) ?? [];
    if (mark === '✔') marked += 1;
    else if (mark === '✘') wrong.push(title);
    summary = Number(/^ {2}(\d+) tests? passed$/.exec(plain)?.[1] ?? summary);
  }
  const code = await done;
  if (code === 0) {
    passed += summary;
    tests += summary;
    return;
  }
  if (wrong.length === 0) wrong.push(`ava ended with ${code ?? 'a signal'}`);
  reports.push(...(causes ?? []).slice(0, reportLinesMax));
  passed += marked;
  tests += marked;
  for (const title of wrong) count(false, title);
}

/** The command that runs another in a network of its own, so that nothing that tests send leaves this machine. */
const privateNetwork = '.ci/private-network';
const network = spawnSync(privateNetwork, ['true']).status === 0 ? [privateNetwork] : [];

/** The command that makes another yield the processor to the tests in real time. */
const yielding = spawnSync('nice', ['true']).status === 0 ? ['nice', '-n', '10'] : [];

/** The arguments with which Node.js runs a tool of node_modules/.bin for a few seconds. */
const briefly = (name, ...args) => [...shortLived, `node_modules/.bin/${name}`, ...args];

const lint = ['lint', 'node', ['.ci/lint.mjs']];
const format = ['format', 'node', ['.ci/format.mjs']];
const importRules = ['import rules', 'node', briefly('depcruise', '--config', '.dependency-cruiser.cjs', ...folders)];
const dependencies = [
  'no install scripts and no known vulnerabilities',
  'node',
  ['.ci/dependencies.mjs'],
  { isShown: true },
];
const others = [
  ['API reference without warnings', 'node', briefly('typedoc', '--emit', 'none')],
  ['API as in its report', 'node', [...shortLived, '.ci/api.mjs']],
  ['nothing unused', 'node', briefly('knip')],
];
/** This check runs the demo in real time, so it must not yield. */
const installed = [
  'the package: its types for every resolver, its fields, installed into an empty project',
  'node',
  ['.ci/installed.mjs'],
  { isShown: true, prefix: [] },
];

/** The variables by which the processes of the tests start from bundles. */
async function shortcuts() {
  return { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} ${await bundle()}` };
}

/** The variables that give V8's flags to the processes of the tests in real time. */
const v8Flags = { TEST_V8_FLAGS: shortLived.join(' '), TEST_FILE_V8_FLAGS: longerLived.join(' ') };

async function checkCore() {
  const { computing, realTime } = lanes(true);
  const env = await shortcuts();
  // fewer random runs than in `npm test`
  await Promise.all([
    checks([importRules]),
    ava(computing, { SEEDS: '20' }, yielding),
    ava(realTime, { ...env, ...v8Flags }),
  ]);
}

async function checkAll() {
  const { computing, realTime, trials } = lanes(false);
  const env = await shortcuts();
  const beside = [checks([lint, format, importRules, ...others, dependencies]), ava(computing, {}, yielding)];
  // the trials compare measured figures with limits, so only work that yields runs beside them
  await ava(trials, env);
  await Promise.all([ava(realTime, { ...env, ...v8Flags }), check(...installed), ...beside]);
}

mkdirSync('dist', { recursive: true });
rmSync(resultFile, { force: true });
removeOrphans();

const isBuilt =
  (await check('build', 'tsc', ['-b'], { prefix: [] })) &&
  (await check('build for Jest', 'node', ['.ci/commonjs.mjs'], { prefix: [] }));
if (isBuilt) {
  await (process.argv.includes('--core') ? checkCore() : checkAll());
  if (tests === 0) count(false, 'no test has passed');
}

if (reports.length > 0) console.log(`\nWhy:\n${reports.join('\n')}`);
if (failures.length > 0) console.log(`\nFailed:\n${failures.map((name) => `  ${name}`).join('\n')}`);
writeFileSync(resultFile, `${JSON.stringify({ passed, failed, tests, failures })}\n`);
console.log(`\n${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;

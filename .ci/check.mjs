/**
 * What `npm test` runs: the build and the installation of the tools, then the static checks beside ava with the first tier of tests.
 *
 * Each check and each test counts as one. The counts go to dist/check.json, and the last line printed is `N passed, N
 * failed`. Every check runs even if another has failed, except after a failed build: nothing can be said about a tree
 * that does not build.
 */
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { inPrivateNetwork } from './network.mjs';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
const folders = ['lib', 'transport', 'actors', 'examples', 'bench', 'test'];
const resultFile = 'dist/check.json';

const script = (name) => ['npm', 'run', '--silent', name];

/** Each has a name and a command. `isShown` prints its output even if it passes. */
const staticChecks = [
  ['lint', script('lint')],
  ['format', script('format:check')],
  ['import rules', script('imports')],
  ['site without warnings', [...script('docs'), '--', '--out', 'dist/site']],
  ['API as in its report', script('surface')],
  ['nothing unused', script('unused')],
  ['sizes', ['node', '.ci/sizes.mjs'], { isShown: true }],
  ['no install scripts and no known vulnerabilities', ['node', '.ci/dependencies.mjs'], { isShown: true }],
  ['the package, installed into an empty project', ['node', '.ci/installed.mjs'], { isShown: true }],
];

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

/** Starts a command; the promise holds its exit code (null: killed by a signal). */
function start([command, ...args], stderr, env = process.env) {
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', stderr], env });
  const done = new Promise((resolve) => {
    child.on('error', (error) => {
      console.error(`${command}: ${error.message}`);
      resolve(1);
    });
    child.on('close', resolve);
  });
  return { child, done };
}

/** Runs one check. Holds its output back until the end, so that it does not mix with ava's. */
async function check(name, command, { isShown = false } = {}) {
  const from = performance.now();
  const { child, done } = start(command, 'pipe');
  const output = [];
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => output.push(chunk));
  const ok = (await done) === 0;
  console.log(`${ok ? '✔' : '✘'} ${name} (${((performance.now() - from) / 1000).toFixed(1)} s)`);
  if (!ok || isShown) process.stdout.write(Buffer.concat(output));
  if (!ok) reports.push(`${name}:`, ...Buffer.concat(output).toString().split('\n').slice(-reportLinesMax));
  count(ok, name);
  return ok;
}

async function checkStatically() {
  for (const each of staticChecks) await check(...each);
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
 * Runs ava with its usual output and counts from that. (Its TAP output would be easier to read for a program. But ava
 * 7.0 crashes in it when a test times out or calls process.exit, and takes the rest of the run along.)
 *
 * The exit code decides whether all is well. If it is, the count is that of ava's own summary, otherwise that of the
 * lines that ava has marked.
 */
async function ava() {
  const command = ['node_modules/.bin/ava', ...(process.stdout.isTTY ? ['--color'] : [])];
  // with TERM=linux ava would use other marks than those that this function looks for
  const env = { ...process.env, TERM: process.env.TERM === 'linux' ? 'xterm' : process.env.TERM };
  // no test reaches another machine, and Node.js would read all these certificates at each start
  delete env.NODE_EXTRA_CA_CERTS;
  const { child, done } = start(inPrivateNetwork(command), 'inherit', env);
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

mkdirSync('dist', { recursive: true });
rmSync(resultFile, { force: true });
removeOrphans();

const preparations = [check('build', script('build')), check('tools', ['node', '.ci/tools.mjs'])];
if ((await Promise.all(preparations)).every(Boolean)) {
  await Promise.all([checkStatically(), ava()]);
  if (tests === 0) count(false, 'no test has passed');
}

if (reports.length > 0) console.log(`\nWhy:\n${reports.join('\n')}`);
if (failures.length > 0) console.log(`\nFailed:\n${failures.map((name) => `  ${name}`).join('\n')}`);
writeFileSync(resultFile, `${JSON.stringify({ passed, failed, tests, failures })}\n`);
console.log(`\n${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;

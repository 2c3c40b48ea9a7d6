/**
 * What `npm run nightly` runs: the steps of all methods in .ci/methods.mjs. First those that only compute, one on each
 * core; then the others, one at a time.
 *
 * A folder holds each step's output, and results.json with the night's first seed and the steps that have ended. So the
 * same command continues a night that was interrupted.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { commandOf, methods, methodsHelp } from './methods.mjs';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
/** A step that takes longer hangs, and must not keep the others from running. */
const stepMillisMax = 3 * 60 * 60_000;
/** Of a failed step's output, the summary shows its last lines and its first commands that replay a failure. */
const linesShown = 10;

const usage = `npm run nightly -- [options] [METHOD...]
${methodsHelp}
  --share X  scales seeds and durations, default 1; below 1, growth and trials run their short forms
  --jobs N   steps that compute side by side, default ${availableParallelism()}
  --out DIR  the folder for results.json and logs/, default dist/nightly
  --fresh    begins a new night instead of continuing an interrupted one
  --list     only prints the steps
  --help`;

function readOptions() {
  const flag = { type: 'boolean', default: false };
  const text = { type: 'string' };
  const known = { share: text, jobs: text, out: text, fresh: flag, list: flag, help: flag };
  try {
    const { values, positionals } = parseArgs({ options: known, allowPositionals: true });
    const share = Number(values.share ?? 1);
    const jobs = Number(values.jobs ?? availableParallelism());
    const unknown = positionals.find((name) => !Object.hasOwn(methods, name));
    if (unknown !== undefined) throw new Error(`${unknown} is no method`);
    if (!(share > 0 && share <= 1)) throw new Error(`--share: ${values.share} is not above 0 and at most 1`);
    if (!(Number.isInteger(jobs) && jobs > 0)) throw new Error(`--jobs: ${values.jobs} is not a positive whole number`);
    const names = Object.keys(methods).filter((name) => positionals.length === 0 || positionals.includes(name));
    return { ...values, share, jobs, names };
  } catch (error) {
    console.error(`${error.message}\n${usage}`);
    process.exit(2);
  }
}

const options = readOptions();
const folder = options.out ?? 'dist/nightly';
const resultFile = `${folder}/results.json`;
const logs = `${folder}/logs`;

/** The interrupted night with these options, or else a new one. */
function nightFor({ share, names, fresh }) {
  const last = !fresh && existsSync(resultFile) ? JSON.parse(readFileSync(resultFile, 'utf8')) : undefined;
  if (last?.isOver === false && isDeepStrictEqual([last.share, last.names], [share, names])) return last;
  // each second has more seeds of its own than a method plays, so no two nights share any
  return { share, names, seed: Math.floor(Date.now() / 1000) * 10_000, isOver: false, results: {} };
}

function save(night) {
  writeFileSync(`${resultFile}.new`, `${JSON.stringify(night, null, 2)}\n`);
  renameSync(`${resultFile}.new`, resultFile);
}

/** The steps of a night. A step's title is what follows `npm run verify --` to run it again. */
async function stepsOf(night) {
  const steps = [];
  for (const name of night.names) {
    for (const { words, isAlone } of await methods[name].steps(night)) {
      const title = `${name} ${words}`.trim();
      const log = `${logs}/${title.replace(/\W+/g, '-')}.log`;
      steps.push({ name, args: title.split(' ').slice(1), title, isAlone, log });
    }
  }
  return steps;
}

const clock = (seconds) => new Date(seconds * 1000).toISOString().slice(11, 19);
const running = new Set();
let isInterrupted = false;

/** Runs a step, and returns whether it has passed. */
async function passes({ name, args, log }) {
  const [command, ...rest] = commandOf(name, args);
  const output = openSync(log, 'w');
  // in a process group of its own, so that a signal reaches all that the step has started
  const child = spawn(command, rest, { stdio: ['ignore', output, output], detached: true });
  closeSync(output);
  running.add(child);
  const timer = setTimeout(() => {
    writeFileSync(log, `\nkilled after ${clock(stepMillisMax / 1000)}\n`, { flag: 'a' });
    process.kill(-child.pid, 'SIGKILL');
  }, stepMillisMax);
  const [code] = await once(child, 'exit');
  clearTimeout(timer);
  running.delete(child);
  return code === 0;
}

/** Ends the steps that run. They get no result, so the next run repeats them. */
function interrupt() {
  isInterrupted = true;
  for (const { pid } of running) process.kill(-pid, 'SIGINT');
}

/** Runs those of `all` steps that `isChosen` accepts and that have no result yet, so many at a time. */
async function runAll(night, all, isChosen, jobs) {
  const commit = spawnSync('git', ['describe', '--always', '--dirty'], { encoding: 'utf8' }).stdout?.trim();
  const queue = all.filter((step) => isChosen(step) && !(step.title in night.results));
  const work = async () => {
    while (queue.length > 0 && !isInterrupted) {
      const step = queue.shift();
      const from = performance.now();
      const ok = await passes(step);
      if (isInterrupted) return;
      const seconds = Math.round((performance.now() - from) / 1000);
      night.results[step.title] = { ok, seconds, commit };
      save(night);
      const done = Object.keys(night.results).length;
      console.log(`${ok ? '✔' : '✘'} ${done}/${all.length}  ${clock(seconds)}  ${step.title}`);
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
}

function printFailure({ title, log }) {
  const lines = readFileSync(log, 'utf8').trimEnd().split('\n');
  const replays = lines.slice(0, -linesShown).filter((line) => line.includes('npm run verify'));
  console.log(`\n✘ npm run verify -- ${title}\n  all output: ${log}`);
  for (const line of [...replays.slice(0, linesShown), ...lines.slice(-linesShown)]) console.log(`  ${line}`);
}

/** Prints each method's time and each failure. Returns whether all steps have passed. */
function summarize({ names, results }, steps) {
  console.log();
  for (const name of names) {
    const own = steps.filter((step) => step.name === name).map(({ title }) => results[title]);
    const seconds = own.reduce((sum, result) => sum + result.seconds, 0);
    console.log(`${own.every(({ ok }) => ok) ? '✔' : '✘'} ${name.padEnd(11)}${clock(seconds)}`);
  }
  const failed = steps.filter(({ title }) => !results[title].ok);
  failed.forEach(printFailure);
  const commits = new Set(steps.map(({ title }) => results[title].commit || 'an unknown commit'));
  console.log(`\nat ${[...commits].join(' and ')}\n${steps.length - failed.length} passed, ${failed.length} failed`);
  return failed.length === 0;
}

/** Returns the exit status. */
async function runNight(night, steps, jobs) {
  const done = Object.keys(night.results).length;
  mkdirSync(logs, { recursive: true });
  save(night);
  console.log(`${steps.length} steps${done > 0 ? `, of which ${done} have run` : ''}; their output goes to ${logs}`);
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, interrupt);
  await runAll(night, steps, ({ isAlone }) => !isAlone, jobs);
  await runAll(night, steps, ({ isAlone }) => isAlone, 1);
  if (isInterrupted) {
    console.log('interrupted: the same command continues this night');
    return 130;
  }
  save({ ...night, isOver: true });
  return summarize(night, steps) ? 0 : 1;
}

if (options.help) console.log(usage);
else {
  const night = nightFor(options);
  const steps = await stepsOf(night);
  if (options.list) for (const { title } of steps) console.log(`npm run verify -- ${title}`);
  else process.exitCode = await runNight(night, steps, options.jobs);
}

/**
 * Runs the steps of the methods in .ci/methods.mjs, on one commit. First those that only compute, one on each core; then
 * the others, one at a time.
 *
 * A folder holds each step's output, and results.json with the commit, the first seed and the steps that have ended. So
 * the same command continues a run that was interrupted, if the commit is the same.
 *
 * A *tier* says how much runs:
 * - `name`: its npm script.
 * - `share`: the default of `--share`.
 * - `isSampled`: a method that has a `sample` runs that instead of all its steps.
 * - `minutesMax`: the time that it may take on two idle cores.
 * - `stepMinutesMax`: a step that takes longer hangs, and must not keep the others from running.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { commandOf, methods, methodsHelp } from './methods.mjs';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
/** Of a failed step's output, the summary shows its last lines and its first commands that replay a failure. */
const linesShown = 10;

const usageOf = ({ name, share }) => `npm run ${name} -- [options] [METHOD...]
${methodsHelp}
  --share X  scales seeds and the fuzzer's time, default ${share}; below 1, growth and trials run their short forms
  --seed S   the first seed, which also draws the samples; default: one that no run has had
  --jobs N   steps that compute side by side, default ${availableParallelism()}
  --pause M  begins no step after so many minutes; the same command continues
  --out DIR  the folder for results.json and logs/, default dist/${name}
  --fresh    begins anew instead of continuing an interrupted run
  --list     only prints the steps
  --help`;

function refuse(why) {
  console.error(why);
  process.exit(2);
}

function wholeNumber(name, text) {
  if (text === undefined) return undefined;
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text);
  throw new Error(`--${name}: ${text} is not a positive whole number of at most 15 digits`);
}

/** The tier, with what the command line chooses. */
function readOptions(tier) {
  const flag = { type: 'boolean', default: false };
  const text = { type: 'string' };
  const known = { share: text, seed: text, jobs: text, pause: text, out: text, fresh: flag, list: flag, help: flag };
  try {
    const { values, positionals } = parseArgs({ options: known, allowPositionals: true });
    const share = Number(values.share ?? tier.share);
    const jobs = wholeNumber('jobs', values.jobs) ?? availableParallelism();
    const seed = wholeNumber('seed', values.seed);
    const pause = Number(values.pause ?? Infinity);
    const unknown = positionals.find((name) => !Object.hasOwn(methods, name));
    if (unknown !== undefined) throw new Error(`${unknown} is no method`);
    if (!(share > 0 && share <= 1)) throw new Error(`--share: ${values.share} is not above 0 and at most 1`);
    if (!(pause > 0)) throw new Error(`--pause: ${values.pause} is not a number of minutes above 0`);
    const names = Object.keys(methods).filter((name) => positionals.length === 0 || positionals.includes(name));
    const folder = values.out ?? `dist/${tier.name}`;
    const places = { file: `${folder}/results.json`, logs: `${folder}/logs` };
    return { ...tier, ...values, share, jobs, seed, pause, names, ...places };
  } catch (error) {
    return refuse(`${error.message}\n${usageOf(tier)}`);
  }
}

/** What git prints; undefined if it fails. */
function git(...args) {
  const { status, stdout } = spawnSync('git', ['--no-optional-locks', ...args], { encoding: 'utf8' });
  return status === 0 ? stdout.trimEnd() : undefined;
}

/** Why the tree is not exactly this commit; undefined if it is. */
function whyNotAt(commit) {
  const [head, changes] = [git('rev-parse', 'HEAD'), git('status', '--porcelain', '--untracked-files=normal')];
  if (head === undefined || changes === undefined) return 'git finds no commit here: use a clone of the repository';
  if (head !== commit) return `the tree has moved from ${commit} to ${head}`;
  return changes === '' ? undefined : `the tree differs from its commit; commit or remove these changes:\n${changes}`;
}

/** The interrupted run with these options on this commit, or else a new one. */
function runFor({ name, share, names, seed, fresh, file }) {
  const terms = { tier: name, commit: git('rev-parse', 'HEAD'), share, names, ...(seed && { seed }), isOver: false };
  const last = !fresh && existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};
  if (isDeepStrictEqual(last, { ...last, ...terms })) return last;
  if (last.isOver === false)
    console.error('the interrupted run had another commit or other options: this is a new one');
  // each second has more seeds of its own than a method plays, so no two runs share any
  return { seed: Math.floor(Date.now() / 1000) * 10_000, ...terms, seconds: 0, results: {} };
}

function save({ file }, run) {
  writeFileSync(`${file}.new`, `${JSON.stringify(run, null, 2)}\n`);
  renameSync(`${file}.new`, file);
}

/** The steps of a run. A step's title is what follows `npm run verify --` to run it again. */
async function stepsOf({ isSampled, logs }, run) {
  const all = [];
  for (const name of run.names) {
    const { steps, minutes = Infinity } = (isSampled && methods[name].sample) || methods[name];
    for (const { words, isAlone } of await steps(run)) {
      const title = `${name} ${words}`.trim();
      const log = `${logs}/${title.replace(/\W+/g, '-')}.log`;
      all.push({ name, args: title.split(' ').slice(1), title, isAlone, log, minutes });
    }
  }
  return all;
}

const clock = (seconds) => new Date(seconds * 1000).toISOString().slice(11, 19);
const resultsOf = ({ results }, name) => Object.values(results).filter(({ method }) => method === name);
const secondsOf = (run, name) => resultsOf(run, name).reduce((sum, { seconds }) => sum + seconds, 0);
const running = new Set();
/** Set if the run ends early: its exit status, and why. */
let stop;
/** Whether a step has ended after the minutes of `--pause`. */
let isPauseDue = false;

/** Runs a step, and returns whether it has passed. */
async function passes({ name, args, log }, { stepMinutesMax }) {
  const [command, ...rest] = commandOf(name, args);
  const output = openSync(log, 'w');
  // in a process group of its own, so that a signal reaches all that the step has started
  const child = spawn(command, rest, { stdio: ['ignore', output, output], detached: true });
  closeSync(output);
  running.add(child);
  const timer = setTimeout(() => {
    writeFileSync(log, `\nkilled after ${stepMinutesMax} minutes\n`, { flag: 'a' });
    process.kill(-child.pid, 'SIGKILL');
  }, stepMinutesMax * 60_000);
  const [code] = await once(child, 'exit');
  clearTimeout(timer);
  running.delete(child);
  return code === 0;
}

/** Ends the steps that run. They get no result, so the next run repeats them. */
function interrupt(status, why) {
  stop ??= { status, why };
  for (const { pid } of running) process.kill(-pid, 'SIGINT');
}

/** Runs those steps that have no result yet, so many at a time. A sample ends when it has used its minutes. */
async function runSteps(options, run, steps, jobs) {
  const queue = steps.filter(({ title }) => !(title in run.results));
  const origin = performance.now() - 1000 * run.seconds;
  const since = (time) => Math.round((performance.now() - time) / 1000);
  const work = async () => {
    while (queue.length > 0 && !stop && !isPauseDue) {
      const step = queue.shift();
      if (secondsOf(run, step.name) >= 60 * step.minutes) continue;
      const from = performance.now();
      const ok = await passes(step, options);
      const why = whyNotAt(run.commit);
      if (why !== undefined) interrupt(2, `stopped: ${why}`);
      if (stop) return;
      const seconds = since(from);
      run.results[step.title] = { method: step.name, ok, seconds };
      run.seconds = since(origin);
      save(options, run);
      console.log(`${ok ? '✔' : '✘'} ${clock(seconds)}  ${step.title}`);
      isPauseDue = performance.now() > 60_000 * options.pause;
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
  if (queue.length > 0) stop ??= { status: 3, why: 'paused: the same command continues this run' };
}

function printFailure({ title, log }) {
  const lines = readFileSync(log, 'utf8').trimEnd().split('\n');
  const replays = lines.slice(0, -linesShown).filter((line) => line.includes('npm run verify'));
  console.log(`\n✘ npm run verify -- ${title}\n  all output: ${log}`);
  for (const line of [...replays.slice(0, linesShown), ...lines.slice(-linesShown)]) console.log(`  ${line}`);
}

/** Prints each method's time and each failure. Returns whether all steps have passed. */
function summarize({ minutesMax }, run, steps) {
  console.log();
  for (const name of run.names) {
    const own = resultsOf(run, name);
    const count = `${own.length} of ${steps.filter((step) => step.name === name).length} steps`;
    console.log(`${own.every(({ ok }) => ok) ? '✔' : '✘'} ${name.padEnd(11)}${clock(secondsOf(run, name))}  ${count}`);
  }
  const failed = steps.filter(({ title }) => run.results[title]?.ok === false);
  failed.forEach(printFailure);
  console.log(`\n${clock(run.seconds)} at ${run.commit}, with --seed ${run.seed}`);
  if (run.seconds > 60 * minutesMax)
    console.log(`that is over ${minutesMax} minutes: if two cores were idle, shorten the steps in .ci/methods.mjs`);
  console.log(`${Object.keys(run.results).length - failed.length} passed, ${failed.length} failed`);
  return failed.length === 0;
}

/** Returns the exit status. */
async function runAll(options, run, steps) {
  const why = whyNotAt(run.commit);
  if (why !== undefined) refuse(`npm run ${options.name} judges one commit, but ${why}`);
  mkdirSync(options.logs, { recursive: true });
  save(options, run);
  const count = `${options.isSampled ? 'up to ' : ''}${steps.length} steps`;
  console.log(`${count}, of which ${Object.keys(run.results).length} have run; their output goes to ${options.logs}`);
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => interrupt(130, 'interrupted: the same command continues this run'));
  const [computing, alone] = [false, true].map((kind) => steps.filter(({ isAlone }) => isAlone === kind));
  await runSteps(options, run, computing, options.jobs);
  await runSteps(options, run, alone, 1);
  if (stop) {
    console.log(stop.why);
    return stop.status;
  }
  save(options, { ...run, isOver: true });
  return summarize(options, run, steps) ? 0 : 1;
}

/** Does what the command line says with a tier, and sets the exit status. */
export async function runTier(tier) {
  const options = readOptions(tier);
  if (options.help) return console.log(usageOf(tier));
  const run = runFor(options);
  const steps = await stepsOf(options, run);
  if (options.list) for (const { title } of steps) console.log(`npm run verify -- ${title}`);
  else process.exitCode = await runAll(options, run, steps);
}

/**
 * Runs one job under a watch: it notices a hang, keeps the output, and leaves nothing behind if it must stop the job.
 *
 * A *job* is a method of .ci/methods.mjs with a `name`, its `options`, and the `command` that starts it.
 * All times are those of `performance.now()`.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { methods } from './methods.mjs';
import { inPrivateNetwork } from './network.mjs';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
const logs = 'dist/logs';
/** A program that is stopped has so long to remove its processes and namespaces. */
const graceMillis = 5000;
/** With this mark a program tells of a failure, although it goes on. After a colon the next line has the cause. */
const failureMark = /^ *✘(.*:\n)?.*/m;
/** Ava's line for a skipped test. A job with one has not checked all that it stands for. */
const skipMark = /^ *- \[skip\].*/m;

export const inMinutes = (minutes) => performance.now() + 60_000 * minutes;
export const clock = (millis) => new Date(millis).toISOString().slice(11, 19);
/** Set by a signal, or by an error of the command. All jobs then stop. */
export let isInterrupted = false;

/** The command and arguments that run a method. */
export function commandOf(name, args) {
  const { program, needsRegistry } = methods[name];
  const command = [process.execPath, ...program.split(' '), ...args];
  return needsRegistry ? command : inPrivateNetwork(command);
}

/** The job that `npm run verify -- NAME OPTIONS` runs. */
export function jobOf(name, options = '') {
  const args = options.split(' ').filter(Boolean);
  const title = ['npm run verify --', name, ...args].join(' ');
  return { ...methods[name], name, title, command: commandOf(name, args) };
}

/** The ids of a process and of all its descendants. */
function familyOf(pid) {
  const lines = spawnSync('ps', ['-A', '-o', 'pid=,ppid='], { encoding: 'utf8' }).stdout?.split('\n') ?? [];
  const pairs = lines.map((line) => line.trim().split(/ +/).map(Number));
  const family = new Set([pid]);
  for (const member of family) for (const [child, parent] of pairs) if (parent === member) family.add(child);
  return [...family];
}

function signal(pid, name) {
  try {
    process.kill(pid, name);
  } catch {
    // it has ended already
  }
}

/** Asks a job to end. Then removes what is left: its processes, and the namespaces that chaos/hosts.ts names after them. */
async function stop({ pid }, closed) {
  const family = familyOf(pid);
  signal(-pid, 'SIGINT');
  await Promise.race([closed, sleep(graceMillis, undefined, { ref: false })]);
  for (const each of [-pid, ...family]) signal(each, 'SIGKILL');
  await closed;
  for (const space of existsSync('/run/netns') ? readdirSync('/run/netns') : [])
    if (family.includes(Number(/^ng(\d+)/.exec(space)?.[1]))) spawnSync('ip', ['netns', 'del', space]);
}

/**
 * Runs a job. After `until` it begins no further seed, and an open-ended job stops. At the `deadline` any job stops.
 *
 * The result has the `verdict` (passed, failed or unfinished), `why` it has failed, how many seeds have passed, and the
 * last `seed` that it has begun.
 */
export async function run(job, { until = Infinity, deadline = Infinity } = {}) {
  const { title, command, playsSeeds, isOpenEnded, hangMinutes = 10 } = job;
  const log = `${logs}/${title.replace(/\W+/g, '-').slice(0, 150)}.log`;
  mkdirSync(logs, { recursive: true });
  const file = openSync(log, 'w');
  const from = performance.now();
  // in a process group of its own, so that a signal reaches all that the job has started
  const stdio = ['ignore', file, file, playsSeeds ? 'ipc' : 'ignore'];
  const child = spawn(command[0], command.slice(1), { stdio, detached: true });
  closeSync(file);
  const closed = once(child, 'close');
  const seeds = [];
  let begunAt = from;
  child.on('message', (seed) => {
    seeds.push(seed);
    begunAt = performance.now();
  });

  /** Undefined while the job may go on. */
  function ending() {
    const now = performance.now();
    const status = child.exitCode ?? child.signalCode;
    if (status !== null) return status === 0 ? { verdict: 'passed' } : { why: `it ended with ${status}` };
    if (seeds.length > 1 && begunAt > until) return { verdict: 'passed', isStopped: true };
    if (!isOpenEnded && now - begunAt > 60_000 * hangMinutes)
      return { why: `it hangs: no end after ${hangMinutes} minutes`, isStopped: true };
    if (isInterrupted || now > deadline || (isOpenEnded && now > until))
      return { verdict: 'unfinished', isStopped: true };
  }

  let end;
  while (!(end = ending())) await Promise.race([closed, sleep(100)]);
  // read before the stop, which makes tests fail
  const output = readFileSync(log, 'utf8');
  if (end.isStopped) await stop(child, closed);
  else signal(-child.pid, 'SIGKILL');
  await closed;
  const isWhole = end.verdict === 'passed' && !end.isStopped;
  const mark = (isWhole ? null : failureMark.exec(output)) ?? (job.mustNotSkip ? skipMark.exec(output) : null);
  const why = mark?.[0].trim().replace(/\s+/g, ' ') ?? end.why;
  const seedsPassed = isWhole ? seeds.length : Math.max(0, seeds.length - 1);
  const verdict = why ? 'failed' : end.verdict;
  return { title, verdict, why, seedsPassed, seed: seeds.at(-1), millis: performance.now() - from, log, output };
}

/** Prints a line for a result. For a failure it adds the end of the output. */
export function report({ title, verdict, why, millis, log, output }) {
  const mark = { passed: '✔', failed: '✘', unfinished: '…' }[verdict];
  console.log(`${mark} ${clock(millis)}  ${title}${verdict === 'unfinished' ? ' (unfinished)' : ''}`);
  if (verdict !== 'failed') return;
  for (const line of [...output.trimEnd().split('\n').slice(-10), why, `all output: ${log}`])
    console.log(`    ${line}`);
}

/** Runs a command's main function, which returns whether all is well. Exit status: 1 if not, 2 after an error, 130 after a signal. */
export async function runMain(main) {
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => (isInterrupted = true));
  try {
    const isWell = await main();
    process.exitCode = isWell ? 0 : 1;
    if (isInterrupted) process.exitCode = 130;
  } catch (error) {
    isInterrupted = true;
    console.error(error.message);
    process.exitCode = 2;
  }
}

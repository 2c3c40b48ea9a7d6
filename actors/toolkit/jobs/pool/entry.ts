/** The program of a pool's thread or process. It loads the user's module, and runs one job at a time. */
import { deserialize, serialize } from 'node:v8';
import { parentPort, Worker } from 'node:worker_threads';
import { killGroup } from './kill.js';
import type { PoolTask, RunnerOrder, RunnerReport, RunOutcome } from './messages.js';
import { revive, summaryOf, thrownOf } from '../../../common/thrown.js';

type JobFunction = (data: unknown, context: object) => unknown;

const remedy = 'write `export default async (data, job) => ...` or `module.exports = async (data, job) => ...` there';

let loading: Promise<JobFunction | RunOutcome> | undefined;
let running: AbortController | undefined;

function report(nactGroups: RunnerReport['nactGroups']): void {
  if (parentPort) parentPort.postMessage({ nactGroups });
  else process.send?.({ nactGroups });
}

/** Lets the parent alone decide when this process ends, and tells the parent if it crashes. */
function bindToParent(parent: number): void {
  // systemd and PM2 signal every process of a service, but the parent may still wait for the job
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined);
  process.prependListener('disconnect', () => killGroup(process.pid));
  // without the flags of this process: a loader is meant for the user's module alone
  new Worker(new URL('./parent-watch.js', import.meta.url), { workerData: parent, execArgv: [], env: {} }).unref();
  process.on('uncaughtExceptionMonitor', (error) => {
    if (process.listenerCount('uncaughtException') === 0) report(['uncaught', thrownOf(error)]);
  });
}

/** Imports a module. Some versions of Node.js ignore `--import tsx` in threads, so this falls back to tsx's API. */
async function importOf(module: string): Promise<unknown> {
  try {
    return await import(module);
  } catch (error) {
    const hasTsx = /\btsx\b/.test([...process.execArgv, process.env['NODE_OPTIONS']].join());
    if (!hasTsx || (error as NodeJS.ErrnoException | undefined)?.code !== 'ERR_UNKNOWN_FILE_EXTENSION') throw error;
    // the user's package, not a dependency
    const api = 'tsx/esm/api';
    const tsx = (await import(api)) as { tsImport(url: string, parent: string): Promise<unknown> };
    return tsx.tsImport(module, module);
  }
}

/** The function of a module, or why it has none. */
async function load(module: string): Promise<JobFunction | RunOutcome> {
  try {
    const loaded = (await importOf(module)) as { default?: { default?: unknown } };
    // a compiler that writes CommonJS turns `export default` into `module.exports.default`
    const found = [loaded.default, loaded.default?.default].find((each) => typeof each === 'function');
    if (found) return found as JobFunction;
    const names = Object.keys(loaded).join(', ') || 'nothing';
    return ['unfit', `has no function as its default export (it exports ${names}); ${remedy}`];
  } catch (error) {
    const hint = /\.[cm]?tsx?$/.test(module) ? ', name the compiled file, or start Node.js with --import tsx' : '';
    return ['unfit', `does not load (${summaryOf(error)}); mend it${hint}`, thrownOf(error)];
  }
}

function returned(result: unknown, hasReadSignal: boolean): RunOutcome {
  try {
    return ['returned', serialize(result), hasReadSignal];
  } catch (error) {
    return ['unsendable', summaryOf(error)];
  }
}

async function run({ module, id, attempt, data }: PoolTask): Promise<RunOutcome> {
  const { signal } = (running = new AbortController());
  let hasReadSignal = false;
  const context = {
    id,
    attempt,
    // a later call would count for the next job
    progress: (value: unknown) => (running?.signal === signal ? report(['progress', serialize(value)]) : undefined),
    get signal() {
      hasReadSignal = true;
      return signal;
    },
  };
  try {
    const job = await (loading ??= load(module));
    if (typeof job !== 'function') return job;
    signal.throwIfAborted();
    const result: unknown = await job(deserialize(data), context);
    return returned(result, hasReadSignal);
  } catch (error) {
    return ['threw', thrownOf(error), typeof error === 'string'];
  } finally {
    running = undefined;
  }
}

if (!parentPort) bindToParent(Number(process.argv.at(-1)));
(parentPort ?? process).on('message', (order: RunnerOrder) => {
  if (order[0] === 'run') void run(order[1]).then(report);
  else if (order[0] === 'abort') running?.abort(revive(order[1]));
  else if (order[0] === 'exit') process.exit(0);
});
report(['ready']);

/** The program of a pool's thread or process. It loads the user's module, and runs one job at a time. */
import { deserialize, serialize } from 'node:v8';
import { isMainThread, Worker } from 'node:worker_threads';
import workerpool from 'workerpool';
import { killGroup } from './kill.js';
import { packThrown, summaryOf, unpackThrown } from './messages.js';
import type { LastWords, RunOutcome, PoolTask, PoolThrown } from './messages.js';

type JobFunction = (data: unknown, context: object) => unknown;

let loading: Promise<JobFunction | RunOutcome> | undefined;
let running: { readonly controller: AbortController; readonly outcome: Promise<RunOutcome> } | undefined;

/** Lets the parent alone decide when this process ends, and tells the parent if it crashes. */
function bindToParent(parent: number): void {
  // systemd and PM2 signal every process of a service, but the parent may still wait for the job
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined);
  process.prependListener('disconnect', () => killGroup(process.pid));
  // without the flags of this process: a loader is meant for the user's module alone
  new Worker(new URL('./parent-watch.js', import.meta.url), { workerData: parent, execArgv: [], env: {} }).unref();
  process.on('uncaughtExceptionMonitor', (error) => {
    if (process.listenerCount('uncaughtException') > 0) return;
    process.send?.({ uncaught: packThrown(error) } satisfies LastWords);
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
    return (found as JobFunction | undefined) ?? { kind: 'no-function', exports: Object.keys(loaded) };
  } catch (error) {
    return { kind: 'unloadable', thrown: packThrown(error) };
  }
}

function returned(result: unknown, hasReadSignal: boolean): RunOutcome {
  try {
    return { kind: 'returned', result: serialize(result), hasReadSignal };
  } catch (error) {
    return { kind: 'unsendable', why: summaryOf(error) };
  }
}

async function perform({ module, id, attempt, data }: PoolTask, signal: AbortSignal): Promise<RunOutcome> {
  const job = await (loading ??= load(module));
  if (typeof job !== 'function') return job;
  let isOver = false;
  let hasReadSignal = false;
  const progress = (value: unknown): void => {
    // a later call would count for the next job
    if (!isOver) workerpool.workerEmit(serialize(value));
  };
  try {
    signal.throwIfAborted();
    const context = {
      id,
      attempt,
      progress,
      get signal() {
        hasReadSignal = true;
        return signal;
      },
    };
    const result: unknown = await job(deserialize(data), context);
    return returned(result, hasReadSignal);
  } catch (error) {
    return { kind: 'threw', thrown: packThrown(error) };
  } finally {
    isOver = true;
  }
}

function run(task: PoolTask): Promise<RunOutcome> {
  const controller = new AbortController();
  running = { controller, outcome: perform(task, controller.signal).finally(() => (running = undefined)) };
  return running.outcome;
}

/** Aborts the job and waits for its end, since workerpool passes on progress only while its latest call is open. */
async function abort(reason: PoolThrown): Promise<void> {
  running?.controller.abort(unpackThrown(reason));
  await running?.outcome;
}

if (isMainThread) {
  bindToParent(Number(process.argv.at(-1)));
  // Bun has this also in a process, where it leads nowhere. workerpool would take the process for a browser's worker
  Reflect.deleteProperty(globalThis, 'postMessage');
}
workerpool.worker({ run, abort });

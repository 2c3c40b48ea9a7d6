/** The program of a pool's thread or process. It loads the user's module, and runs one job at a time. */
import { realpathSync } from 'node:fs';
import { deserialize, serialize } from 'node:v8';
import { parentPort, Worker } from 'node:worker_threads';
import { killPrograms, type Lineage, unlessGone } from './kill.js';
import type { Envelope, PoolTask, RunnerOrder, RunnerReport, RunOutcome } from './messages.js';
import { revive, summaryOf, thrownOf } from '../../../storage/codec/thrown.js';

type JobFunction = (data: unknown, context: object) => unknown;

const remedy = 'write `export default async (data, job) => ...` or `module.exports = async (data, job) => ...` there';

const ignore = (): void => undefined;
const isFunction = (value: unknown): value is JobFunction => typeof value === 'function';
const report = takeChannel();

let job: JobFunction | undefined;
let running: AbortController | undefined;

/** Keeps the channel for the pool. To the module it looks like one to a parent that neither listens nor speaks. */
function takeChannel(): (report: RunnerReport) => void {
  if (parentPort) {
    const [port, post] = [parentPort, parentPort.postMessage.bind(parentPort)];
    port.addEventListener('message', (event) => obey((event as MessageEvent).data) && event.stopImmediatePropagation());
    Object.assign(port, { postMessage: ignore, close: ignore, unref: ignore, removeAllListeners: () => port });
    return (nactGroups) => post({ nactGroups });
  }
  const send = process.on('message', obey).send?.bind(process);
  for (const name of ['on', 'once', 'addListener', 'prependListener', 'removeAllListeners'] as const) {
    const method = process[name].bind(process) as (...args: unknown[]) => NodeJS.Process;
    process[name] = (...args: unknown[]) => (args[0] === 'message' ? process : method(...args));
  }
  process.send = (...args) => (process.nextTick(args.find(isFunction) ?? ignore), true);
  process.disconnect = ignore;
  return (nactGroups) => send?.({ nactGroups }, ignore);
}

/** Lets the parent alone decide when this process ends, and tells the parent if it crashes. Returns the watch. */
function bindToParent(parent: number): Worker {
  // systemd and PM2 signal every process of a service, but the parent may still wait for the job
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, ignore);
  process.on('uncaughtExceptionMonitor', (error) => {
    if (process.listenerCount('uncaughtException') === 0) report(['uncaught', thrownOf(error)]);
  });
  // It also keeps this process alive. Without the flags of this process: a loader is meant for the user's module alone
  return new Worker(new URL('./parent-watch.js', import.meta.url), { workerData: parent, execArgv: [], env: {} });
}

/** Finds the function of a module, or says why it has none. */
async function load(module: string): Promise<RunOutcome> {
  try {
    const loaded = (await import(module)) as { default?: { default?: unknown } };
    // a compiler that writes CommonJS turns `export default` into `module.exports.default`
    job = [loaded.default, loaded.default?.default].find(isFunction);
    // a promise that the module has rejected and left unhandled ends this program now, and not in a job
    if (job) return await new Promise((resolve) => setImmediate(resolve, ['loaded']));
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

async function run({ id, attempt, data }: PoolTask, lineage: Lineage | undefined): Promise<RunOutcome> {
  const endPrograms = (): void => void killPrograms(lineage);
  process.on('exit', endPrograms);
  watch?.postMessage(lineage);
  process.env['NACT_GROUPS_JOB'] = lineage?.[0] ?? '';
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
    const result: unknown = await job?.(deserialize(data), context);
    return returned(result, hasReadSignal);
  } catch (error) {
    return ['threw', thrownOf(error), typeof error === 'string'];
  } finally {
    running = undefined;
    process.off('exit', endPrograms);
    watch?.postMessage(undefined);
  }
}

/** Returns false for a message that is no order. */
function obey(message: unknown): boolean {
  const order = (message as Envelope<RunnerOrder>)?.nactGroups;
  if (order?.[0] === 'load') void load(order[1]).then(report);
  else if (order?.[0] === 'run') void run(order[1], order[2]).then(report);
  else if (order?.[0] === 'abort') running?.abort(revive(order[1]));
  else if (order?.[0] === 'exit') process.exit(0);
  return order !== undefined;
}

Reflect.set(globalThis, Symbol.for('nact-groups.job'), true);
const watch = parentPort ? undefined : bindToParent(Number(process.argv.at(-1)));
const task = unlessGone(() => realpathSync('/proc/thread-self'));
// the `/proc` of another namespace has other numbers
report(task?.startsWith(`/proc/${process.pid}/`) ? ['ready', task] : ['ready']);

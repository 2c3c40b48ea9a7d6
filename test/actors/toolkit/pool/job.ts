/** The module of the pool's tests. A job's data names what it does. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { parentPort, threadId } from 'node:worker_threads';
import type { JobContext } from '../../../../actors/toolkit/index.js';

const never = new Promise<never>(() => undefined);
const where = (): string => `${process.pid}/${threadId}`;

function spin(job: JobContext, note: unknown = process.pid): never {
  job.progress(note);
  for (;;);
}

const acts = {
  where,
  echo(job: JobContext, value: unknown) {
    job.progress(value);
    return [job.id, job.attempt, value];
  },
  reportLate(job: JobContext) {
    process.once('next job' as 'beforeExit', () => job.progress('late'));
  },
  wakeEarlier: () => process.emit('next job' as 'beforeExit', 0),
  fail() {
    const root = Object.assign(new RangeError('root'), { code: 'E_ROOT', retry: () => 1 });
    const error = new TypeError('top', { cause: new AggregateError([root], 'middle', { cause: root }) });
    root.cause = error;
    throw Object.assign(error, { code: 42 });
  },
  raise(_: JobContext, value: unknown) {
    throw value;
  },
  chatter() {
    for (const message of ['ready', null, ['returned']]) {
      if (parentPort) parentPort.postMessage(message);
      else process.send?.(message);
    }
    return 'said';
  },
  unsendable: () => ({ next: () => 1 }),
  async obey(job: JobContext) {
    job.progress(process.pid);
    await once(job.signal, 'abort');
    job.progress('tidying');
    return (job.signal.reason as Error).message;
  },
  compute(job: JobContext, millis: unknown) {
    job.progress(process.pid);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, millis as number);
  },
  spin: (job: JobContext) => spin(job),
  spinWithProgram: (job: JobContext) => spin(job, spawn('sleep', ['120']).pid),
  exit: () => process.exit(3),
  kill: () => process.kill(process.pid, 'SIGKILL') && never,
  uncaught() {
    setImmediate(() => {
      throw new Error('from a callback');
    });
    return never;
  },
  hoard() {
    for (const kept = []; ;) kept.push(new Array<number>(100_000).fill(0.5));
  },
};

/** What a job can do. */
export type Act = keyof typeof acts;

// eslint-disable-next-line import/no-default-export -- a pool runs the default export
export default ([act, value]: [Act, unknown], job: JobContext): unknown => acts[act](job, value);

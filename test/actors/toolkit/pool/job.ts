/** The module of the pool's tests. A job's data names what it does. */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { parentPort, threadId } from 'node:worker_threads';
import type { JobContext } from '../../../../actors/toolkit/index.js';

const never = new Promise<never>(() => undefined);
const where = (): string => `${process.pid}/${threadId}`;

function spin(job: JobContext, note: unknown = process.pid): never {
  job.progress(note);
  for (;;);
}

function unref(this: ChildProcess): void {
  this.unref();
}

/** Starts programs that hide from their parent in each way, and returns their pids. A daemon leaves its process group. */
function startPrograms(areDaemons = false): number[] {
  const orphan = (line: string) =>
    Number(execFileSync('sh', ['-c', `${line} sh -c 'echo $$; exec sleep 120 >/dev/null 2>&1' &`]));
  const children = [{ detached: areDaemons }, { detached: true }, { detached: true, env: {} }].map((options) =>
    Number(spawn('/bin/sleep', ['120'], { stdio: 'ignore', ...options }).on('spawn', unref).pid),
  );
  return [...children, ...(areDaemons ? [] : [orphan('')]), orphan('setsid')];
}

/** What the module's own listeners have heard. */
const heard: unknown[] = [];
const channel = (parentPort ?? process) as NodeJS.EventEmitter;
channel.on('message', (message) => heard.push(message));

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
  async chatter() {
    const forged = [['threw', 'forged', true], ['progress'], ['ready'], ['uncaught', 'forged'], 7];
    const messages = [
      'ready',
      null,
      ['returned'],
      { cmd: 'NODE_HANDLE' },
      ...forged.map((nactGroups) => ({ nactGroups })),
    ];
    for (const message of messages) {
      if (parentPort) parentPort.postMessage(message);
      else await new Promise((resolve) => process.send?.(message, resolve));
    }
    return 'said';
  },
  heard: () => heard,
  hangUp() {
    channel.removeAllListeners('message');
    if (parentPort) parentPort.close();
    else process.disconnect?.();
    return where();
  },
  leaveDaemons: () => startPrograms(true),
  loopOverPrograms(job: JobContext) {
    for (;;) {
      job.progress('next');
      spawnSync('sleep', ['120']);
    }
  },
  async obeyWithPrograms(job: JobContext) {
    job.progress(startPrograms());
    await once(job.signal, 'abort');
  },
  spinWithPrograms: (job: JobContext) => spin(job, startPrograms()),
  waitForPrograms(job: JobContext) {
    job.progress(startPrograms());
    try {
      execFileSync('sleep', ['120']);
    } catch {
      return 'taken for success';
    }
    return never;
  },
  exitWithPrograms(job: JobContext) {
    job.progress(startPrograms());
    process.exit(3);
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

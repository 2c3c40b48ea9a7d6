/**
 * One thread or process of a pool. workerpool starts it, and carries calls and progress. Each runner has a workerpool
 * of its own, because a shared one would give the next job to a worker that has died while it was idle.
 */
import type { ChildProcess } from 'node:child_process';
import type { EventEmitter } from 'node:events';
import { deserialize } from 'node:v8';
import type { Worker } from 'node:worker_threads';
import type { Pool } from 'workerpool';
import { killGroup } from './kill.js';
import { packThrown, summaryOf, unpackThrown, type LastWords, type RunOutcome, type PoolTask } from './messages.js';

/** How long a job has to end after its signal has aborted, and a process to exit after it was told to. */
const graceMs = 1000;

/** The thread or process of a job has ended before the job. After an uncaught exception, that is the `cause`. */
export class JobCrashed extends Error {
  override readonly name = 'JobCrashed';
}

/** workerpool's record of a worker. Its public interface cannot unref a worker, send SIGKILL or call a busy one. */
interface Handler {
  readonly worker: ChildProcess | Worker;
  exec(method: string, params: unknown[], resolver: undefined, options: object): PromiseLike<unknown>;
}

/** `signal` goes to the job. `force` aborts with it or later, and kills the runner after `graceMs`. */
export interface AbortSignals {
  readonly signal: AbortSignal;
  readonly force: AbortSignal;
}

const ignore = (): undefined => undefined;

/** One worker thread or child process. */
export class Runner {
  readonly #handler: Handler;
  readonly #worker: ChildProcess | Worker;
  /** Resolves when the thread or process is gone, with the error for a job that it was running. */
  readonly ended: Promise<JobCrashed>;
  #isUsable = true;

  /** `pool` is new, and has room for one worker. */
  constructor(private readonly pool: Pool) {
    // the first call starts the worker
    pool.exec('methods', []).then(ignore, ignore);
    this.#handler = (pool as unknown as { workers: [Handler] }).workers[0];
    this.#worker = this.#handler.worker;
    this.ended = 'threadId' in this.#worker ? endOfThread(this.#worker) : endOfProcess(this.#worker);
    for (const event of ['error', 'exit']) (this.#worker as EventEmitter).on(event, () => (this.#isUsable = false));
  }

  /** False once the thread or process has begun to end. */
  get isUsable(): boolean {
    return this.#isUsable;
  }

  /**
   * Rejects only when the thread or process is gone: with the signal's reason, or with {@link JobCrashed}. Soon after
   * `force` has aborted, it is ended by force.
   */
  async run(task: PoolTask, { signal, force }: AbortSignals, progress: (value: unknown) => void): Promise<RunOutcome> {
    const options = { on: (bytes: Uint8Array) => progress(deserialize(bytes)) };
    let timer: NodeJS.Timeout | undefined;
    let aborting: PromiseLike<unknown> | undefined;
    const abort = (): void => {
      aborting = this.#handler.exec('abort', [packThrown(signal.reason)], undefined, options).then(ignore, ignore);
    };
    const killSoon = (): void => void (timer = setTimeout(() => this.#kill(), graceMs));
    signal.addEventListener('abort', abort);
    force.addEventListener('abort', killSoon);
    this.#hold('ref');
    try {
      return (await this.#handler.exec('run', [task], undefined, options)) as RunOutcome;
    } catch {
      const wasAborted = signal.aborted;
      this.#kill();
      const crash = await this.ended;
      throw wasAborted ? signal.reason : crash;
    } finally {
      signal.removeEventListener('abort', abort);
      await aborting;
      force.removeEventListener('abort', killSoon);
      clearTimeout(timer);
      if (this.#isUsable) this.#hold('unref');
    }
  }

  /** Lets an idle thread or process exit, so that its `exit` listeners run. */
  async end(): Promise<void> {
    this.#hold('ref');
    if (this.#isUsable) this.pool.terminate().then(ignore, ignore);
    this.#isUsable = false;
    const timer = setTimeout(() => this.#kill(), graceMs);
    await this.ended;
    clearTimeout(timer);
  }

  /** Says whether the thread or process keeps this program alive. */
  #hold(how: 'ref' | 'unref'): void {
    this.#worker[how]();
    // Bun's channel has neither method, and follows its process
    if ('channel' in this.#worker) this.#worker.channel?.[how]?.();
  }

  #kill(): void {
    this.#isUsable = false;
    if ('threadId' in this.#worker) void this.#worker.terminate();
    else this.#worker.kill('SIGKILL');
  }
}

function uncaught(where: string, cause: unknown): JobCrashed {
  return new JobCrashed(`the job's ${where} ended with an uncaught exception: ${summaryOf(cause)}`, { cause });
}

function endOfThread(thread: Worker): Promise<JobCrashed> {
  let crash: JobCrashed | undefined;
  thread.on('error', (cause: NodeJS.ErrnoException | undefined) => {
    const isFull = cause?.code === 'ERR_WORKER_OUT_OF_MEMORY';
    crash ??= isFull ? new JobCrashed("the job's thread ran out of memory", { cause }) : uncaught('thread', cause);
  });
  return new Promise((resolve) => {
    thread.on('exit', (code) => resolve(crash ?? new JobCrashed(`the job's thread exited with code ${code}`)));
  });
}

/** What usually sends a signal that ends a process. */
const hints: Partial<Record<NodeJS.Signals, string>> = {
  SIGABRT: ', as when its heap is out of memory (see --max-old-space-size)',
  SIGKILL: ', as when the machine or container is out of memory',
};

function endOfProcess(child: ChildProcess): Promise<JobCrashed> {
  let crash: JobCrashed | undefined;
  child.on('message', (message: Partial<LastWords>) => {
    if (message.uncaught) crash = uncaught('process', unpackThrown(message.uncaught));
  });
  return new Promise((resolve) => {
    const { pid } = child;
    if (pid === undefined) {
      child.on('error', (cause) => resolve(new JobCrashed(`the job's process did not start: ${cause}`, { cause })));
      return;
    }
    child.on('exit', (code, signal) => {
      killGroup(pid);
      const how = signal ? `was ended by ${signal}${hints[signal] ?? ''}` : `exited with code ${String(code)}`;
      const end = (): void => {
        clearTimeout(timer);
        resolve(crash ?? new JobCrashed(`the job's process ${how}`));
      };
      // its last words may still be in the pipe. The timer is for a program of the job that keeps the pipe open
      const timer = setTimeout(end, graceMs);
      child.once('close', end);
    });
  });
}

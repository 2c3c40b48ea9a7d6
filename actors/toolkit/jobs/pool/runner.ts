/** One thread or process of a pool, as its parent sees it. */
import type { ChildProcess } from 'node:child_process';
import type { EventEmitter } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { deserialize } from 'node:v8';
import type { Worker } from 'node:worker_threads';
import { ignore, type Settler } from '../../base/waiting.js';
import { revive, summaryOf, thrownOf } from '../../../storage/codec/thrown.js';
import { childrenOf, killGroup, killPrograms, type Lineage, signalChild } from './kill.js';
import type { Envelope, PoolTask, RunnerOrder, RunnerReport, RunOutcome } from './messages.js';

/** How long a job has to end after its signal has aborted, and a process to exit after it was told to. */
const graceMs = 1000;
/** How long a thread has to collect its killed programs. They would stay as zombies. */
const collectMs = 100;
/** The runs under way in threads, which get no `exit` event when this process exits. */
const living = new Set<Lineage | undefined>();
const killAll = (): void => living.forEach((lineage) => killPrograms(lineage));

/** The thread or process of a job has ended before the job. After an uncaught exception, that is the `cause`. */
class JobCrashed extends Error {
  override readonly name = 'JobCrashed';
}

/** One worker thread or child process. */
export class Runner {
  /** Resolves when the thread or process is gone. */
  readonly ended: Promise<void>;
  /** False once the thread or process has begun to end. */
  isUsable = true;
  /** The run that has not settled, and why it was aborted. */
  #job: (Settler<RunOutcome> & { readonly progress: (value: unknown) => void; why?: unknown }) | undefined;
  /** Its folder in `/proc`, which only Linux has, and what tells the programs of the run that has not settled. */
  #task: string | undefined;
  #lineage: Lineage | undefined;
  #crash: JobCrashed | undefined;
  #killing: NodeJS.Timeout | undefined;

  constructor(
    private readonly worker: ChildProcess | Worker,
    private readonly module: string,
  ) {
    const events: EventEmitter = worker;
    events.on('message', (message: Envelope<RunnerReport>) => message?.nactGroups && this.#take(message.nactGroups));
    events.on('error', (cause) => this.#crashed(cause));
    for (const event of ['error', 'exit']) events.on(event, () => (this.isUsable = false));
    this.ended = endOf(worker).then((how) => {
      // Deno keeps a channel open whose other end has left an order unread
      if ('connected' in worker && worker.connected) worker.disconnect();
      killPrograms(this.#lineage);
      this.#job?.reject(this.#job.why ?? this.#crash ?? this.#error(how));
    });
  }

  /**
   * Runs a task. The first call has none, and waits for the module to load. Rejects only when the thread or process is
   * gone: with the reason of `abort`, or with {@link JobCrashed}.
   */
  async run(task?: PoolTask, progress: (value: unknown) => void = ignore): Promise<RunOutcome> {
    this.#hold('ref');
    if (task && this.#task) this.#lineage = [crypto.randomUUID(), this.#task, childrenOf(this.#task)];
    if ('threadId' in this.worker) living.add(this.#lineage);
    if (task) this.#send(['run', task, this.#lineage]);
    try {
      return await new Promise<RunOutcome>((resolve, reject) => (this.#job = { resolve, reject, progress }));
    } finally {
      // The module may share a program between jobs, so it ends with them. Only Linux tells whether there are any
      const isSpent = this.isUsable && this.#job?.why !== undefined && (!this.#task || killPrograms(this.#lineage));
      clearTimeout(this.#killing);
      living.delete(this.#lineage);
      this.#job = this.#killing = this.#lineage = undefined;
      if (isSpent) await sleep(collectMs).then(() => this.end());
      if (this.isUsable) this.#hold('unref');
    }
  }

  /** Aborts the job's signal. Unless `isPatient`, the job is ended by force after `graceMs`. */
  abort(why: unknown, isPatient = false): void {
    if (!this.#job) return;
    this.#job.why ??= why;
    this.#send(['abort', thrownOf(why)]);
    if (!isPatient) this.#killing ??= setTimeout(() => void this.#kill(), graceMs);
  }

  /** Lets an idle thread or process exit, so that its `exit` listeners run. */
  async end(): Promise<void> {
    this.#hold('ref');
    this.isUsable = false;
    this.#send(['exit']);
    const timer = setTimeout(() => void this.#kill(), graceMs);
    await this.ended;
    clearTimeout(timer);
  }

  #take(report: RunnerReport): void {
    try {
      if (report[0] === 'progress') this.#job?.progress(deserialize(report[1]));
      else if (report[0] === 'uncaught') this.#crashed(revive(report[1]));
      else if (report[0] === 'ready') {
        this.#task = report[1];
        process.off('exit', killAll).on('exit', killAll);
        // not earlier: a module that Node.js preloads could take the order away
        this.#send(this.isUsable ? ['load', this.module] : ['exit']);
      } else this.#job?.resolve(report);
    } catch (error) {
      this.abort(error);
    }
  }

  #crashed(cause: unknown): void {
    const isFull = (cause as NodeJS.ErrnoException | undefined)?.code === 'ERR_WORKER_OUT_OF_MEMORY';
    const how = 'threadId' in this.worker || this.worker.pid ? 'ended with an uncaught exception' : 'did not start';
    this.#crash ??= this.#error(isFull ? 'ran out of memory' : `${how}: ${summaryOf(cause)}`, { cause });
  }

  #error(how: string, options?: ErrorOptions): JobCrashed {
    return new JobCrashed(`the job's ${'threadId' in this.worker ? 'thread' : 'process'} ${how}`, options);
  }

  /** An order fails only if its process has ended or did not start, which `ended` reports. */
  #send(order: RunnerOrder): void {
    if ('threadId' in this.worker) this.worker.postMessage({ nactGroups: order });
    else if (this.worker.connected) this.worker.send({ nactGroups: order }, ignore);
  }

  /** Says whether the thread or process keeps this program alive. */
  #hold(how: 'ref' | 'unref'): void {
    this.worker[how]();
    // Bun's channel has neither method, and follows its process
    if ('channel' in this.worker) this.worker.channel?.[how]?.();
  }

  async #kill(): Promise<void> {
    this.isUsable = false;
    // halted, it starts no more programs, and stays the parent of those that it has
    if (this.#lineage && 'kill' in this.worker) signalChild(this.worker, 'SIGSTOP');
    // the job may take the end of its program for success
    this.#job &&= { ...this.#job, resolve: ignore };
    if (killPrograms(this.#lineage) && 'threadId' in this.worker) await sleep(collectMs);
    if ('threadId' in this.worker) void this.worker.terminate();
    else signalChild(this.worker, 'SIGKILL');
    // a thread may wait for its next program by now
    killPrograms(this.#lineage);
  }
}

/** What usually sends a signal that ends a process. */
const hints: Partial<Record<NodeJS.Signals, string>> = {
  SIGABRT: ', as when its heap is out of memory (see --max-old-space-size)',
  SIGKILL: ', as when the machine or container is out of memory',
};

/** Resolves when a thread or process is gone, and says how it has ended. */
function endOf(worker: ChildProcess | Worker): Promise<string> {
  return new Promise((resolve) => {
    if ('threadId' in worker) return void worker.on('exit', (code) => resolve(`exited with code ${code}`));
    const { pid } = worker;
    if (pid === undefined) return void worker.on('error', () => resolve('did not start'));
    worker.on('exit', (code, signal) => {
      killGroup(pid);
      const how = signal ? `was ended by ${signal}${hints[signal] ?? ''}` : `exited with code ${String(code)}`;
      // its last words may still be in the pipe. The timer is for a program of the job that keeps the pipe open
      const timer = setTimeout(resolve, graceMs, how);
      worker.once('close', () => {
        clearTimeout(timer);
        resolve(how);
      });
    });
  });
}

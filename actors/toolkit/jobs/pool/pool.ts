/**
 * Runs the function of a module in worker threads or child processes, one job at a time in each. They start on demand,
 * and stay for later jobs. A run settles only when its function has ended, or its thread or process is gone.
 */
import { EventEmitter, once } from 'node:events';
import { existsSync, statSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import { deserialize, serialize } from 'node:v8';
import { InvalidOption } from '../../../index.js';
import { checkChoice, checkCount, invalid } from '../../../common/checks.js';
import { ignore } from '../../base/waiting.js';
import type { JobContext } from '../types.js';
import type { RunOutcome } from './messages.js';
import { type Isolation, startWorker } from './options.js';
import { Runner } from './runner.js';
import { revive } from '../../../common/thrown.js';

/** Stands for the result of a job that has succeeded, if that result cannot leave its thread or process. */
export class Unsendable {
  constructor(readonly why: string) {}
}

/** The URL of a module's file. Throws {@link InvalidOption} if there is none. */
function locate(module: unknown): string {
  const text = module instanceof URL ? module.href : module;
  if (typeof text !== 'string' || !(isAbsolute(text) || text.startsWith('file:///'))) {
    throw invalid(
      "a job's module",
      "an absolute path or a file URL, such as new URL('./job.js', import.meta.url), unless you give a function",
      text,
    );
  }
  const url = isAbsolute(text) ? pathToFileURL(text).href : text;
  const file = fileURLToPath(url);
  if (existsSync(file) && statSync(file).isFile()) return url;
  throw new InvalidOption(`a job's module must be a file, but there is none at ${file}`);
}

/** The threads or processes of one queue. */
export class JobPool {
  readonly #module: string;
  readonly #runners = new Set<Runner>();
  /** The runs that have not settled. */
  readonly #runs = new Map<Runner, Promise<RunOutcome>>();
  readonly #events = new EventEmitter().setMaxListeners(0);
  #closed: Error | undefined;

  /**
   * `size`: how many jobs run at once. While `isPatient` says so, an aborted job may run on until `close`. Throws
   * {@link InvalidOption}.
   */
  constructor(
    module: URL | string,
    private readonly isolation: Isolation,
    private readonly size: number,
    private readonly isPatient: () => boolean = () => false,
  ) {
    this.#module = locate(module);
    checkChoice('isolation', isolation, ['process', 'thread']);
    checkCount('concurrency', size);
  }

  /**
   * Settles as the function does, also after the signal has aborted. A function that has not ended a second after that
   * is ended by force, and the run rejects with the signal's reason. If `progress` throws, that aborts the job too.
   * Rejects with `JobCrashed` after a crash, and with {@link InvalidOption} if the module gives no function. If the
   * caller passes `signal`, this reads `context.signal` only if the function has read its own.
   */
  async run(data: unknown, context: JobContext, signal = context.signal): Promise<unknown> {
    const task = { module: this.#module, id: context.id, attempt: context.attempt, data: serialize(data) };
    while (this.#runs.size >= this.size && !signal.aborted) await once(this.#events, 'free', { signal }).catch(ignore);
    if (this.#closed) throw this.#closed;
    signal.throwIfAborted();
    const runner = this.#idleRunner();
    const abort = (): void => runner.abort(signal.reason, this.isPatient());
    const run = runner.run(task, context.progress);
    signal.addEventListener('abort', abort);
    this.#runs.set(runner, run);
    try {
      return await this.#resultOf(await run, runner, context);
    } finally {
      signal.removeEventListener('abort', abort);
      this.#runs.delete(runner);
      this.#events.emit('free');
    }
  }

  /** Aborts all runs, and resolves when all threads or processes are gone. */
  async close(): Promise<void> {
    this.#closed ??= new Error(`the pool of ${fileURLToPath(this.#module)} is closed`);
    for (const runner of this.#runners) runner.abort(this.#closed);
    await Promise.allSettled(this.#runs.values());
    await Promise.all([...this.#runners].map((runner) => runner.end()));
  }

  #idleRunner(): Runner {
    for (const runner of this.#runners) if (runner.isUsable && !this.#runs.has(runner)) return runner;
    const runner = new Runner(startWorker(this.isolation));
    this.#runners.add(runner);
    void runner.ended.then(() => this.#runners.delete(runner));
    return runner;
  }

  async #resultOf(outcome: RunOutcome, runner: Runner, context: JobContext): Promise<unknown> {
    switch (outcome[0]) {
      case 'returned': {
        const [, result, hasReadSignal] = outcome;
        if (hasReadSignal) void context.signal;
        return deserialize(result);
      }
      case 'unsendable':
        return new Unsendable(outcome[1]);
      case 'threw': {
        const [, thrown, wasString] = outcome;
        // what is neither an error nor a string has crossed as the text that shows it
        throw typeof thrown === 'string' && !wasString ? { [inspect.custom]: () => thrown } : revive(thrown);
      }
      case 'unfit': {
        const [, why, cause] = outcome;
        // Node.js loads a module once, so only a new runner can load one that has been mended
        await runner.end();
        const options = cause === undefined ? {} : { cause: revive(cause) };
        throw new InvalidOption(`the job's module ${fileURLToPath(this.#module)} ${why}`, options);
      }
    }
  }
}

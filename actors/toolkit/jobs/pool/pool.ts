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
import { InvalidOption } from '../../../groups/api/index.js';
import { checkChoice, checkCount, invalid } from '../../../groups/errors/checks.js';
import { ignore } from '../../base/waiting.js';
import type { JobContext } from '../types.js';
import type { RunOutcome } from './messages.js';
import { type Isolation, startWorker } from './options.js';
import { Runner } from './runner.js';
import { revive, summaryOf } from '../../../storage/codec/thrown.js';

/** Stands for the result of a job that has succeeded, if that result cannot leave its thread or process. */
export class Unsendable {
  constructor(readonly why: string) {}
}

/** The module gives no function, so no job has begun. */
export class UnfitModule extends InvalidOption {}

const recipe = "With a bundler, deploy the module beside the bundle, and name it by path.resolve('jobs/NAME.js')";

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
  throw new InvalidOption(`a job's module must be a file, but there is none at ${file}. ${recipe}`);
}

/** The threads or processes of one queue. */
export class JobPool {
  readonly #module: string;
  /** True for a name such as webpack and Next.js give to their copy of a file, which lacks the file's imports. */
  readonly isCopy: boolean;
  readonly #runners = new Set<Runner>();
  /** The runs that have not settled. */
  readonly #runs = new Map<Runner, Promise<unknown>>();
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
    this.isCopy = /\/([\da-f]{20}|server\/assets\/[^/]+)\.\w+$/.test(this.#module);
    checkChoice('isolation', isolation, ['process', 'thread']);
    checkCount('concurrency', size);
  }

  /** How many threads or processes have loaded the module, or still may. */
  get usable(): number {
    return [...this.#runners].filter((each) => each.isUsable).length;
  }

  /** Loads the module in a new thread or process, which stays if there is room. Rejects with {@link UnfitModule}. */
  async load(): Promise<void> {
    const runner = this.#start();
    await this.#occupy(runner, this.#load(runner));
    if (this.#runners.size > this.size && !this.#runs.has(runner)) await runner.end();
  }

  /**
   * Settles as the function does, also after the signal has aborted. A function that has not ended a second after that
   * is ended by force, and the run rejects with the signal's reason. If `progress` throws, that aborts the job too.
   * Rejects with `JobCrashed` after a crash, and with {@link UnfitModule} if the module gives no function. If the
   * caller passes `signal`, this reads `context.signal` only if the function has read its own.
   */
  async run(data: unknown, context: JobContext, signal = context.signal): Promise<unknown> {
    const task = { id: context.id, attempt: context.attempt, data: serialize(data) };
    while (this.#runs.size >= this.size && !signal.aborted) await once(this.#events, 'free', { signal }).catch(ignore);
    if (this.#closed) throw this.#closed;
    signal.throwIfAborted();
    const idle = [...this.#runners].find((each) => each.isUsable && !this.#runs.has(each));
    const runner = idle ?? this.#start();
    const abort = (): void => runner.abort(signal.reason, this.isPatient());
    const work = async () => resultOf(await runner.run(task, context.progress), context);
    signal.addEventListener('abort', abort);
    const run = this.#occupy(runner, idle ? work() : this.#load(runner, signal).then(work));
    return run.finally(() => signal.removeEventListener('abort', abort));
  }

  /** Aborts all runs, and resolves when all threads or processes are gone. */
  async close(): Promise<void> {
    this.#closed ??= new Error(`the pool of ${fileURLToPath(this.#module)} is closed`);
    for (const runner of this.#runners) runner.abort(this.#closed);
    await Promise.allSettled(this.#runs.values());
    await Promise.all([...this.#runners].map((runner) => runner.end()));
  }

  #start(): Runner {
    const runner = new Runner(startWorker(this.isolation), this.#module);
    this.#runners.add(runner);
    void runner.ended.then(() => this.#runners.delete(runner));
    return runner;
  }

  #occupy(runner: Runner, run: Promise<unknown>): Promise<unknown> {
    this.#runs.set(runner, run);
    return run.finally(() => this.#runs.delete(runner) && this.#events.emit('free'));
  }

  async #load(runner: Runner, signal?: AbortSignal): Promise<void> {
    const outcome = await runner.run().catch((error): RunOutcome => ['unfit', `does not load (${summaryOf(error)})`]);
    // Node.js loads a module once, so only a new runner can load one that has been mended
    if (outcome[0] === 'unfit') await runner.end();
    if (this.#closed) throw this.#closed;
    signal?.throwIfAborted();
    if (outcome[0] !== 'unfit') return;
    const [, why, cause] = outcome;
    const message = `the job's module ${fileURLToPath(this.#module)} ${why}${this.isCopy ? `. ${recipe}` : ''}`;
    throw new UnfitModule(message, cause === undefined ? {} : { cause: revive(cause) });
  }
}

function resultOf([how, value, flag]: RunOutcome, context: JobContext): unknown {
  if (how === 'unsendable') return new Unsendable(value);
  // what is neither an error nor a string has crossed as the text that shows it
  if (how === 'threw') throw typeof value === 'string' && !flag ? { [inspect.custom]: () => value } : revive(value);
  if (flag) void context.signal;
  return how === 'returned' ? deserialize(value) : undefined;
}

/**
 * The child process in which LevelDB runs. A damaged table can fail one of LevelDB's assertions, and a cut one raises
 * SIGBUS; either ends only this process. It also has its own threads, so no compaction delays the sync of a log.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { clearTimeout, setImmediate, setTimeout } from 'node:timers';
import { engineError } from '../../disk/engine.js';
import type { EngineReply, EngineRequest } from './requests.js';

/** The code of an error for a request whose process has ended. */
export const endedCode = 'ECHILD';
/** Far longer than a start or a step of a compaction takes. */
const stuckMillis = 30_000;

/** True if a process could not start, but may later. */
export function isShortage(error: unknown): boolean {
  const { syscall = '', code = '' } = error as NodeJS.ErrnoException;
  return syscall.startsWith('spawn') && ['EAGAIN', 'EMFILE', 'ENFILE', 'ENOMEM'].includes(code);
}

/** Throws if there is none. */
function findProgram(): string {
  // tools that trace a server's files follow this form
  const beside = String(new URL('./level-process.js', import.meta.url));
  if (/^file:.*\/level-process\.js$/.test(beside) && existsSync(fileURLToPath(beside))) return fileURLToPath(beside);
  // this module is part of a bundle
  const manifest = createRequire(import.meta.url).resolve(['nact-groups', 'package.json'].join('/'));
  return join(dirname(manifest), 'dist/package/actors/storage/store/engine/level-process.js');
}

/** Shows the engine's package to tools that trace a server's files. Turbopack copies a program without its imports. */
function namePackage(): void {
  try {
    createRequire(import.meta.url).resolve('classic-level');
  } catch {
    // the program looks from its own place, and says what it lacks
  }
}

function start(): ChildProcess {
  // a program that was compiled into its runtime would start itself without end
  if (process.env.NACT_ENGINE_PARENT) throw new Error('this runtime cannot start another program');
  namePackage();
  const isNode = !process.versions.bun && !process.versions.deno;
  return fork(findProgram(), [], {
    execArgv: isNode ? ['--max-semi-space-size=4', '--max-old-space-size=1024'] : [],
    env: {
      ...process.env,
      NACT_ENGINE_PARENT: String(process.pid),
      NODE_OPTIONS: process.versions.pnp ? process.env.NODE_OPTIONS : '',
      // each compaction and each write occupies a thread
      UV_THREADPOOL_SIZE: '16',
      MALLOC_ARENA_MAX: '2',
    },
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  });
}

/** One run of the process. It keeps its parent alive only while a request is open. */
export class EngineProcess {
  /** The signal, exit code or error with which it has ended. */
  end: string | undefined;
  #lastId = 0;
  readonly #child = start();
  readonly #unsent: EngineRequest[] = [];
  readonly #open = new Map<number, { resolve(result: unknown): void; reject(error: Error): void }>();

  constructor() {
    this.#child.on('message', (replies: EngineReply[]) => {
      // under --watch, Node.js sends messages of its own
      if (Array.isArray(replies)) for (const reply of replies) this.#settle(reply);
    });
    this.#child.on('error', (error) => this.#ended(error.message, isShortage(error) ? error : undefined));
    this.#child.on('exit', (code, signal) => this.#ended(signal ?? `code ${String(code)}`));
  }

  ask(database: number, method: EngineRequest[2], args: unknown[]): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const id = ++this.#lastId;
      this.#open.set(id, { resolve, reject });
      if (this.end) return this.#ended(this.end);
      if (this.#open.size === 1) this.#hold('ref');
      if (this.#unsent.push([id, database, method, args]) === 1) setImmediate(() => this.#send());
    });
  }

  /** A send fails only if the process ends. */
  #send(): void {
    if (!this.end) this.#child.send(this.#unsent.splice(0), () => undefined);
  }

  /** Kills the process if its answer takes too long. */
  unlessStuck<T>(answer: Promise<T>): Promise<T> {
    const timer = setTimeout(() => this.kill(), stuckMillis);
    return answer.finally(() => clearTimeout(timer));
  }

  kill(): void {
    if (!this.end) this.#child.kill('SIGKILL');
  }

  #hold(how: 'ref' | 'unref'): void {
    this.#child[how]();
    this.#child.channel?.[how]?.();
  }

  #settle([id, result, error]: EngineReply): void {
    const request = this.#open.get(id);
    this.#open.delete(id);
    if (this.#open.size === 0) this.#hold('unref');
    if (error) request?.reject(engineError(error.code, error.message));
    else request?.resolve(result);
  }

  #ended(how: string, shortage?: Error): void {
    this.end = how;
    const error = shortage ?? engineError(endedCode, `the process of the storage engine has ended with ${how}`);
    for (const request of this.#open.values()) request.reject(error);
    this.#open.clear();
  }
}

/**
 * The real engine: `classic-level`, in one child process for all databases. If that process ends, each database opens
 * in the next one and repeats its open requests. Only its snapshots are lost.
 */
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Semaphore } from '../../semaphore.js';
import { batchBytes } from '../../disk/engine.js';
import type { Batch, Database, DatabaseReader, Engine, OpenMode, Scan, Scanned } from '../../disk/engine.js';
import { codeOf } from '../../disk/failures.js';
import type { UnionPage } from '../volume.js';
import type { UnionRequest } from '../volumes/union-pages.js';
import { endedCode, EngineProcess, isShortage } from './engine-process.js';
import type { LevelDatabase } from './level-database.js';
import type { Method } from './requests.js';

type Result<M extends Method> = Awaited<ReturnType<LevelDatabase[M]>>;

/** The batches that wait for the write before them. They are written as one, and so share its syncs. */
interface Gathering {
  readonly batches: Batch[];
  bytes: number;
  readonly written: Promise<void>;
}

const gatheredBytesMax = 1024 * 1024;
/** A request fails when so many processes have ended under it. */
const attemptsMax = 4;
const pauseMillis = { ended: 50, shortage: 500 };

/** Repeats a request whose process has ended. While none can start, it waits as for a stalled disk. */
async function persistently<T>(request: () => Promise<T>): Promise<T> {
  for (let ends = 0; ;) {
    try {
      return await request();
    } catch (error) {
      if (isShortage(error)) await sleep(pauseMillis.shortage);
      else if (codeOf(error) === endedCode && ++ends < attemptsMax) await sleep(pauseMillis.ended);
      else throw error;
    }
  }
}

class RemoteDatabase implements Database {
  #process: EngineProcess | undefined;
  #opened: Promise<unknown> | undefined;
  #isClosed = false;
  #lastSnapshot = 0;
  #gathering: Gathering | undefined;
  /** One at a time, so that a repeated write never follows a later one. */
  readonly #writes = new Semaphore(1);

  constructor(
    private readonly running: () => EngineProcess,
    private readonly number: number,
    private readonly path: string,
    private mode: OpenMode,
    private readonly warn?: (text: string) => void,
  ) {}

  /** Runs `use` with a process that has this database open. */
  connected(use: (process: EngineProcess) => unknown): Promise<unknown> {
    return persistently(async () => {
      if (this.#isClosed) throw new Error('the database is closed');
      const process = this.running();
      if (process !== this.#process) this.#openIn(process);
      await this.#opened;
      return use(process);
    });
  }

  #openIn(process: EngineProcess): void {
    const isSuspect = this.#process !== undefined && this.#process.end !== 'SIGKILL';
    if (this.#process?.end)
      this.warn?.(`the storage engine's process has ended with ${this.#process.end}, and starts again`);
    this.#process = process;
    this.#opened = process.ask(this.number, 'open', [this.path, this.mode, isSuspect]).then(() => {
      if (this.mode === 'create') this.mode = 'write';
    });
  }

  #ask<M extends Method>(method: M, ...args: Parameters<LevelDatabase[M]>): Promise<Result<M>> {
    return this.connected((process) => process.ask(this.number, method, args)) as Promise<Result<M>>;
  }

  get(keys: string[], lengthMax?: number): Promise<(string | undefined)[]> {
    return this.#ask('get', 0, keys, lengthMax);
  }

  scan(scans: readonly Scan[], lengthMax?: number): Promise<Scanned[]> {
    return this.#ask('scan', 0, scans, lengthMax);
  }

  readUnion(request: UnionRequest): Promise<UnionPage> {
    return this.#ask('readUnion', request);
  }

  write(batch: Batch): Promise<void> {
    const bytes = batchBytes(batch);
    if (!this.#gathering || this.#gathering.bytes + bytes > gatheredBytesMax) this.#gathering = this.#gather();
    this.#gathering.batches.push(batch);
    this.#gathering.bytes += bytes;
    return this.#gathering.written;
  }

  #gather(): Gathering {
    const batches: Batch[] = [];
    const written = this.#writes.enqueue(() => {
      if (this.#gathering?.batches === batches) this.#gathering = undefined;
      return this.#ask('write', batches);
    });
    return { batches, bytes: 0, written };
  }

  snapshot(): DatabaseReader {
    this.#gathering = undefined;
    const number = ++this.#lastSnapshot;
    const made = this.#writes.enqueue(() => this.#ask('snapshot', number));
    return {
      get: (keys, lengthMax) => made.then(() => this.#ask('get', number, keys, lengthMax)),
      scan: (scans, lengthMax) => made.then(() => this.#ask('scan', number, scans, lengthMax)),
      close: () => made.then(() => this.#ask('release', number)).catch(() => undefined),
    };
  }

  compact(cursor: string): Promise<string | undefined> {
    return this.#ask('compact', cursor);
  }

  bytes(): Promise<number> {
    return this.#ask('bytes');
  }

  verify(): Promise<void> {
    return this.#ask('verify');
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const closed = Promise.allSettled([this.#opened]).then(() => this.#process?.ask(this.number, 'close', []));
    await this.#process?.unlessStuck(closed).catch(() => undefined);
  }
}

class LevelEngine implements Engine {
  #process: EngineProcess | undefined;
  #loaded: Promise<string | undefined> | undefined;
  #lastDatabase = 0;

  #running(): EngineProcess {
    if (!this.#process || this.#process.end) this.#process = new EngineProcess();
    return this.#process;
  }

  whyMissing(): Promise<string | undefined> {
    this.#loaded ??= this.#load();
    return this.#loaded;
  }

  async #load(): Promise<string | undefined> {
    try {
      await persistently(() => {
        const process = this.#running();
        return process.unlessStuck(process.ask(0, 'load', []));
      });
      return undefined;
    } catch (error) {
      this.#process?.kill();
      return `the package classic-level cannot be loaded (${(error as Error).message.split('\n')[0]!})`;
    }
  }

  async open(path: string, mode: OpenMode, warn?: (text: string) => void): Promise<Database> {
    const database = new RemoteDatabase(() => this.#running(), ++this.#lastDatabase, resolve(path), mode, warn);
    try {
      await database.connected(() => undefined);
      return database;
    } catch (error) {
      await database.close();
      throw error;
    }
  }
}

/** The engine for the files of this machine. It starts nothing until it is used. */
export const levelEngine: Engine = new LevelEngine();

/** One open LevelDB, in the engine's process. Its methods are the requests of `level-engine.ts`. */
import { constants, mkdtempSync, rmSync } from 'node:fs';
import { access, copyFile, readdir, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Semaphore } from '../../semaphore.js';
import { batchBytes, engineError, scanBytesMax, staleCode } from '../../disk/engine.js';
import type { Batch, OpenMode, Scan, Scanned } from '../../disk/engine.js';
import type { UnionPage } from '../volume.js';
import { readUnion, type UnionRequest } from '../volumes/union-pages.js';
import { chainRoot, checkChain, writeChained, type Level } from './level-chain.js';
import { tablesOf, unlessRemoved, verifyTables } from './level-files.js';
import { Getter, type Snapshot } from './level-gets.js';
import { Steps } from './level-steps.js';
import { MixedTables } from './mixed-tables.js';
import { bufferBytes, WriteBuffers, type Buffering } from './write-buffers.js';

const settings = {
  valueEncoding: 'buffer',
  // plain tables are read in place from the page cache, and `level-files.ts` can check them
  compression: false,
  // only for tables beyond the thousand that LevelDB maps in a process
  cacheSize: 128 * 1024,
  writeBufferSize: bufferBytes,
  // about 3 GB of tables. A page reads 100 rows from all over, and would otherwise open most of their tables again
  maxOpenFiles: 2000,
};
/** The engine of a killed process holds its locks a moment longer. */
const lockMillisMax = 10_000;
/** A step of a compaction rewrites about 32 MB. */
const stepTables = 16;

const buffers = new WriteBuffers();
/** A database that opens reads its log into memory. */
const openings = new Semaphore(4);

/** See `Database`. Snapshots have numbers, and 0 is the present. */
export class LevelDatabase implements Buffering {
  #level!: Level;
  #mixed!: MixedTables;
  #lastBatch = -1;
  /** The temporary directory of a database that is only read. */
  #copy: string | undefined;
  #reopening: Promise<void> | undefined;
  readonly #steps = new Steps();
  readonly #getter = new Getter();
  readonly #writes = new Semaphore(1);
  readonly #reads = new Set<Promise<unknown>>();
  readonly #snapshots = new Map<number, Snapshot>();

  /** `isSuspect` says that the database may have crashed an engine, so all tables are checked first. */
  async open(path: string, mode: OpenMode, isSuspect: boolean): Promise<void> {
    const { ClassicLevel } = await import('classic-level');
    const location = mode === 'read' ? await this.#copyOf(path) : path;
    this.#mixed = new MixedTables(location);
    if (mode !== 'create') {
      await checkRights(location);
      await (isSuspect ? verifyTables(location, await tablesOf(location)) : this.#mixed.check());
    }
    // LevelDB makes it with a mode that would keep out the other users of a shared directory
    if (mode === 'create') await writeFile(join(location, 'LOCK'), '');
    this.#level = new ClassicLevel(location, { ...settings, createIfMissing: mode === 'create' });
    await openPatiently(this.#level);
    if (mode === 'create') await this.write([]);
    else this.#lastBatch = await checkChain(this.#level);
  }

  /** LevelDB writes whenever it opens, but never changes a table. */
  async #copyOf(path: string): Promise<string> {
    this.#copy = mkdtempSync(join(tmpdir(), 'nact-groups-store-'));
    for (const name of await readdir(path)) {
      const place = name.endsWith('.ldb') && process.platform !== 'win32' ? symlink : copyFile;
      if (name !== 'LOCK') await place(join(path, name), join(this.#copy, name));
    }
    return this.#copy;
  }

  async #read<T>(number: number, read: (snapshot: Snapshot) => Promise<T>): Promise<T> {
    while (this.#reopening) await this.#reopening;
    const snapshot = number === 0 ? this.#level.snapshot() : this.#snapshots.get(number);
    if (!snapshot) throw engineError(staleCode, 'the snapshot has ended');
    const result = this.#mixed.beforeRead().then(() => read(snapshot));
    this.#reads.add(result);
    try {
      return await result;
    } finally {
      this.#reads.delete(result);
      if (number === 0) await snapshot.close();
    }
  }

  get(number: number, keys: string[], lengthMax?: number): Promise<(string | undefined)[]> {
    return this.#read(number, (snapshot) => this.#getter.get(this.#level, snapshot, keys, lengthMax));
  }

  scan(number: number, scans: readonly Scan[], lengthMax?: number): Promise<Scanned[]> {
    return this.#read(number, (snapshot) => Promise.all(scans.map((scan) => this.#scan(snapshot, scan, lengthMax))));
  }

  readUnion(request: UnionRequest): Promise<UnionPage> {
    return this.#read(0, (snapshot) => {
      const get = (keys: string[]) => this.#getter.get(this.#level, snapshot, keys);
      return readUnion({ get, scan: (scans) => Promise.all(scans.map((scan) => this.#scan(snapshot, scan))) }, request);
    });
  }

  async #scan(snapshot: Snapshot, { from, to, reverse, most, isAscii }: Scan, lengthMax?: number): Promise<Scanned> {
    const options = { gte: from, lt: to, reverse, snapshot, highWaterMarkBytes: scanBytesMax };
    const iterator = this.#level.iterator<string, Buffer | string>({
      ...options,
      valueEncoding: isAscii ? 'utf8' : 'buffer',
    });
    try {
      const entries = await iterator.nextv(most + 1);
      const isLast = entries.splice(most).length === 0 && (await iterator.nextv(1)).length === 0;
      const values = entries.map(([, value]) =>
        typeof value === 'string' ? value : value.toString('latin1', 0, lengthMax),
      );
      return { keys: entries.map(([key]) => key), values, isLast };
    } finally {
      await iterator.close();
    }
  }

  write(batches: readonly Batch[]): Promise<void> {
    return this.#writes.enqueue(async () => {
      await this.#steps.admit(batches.reduce((sum, batch) => sum + batchBytes(batch), 0));
      await buffers.room();
      await this.#write(batches);
    });
  }

  async #write(batches: readonly Batch[]): Promise<void> {
    await writeChained(this.#level, ++this.#lastBatch, batches);
    buffers.note(this, batches);
  }

  /** No table has the empty key, so this only turns the log into a table. */
  async emptyBuffers(): Promise<void> {
    await this.#level.compactRange('', '');
  }

  snapshot(number: number): Promise<void> {
    return this.#writes.enqueue(() => void this.#snapshots.set(number, this.#level.snapshot()));
  }

  async release(number: number): Promise<void> {
    const snapshot = this.#snapshots.get(number);
    this.#snapshots.delete(number);
    await Promise.allSettled(this.#reads);
    await snapshot?.close();
  }

  async compact(cursor: string): Promise<string | undefined> {
    const level = this.#level;
    await this.#steps.rest(level);
    if (cursor === '') await this.emptyBuffers();
    const tables = await tablesOf(level.location);
    const starts = [...new Set(tables.map(({ first }) => first.toString()))].filter((key) => key >= cursor).sort();
    const next = starts.length > stepTables ? between(starts[stepTables - 1]!, starts[stepTables]!) : undefined;
    await this.#touch(starts.slice(0, stepTables).filter((key) => key < chainRoot));
    await this.#steps.take(level, cursor, next ?? '\uffff');
    if (next === undefined) await this.#writes.enqueue(() => this.#reopen());
    return next;
  }

  /** Writes keys as they are. LevelDB rewrites a table of its last level only for a newer key within it. */
  #touch(keys: string[]): Promise<void> {
    return this.#writes.enqueue(async () => {
      const values = (await this.get(0, keys)).map((value) => value ?? null);
      await this.#write([{ keys, values }]);
    });
  }

  /** LevelDB's manifest and its diary name old keys, and grow until it opens again. */
  async #reopen(): Promise<void> {
    if (this.#snapshots.size > 0 || this.#level.status !== 'open') return;
    this.#reopening = Promise.allSettled(this.#reads).then(async () => {
      await this.#level.close();
      await openPatiently(this.#level);
      await checkChain(this.#level);
    });
    await this.#reopening;
    this.#reopening = undefined;
  }

  async bytes(): Promise<number> {
    const { location } = this.#level;
    let sum = 0;
    for (const name of await readdir(location))
      sum += (await stat(join(location, name)).catch(unlessRemoved))?.size ?? 0;
    return sum;
  }

  async verify(): Promise<void> {
    const { location } = this.#level;
    await verifyTables(location, await tablesOf(location));
  }

  async close(): Promise<void> {
    try {
      await this.#writes.enqueue(() => this.#level?.close());
    } finally {
      buffers.forget(this);
      this.removeCopy();
    }
  }

  removeCopy(): void {
    if (this.#copy) rmSync(this.#copy, { recursive: true, force: true });
  }
}

/** The shortest start of `high` that is above `low`. A cursor is stored, and must not keep a removed key. */
function between(low: string, high: string): string {
  let length = 1;
  while (high.slice(0, length) <= low) length += 1;
  return high.slice(0, length);
}

/** LevelDB would skip a log that it may not read, and then remove it. */
async function checkRights(path: string): Promise<void> {
  const logs = (await readdir(path)).filter((name) => name.endsWith('.log'));
  for (const name of logs) await access(join(path, name), constants.R_OK).catch(unlessRemoved);
}

async function openPatiently(level: Level): Promise<void> {
  const deadline = performance.now() + lockMillisMax;
  while (level.status !== 'open') {
    await openings
      .run(() => level.open())
      .catch((error: Error) => {
        const isLocked = (error.cause as NodeJS.ErrnoException | undefined)?.code === 'LEVEL_LOCKED';
        if (!isLocked || performance.now() > deadline) throw error;
        return sleep(20);
      });
  }
  await rm(join(level.location, 'LOG.old'), { force: true });
}

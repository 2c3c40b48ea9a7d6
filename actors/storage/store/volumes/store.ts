/** Opens a store, and keeps the list of its volumes. */
import { dirname } from 'node:path';
import { assert } from '../../../../lib/assert.js';
import { Semaphore } from '../../semaphore.js';
import { damagedCode, engineError, type Database, type Engine, type OpenMode } from '../../disk/engine.js';
import type { FileSystem } from '../../disk/file-system.js';
import { DiskFailed } from '../../disk/disk-failed.js';
import type { Store, Volume } from '../volume.js';
import { isDamage, isMarkedDamaged, markDamaged, randomId, storeFailure } from './directory.js';
import { headSpace, type Head } from './head.js';
import { Shelf } from './shelf.js';
import { StoredVolume } from './stored-volume.js';
import { emptySummary } from './summary.js';
import { Upkeep, type StoreClock } from './upkeep.js';
import { RowBatch, rowsMax } from './witnesses.js';

/** Which store to open, and how. */
export interface StoreOptions {
  readonly files: FileSystem;
  /** By default that of the files. */
  readonly engine?: Engine;
  /** The store's directory, which `create` makes. */
  readonly path: string;
  readonly id: string;
  /** `read` changes no file, and is for a store that no process writes. */
  readonly mode: OpenMode;
  /** Without it, the store does nothing in the background. */
  readonly clock?: StoreClock | undefined;
  /** See `Engine.open`. */
  readonly warn?: (text: string) => void;
  /** Called once if the open store fails. From then on all calls reject. */
  readonly onFailure?: ((error: DiskFailed, isDamage: boolean) => void) | undefined;
}

class OpenStore implements Store {
  readonly id: string;
  readonly path: string;
  readonly volumes = new Map<string, StoredVolume>();
  readonly #shelf: Shelf;
  readonly #clearings = new Semaphore(1);
  #upkeep: Upkeep | undefined;
  #isLoaded = false;
  #lastSlot = 0;

  constructor(
    database: Database,
    private readonly options: StoreOptions,
  ) {
    this.id = options.id;
    this.path = options.path;
    this.#shelf = new Shelf(database, {
      id: this.id,
      path: this.path,
      isReadOnly: options.mode === 'read',
      wall: () => options.clock?.wall() ?? Date.now(),
      onFailure: (error) => this.#failed(error),
    });
  }

  #failed(error: DiskFailed): void {
    if (!this.#isLoaded) return;
    markIfDamaged(this.options, error);
    this.options.onFailure?.(error, isDamage(error));
  }

  async load(): Promise<void> {
    const { clock, mode } = this.options;
    await this.#shelf.compaction.load(this.#shelf.reader);
    for (const head of await this.#shelf.union.load(await this.#heads())) {
      const volume = this.#volumeOf(head);
      this.#lastSlot = Math.max(this.#lastSlot, head.slot);
      if (!head.isRemoved) this.volumes.set(head.id, volume);
      else if (mode !== 'read') this.#clear(volume);
    }
    if (clock && mode !== 'read') this.#upkeep = new Upkeep(this.#shelf, this.volumes, clock);
    this.#isLoaded = true;
  }

  async #heads(from = ''): Promise<Head[]> {
    const { items, isLast } = await this.#shelf.reader.rows(headSpace, { from }, rowsMax);
    const heads = items.map(([, text]) => JSON.parse(text as string) as Head);
    return isLast ? heads : heads.concat(await this.#heads(`${items.at(-1)![0]}\0`));
  }

  #volumeOf(head: Head): StoredVolume {
    return new StoredVolume(this.#shelf, head, (volume) => {
      if (this.volumes.get(head.id) !== volume) return;
      this.volumes.delete(head.id);
      this.#clear(volume);
    });
  }

  #clear(volume: StoredVolume): void {
    this.#clearings.enqueue(() => volume.clear()).catch((error: unknown) => this.#shelf.fail(error));
  }

  async create(version: number, id = randomId(this.options.files)): Promise<Volume> {
    assert(!this.volumes.has(id), 'the ids of volumes differ');
    const lists = { first: 0, next: 0, bytes: 0, since: version };
    const slot = ++this.#lastSlot;
    const volume = this.#volumeOf({ id, slot, version, versionMax: version, summary: emptySummary, lists });
    const batch = new RowBatch();
    await volume.commit(batch, { union: { tag: this.#shelf.union.enrol(batch), digest: emptySummary.digest } });
    this.volumes.set(id, volume);
    return volume;
  }

  async verify(onProgress?: (share: number) => void): Promise<void> {
    let done = 0;
    await this.#shelf.verifyFiles();
    for (const volume of this.volumes.values()) {
      let isDone = await volume.sweep('start');
      while (!isDone) isDone = await volume.sweep('cursor');
      onProgress?.(++done / this.volumes.size);
    }
  }

  close(): Promise<void> {
    this.#upkeep?.stop();
    return this.#shelf.close();
  }
}

function markIfDamaged({ files, path, mode }: StoreOptions, error: DiskFailed): void {
  if (isDamage(error) && mode !== 'read') markDamaged(files, path);
}

/** A process without a store loads nothing of the real engine. */
const lateEngine: Engine = {
  whyMissing: () => import('../engine/level-engine.js').then(({ levelEngine }) => levelEngine.whyMissing(), String),
  open: (...args) => import('../engine/level-engine.js').then(({ levelEngine }) => levelEngine.open(...args)),
};

/** The engine for stores on these files. */
export function engineOf(files: FileSystem): Engine {
  return files.engine ?? lateEngine;
}

/** Loads the engine for these files. Gives the cause and the remedy if it cannot. */
export async function whyNoEngine(files: FileSystem): Promise<string | undefined> {
  const why = await engineOf(files).whyMissing();
  return why && `${why}; install nact-groups with its optional dependencies, and let it start a child process`;
}

/** Rejects with `DiskFailed`; see `isDamage`. A missing store is damaged. Without the engine it touches nothing. */
export async function openStore(options: StoreOptions): Promise<Store> {
  const { files, path, mode } = options;
  const why = await whyNoEngine(files);
  if (why) throw new DiskFailed(path, `it needs the storage engine, but ${why}`);
  let store: OpenStore | undefined;
  try {
    if (mode === 'create') files.makeDirectory(path);
    if (isMarkedDamaged(files, path)) throw engineError(damagedCode, 'an earlier run has marked it so');
    store = new OpenStore(await (options.engine ?? engineOf(files)).open(path, mode, options.warn), options);
    if (mode === 'create') await Promise.all([path, dirname(path)].map((each) => files.syncDirectory(each)));
    await store.load();
    return store;
  } catch (error) {
    const failed = storeFailure(path, error);
    markIfDamaged(options, failed);
    await store?.close();
    throw failed;
  }
}

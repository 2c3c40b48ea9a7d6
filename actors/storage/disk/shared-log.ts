/**
 * The shared log of a folder: one fsync for all groups that are busy at once (rule P14). Each log still writes its own
 * file, but syncs a copy of its new records here. It is then *attached*. A rotation detaches all logs, which sync
 * their own files, and removes the shared one. For what a crash leaves, see redo.ts and retired.ts.
 */
import { join } from 'node:path';
import { doubled } from '../../../lib/backoff.js';
import { Semaphore } from '../semaphore.js';
import type { SharedTail } from './log-reader.js';
import { LogWriter, type Home, type SyncSharing } from './log-writer.js';
import { freeName, sharedName } from './names.js';
import { sharedIdentity, SharedReader } from './redo.js';
import { Retired } from './retired.js';

/** Fewer logs sync faster side by side than in turns. */
const logsMin = 3;
/** A log is attached after so many syncs beside others: attaching and detaching cost it three. */
const crowdedSyncsMin = 8;
/** A rotation comes after so many bytes, or after this time without any. */
const rotateAfter = { bytes: 32 * 1024 * 1024, millis: 1000 };
/** The time between two tries to remove a file doubles within these limits. What was read is kept for `memory`. */
const sweepMillis = { min: 1000, max: 600_000, memory: 10_000 };

/** What the shared log needs of its node. */
export interface SharingNode {
  after(millis: number, run: () => void): void;
  /** Hears of a failure that loses nothing, and is tried again. */
  warn(text: string): void;
}

/** Makes, fills and removes the shared log. */
export class SharedLog implements SyncSharing {
  syncing = 0;
  /** Set while the file takes records. */
  #writer: LogWriter | undefined;
  #bytes = 0;
  #crowdedSyncs = new WeakMap<LogWriter, number>();
  readonly #attached = new Set<LogWriter>();
  /** The keys of the logs that have failed while they were attached. */
  #failed = new Set<string>();
  /** True from the decision to make the file until it is retired. */
  #isInUse = false;
  readonly #path: string;
  readonly #reader: SharedReader;
  readonly #retired: Retired;
  readonly #queue = new Semaphore(1);

  constructor(
    private readonly home: Home,
    private readonly domain: string,
    private node: SharingNode | undefined,
  ) {
    this.#path = join(home.path, sharedName);
    this.#reader = new SharedReader(home.files, domain, (forget) => this.node?.after(sweepMillis.memory, forget));
    this.#retired = new Retired({ ...home, shared: this }, this.#reader, (text) => this.node?.warn(text));
  }

  admits(log: LogWriter): boolean {
    if (this.syncing < logsMin || !this.node) return false;
    const syncs = (this.#crowdedSyncs.get(log) ?? 0) + 1;
    this.#crowdedSyncs.set(log, syncs);
    // with a key in two files, the older could pass for the newer if that is lost
    if (syncs < crowdedSyncsMin || this.#retired.keys.has(this.#path)) return false;
    if (!this.#isInUse) void this.#queue.enqueue(() => this.#create()).catch((error) => this.#failToCreate(error));
    this.#isInUse = true;
    return this.#writer !== undefined;
  }

  async #create(): Promise<void> {
    const writer = new LogWriter(this.home, sharedIdentity(this.domain));
    await writer.publish(this.#path);
    [this.#writer, this.#bytes] = [writer, 0];
    this.#watch(writer);
  }

  #failToCreate(error: unknown): void {
    this.node?.warn(`this node cannot make '${this.#path}', so each log syncs its own file: ${String(error)}`);
    this.#watch(undefined);
  }

  /** Begins a rotation once the file is idle. Without a writer, that clears up after a failure. */
  #watch(writer: LogWriter | undefined, bytes = this.#bytes): void {
    this.node?.after(rotateAfter.millis, () => {
      if (this.#writer !== writer) return;
      if (this.#bytes > bytes) return this.#watch(writer);
      this.#crowdedSyncs = new WeakMap();
      void this.#rotate();
    });
  }

  async sync(log: LogWriter, head: Uint8Array, records: Uint8Array): Promise<boolean> {
    const writer = this.#writer as LogWriter;
    this.#attached.add(log);
    writer.append(head, records);
    this.#bytes += head.length + records.length;
    let isSynced = true;
    await writer.sync().catch(() => (isSynced = false));
    if (this.#writer === writer && (!isSynced || this.#bytes >= rotateAfter.bytes)) void this.#rotate();
    return isSynced;
  }

  release(log: LogWriter, hasFailed: boolean): void {
    if (!hasFailed) for (const keys of [this.#failed, ...this.#retired.keys.values()]) keys?.delete(log.key);
    if (!this.#attached.delete(log) || !hasFailed) return;
    this.#failed.add(log.key);
    // the log's next writer may put other records at the offsets of the last copy
    if (this.#writer) void this.#rotate();
  }

  async tailOf(path: string, key: string): Promise<SharedTail | undefined> {
    return (await this.#reader.find(path, key))?.get(key);
  }

  /** Moves the shared log of a dead node into this folder. The caller holds the locks, and syncs the folders. */
  adopt(from: string): void {
    const { files, path } = this.home;
    const taken = { has: (each: string) => files.exists(each) || this.#retired.keys.has(each) };
    const to = freeName(taken, (n) => join(path, `shared.${n}.wal`));
    files.rename(from, to);
    this.#retired.keys.set(to, undefined);
    this.#sweepLater(to);
  }

  #sweepLater(path: string, millis = sweepMillis.min): void {
    if (!this.#retired.keys.has(path)) return;
    const again = (): void => this.#sweepLater(path, doubled(millis, sweepMillis.max));
    this.node?.after(
      millis,
      () => this.node && void this.#queue.enqueue(() => this.#retired.sweep([path])).then(again),
    );
  }

  /** Detaches all logs and retires the file. Never rejects. */
  #rotate(): Promise<void> {
    this.#writer = undefined;
    return this.#queue.enqueue(async () => {
      if (!this.#isInUse) return;
      await Promise.all([...this.#attached].map((log) => log.detach()));
      for (const writer of this.home.writers) await writer.close();
      this.#retired.keys.set(this.#path, this.#failed);
      [this.#isInUse, this.#failed] = [false, new Set()];
      await this.#retired.sweep([this.#path]);
      this.#sweepLater(this.#path);
    });
  }

  /** Once all writers are closed: leaves each log of the folder whole in its own file. Never rejects. */
  async close(): Promise<void> {
    this.node = undefined;
    await this.#rotate();
    await this.#retired.sweep();
    await this.#retired.redoAll().catch(() => undefined);
    await this.#retired.sweep();
  }
}

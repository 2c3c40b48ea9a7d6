/**
 * Appends to a write-ahead log, with group commit. All operations on the file run in one queue, and the first failure
 * is final: after a failed fsync the kernel may have dropped the dirty pages, and a second fsync would report success
 * without them.
 */
import { join } from 'node:path';
import { DiskFailed } from './disk-failed.js';
import { failure, ifPossible, vanished } from './failures.js';
import type { FileSystem, OpenFile } from './file-system.js';
import {
  encodeCopyHead,
  encodeHead,
  encodeSyncedOffset,
  keyOf,
  newestFormat,
  syncedOffsetSlots,
  recordsOffset,
} from './format.js';
import { readBatches, readLog, readStart, type LogExtent, type LogIdentity, type SharedTail } from './log-reader.js';
import { LogTail } from './log-tail.js';
import { asidePath, draftOf, freePath, logName } from './names.js';

/** The buffer is written out at this size, even if nobody asks for a sync. */
const waitingBytesMax = 1024 * 1024;
/** So many bytes of a copy may wait for the disk. */
const pendingBytesMax = 8 * 1024 * 1024;
/** No other process can lock a folder, inherit its votes and continue its log in less time than this. */
const takeoverMillis = 2;

/** What a log needs of its folder. */
export interface Home {
  readonly files: FileSystem;
  readonly path: string;
  /** The writers that are open. */
  readonly writers: Set<LogWriter>;
  /** Throws unless this node still holds the folder. */
  checkHeld(): void;
  readonly shared?: SyncSharing;
  /** Is told when a log of this group was removed or set aside. */
  readonly onRemoval?: ((group: string) => void) | undefined;
}

/** What a log needs of the shared log: see shared-log.ts. */
export interface SyncSharing {
  /** How many syncs of logs wait or run. */
  syncing: number;
  /** True if the log is to call `sync` now. */
  admits(log: LogWriter): boolean;
  /** Copies the records at once, and syncs them. False if that fails. */
  sync(log: LogWriter, head: Uint8Array, records: Uint8Array): Promise<boolean>;
  /** The log is detached, or will write nothing more. */
  release(log: LogWriter, hasFailed: boolean): void;
  /** What the shared logs of the directory have of the log at this path. */
  tailOf(path: string, key: string): Promise<SharedTail | undefined>;
}

/** The log of an earlier incarnation that a writer continues. */
export interface FormerLog extends LogExtent {
  readonly path: string;
  readonly incarnation: number;
}

/** What a log had on disk at one moment. It stays readable until `close`, whatever becomes of the file. */
export interface PinnedLog extends Readonly<Record<'salt' | 'bytes', number>> {
  /** Some whole records with their frames, from the offset of a record on. */
  read(offset: number): Promise<Uint8Array>;
  /** Call it once. */
  close(): void;
}

/** Writes a new log, or appends to that of an earlier incarnation. After a failure `sync` and `publish` reject. */
export class LogWriter {
  path: string;
  readonly key: string;
  /** While this is true the head says so, and the file may lack synced records. */
  #isAttached = false;
  #isPublished = false;
  readonly #salt: number;
  readonly #tail: LogTail;
  #file: OpenFile | undefined;
  /** A reference count of this writer and its readers. The last of them closes the file. */
  #users = 1;
  #isDraft = false;
  #incarnationInName: number;
  #synced: number;
  #slot: 0 | 1;
  #failure: DiskFailed | undefined;
  #queue: Promise<void> = Promise.resolve();
  /** The last sync that was asked for, and the offset that it reaches: all records, as long as it has not begun. */
  #lastSync: { readonly done: Promise<void>; reaches: number } | undefined;
  #isWriteQueued = false;
  #closing: Promise<void> | undefined;

  constructor(
    private readonly home: Home,
    private readonly identity: LogIdentity,
    former?: FormerLog,
  ) {
    this.path = former?.path ?? join(home.path, this.#name());
    this.#salt = former?.salt ?? home.files.salt();
    this.key = keyOf({ ...identity, salt: this.#salt });
    this.#incarnationInName = former?.incarnation ?? identity.incarnation;
    this.#synced = former?.end ?? recordsOffset;
    this.#slot = former?.slot ?? 0;
    this.#tail = new LogTail(this.#salt, this.#synced);
    home.writers.add(this);
    try {
      home.checkHeld();
      if (former) this.#reopen(former);
      else this.#create();
    } catch (error) {
      this.#fail(error);
    }
  }

  #name(copy?: number): string {
    return logName(this.identity.group, this.identity.incarnation, copy);
  }

  /** Another name for a log of this incarnation, under which it still counts. */
  #sparePath(): string {
    return freePath(this.home.files, this.home.path, (n) => this.#name(n + 1));
  }

  #create(): void {
    const { files, path } = this.home;
    this.path = freePath(files, path, (n) => draftOf(this.#name(n)));
    this.#file = files.open(this.path, 'create');
    this.#isDraft = true;
    this.#file.writeNow(Buffer.concat([this.#head()], recordsOffset), 0);
  }

  #head(): Buffer {
    const { domain, group } = this.identity;
    return encodeHead({
      format: newestFormat,
      kind: 'log',
      isAttached: this.#isAttached,
      salt: this.#salt,
      domain,
      group,
    });
  }

  /**
   * Records beyond the synced offset may be only in the page cache, so they are written again. The torn tail is
   * truncated and fsynced before anything is appended: a valid record in it could otherwise follow a new one.
   */
  #reopen(former: FormerLog): void {
    this.#file = this.home.files.open(this.path, 'write');
    const { salt, synced } = readStart(this.#file, this.path, { ...this.identity, incarnation: former.incarnation });
    const { end, lacking } = former;
    if (salt !== former.salt || synced > end) throw vanished(this.path);
    void this.#enqueue(async (file) => {
      if (lacking?.length) await file.write(lacking, end - lacking.length);
      const range = { salt, from: synced, synced: end, to: end };
      for await (const { bytes, offset } of readBatches(file, this.path, range)) await file.write(bytes, offset);
      // an attached log is whole on disk before its head says so
      if (lacking) await file.sync();
      // only its first sector differs, so a power loss leaves the old head or the new one
      file.writeNow(this.#head(), 0);
      file.resize(end);
      await file.sync();
      this.#writeSyncedOffset(file);
      this.home.shared?.release(this, false);
    });
  }

  #fail(error: unknown): DiskFailed {
    this.#tail.take();
    return (this.#failure ??= failure(this.path, error));
  }

  #enqueue(work: (file: OpenFile) => Promise<void>): Promise<void> {
    const isLate = this.#closing !== undefined;
    const done = this.#queue.then(async () => {
      if (this.#failure) throw this.#failure;
      if (isLate || !this.#file) throw new DiskFailed(this.path, 'the log is closed; spawn the member again');
      try {
        await work(this.#file);
      } catch (error) {
        throw this.#fail(error);
      }
    });
    this.#queue = done.catch(() => undefined);
    return done;
  }

  #nextSyncedOffset(synced: number): Uint8Array {
    const incarnations = [this.#incarnationInName, this.identity.incarnation] as const;
    return encodeSyncedOffset({ synced, incarnations }, this.#salt, syncedOffsetSlots[this.#slot]);
  }

  #writeSyncedOffset(file: OpenFile, syncedOffset = this.#nextSyncedOffset(this.#synced)): void {
    file.writeNow(syncedOffset, syncedOffsetSlots[this.#slot]);
    this.#slot = this.#slot === 0 ? 1 : 0;
  }

  /** True until `close`. From then on another file may have its path. */
  get isOpen(): boolean {
    return this.#closing === undefined;
  }

  /** True once `publish` has succeeded. */
  get isPublished(): boolean {
    return this.#isPublished;
  }

  /** Bytes that were appended and are not synced yet. */
  get pendingBytes(): number {
    return this.#tail.end - this.#synced;
  }

  /** Appends one record that consists of both parts. Copies the bytes, and never throws. */
  append(head: Uint8Array, body?: Uint8Array): void {
    if (this.#failure || this.#closing) {
      // no earlier sync covers this record
      this.#lastSync = undefined;
      return;
    }
    try {
      this.#tail.append(head, body);
    } catch (error) {
      this.#fail(error);
    }
    if (this.#tail.end - this.#tail.written >= waitingBytesMax) this.writeSoon();
  }

  /** Hands the appended records to the operating system, without a sync. */
  writeSoon(): void {
    if (this.#isWriteQueued) return;
    this.#isWriteQueued = true;
    void this.#enqueue((file) => {
      this.#isWriteQueued = false;
      return this.#tail.writeTo(file, this.#tail.since(this.#synced) !== undefined);
    });
  }

  /** Resolves when all records so far are durable. Group commit: one fsync serves all calls made during the last. */
  sync(): Promise<void> {
    if (!this.#failure && this.#lastSync && this.#lastSync.reaches >= this.#tail.end) return this.#lastSync.done;
    const { shared } = this.home;
    const next = {
      reaches: Infinity,
      done: this.#enqueue((file): Promise<void> => {
        next.reaches = this.#tail.end;
        const records = this.#isPublished && this.#tail.since(this.#synced);
        return records && shared?.admits(this) ? this.#flushShared(file, shared, records) : this.#flush(file);
      }),
    };
    if (shared) {
      shared.syncing += 1;
      void this.#queue.then(() => (shared.syncing -= 1));
    }
    this.#lastSync = next;
    return next.done;
  }

  /** Syncs a copy of the records. That counts only once the head on disk sends every reader to the shared log. */
  async #flushShared(file: OpenFile, shared: SyncSharing, records: Uint8Array): Promise<void> {
    const copying = shared.sync(this, encodeCopyHead(this.key, this.#synced), records);
    await this.#tail.writeTo(file);
    if (!(await copying)) return this.#flush(file);
    if (!this.#isAttached) {
      this.#isAttached = true;
      file.writeNow(this.#head(), 0);
      return this.#flush(file);
    }
    // the shared log has checked the lock
    if (!this.home.files.exists(this.path)) throw vanished(this.path);
    this.#synced = this.#tail.written;
  }

  /** Makes the file whole without the shared log. Never rejects. */
  detach(): Promise<void> {
    const detach = async (file: OpenFile): Promise<void> => {
      if (this.#isAttached) {
        await this.#flush(file);
        this.#isAttached = false;
        file.writeNow(this.#head(), 0);
        await file.sync();
      }
      this.home.shared?.release(this, false);
    };
    return this.#closing ?? this.#enqueue(detach).catch(() => this.home.shared?.release(this, true));
  }

  async #flush(file: OpenFile): Promise<void> {
    await this.#tail.writeTo(file);
    const from = this.home.files.now();
    const syncing = file.sync();
    const syncedOffset = this.#nextSyncedOffset(this.#tail.written);
    try {
      // the records are written, so this check can overlap the fsync
      this.#checkInPlace();
    } finally {
      await syncing;
    }
    if (this.home.files.now() - from >= takeoverMillis) this.#checkInPlace();
    this.#synced = this.#tail.written;
    this.#writeSyncedOffset(file, syncedOffset);
  }

  /** fsync succeeds on a deleted file, so check the path. */
  #checkInPlace(): void {
    this.home.checkHeld();
    if (!this.home.files.exists(this.path)) throw vanished(this.path);
  }

  /**
   * Syncs, and then atomically renames this log over its incarnation's log. A crash leaves the old log or this one, and on
   * Windows perhaps both. Appending may go on.
   */
  publish(path = join(this.home.path, this.#name())): Promise<void> {
    return this.#enqueue(async (file) => {
      await this.#flush(file);
      // fsync both copies of the synced offset before the rename, so that a corrupt snapshot never passes for a torn tail
      if (this.#isDraft) this.#writeSyncedOffset(file);
      await this.#flush(file);
      if (path !== this.path) this.home.files.rename(this.path, path, () => this.#sparePath());
      this.path = path;
      this.#isDraft = false;
      await this.home.files.syncDirectory(this.home.path);
      this.#incarnationInName = this.identity.incarnation;
      this.#isPublished = true;
    });
  }

  /** Syncs, copies the log to where no node reads or removes it, and returns the path of the copy. */
  async copyAside(): Promise<string> {
    const { files, path } = this.home;
    await this.sync();
    const aside = asidePath(files, path, this.#name());
    await writeLog(this.home, this.identity, this.read(), aside);
    return aside;
  }

  /**
   * As `LogFile.read`, for at least the records that were on disk when the reading began. Once begun, it goes on
   * even if the file is renamed, replaced or closed.
   */
  async *read(): AsyncGenerator<readonly Uint8Array[]> {
    if (!this.#file) {
      yield* readLog(this.home.files, this.path, { ...this.identity, incarnation: this.#incarnationInName });
      return;
    }
    this.#users += 1;
    try {
      const range = { salt: this.#salt, from: recordsOffset, synced: this.#synced, to: this.#synced };
      for await (const { records } of readBatches(this.#file, this.path, range)) yield records;
    } finally {
      this.#letGo();
    }
  }

  /** Pins what is synced now. */
  pin(): PinnedLog {
    const [file, salt, to] = [this.#file, this.#salt, this.#synced];
    if (!file) throw vanished(this.path);
    this.#users += 1;
    const read = async (from: number): Promise<Uint8Array> => {
      this.#users += 1;
      const batches = readBatches(file, this.path, { salt, from, synced: to, to });
      const next = await batches.next().finally(() => this.#letGo());
      return next.done ? new Uint8Array() : next.value.bytes;
    };
    return { salt, bytes: to, read, close: () => this.#letGo() };
  }

  #letGo(): void {
    this.#users -= 1;
    if (this.#users > 0) return;
    this.#file?.close();
    this.#file = undefined;
  }

  /** Syncs what it can and closes the file. Removes a new log that was never published. Never rejects. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    void this.detach();
    void this.#enqueue(async (file) => {
      if (this.#isDraft) return;
      if (this.pendingBytes > 0) await this.#flush(file);
      file.resize(this.#synced);
      await file.sync();
    });
    await this.#queue;
    ifPossible(() => {
      this.home.checkHeld();
      if (this.#isDraft) this.home.files.remove(this.path);
    });
    this.#letGo();
    this.home.writers.delete(this);
  }
}

/** Writes a log with these records, by default under its own name. Leaves no file if it fails. */
export async function writeLog(
  home: Home,
  log: LogIdentity,
  batches: AsyncIterable<readonly Uint8Array[]>,
  path?: string,
): Promise<void> {
  const writer = new LogWriter(home, log);
  try {
    for await (const records of batches) {
      for (const record of records) writer.append(record);
      if (writer.pendingBytes >= pendingBytesMax) await writer.sync();
    }
    await writer.publish(path);
  } finally {
    await writer.close();
  }
}

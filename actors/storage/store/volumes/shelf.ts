/** The database that a store's volumes share. After its first failure, every call rejects. */
import { Semaphore } from '../../semaphore.js';
import { staleCode, type Database } from '../../disk/engine.js';
import { codeOf } from '../../disk/failures.js';
import { DiskFailed } from '../../disk/disk-failed.js';
import type { UnionPage } from '../volume.js';
import { Compaction } from './compaction.js';
import { storeFailure } from './directory.js';
import { RecentPages } from './recent-pages.js';
import { readUnion, type UnionRequest } from './union-pages.js';
import { Union } from './union.js';
import { RowReader, type Guard, type RowBatch } from './witnesses.js';

/** What a shelf needs of its store. */
export interface ShelfOwner {
  readonly id: string;
  readonly path: string;
  readonly isReadOnly: boolean;
  /** Milliseconds since 1970. */
  readonly wall: () => number;
  readonly onFailure: (error: DiskFailed) => void;
}

/** An open database of witnessed rows. */
export class Shelf {
  readonly reader: RowReader;
  readonly compaction: Compaction;
  readonly union: Union;
  /** Volumes build their long batches in turn, so that many together do not block the event loop. */
  readonly building = new Semaphore(1);
  readonly #recent = new RecentPages();
  /** Why calls reject. */
  #end: DiskFailed | undefined;
  #closed: Promise<void> | undefined;

  constructor(
    private readonly database: Database,
    readonly owner: ShelfOwner,
  ) {
    this.reader = new RowReader(database, this.guard);
    this.compaction = new Compaction(database, owner.wall);
    this.union = new Union(this.reader);
  }

  get isOpen(): boolean {
    return this.#end === undefined;
  }

  readonly guard: Guard = async (call) => {
    if (this.#end) throw this.#end;
    try {
      const result = await call();
      if (this.isOpen) return result;
    } catch (error) {
      if (codeOf(error) === staleCode) throw this.refusal('a snapshot of the store has ended; try again');
      this.fail(error);
    }
    throw this.#end!;
  };

  /** The error for a call that fails while the store goes on. */
  refusal(why: string): DiskFailed {
    return new DiskFailed(this.owner.path, why);
  }

  /** Ends the store, and returns why it has ended. */
  fail(error: unknown): DiskFailed {
    if (this.#end) return this.#end;
    this.#end = storeFailure(this.owner.path, error);
    void this.close();
    this.owner.onFailure(this.#end);
    return this.#end;
  }

  write(batch: RowBatch): Promise<void> {
    return this.guard(() => {
      if (this.owner.isReadOnly) throw this.refusal('the store is open only for reading');
      this.compaction.note(batch);
      return this.database.write(batch.entries).then(() => this.#recent.forget());
    });
  }

  readUnion(request: UnionRequest): Promise<UnionPage> {
    const database = this.database as Database & { readUnion?(request: UnionRequest): Promise<UnionPage> };
    // an engine in another process saves a round trip, and keeps the witnesses there
    const read = (): Promise<UnionPage> => database.readUnion?.(request) ?? readUnion(database, request);
    return this.guard(() => this.#recent.pageFor(JSON.stringify(request), read));
  }

  /** Sees exactly the writes that were called before. */
  snapshot(): { readonly reader: RowReader; readonly close: () => void } {
    const snapshot = this.database.snapshot();
    const { snapshots } = this.compaction;
    snapshots.add(snapshot);
    const close = (): void => {
      // gets of this turn are still being gathered
      if (snapshots.delete(snapshot)) void Promise.resolve().then(() => snapshot.close());
    };
    const guard: Guard = (call) =>
      snapshots.has(snapshot) ? this.guard(call) : Promise.reject(this.refusal('the snapshot is closed'));
    return { reader: new RowReader(snapshot, guard), close };
  }

  verifyFiles(): Promise<void> {
    return this.guard(() => this.database.verify());
  }

  close(): Promise<void> {
    this.#end ??= this.refusal('the store is closed');
    this.#closed ??= this.database.close();
    return this.#closed;
  }
}

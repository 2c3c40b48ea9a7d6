/**
 * The receiver's side, for one shard: a *copy* is a tablet of rows that no member uses yet. It catches up with a donor's
 * snapshot by applying changes, or is filled with all rows. A *volume* is a tablet's storage on disk.
 *
 * Invariant: a copy writes only to a volume that it has created. Any other belongs to a log that may still be needed.
 */
import type { Host } from '../../groups/host/host.js';
import { copyRows } from '../../groups/member/compaction/cloning.js';
import type { TabletData } from '../../storage/store/tablet-types.js';
import { Frozen } from '../../storage/store/tablets/frozen.js';
import { changeBytes, detached, rowSize, rowWeight } from '../../storage/store/tablets/weights.js';
import type { Change, Packed, Summary, Volume } from '../../storage/store/volume.js';
import { isSameSummary } from '../../storage/store/volumes/summary.js';
import { DiskFailed } from '../../storage/disk/disk-failed.js';
import type { Batch, Head } from './questions.js';

/** A smaller tablet stays in memory: a volume's syncs would cost too much while the group may be waiting. */
const smallBytes = 32 * 1024;

/** What a copy needs of its fetch. */
export interface CopyOwner {
  readonly group: string;
  /** True while the group's writes wait for the fetch. */
  readonly isUrgent: boolean;
  /** Reports the bytes that were copied. Throws if the fetch was cancelled. */
  advance(bytes: number): void;
  /** Runs a job that fills a volume, under a limit of concurrency. Rejects as soon as the fetch is cancelled. */
  inTurn<Result>(job: () => Promise<Result>): Promise<Result>;
}

/** The batches of a shard since a version, or all its rows. There are none if the donor has forgotten that version. */
export type Pull = (since: number | null) => AsyncIterable<Batch>;

/** One copy. It keeps its volume from being removed or flushed, until it is closed. */
export class Copy {
  readonly data: TabletData;
  /** Set while it is known to have the rows of a state of this source: see `Descent`. */
  source: string | undefined;
  #own: Volume | undefined;
  #release: (() => void) | undefined;
  /** The bytes that it takes of the node's memory budget for fetches. */
  #bytes = 0;
  /** After a pull that has broken off, it may have writes up to this version. */
  #newest = 0;
  /** True once that budget was exhausted. It then writes each batch to disk. */
  #writesThrough = false;

  constructor(
    private readonly host: Host,
    private readonly owner: CopyOwner,
    { version, base, changes }: TabletData,
  ) {
    this.data = { version, base, changes: new Map(changes) };
    this.#release = base && host.disk?.stores.hold(base);
  }

  /** False if its volume is gone, or if it has writes that the donor lacks. */
  canReach({ version }: Head): boolean {
    const { base } = this.data;
    const flushed = base ? this.host.shards.tablets.volumeOf(base)?.versionMax : 0;
    return flushed !== undefined && Math.max(flushed, this.data.version, this.#newest) <= version;
  }

  /**
   * Applies the changes up to the donor's version. False if that does not give the donor's rows; the copy is useless
   * then.
   */
  async follow({ version }: Head, pull: Pull): Promise<boolean> {
    const { data } = this;
    this.source = undefined;
    try {
      for await (const { changes, summary } of pull(data.version)) {
        for (const [key, change] of changes) this.#set(key, change);
        if (changes.length > 0) this.#newest = version;
        const isFull = this.#bytes >= smallBytes && this.host.shards.tablets.fetchRoom.isFull(this.owner.isUrgent);
        if (isFull && !this.#own && !this.host.disk?.stores.lacksEngine) await this.owner.inTurn(() => this.#clone());
        if (summary) data.version = version;
        // a volume that has some of these changes must get the rest, and their version
        this.#writesThrough ||= isFull;
        if (this.#writesThrough) await this.settle();
        if (summary) return await this.#has(summary);
      }
    } catch (error) {
      // the store reports its own failure
      if (!(error instanceof DiskFailed)) throw error;
    }
    return false;
  }

  /** Gives an empty copy all rows. False if they do not match the donor's checksum. */
  fill(head: Head, pull: Pull): Promise<boolean> {
    return head.bytes < smallBytes ? this.#fill(head, pull) : this.owner.inTurn(() => this.#fill(head, pull));
  }

  async #fill({ version, bytes }: Head, pull: Pull): Promise<boolean> {
    const made = bytes < smallBytes ? undefined : await this.host.disk?.stores.create(this.owner.group, version);
    this.#own = made?.volume;
    this.#release = made?.release;
    this.data.version = version;
    this.data.base = made && { ...made.volume.name, version };
    for await (const { changes, summary } of pull(null)) {
      if (made) await made.volume.fill(changes.map(([key, [value]]) => [key, value as Packed]));
      else for (const [key, change] of changes) this.#set(key, change);
      if (summary) return this.#has(summary);
    }
    return false;
  }

  /** Moves its changes to its volume, if it may write to that. */
  async settle(): Promise<void> {
    const { data } = this;
    if (!this.#own || (data.changes.size === 0 && this.#own.version === data.version)) return;
    await this.#own.write(data.changes, data.version);
    data.base = { ...this.#own.name, version: data.version };
    data.changes.clear();
    this.#take(-this.#bytes);
  }

  close(): void {
    this.#take(-this.#bytes);
    this.#release?.();
    this.#release = undefined;
  }

  /** Gives it a volume of its own, with the rows of the one that it has only read so far. */
  async #clone(): Promise<void> {
    const { data, host, owner } = this;
    const made = await host.disk?.stores.create(owner.group, data.version);
    if (!made) return;
    try {
      const pages = data.base ? copyRows(host.shards.tablets.volume(data.base), made.volume) : [];
      for await (const rows of pages) owner.advance(rows.reduce((sum, [key, value]) => sum + rowSize(key, value), 0));
    } catch (error) {
      made.release();
      throw error;
    }
    this.#release?.();
    this.#release = made.release;
    this.#own = made.volume;
    data.base = { ...made.volume.name, version: data.version };
  }

  #set(key: string, [value, version]: Change): void {
    const { changes } = this.data;
    const before = changes.get(key);
    changes.set(key, [detached(value), Math.max(version, before?.[1] ?? 0)]);
    this.#take(rowWeight(key, value) + (before ? -rowWeight(key, before[0]) : changeBytes));
  }

  #take(bytes: number): void {
    this.#bytes += bytes;
    this.host.shards.tablets.fetchRoom.bytes += bytes;
    if (bytes > 0) this.host.shards.tablets.grew(bytes);
  }

  async #has(summary: Summary | 'needless'): Promise<boolean> {
    if (summary === 'needless') return true;
    const { base } = this.data;
    const frozen = new Frozen(this.data, base && this.host.shards.tablets.volume(base).freeze());
    return isSameSummary(await frozen.summary().finally(() => frozen.close()), summary);
  }
}

/**
 * The tablets of one process, and the bound on their memory. A clock's hand goes over the rows of one tablet after
 * another, and drops those that were not used since it last came by.
 *
 * Changes and pinned rows are never dropped. Whoever flushes keeps the changes well below the bound.
 */
import { DiskFailed } from '../../disk/disk-failed.js';
import type { Tablet, TabletData } from '../tablet-types.js';
import type { Volume, VolumeName } from '../volume.js';
import { FetchRoom } from './fetch-room.js';
import { FlushRoom } from './flush-room.js';
import { GarbageWatch } from './garbage.js';
import { CachedTablet, type Home } from './tablet.js';

/** The default of `limits.cacheBytesMax`. */
export const cacheBytesDefault = 40 * 1024 * 1024;

/** The data of a tablet without rows. */
export function emptyTablet(): TabletData {
  return { version: 0, base: undefined, changes: new Map() };
}

/** The tablets of a node, or of a program that reads a folder. */
export class Tablets implements Home {
  readonly bytesMax: number;
  readonly fetchRoom: FetchRoom;
  readonly flushRoom = new FlushRoom();
  /** Is asked at each read. */
  volumeOf: (name: VolumeName) => Volume | undefined;
  /** Must end the replica whose read has failed: its loads never settle. Without this they reject. */
  onFailure: ((tablet: Tablet, error: Error) => void) | undefined;
  /** Is called in the middle of a write, whenever changes have taken another sixteenth of the bound. */
  onPressure: (() => void) | undefined;
  hasRoom = true;
  readonly #garbage = new GarbageWatch();
  readonly #opened = new WeakMap<TabletData, CachedTablet>();
  /** In the order of the hand. They are weak, since a state that is only looked at has nobody to release it. */
  readonly #counted = new Set<WeakRef<CachedTablet>>();
  /** The bytes since the last call of `onPressure`, and since the last trim. */
  #written = 0;
  #grown = 0;
  #isTrimDue = false;

  constructor(options: Partial<Pick<Tablets, 'bytesMax' | 'volumeOf' | 'onFailure'>> = {}) {
    this.bytesMax = options.bytesMax ?? cacheBytesDefault;
    this.fetchRoom = new FetchRoom(this.bytesMax);
    this.volumeOf = options.volumeOf ?? (() => undefined);
    this.onFailure = options.onFailure;
  }

  /** The memory of all changes. */
  get dirtyBytes(): number {
    return this.#all().reduce((sum, tablet) => sum + tablet.dirtyBytes, 0);
  }

  /** The memory of all changes and all cached rows. */
  get heldBytes(): number {
    return this.#all().reduce((sum, tablet) => sum + tablet.heldBytes, 0);
  }

  /** The same object gives the same tablet. From then on, only the tablet may change its `changes`. */
  open(data: TabletData): Tablet {
    const tablet = this.#opened.getOrInsertComputed(data, () => new CachedTablet(data, this));
    this.#counted.add(tablet.ref);
    return tablet;
  }

  /** Stops counting a tablet, until it is opened or written again. */
  release(data: TabletData): void {
    const tablet = this.#opened.get(data);
    if (tablet) this.#counted.delete(tablet.ref);
  }

  volume(name: VolumeName): Volume {
    const volume = this.volumeOf(name);
    if (!volume) throw new DiskFailed(`${name.store}.rows`, `the store is closed, or lacks the volume ${name.volume}`);
    return volume;
  }

  wrote(tablet: CachedTablet, bytes: number): void {
    this.#counted.add(tablet.ref);
    this.grew(bytes);
    this.#written += bytes;
    if (this.#written < this.bytesMax / 16) return;
    this.#written = 0;
    this.onPressure?.();
  }

  grew(bytes: number): void {
    this.#grown += bytes;
    if (this.#grown >= this.bytesMax / 64) this.trimSoon();
  }

  trimSoon(): void {
    if (this.#isTrimDue) return;
    this.#isTrimDue = true;
    void Promise.resolve().then(() => this.#trim());
  }

  failed(tablet: Tablet, error: Error): boolean {
    this.onFailure?.(tablet, error);
    return this.onFailure !== undefined;
  }

  #trim(): void {
    const { bytesMax, heldBytes } = this;
    this.#grown = 0;
    this.#isTrimDue = false;
    this.#garbage.review();
    this.hasRoom = heldBytes < (bytesMax * 7) / 8;
    // reads keep a share, however many changes wait
    let excess = heldBytes - Math.max((bytesMax * 63) / 64 - this.fetchRoom.bytes, this.dirtyBytes + bytesMax / 8);
    const tablets = this.#all();
    // the rest of this lap, one that finds all rows used, and one that drops them
    for (const tablet of [...tablets, ...tablets, ...tablets]) {
      if (excess > 0) excess -= tablet.sweep(excess);
      if (excess <= 0) return;
      this.#counted.delete(tablet.ref);
      this.#counted.add(tablet.ref);
    }
  }

  #all(): CachedTablet[] {
    for (const ref of this.#counted) if (!ref.deref()) this.#counted.delete(ref);
    return Array.from(this.#counted, (ref) => ref.deref() as CachedTablet);
  }
}

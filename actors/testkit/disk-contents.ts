/**
 * The contents of a simulated disk. Files and directory entries each have two versions: that of the page cache, and the
 * durable one that a power loss would leave.
 */
import { dirname } from 'node:path';
import { chance, integer, type SimulationRandom } from '../../transport/simulation/random.js';

/** A disk writes a sector whole or not at all. */
const sectorBytes = 512;

/** The bytes of one file. Sectors never change, so copies share them. A missing sector holds zeros. */
export class FileContents {
  size = 0;
  #cached = new Map<number, Uint8Array>();
  #stored = new Map<number, Uint8Array>();
  #storedSize = 0;
  readonly #dirty = new Set<number>();

  /** The room that the file takes. */
  get usedBytes(): number {
    return this.#cached.size * sectorBytes;
  }

  /** Fills `into` as far as the file goes, and returns the number of bytes. */
  read(into: Uint8Array, offset: number): number {
    const length = Math.max(0, Math.min(into.length, this.size - offset));
    into.fill(0, 0, length);
    for (let at = offset - (offset % sectorBytes); at < offset + length; at += sectorBytes) {
      const part = this.#cached.get(at)?.subarray(Math.max(0, offset - at), offset + length - at);
      if (part) into.set(part, Math.max(0, at - offset));
    }
    return length;
  }

  /** Writes as much as `room` more bytes allow. Returns true if that was everything. */
  write(bytes: Uint8Array, offset: number, room = Infinity): boolean {
    const limit = this.usedBytes + room;
    const end = offset + bytes.length;
    const start = offset - (offset % sectorBytes);
    const sectors = new Uint8Array(Math.ceil((end - start) / sectorBytes) * sectorBytes);
    this.read(sectors, start);
    sectors.set(bytes, offset - start);
    for (let at = start; at < end; at += sectorBytes) {
      if (!this.#cached.has(at) && this.usedBytes + sectorBytes > limit) return false;
      this.#cached.set(at, sectors.subarray(at - start, at - start + sectorBytes));
      this.#dirty.add(at);
      this.size = Math.max(this.size, Math.min(end, at + sectorBytes));
    }
    return true;
  }

  /** Truncates or extends the file. */
  resize(size: number): void {
    for (const [at, sector] of this.#cached) {
      if (at + sectorBytes <= size) continue;
      if (at >= size) this.#cached.delete(at);
      else this.#cached.set(at, sector.slice().fill(0, size - at));
      this.#dirty.add(at);
    }
    this.size = size;
  }

  /** Stores the changes that `arrives` picks. The others stay in the cache and are never stored, as on Linux. */
  sync(arrives: () => boolean = () => true): void {
    for (const at of this.#dirty) {
      if (!arrives()) continue;
      const sector = this.#cached.get(at);
      if (sector) this.#stored.set(at, sector);
      else this.#stored.delete(at);
    }
    this.#dirty.clear();
    if (arrives()) this.#storedSize = this.size;
  }

  /** Stores the changes that `arrives` picks, and forgets the cache. */
  losePower(arrives: () => boolean): void {
    this.sync(arrives);
    this.#cached = new Map(this.#stored);
    this.resize(this.#storedSize);
    this.sync();
  }

  /** Inverts one byte, in the cache and on the disk. */
  damage(offset: number): void {
    const within = offset % sectorBytes;
    for (const sectors of [this.#cached, this.#stored]) {
      const sector = sectors.get(offset - within) ?? new Uint8Array(sectorBytes);
      sectors.set(offset - within, sector.with(within, ~(sector[within] ?? 0)));
    }
  }

  /** A stored copy of what a reader sees. */
  copy(): FileContents {
    const copy = new FileContents();
    copy.size = copy.#storedSize = this.size;
    copy.#cached = new Map(this.#cached);
    copy.#stored = new Map(this.#cached);
    return copy;
  }
}

/** What a path leads to. */
export type DirectoryEntry = FileContents | 'directory';
/** Paths that get a new entry, or none, in one step. */
type NameChange = readonly (readonly [path: string, entry: DirectoryEntry | undefined])[];

/** The names of all files and directories. */
export class Tree {
  /** By path. */
  entries: Map<string, DirectoryEntry>;
  readonly #stored: Map<string, DirectoryEntry>;
  #pending: NameChange[] = [];

  constructor(entries: readonly (readonly [string, DirectoryEntry])[] = []) {
    this.entries = new Map(entries);
    this.#stored = new Map(entries);
  }

  /** The entry at this path. The root is always there. */
  get(path: string): DirectoryEntry | undefined {
    return dirname(path) === path ? 'directory' : this.entries.get(path);
  }

  /** Changes names in the cache. */
  change(...change: NameChange): void {
    apply(this.entries, change);
    this.#pending.push(change);
  }

  /** Stores the changes in this directory. */
  sync(directory: string): void {
    this.#store((change) => change.some(([path]) => dirname(path) === directory));
  }

  /** Stores the changes that `picks` chooses, and all earlier changes of their paths. */
  #store(picks: (change: NameChange) => boolean): void {
    const paths = new Set<string>();
    const picked = new Set<NameChange>();
    for (const change of this.#pending.toReversed()) {
      if (!picks(change) && !change.some(([path]) => paths.has(path))) continue;
      picked.add(change);
      for (const [path] of change) paths.add(path);
    }
    for (const change of [...picked].reverse()) apply(this.#stored, change);
    this.#pending = this.#pending.filter((change) => !picked.has(change));
  }

  /** Keeps none, some or most of what was not synced. */
  losePower(random: SimulationRandom): void {
    const luck = (): (() => boolean) => {
      const share = 0.45 * integer(random, 0, 2);
      return () => chance(random, share);
    };
    this.#store(luck());
    this.#pending = [];
    this.entries = new Map(this.#stored);
    for (const path of [...this.entries.keys()].sort()) {
      const entry = this.get(path);
      if (entry instanceof FileContents) entry.losePower(luck());
      if (this.get(dirname(path)) === 'directory') continue;
      this.entries.delete(path);
      this.#stored.delete(path);
    }
  }

  /** A stored copy of what a reader sees. */
  copy(): Tree {
    return new Tree([...this.entries].map(([path, entry]) => [path, entry === 'directory' ? entry : entry.copy()]));
  }
}

function apply(entries: Map<string, DirectoryEntry>, change: NameChange): void {
  for (const [path, entry] of change) {
    if (entry) entries.set(path, entry);
    else entries.delete(path);
  }
}

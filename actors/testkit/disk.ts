/** The simulated disk of a machine, with its faults. The library's real store runs on it. */
import { basename, dirname, join, normalize, sep } from 'node:path';
import { chance, integer, type SimulationRandom } from '../../transport/simulation/random.js';
import { sleep } from '../groups/host/runtime/sleep.js';
import type { Engine } from '../storage/disk/engine.js';
import type { FileSystem, FileLock, OpenFile } from '../storage/disk/file-system.js';
import { FileContents, Tree } from './disk-contents.js';
import { simulatedEngine } from './disk-engine.js';
import { Misused, show } from './errors.js';

/**
 * The simulated disk of a node. It outlasts the node's crashes.
 *
 * @example
 * ```ts
 * const shop = await testDomain({ spawn: () => undefined });
 * const disk: TestDisk = shop.disk('a');
 * disk.syncDelay = [20, 50]; // slow from now on
 * disk.capacity = 0; // and full
 * ```
 */
export interface TestDisk {
  /** No file gets more room once all files together take so many bytes; default `Infinity`. */
  capacity: number;
  /** The bytes that all files take. */
  readonly usedBytes: number;
  /** While this is true, each sync fails, and a part of its bytes never reaches the disk. */
  failsToSync: boolean;
  /** Least and greatest time that the sync of a log takes, in simulated milliseconds; default 0.5 and 2. */
  syncDelay: readonly [number, number];
  /** Lets the syncs of logs wait until you call the result. */
  holdSyncs(): () => void;
  /** The paths of all files, sorted. */
  files(): string[];
  /** A copy of a file's bytes. */
  read(file: string): Uint8Array;
  /** Inverts one byte of a file. The records of a log begin at offset 4096. */
  damage(file: string, offset: number): void;
  /** Cuts a file to this size. */
  cut(file: string, size: number): void;
  /** Copies all files. Calling the result rolls the disk back to that copy. */
  backUp(): () => void;
  /** Removes a file or a folder; without a path, everything. */
  wipe(path?: string): void;
}

/** A call that does not block its process. `path` is that under which the file was opened. */
export interface DiskCall {
  readonly kind: 'sync' | 'read' | 'write';
  readonly path: string;
}

/** Calls `run` after so many simulated milliseconds. */
type After = (millis: number, run: () => void) => void;

/** A disk whose chance comes from a seed. */
export class SimulatedDisk implements TestDisk {
  capacity = Infinity;
  failsToSync = false;
  syncDelay: readonly [number, number] = [0.5, 2];
  tree = new Tree();
  /** False on a machine where the engine cannot load. */
  hasEngine = true;
  /** True from a rollback until a node starts on it. */
  isRestored = false;
  readonly locks = new Map<FileContents, Mount>();
  readonly #mounts: Mount[] = [];
  readonly #holds = new Set<{ readonly fits: (call: DiskCall) => boolean; readonly waiting: (() => void)[] }>();

  constructor(readonly random: SimulationRandom) {}

  /** The file system for a new process with this clock. */
  mount(after: After, now = (): number => 0): Mount {
    const mount = new Mount(this, after, now);
    this.#mounts.push(mount);
    return mount;
  }

  /** Ends all processes. Each sector and each change of a name that was not synced may be lost. */
  losePower(): void {
    for (const mount of this.#mounts.splice(0)) mount.kill();
    this.tree.losePower(this.random);
  }

  get usedBytes(): number {
    const entries = [...this.tree.entries.values()];
    return entries.reduce((sum, entry) => sum + (entry === 'directory' ? 0 : entry.usedBytes), 0);
  }

  holdSyncs(): () => void {
    return this.hold(({ kind }) => kind === 'sync');
  }

  /** Lets the calls that fit wait until the result is called. */
  hold(fits: (call: DiskCall) => boolean): () => void {
    const hold = { fits, waiting: [] as (() => void)[] };
    this.#holds.add(hold);
    return () => {
      this.#holds.delete(hold);
      for (const retry of hold.waiting.splice(0)) retry();
    };
  }

  /** Calls `run` at once, or when the call is no longer held. */
  whenReleased(call: DiskCall, run: () => void): void {
    const hold = [...this.#holds].find(({ fits }) => fits(call));
    if (hold) hold.waiting.push(() => this.whenReleased(call, run));
    else run();
  }

  files(): string[] {
    return [...this.tree.entries].flatMap(([path, entry]) => (entry === 'directory' ? [] : [path])).sort();
  }

  #missing(path: string): Misused {
    return new Misused(`the disk has no file ${show(path)}; it has ${this.files().join(', ') || 'none'}`);
  }

  #find(file: string, offset?: number): FileContents {
    const entry = this.tree.get(normalize(String(file)));
    if (!(entry instanceof FileContents)) throw this.#missing(file);
    if (offset === undefined || (Number.isInteger(offset) && offset >= 0 && offset < entry.size)) return entry;
    throw new Misused(`'${file}' has ${entry.size} bytes; give a whole number below that, not ${show(offset)}`);
  }

  read(file: string): Uint8Array {
    const contents = this.#find(file);
    const bytes = new Uint8Array(contents.size);
    contents.read(bytes, 0);
    return bytes;
  }

  damage(file: string, offset: number): void {
    this.#find(file, offset ?? NaN).damage(offset);
  }

  cut(file: string, size: number): void {
    const contents = this.#find(file, size ?? NaN);
    contents.resize(size);
    contents.sync();
  }

  backUp(): () => void {
    const copy = this.tree.copy();
    return () => {
      this.tree = copy.copy();
      this.isRestored = true;
    };
  }

  wipe(path?: string): void {
    const prefix = path === undefined ? '' : normalize(path + sep);
    const kept = [...this.tree.entries].filter(([each]) => !(each + sep).startsWith(prefix));
    if (path !== undefined && kept.length === this.tree.entries.size) throw this.#missing(path);
    this.tree = new Tree(kept);
  }
}

function systemError(code: string, what: string): Error {
  return Object.assign(new Error(`${code}: ${what}`), { code });
}

/** The file system of one process. After `kill`, its calls fail and have no effect. */
export class Mount implements FileSystem {
  /** Runs before each call that changes the disk. A test can end the process there. */
  beforeChange: (() => void) | undefined;
  readonly engine: Engine = simulatedEngine(this, () => this.disk.hasEngine);
  #isDead = false;

  constructor(
    private readonly disk: SimulatedDisk,
    private readonly after: After,
    readonly now: () => number,
  ) {}

  /** Ends the process. Its locks are free, and what it wrote stays in the cache. */
  kill(): void {
    this.#isDead = true;
    for (const [file, holder] of this.disk.locks) if (holder === this) this.disk.locks.delete(file);
  }

  #looking(): Tree {
    if (this.#isDead) throw systemError('ESRCH', 'the process has ended');
    return this.disk.tree;
  }

  #changing(): Tree {
    if (!this.#isDead) this.beforeChange?.();
    return this.#looking();
  }

  #file(path: string): FileContents {
    const entry = this.#looking().get(path);
    if (entry instanceof FileContents) return entry;
    throw systemError(entry ? 'EISDIR' : 'ENOENT', path);
  }

  #checkDirectory(path: string): void {
    const entry = this.#looking().get(path);
    if (entry !== 'directory') throw systemError(entry ? 'ENOTDIR' : 'ENOENT', path);
  }

  #create(path: string, entry: FileContents | 'directory'): void {
    this.#checkDirectory(dirname(path));
    if (this.exists(path)) throw systemError('EEXIST', path);
    this.#changing().change([path, entry]);
  }

  async #syncTime(path: string): Promise<void> {
    this.#looking();
    const [least, most] = this.disk.syncDelay;
    await this.sleep(least + ((most - least) * integer(this.disk.random, 0, 1000)) / 1000);
    await this.#turnOf({ kind: 'sync', path });
  }

  #turnOf(call: DiskCall): Promise<void> {
    return new Promise((resolve) => this.disk.whenReleased(call, () => this.after(0, resolve)));
  }

  resolve(path: string): string {
    return dirname(join(path, 'file'));
  }

  exists(path: string): boolean {
    return !this.#isDead && this.disk.tree.get(path) !== undefined;
  }

  list(directory: string): string[] {
    this.#checkDirectory(directory);
    const paths = [...this.disk.tree.entries.keys()].filter((path) => dirname(path) === directory);
    return paths.map((path) => basename(path)).sort();
  }

  checkRights(path: string): void {
    if (!this.#looking().get(path)) throw systemError('ENOENT', path);
  }

  makeDirectory(path: string): void {
    this.#create(path, 'directory');
  }

  removeDirectory(path: string): void {
    if (this.list(path).length > 0) throw systemError('ENOTEMPTY', path);
    this.#changing().change([path, undefined]);
  }

  syncDirectoryNow(path: string): void {
    this.#checkDirectory(path);
    const tree = this.#changing();
    if (this.disk.failsToSync) throw systemError('EIO', 'the sync failed');
    tree.sync(path);
  }

  async syncDirectory(path: string): Promise<void> {
    await this.#syncTime(path);
    this.syncDirectoryNow(path);
  }

  open(path: string, mode: 'read' | 'write' | 'create'): OpenFile {
    if (mode === 'create') this.#create(path, new FileContents());
    const contents = this.#file(path);
    let isOpen = true;
    const to = (use: 'read' | 'write'): FileContents => {
      if (!isOpen || (use === 'write' && mode === 'read')) throw systemError('EBADF', path);
      if (use === 'write') this.#changing();
      else this.#looking();
      return contents;
    };
    const file: OpenFile = {
      size: () => to('read').size,
      resize: (size) => to('write').resize(size),
      readNow: (into, offset) => to('read').read(into, offset),
      read: (into, offset) => this.#turnOf({ kind: 'read', path }).then(() => file.readNow(into, offset)),
      writeNow: (bytes, offset) => {
        if (!to('write').write(bytes, offset, this.disk.capacity - this.disk.usedBytes))
          throw systemError('ENOSPC', path);
      },
      write: (bytes, offset) => this.#turnOf({ kind: 'write', path }).then(() => file.writeNow(bytes, offset)),
      syncNow: () => {
        to('write').sync(() => !this.disk.failsToSync || chance(this.disk.random, 0.5));
        if (this.disk.failsToSync) throw systemError('EIO', 'the sync failed');
      },
      sync: () => this.#syncTime(path).then(() => file.syncNow()),
      close: () => void (isOpen = false),
    };
    return file;
  }

  rename(from: string, to: string): void {
    this.#checkDirectory(dirname(to));
    if (this.#looking().get(from) === 'directory') return this.#renameDirectory(from, to);
    this.#changing().change([from, undefined], [to, this.#file(from)]);
  }

  #renameDirectory(from: string, to: string): void {
    if (this.exists(to) && this.list(to).length > 0) throw systemError('ENOTEMPTY', to);
    const tree = this.#changing();
    const moved = [...tree.entries].filter(([path]) => (path + sep).startsWith(from + sep));
    tree.change(
      ...moved.map(([path]) => [path, undefined] as const),
      ...moved.map(([path, entry]) => [to + path.slice(from.length), entry] as const),
    );
  }

  remove(path: string): void {
    this.#file(path);
    this.#changing().change([path, undefined]);
  }

  lock(path: string): FileLock | undefined {
    if (!this.exists(path)) this.#create(path, new FileContents());
    const { locks } = this.disk;
    const file = this.#file(path);
    if (locks.has(file)) return undefined;
    locks.set(file, this);
    const isInPlace = (): boolean => locks.get(file) === this && this.disk.tree.get(path) === file;
    return {
      isInPlace,
      release: (remove) => {
        if (remove && isInPlace()) this.disk.tree.change([path, undefined]);
        if (locks.get(file) === this) locks.delete(file);
      },
    };
  }

  seemsLocked(path: string): boolean {
    const entry = this.disk.tree.get(path);
    return entry instanceof FileContents && this.disk.locks.has(entry);
  }

  space(): { size: number; free: number } {
    const { capacity, usedBytes } = this.disk;
    return { size: capacity, free: Math.max(0, capacity - usedBytes) };
  }

  sleep(millis: number): Promise<void> {
    return sleep({ after: this.after }, millis);
  }

  salt(): number {
    return integer(this.disk.random, 0, 0xffff) * 0x1_0000 + integer(this.disk.random, 0, 0xffff);
  }
}

/** The file system calls of one simulated process, on its machine's simulated disk. */
import { basename, dirname, join } from 'node:path';
import { chance, integer, type SimulationRandom } from '../../transport/simulation/random.js';
import type { FileSystem, FileLock, OpenFile } from '../disk/file-system.js';
import { FileContents, type Tree } from './disk-contents.js';

/** What the processes of a machine share. */
export interface Device {
  readonly tree: Tree;
  readonly random: SimulationRandom;
  readonly locks: Map<FileContents, Mount>;
  readonly freeBytes: number;
  readonly failsToSync: boolean;
  readonly syncDelay: readonly [number, number];
  /** Calls `run` at once, or when the call is no longer held. */
  whenReleased(call: DiskCall, run: () => void): void;
}

/** A call that does not block its process. `path` is that under which the file was opened. */
export interface DiskCall {
  readonly kind: 'sync' | 'read' | 'write';
  readonly path: string;
}

/** Calls `run` after so many simulated milliseconds. */
export type After = (millis: number, run: () => void) => void;

function systemError(code: string, what: string): Error {
  return Object.assign(new Error(`${code}: ${what}`), { code });
}

/** The file system of one process. After `kill`, its calls fail and have no effect. */
export class Mount implements FileSystem {
  /** Runs before each call that changes the disk. A test can end the process there. */
  beforeChange: (() => void) | undefined;
  #isDead = false;

  constructor(
    private readonly device: Device,
    private readonly after: After,
    readonly now: () => number,
  ) {}

  /** Ends the process. Its locks are free, and what it wrote stays in the cache. */
  kill(): void {
    this.#isDead = true;
    for (const [file, holder] of this.device.locks) if (holder === this) this.device.locks.delete(file);
  }

  #looking(): Tree {
    if (this.#isDead) throw systemError('ESRCH', 'the process has ended');
    return this.device.tree;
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
    const [least, most] = this.device.syncDelay;
    await this.sleep(least + ((most - least) * integer(this.device.random, 0, 1000)) / 1000);
    await this.#turnOf({ kind: 'sync', path });
  }

  #turnOf(call: DiskCall): Promise<void> {
    return new Promise((resolve) => this.device.whenReleased(call, () => this.after(0, resolve)));
  }

  resolve(path: string): string {
    return dirname(join(path, 'file'));
  }

  exists(path: string): boolean {
    return !this.#isDead && this.device.tree.get(path) !== undefined;
  }

  list(directory: string): string[] {
    this.#checkDirectory(directory);
    const paths = [...this.device.tree.entries.keys()].filter((path) => dirname(path) === directory);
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
    if (this.device.failsToSync) throw systemError('EIO', 'the sync failed');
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
        if (!to('write').write(bytes, offset, this.device.freeBytes)) throw systemError('ENOSPC', path);
      },
      write: (bytes, offset) => this.#turnOf({ kind: 'write', path }).then(() => file.writeNow(bytes, offset)),
      syncNow: () => {
        to('write').sync(() => !this.device.failsToSync || chance(this.device.random, 0.5));
        if (this.device.failsToSync) throw systemError('EIO', 'the sync failed');
      },
      sync: () => this.#syncTime(path).then(() => file.syncNow()),
      close: () => void (isOpen = false),
    };
    return file;
  }

  rename(from: string, to: string): void {
    this.#checkDirectory(dirname(to));
    this.#changing().change([from, undefined], [to, this.#file(from)]);
  }

  remove(path: string): void {
    this.#file(path);
    this.#changing().change([path, undefined]);
  }

  lock(path: string): FileLock | undefined {
    if (!this.exists(path)) this.#create(path, new FileContents());
    const { locks } = this.device;
    const file = this.#file(path);
    if (locks.has(file)) return undefined;
    locks.set(file, this);
    const isInPlace = (): boolean => locks.get(file) === this && this.device.tree.get(path) === file;
    return {
      isInPlace,
      release: (remove) => {
        if (remove && isInPlace()) this.device.tree.change([path, undefined]);
        if (locks.get(file) === this) locks.delete(file);
      },
    };
  }

  seemsLocked(path: string): boolean {
    const entry = this.device.tree.get(path);
    return entry instanceof FileContents && this.device.locks.has(entry);
  }

  sleep(millis: number): Promise<void> {
    return new Promise((resolve) => this.after(millis, resolve));
  }

  salt(): number {
    return integer(this.device.random, 0, 0xffff) * 0x1_0000 + integer(this.device.random, 0, 0xffff);
  }
}

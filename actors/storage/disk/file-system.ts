/**
 * The system calls of the store, as an interface. The test kit simulates them, so the same store runs on disks that
 * fail. A failed call throws an error with a `code`, as those of `node:fs` do.
 */
import type { Engine } from './engine.js';

/** The files of a machine, as one process sees them. */
export interface FileSystem {
  /** The engine for stores on simulated files. Real ones have LevelDB. */
  readonly engine?: Engine;
  /** A form of the path that does not depend on the working directory. */
  resolve(path: string): string;
  exists(path: string): boolean;
  /** The names in a directory, sorted. */
  list(directory: string): string[];
  /** Throws unless this process may read and write the file or directory. */
  checkRights(path: string): void;
  makeDirectory(path: string): void;
  /** Removes an empty directory. */
  removeDirectory(path: string): void;
  /** fsync of a directory, blocking. */
  syncDirectoryNow(path: string): void;
  syncDirectory(path: string): Promise<void>;
  /** Opens a file. `write` allows reading too, and `create` fails if the file exists. */
  open(path: string, mode: 'read' | 'write' | 'create'): OpenFile;
  /**
   * Renames a file or a directory atomically, and replaces the file at `to`. Windows replaces no file that is open: that one first moves
   * to the path that `spare` gives, where a crash may leave it.
   */
  rename(from: string, to: string, spare?: () => string): void;
  remove(path: string): void;
  /** Takes an advisory lock, and creates its file. Blocks at most `patience` milliseconds; undefined if it stays held. */
  lock(path: string, patience?: number): FileLock | undefined;
  /** A cheap test of a lock: true if somebody holds it, false if only `lock` can tell. */
  seemsLocked(path: string): boolean;
  /** The size of the file system that has this path, and what this user can still write to it, in bytes. */
  space(path: string): { readonly size: number; readonly free: number };
  sleep(millis: number): Promise<void>;
  /** The monotonic clock, in milliseconds. */
  now(): number;
  /** 32 random bits. */
  salt(): number;
}

/** An open file. The calls that end in `Now` block. */
export interface OpenFile {
  size(): number;
  /** ftruncate: shortens the file, or extends it sparsely. */
  resize(size: number): void;
  /** Fills `into` and returns the number of bytes, which is smaller only at the end of the file. */
  readNow(into: Uint8Array, offset: number): number;
  read(into: Uint8Array, offset: number): Promise<number>;
  /** Writes all of the bytes, or throws. */
  writeNow(bytes: Uint8Array, offset: number): void;
  write(bytes: Uint8Array, offset: number): Promise<void>;
  /** fdatasync. */
  syncNow(): void;
  sync(): Promise<void>;
  /** Never throws. */
  close(): void;
}

/** An advisory lock, which the kernel releases when its process dies. */
export interface FileLock {
  /** False if somebody has removed or replaced the lock's file. */
  isInPlace(): boolean;
  /** Gives up the lock, and removes its file if asked. Never throws. */
  release(file?: 'remove'): void;
}

/** Opens a file for the time of one call. */
export function withFile<T>(
  files: FileSystem,
  path: string,
  mode: 'read' | 'write' | 'create',
  use: (file: OpenFile) => T,
): T {
  const file = files.open(path, mode);
  try {
    return use(file);
  } finally {
    file.close();
  }
}

/** Reads `length` bytes, or fewer at the end of the file. */
export function bytesAt(file: OpenFile, offset: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  return bytes.subarray(0, file.readNow(bytes, offset));
}

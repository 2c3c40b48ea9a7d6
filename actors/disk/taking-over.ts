/**
 * Takes over the files of dead nodes, by moving them into this node's folder. Each folder's lock makes that safe. The
 * directory's lock only keeps nodes that start together from getting a part each, so a node goes on without it if its
 * holder is stalled.
 */
import { dirname, join } from 'node:path';
import { nodeFolders, unlessGone } from './directory.js';
import { guarded, ifPossible } from './failures.js';
import type { FileSystem, FileLock } from './file-system.js';
import { directoryLock, folderLock, freeName, isData, isDraft, isRemoved, isShared, parseLogName } from './names.js';

const patienceMillis = 500;

/** Which files to take, and what to call them. */
export interface FileSelection {
  wants(folder: string, name: string): boolean;
  /** The n-th choice for the file's new name. */
  rename(name: string, n: number): string;
}

/** Takes files over into one folder. */
export class Successor {
  #patience = patienceMillis;
  readonly #isFree = (path: string): boolean => path !== this.home && !this.files.seemsLocked(join(path, folderLock));

  constructor(
    private readonly files: FileSystem,
    private readonly home: string,
    /** Moves a shared log here. Those go with the first file that leaves their folder. */
    private readonly adopt: (path: string) => void,
  ) {}

  /** Moves the wanted files of all dead nodes here, durably, and removes the folders that are then empty. */
  take(selection: FileSelection): void {
    const { files, home } = this;
    const candidates = nodeFolders(files, dirname(home), this.#isFree).filter(
      ({ path, names }) => isSpent(names) || names.some((name) => selection.wants(path, name)),
    );
    if (candidates.length === 0) return;
    const turn = ifPossible(() => files.lock(join(dirname(home), directoryLock), this.#patience));
    this.#patience = turn ? patienceMillis : 0;
    try {
      for (const { path } of candidates) guarded(path, () => this.#takeFrom(path, selection));
    } finally {
      turn?.release('remove');
    }
  }

  #takeFrom(folder: string, selection: FileSelection): void {
    const { files, home } = this;
    const lock = unlessGone(folder, () => files.lock(join(folder, folderLock)));
    if (!lock) return;
    try {
      removeDrafts(files, folder);
      const taken = new Set(files.list(home));
      for (const name of files.list(folder).filter(isShared)) this.adopt(join(folder, name));
      for (const name of files.list(folder).filter((each) => selection.wants(folder, each))) {
        const to = freeName(taken, (n) => selection.rename(name, n));
        files.rename(join(folder, name), join(home, to));
        taken.add(to);
      }
      files.syncDirectoryNow(home);
      files.syncDirectoryNow(folder);
    } finally {
      releaseFolder(files, folder, lock);
    }
  }
}

/** True for a folder without data, or with a shared log whose logs have all left. */
function isSpent(names: readonly string[]): boolean {
  return !names.some(names.some(isShared) ? parseLogName : isData);
}

/** Removes the files that a dead node did not finish. The caller holds the folder's lock. */
export function removeDrafts(files: FileSystem, folder: string): void {
  for (const name of files.list(folder)) {
    if (isDraft(name)) files.remove(join(folder, name));
    else if (isRemoved(name)) ifPossible(() => files.remove(join(folder, name)));
  }
}

/** Gives up a folder's lock, and removes the folder if it holds nothing else. Never throws. */
export function releaseFolder(files: FileSystem, folder: string, lock: FileLock): void {
  const isEmpty = ifPossible(() => lock.isInPlace() && !files.list(folder).some(isData));
  lock.release(isEmpty ? 'remove' : undefined);
  if (isEmpty) ifPossible(() => files.removeDirectory(folder));
}

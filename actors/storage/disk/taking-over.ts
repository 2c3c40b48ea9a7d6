/**
 * Takes over the files of dead nodes, by moving them into this node's folder. Each folder's lock makes that safe. The
 * directory's lock only keeps nodes that start together from getting a part each, so a node goes on without it if its
 * holder is stalled.
 */
import { dirname, join } from 'node:path';
import { nodeFolders, unlessGone } from './directory.js';
import { guarded, ifPossible } from './failures.js';
import type { FileSystem, FileLock } from './file-system.js';
import {
  directoryLock,
  familyOfLog,
  folderLock,
  freeName,
  isData,
  isDraft,
  isRemoved,
  isShared,
  parcelName,
  parseLogName,
  parseStoreName,
} from './names.js';
import { moveFamily, unpackParcel } from './parcels.js';

const patienceMillis = 500;

/** Which files to take, and what to call them. */
export interface FileSelection {
  wants(folder: string, name: string): boolean;
  /**
   * With this, a log that lies beside a store of its family moves only with that family. It is asked if this folder has
   * such a store and a log of that group already.
   */
  wantsMore?(name: string): boolean;
  /** The n-th choice for the file's new name. */
  rename(name: string, n: number): string;
}

/** Takes files over into one folder. */
export class Successor {
  /** The number of families that have moved here. They may bring logs for which nobody has asked. */
  arrivals = 0;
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
    // an earlier move may have ended halfway
    guarded(home, () => unpackParcel(files, home));
    const candidates = nodeFolders(files, dirname(home), this.#isFree).filter(
      ({ path, names }) =>
        isSpent(names) || names.includes(parcelName) || this.#wanted(path, names, selection).length > 0,
    );
    // if only one copy of stored rows moves, it should be the latest
    candidates.sort((a, b) => latestStored(b.names) - latestStored(a.names));
    if (candidates.length === 0) return;
    const turn = ifPossible(() => files.lock(join(dirname(home), directoryLock), this.#patience));
    this.#patience = turn ? patienceMillis : 0;
    try {
      for (const { path } of candidates) guarded(path, () => this.#takeFrom(path, selection));
    } finally {
      turn?.release('remove');
    }
  }

  #wanted(folder: string, names: readonly string[], selection: FileSelection): string[] {
    const wanted = names.filter((name) => selection.wants(folder, name));
    const stored = storedFamilies(names);
    if (!selection.wantsMore || stored.size === 0) return wanted;
    const own = this.files.list(this.home);
    const ownStored = storedFamilies(own);
    const ownGroups = new Set(own.map((name) => parseLogName(name)?.escaped));
    const isSecond = (name: string, family = familyOfLog(name) ?? ''): boolean =>
      stored.has(family) && ownStored.has(family) && ownGroups.has(parseLogName(name)?.escaped);
    return wanted.filter((name) => !isSecond(name) || selection.wantsMore?.(name));
  }

  /** Moves the families that have stores and wanted logs. Returns the wanted files that are left. */
  #takeFamilies(folder: string, selection: FileSelection): string[] {
    const names = this.files.list(folder);
    let wanted = this.#wanted(folder, names, selection);
    for (const family of storedFamilies(names)) {
      if (!selection.wantsMore || !wanted.some((name) => familyOfLog(name) === family)) continue;
      moveFamily(this.files, family, folder, this.home);
      this.arrivals += 1;
      wanted = wanted.filter((name) => familyOfLog(name) !== family);
    }
    return wanted;
  }

  /** Moves the stores whose last log has just come here alone, so that they are removed after it. */
  #takeOrphans(folder: string, moved: readonly string[]): void {
    const names = this.files.list(folder);
    for (const family of storedFamilies(names)) {
      const isOwn = (name: string): boolean => familyOfLog(name) === family;
      if (moved.some(isOwn) && !names.some(isOwn)) moveFamily(this.files, family, folder, this.home);
    }
  }

  #takeFrom(folder: string, selection: FileSelection): void {
    const { files, home } = this;
    const lock = unlessGone(folder, () => files.lock(join(folder, folderLock)));
    if (!lock) return;
    try {
      removeDrafts(files, folder);
      unpackParcel(files, folder);
      for (const name of files.list(folder).filter(isShared)) this.adopt(join(folder, name));
      const wanted = this.#takeFamilies(folder, selection);
      const taken = new Set(files.list(home));
      for (const name of wanted) {
        const to = freeName(taken, (n) => selection.rename(name, n));
        files.rename(join(folder, name), join(home, to));
        taken.add(to);
      }
      files.syncDirectoryNow(home);
      files.syncDirectoryNow(folder);
      this.#takeOrphans(folder, wanted);
    } finally {
      releaseFolder(files, folder, lock);
    }
  }
}

function storedFamilies(names: readonly string[]): Set<string> {
  return new Set(names.flatMap((name) => parseStoreName(name)?.family ?? []));
}

/** The latest incarnation with a log in a folder; 0 if that has no store. */
function latestStored(names: readonly string[]): number {
  return storedFamilies(names).size > 0 ? Math.max(...names.map((name) => parseLogName(name)?.incarnation ?? 0)) : 0;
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

/** Lists and validates the nodes' folders in a data directory. It takes no lock and changes nothing. */
import { basename, dirname, join } from 'node:path';
import { DiskFailed } from './disk-failed.js';
import { codeOf, failure, guarded, ifPossible } from './failures.js';
import { bytesAt, withFile, type FileSystem } from './file-system.js';
import { checkDomain, decodeHead, headBytesMax, type FileHead } from './format.js';
import { backupLogs, folderLock, isData, isEscaped, isShared, isVotes, parcelName, standInOf } from './names.js';

/** A node's folder and the names in it. */
export interface Listing {
  readonly path: string;
  readonly names: readonly string[];
}

/** The nodes' folders that pass `matters`. Throws if a possible one cannot be read: it may hold the state. */
export function nodeFolders(files: FileSystem, directory: string, matters = (_path: string) => true): Listing[] {
  return guarded(directory, () => files.list(directory))
    .filter(isEscaped)
    .map((name) => join(directory, name))
    .filter(matters)
    .map((path) => ({ path, names: unlessGone(path, () => files.list(path)) ?? [] }))
    .filter((folder) => isNodeFolder(files, folder));
}

/** True if a node has written this folder. A backup may have left out the lock. */
export function isNodeFolder(files: FileSystem, { path, names }: Listing): boolean {
  return (
    names.includes(folderLock) ||
    names.includes(standInOf(folderLock)) ||
    names.includes(parcelName) ||
    names.some(isVotes) ||
    names.some((name) => {
      const start = isData(name) || isShared(name) ? ifPossible(() => startOf(files, join(path, name))) : undefined;
      const head = start && decodeHead(join(path, name), start);
      return head !== undefined && head.kind !== 'seal';
    })
  );
}

/** The paths in all folders that a node may have made, and before those in `first`. `attempt` runs each listing. */
export function filesIn(files: FileSystem, directory: string, attempt = unlessGone, ...first: string[]): string[] {
  const within = (path: string): string[] =>
    (attempt(path, () => files.list(path)) ?? []).map((name) => join(path, name));
  const folders = new Set([...first, ...within(directory).filter((path) => isEscaped(basename(path)))]);
  return [...folders].flatMap(within).flatMap((path) => (basename(path) === parcelName ? within(path) : path));
}

/** Runs calls on a path that another node may remove at any time. Returns undefined if the path leads nowhere. */
export function unlessGone<T>(path: string, run: () => T): T | undefined {
  try {
    return run();
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'ELOOP'].includes(codeOf(error))) return undefined;
    throw failure(path, error);
  }
}

function startOf(files: FileSystem, path: string): Buffer {
  return withFile(files, path, 'read', (file) => bytesAt(file, 0, headBytesMax));
}

/** The header of a file; undefined if it is damaged or the file has gone. Throws if it has a newer format. */
export function headOf(files: FileSystem, path: string): FileHead | undefined {
  return unlessGone(path, () => decodeHead(path, startOf(files, path)));
}

/** The paths of all logs and files of votes in these folders. */
export function dataIn(folders: readonly Listing[]): string[] {
  return folders.flatMap(({ path, names }) => names.filter(isData).map((name) => join(path, name)));
}

/** The paths of all files of votes in these folders. */
export function votesIn(folders: readonly Listing[]): string[] {
  return folders.flatMap(({ path, names }) => names.filter(isVotes).map((name) => join(path, name)));
}

/**
 * An error for each directory within this one that has folders of the domain's nodes, as after a copy that went one
 * level too deep. Without a domain, any counts. What cannot be read does not count: `lost+found`, for example.
 */
export function nestedCopies(files: FileSystem, directory: string, domain: string | undefined): DiskFailed[] {
  const isOfDomain = (file: string): boolean => {
    const head = ifPossible(() => headOf(files, file));
    return head !== undefined && head.domain === (domain ?? head.domain);
  };
  const why =
    `it holds folders of nodes one level too deep, where no node of '${directory}' reads them; ` +
    `to use their state, name it as the directory; otherwise move it out of '${directory}'`;
  return guarded(directory, () => files.list(directory))
    .map((name) => join(directory, name))
    .filter((path) => dataIn(ifPossible(() => nodeFolders(files, path)) ?? []).some(isOfDomain))
    .map((path) => new DiskFailed(path, why));
}

/** Throws unless a node of this domain and release can use all that the directory holds. Damage is found later. */
export function checkDirectory(files: FileSystem, directory: string, domain: string): void {
  const names = guarded(directory, () => files.list(directory));
  if (names.includes(backupLogs)) {
    const remedy = 'let nact-groups restore fill an empty directory, and start the node there';
    throw new DiskFailed(directory, `it holds a backup, or a restore that has not ended; ${remedy}`);
  }
  if (isNodeFolder(files, { path: directory, names })) {
    const remedy = `name the directory above it, '${dirname(directory)}', or move its files into a folder within it`;
    throw new DiskFailed(directory, `it is the folder of one node; ${remedy}`);
  }
  guarded(directory, () => files.checkRights(directory));
  for (const folder of nodeFolders(files, directory)) {
    const paths = dataIn([folder]);
    for (const path of [folder.path, ...paths]) unlessGone(path, () => files.checkRights(path));
    for (const path of paths) {
      const head = headOf(files, path);
      if (head) checkDomain(path, head, domain);
    }
  }
  const [nested] = nestedCopies(files, directory, domain);
  if (nested) throw nested;
}

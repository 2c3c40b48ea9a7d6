/**
 * Closes a directory to releases 0.2.0 to 0.6.0, before a node changes anything in it.
 *
 * A node gives the newest format only to the files that it writes, so old and new files may lie side by side for ever. An old
 * release must not go on from the old ones alone. So one file, the *seal*, appears first, and atomically. It has the name of a
 * log and a head of the newest format, and lies in the directory itself. Every old release reads that head before it
 * writes anything. A directory without old files needs no seal.
 */
import { join } from 'node:path';
import { dataIn, headOf, nodeFolders, unlessGone } from '../storage/disk/directory.js';
import { guarded } from '../storage/disk/failures.js';
import { type FileLock, type FileSystem, withFile } from '../storage/disk/file-system.js';
import { encodeHead, newestFormat } from '../storage/disk/format.js';
import { draftOf, folderLock } from '../storage/disk/names.js';
import { DiskFailed } from '../storage/disk/disk-failed.js';
import { firstRefusedFormat } from './files.js';

/** No group's log has this name, since no node has the incarnation 0. */
export const sealName = 'format.0.log';
/** A killed process ends within this many milliseconds, and so does another node that seals the directory. */
const patienceMillis = 3000;
const pollMillis = 50;

/** Seals the directory if it has old files. Rejects with `DiskFailed` if an old release still runs there. */
export async function sealDirectory(files: FileSystem, directory: string): Promise<void> {
  const seal = join(directory, sealName);
  for (let waited = 0; !files.exists(seal); waited += pollMillis) {
    const folders = oldFolders(files, directory);
    if (folders.length === 0) return;
    const busy = guarded(seal, () => withLocks(files, folders, () => writeSeal(files, seal)));
    // nodes of this release lock no old folder for long until the seal is there
    if (busy === undefined || files.exists(seal)) break;
    if (waited >= patienceMillis) {
      const remedy = 'stop all processes of that release, and then start this one';
      throw new DiskFailed(busy, `a node of an earlier release of nact-groups runs in this folder; ${remedy}`);
    }
    await files.sleep(pollMillis);
  }
  // the process that has written the seal may have died before this step
  guarded(directory, () => files.syncDirectoryNow(directory));
}

function oldFolders(files: FileSystem, directory: string): string[] {
  const isOld = (path: string): boolean => (headOf(files, path)?.format ?? newestFormat) < firstRefusedFormat;
  return nodeFolders(files, directory).flatMap((folder) => (dataIn([folder]).some(isOld) ? folder.path : []));
}

/** Calls `run` while it holds the locks of all these folders. Otherwise it returns the first folder whose lock is taken. */
function withLocks(files: FileSystem, folders: readonly string[], run: () => void): string | undefined {
  const locks: FileLock[] = [];
  try {
    for (const folder of folders) {
      const lock = unlessGone(folder, () => files.lock(join(folder, folderLock)));
      if (!lock) return folder;
      locks.push(lock);
    }
    run();
    return undefined;
  } finally {
    for (const lock of locks) lock.release();
  }
}

function writeSeal(files: FileSystem, seal: string): void {
  const draft = draftOf(seal);
  if (files.exists(draft)) files.remove(draft);
  withFile(files, draft, 'create', (file) => {
    file.writeNow(
      encodeHead({ format: newestFormat, kind: 'seal', isAttached: false, salt: 0, domain: '', group: '' }),
      0,
    );
    file.syncNow();
  });
  files.rename(draft, seal);
}

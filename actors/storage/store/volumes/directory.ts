/** A store's directory from outside. None of this needs the engine. */
import { join } from 'node:path';
import { unlessGone } from '../../disk/directory.js';
import { damagedCode } from '../../disk/engine.js';
import { codeOf, failure, ifPossible, lossRemedy } from '../../disk/failures.js';
import { withFile, type FileSystem } from '../../disk/file-system.js';
import { DiskFailed } from '../../disk/disk-failed.js';

const markName = 'DAMAGED';
/** A large store has thousands of files. The event loop gets a turn after so many are removed. */
const filesPerTurn = 16;

/** A new id for a store or a volume: 16 hexadecimal digits. */
export function randomId(files: FileSystem): string {
  return [files.salt(), files.salt()].map((half) => half.toString(16).padStart(8, '0')).join('');
}

/** The error for a failed call on a store. */
export function storeFailure(path: string, error: unknown): DiskFailed {
  if (codeOf(error) !== damagedCode) return failure(path, error);
  return new DiskFailed(path, `the store is damaged: ${(error as Error).message}; ${lossRemedy}`, 0);
}

/** True if data is lost. After other failures, such as a full disk, the store opens again. */
export function isDamage(error: unknown): boolean {
  return error instanceof DiskFailed && error.offset !== undefined;
}

/** Keeps a store from being opened again: a compaction could hide its damage. Never throws. */
export function markDamaged(files: FileSystem, path: string): void {
  ifPossible(() => {
    files.open(join(path, markName), 'create').close();
    files.syncDirectoryNow(path);
  });
}

/** True if some process has found damage in this store. */
export function isMarkedDamaged(files: FileSystem, path: string): boolean {
  return files.exists(join(path, markName));
}

function filesOf(files: FileSystem, path: string): string[] {
  return (unlessGone(path, () => files.list(path)) ?? []).map((name) => join(path, name));
}

/** The size of a store's files. */
export function storeBytes(files: FileSystem, path: string): number {
  const sizeOf = (file: string): number => withFile(files, file, 'read', (open) => open.size());
  return filesOf(files, path).reduce((sum, file) => sum + (unlessGone(file, () => sizeOf(file)) ?? 0), 0);
}

/** Removes a closed store, if it is there. A crash may leave a damaged one. */
export async function removeStore(files: FileSystem, path: string): Promise<void> {
  markDamaged(files, path);
  const mark = join(path, markName);
  const others = filesOf(files, path).filter((file) => file !== mark);
  for (const [i, file] of [...others, mark].entries()) {
    if (i > 0 && i % filesPerTurn === 0) await files.sleep(1);
    unlessGone(file, () => files.remove(file));
  }
  unlessGone(path, () => files.removeDirectory(path));
}

/** Turns what goes wrong with a file into a `DiskFailed` that names the remedy. */
import { DiskFailed } from './disk-failed.js';

const noRights = 'this process may not read and write it; give its user the rights, or choose another directory';
const full = 'the disk is full; make room on it';
const explanations = new Map([
  ['EACCES', noRights],
  ['EPERM', process.platform === 'win32' ? `another program keeps it open, or ${noRights}` : noRights],
  ['EBUSY', 'another program keeps it open; close that, or exclude the directory from the virus scanner'],
  ['ENOSPC', full],
  ['EDQUOT', full],
  ['EROFS', 'the file system is read-only; mount it for writing, or choose another directory'],
  ['ENOTDIR', 'it is not a directory, or lies below a file; move that file away, or choose another directory'],
  ['EISDIR', 'it is a directory where a file belongs; move it away'],
  ['ENOENT', 'it does not exist; correct the path, or mount its volume'],
  ['ENAMETOOLONG', 'the path is too long; choose another directory'],
  ['EMFILE', 'this process has too many open files; raise its limit (ulimit -n)'],
  ['EFBIG', 'the file may not grow any more; raise the limit (ulimit -f), or choose another file system'],
  ['EXDEV', 'the folders of the directory are on different file systems; mount one volume for the whole directory'],
]);

/** The code of a system error, such as `ENOENT`; '' for other errors. */
export function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException | undefined)?.code ?? '';
}

/** The error for a failed call on this path. */
export function failure(path: string, error: unknown): DiskFailed {
  if (error instanceof DiskFailed) return error;
  const why = explanations.get(codeOf(error));
  const failed = new DiskFailed(path, why ?? `${String(error)}; check the disk`);
  failed.cause = error;
  return failed;
}

/** Runs calls on this path, and wraps their errors in `DiskFailed`. */
export function guarded<T>(path: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw failure(path, error);
  }
}

/** Runs best-effort calls. Returns undefined if they throw. */
export function ifPossible<T>(run: () => T): T | undefined {
  try {
    return run();
  } catch {
    return undefined;
  }
}

/** Ends the line of a node that stops. The errors lack this, since a node outlives many failures of its disk. */
export const staysDown = 'The node stays down until you start it again';

/** What to do about a file that is damaged or lost. A backup comes last, since other nodes have newer writes. */
export const lossRemedy =
  'start the other nodes, which may have a whole copy of the state. Only if none has, restore a backup on all ' +
  'machines, which loses the writes since then';

/** The error for bytes that are not as they were written. */
export function damage(path: string, offset: number, what: string): DiskFailed {
  return new DiskFailed(path, `the file is damaged: ${what}; ${lossRemedy}`, offset);
}

/** The error for a file or folder that vanished under a running node. */
export function vanished(path: string): DiskFailed {
  return new DiskFailed(path, 'it was removed or replaced while the node ran; start the node again');
}

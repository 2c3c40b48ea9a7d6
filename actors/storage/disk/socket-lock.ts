/**
 * An advisory lock on Linux without the program `flock`. It has to exclude two kinds of processes.
 *
 * Those without the program respect a socket claim: see claims.ts. Those with it open the lock file with O_NOFOLLOW. So
 * the holder replaces that file by a symbolic link to a stand-in, and then makes sure that nobody still has the former
 * file open.
 */
import fs from 'node:fs';
import { basename } from 'node:path';
import { claim } from './lock-sockets.js';
import { codeOf, ifPossible } from './failures.js';
import { standInOf } from './names.js';
import { createPrivately } from './rights.js';
import { hasWriter } from './writers.js';

/** A lock file that is open and locked. */
export interface LockedFile {
  readonly fd: number;
  /** Closes the file, and lets others in. */
  unlock(): void;
}

/** Takes the lock; undefined if a living process holds it. Throws if that cannot be known. */
export function lockBySocket(path: string): LockedFile | undefined {
  const withdraw = claim(path);
  if (!withdraw) return undefined;
  try {
    if (!putLink(path)) return void withdraw();
    // a new file, so that a former holder would see that it has lost the lock
    fs.rmSync(standInOf(path), { force: true });
    const fd = createPrivately(standInOf(path), 'file', (mode) => fs.openSync(standInOf(path), 'wx', mode));
    return {
      fd,
      unlock() {
        if (isLinked(path)) ifPossible(() => fs.unlinkSync(path));
        withdraw();
        fs.closeSync(fd);
      },
    };
  } catch (error) {
    withdraw();
    throw error;
  }
}

function isLinked(path: string): boolean {
  return ifPossible(() => fs.readlinkSync(path)) === basename(standInOf(path));
}

/** Puts the link in the place of the lock's file. False if a process with `flock` is there first. */
function putLink(path: string): boolean {
  if (isLinked(path)) return true;
  try {
    const found = fs.lstatSync(path, { throwIfNoEntry: false });
    if (found && !found.isSymbolicLink()) return !hasWriter(path) && displace(path);
    // some programs that copy a link make it lead to the original
    if (found) fs.unlinkSync(path);
    fs.symlinkSync(basename(standInOf(path)), path);
    return true;
  } catch (error) {
    // such a process has just made the file, or removed it
    if (['EEXIST', 'ENOENT'].includes(codeOf(error))) return false;
    throw error;
  }
}

/**
 * Replaces a file that had no holder a moment ago. A process may have opened it since. Through the link that process
 * finds its file in place at every moment, and it gets the file back.
 */
function displace(path: string): boolean {
  const [standIn, next] = [standInOf(path), `${path}.next`];
  for (const each of [standIn, next]) fs.rmSync(each, { force: true });
  fs.symlinkSync(basename(standIn), next);
  let isFree = false;
  try {
    fs.linkSync(path, standIn);
    fs.renameSync(next, path);
    return (isFree = !hasWriter(standIn));
  } finally {
    fs.rmSync(next, { force: true });
    if (!isFree && isLinked(path)) {
      fs.linkSync(standIn, next);
      fs.renameSync(next, path);
    }
  }
}

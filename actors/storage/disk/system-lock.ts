/**
 * Advisory file locks of the kernel, without a native addon. They end with the process, last while it is stopped, hold
 * between containers, and are not copied with the file.
 *
 * macOS, the BSDs and Windows take the lock by a flag of `open`. On Linux the program `flock` locks a descriptor that
 * it inherits, and the lock stays with this process when that program has exited. For Linux without it see
 * socket-lock.ts.
 */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { DiskFailed } from './disk-failed.js';
import { patiently, pause } from './busy-files.js';
import { codeOf, ifPossible } from './failures.js';
import type { FileLock } from './file-system.js';
import { standInOf } from './names.js';
import { createPrivately } from './rights.js';
import { lockBySocket, type LockedFile } from './socket-lock.js';

const { O_RDWR, O_CREAT, O_NOFOLLOW, O_NONBLOCK } = fs.constants;
const openFlags = O_RDWR | O_CREAT | O_NOFOLLOW;
/** Node.js passes these flags on, but does not name them. */
const exclusive = { bsd: 0x20, windows: 0x1000_0000 };
const isWindows = process.platform === 'win32';
const isBsd = ['darwin', 'freebsd', 'netbsd', 'openbsd'].includes(process.platform);
const openLocked = isWindows ? openOnWindows : isBsd ? openOnBsd : openOnLinux;
const pollMillis = 5;
/** A file that stays does no harm, and on Windows it may have a new holder by then. */
const removingMillisMax = 20;
const noteBytes = 32;
let hasFlock: boolean | undefined;

/** Locks the file; undefined if another still holds it after `patience` milliseconds. */
export function lock(path: string, patience = 0): FileLock | undefined {
  const deadline = performance.now() + patience;
  for (;;) {
    const held = seemsLocked(path) ? undefined : tryLock(path);
    if (held || performance.now() >= deadline) return held;
    pause(pollMillis);
  }
}

/** True if the pid and descriptor in the lock file lead to this very inode in /proc. That saves running `flock`. */
export function seemsLocked(path: string): boolean {
  // these have no /proc, and on Windows a reader would keep others from locking the file
  if (isWindows || isBsd) return false;
  const note = /^(\d+) (\d+) *\n$/.exec(ifPossible(() => fs.readFileSync(path, 'latin1')) ?? '');
  if (!note) return false;
  const open = statOf(`/proc/${Number(note[1])}/fd/${Number(note[2])}`);
  return open !== undefined && isAt(path, open);
}

function statOf(path: string): fs.BigIntStats | undefined {
  return ifPossible(() => fs.statSync(path, { bigint: true }));
}

function isAt(path: string, file: fs.BigIntStats): boolean {
  const found = statOf(path);
  return found?.ino === file.ino && found.dev === file.dev;
}

/**
 * A check that the path still leads to this open file; undefined if it does not even now. The device comes from the path
 * alone, since `stat` and `fstat` of libuv 1.49 and 1.50 disagree about it on Windows.
 */
function watch(path: string, fd: number): (() => boolean) | undefined {
  // nobody can remove or move a file that is locked there, and not each of its file systems numbers files reliably
  if (isWindows) return () => true;
  const file = statOf(path);
  return file && file.ino === ifPossible(() => fs.fstatSync(fd, { bigint: true }).ino)
    ? () => isAt(path, file)
    : undefined;
}

function tryLock(path: string): FileLock | undefined {
  const file = openLocked(path);
  if (!file) return undefined;
  // first, because on FAT a file gets another number with its first byte
  ifPossible(() => fs.writeSync(file.fd, `${`${process.pid} ${file.fd}`.padEnd(noteBytes - 1)}\n`, 0));
  const isThere = watch(path, file.fd);
  // the last holder may have removed the file after this process opened it
  if (!isThere) return void file.unlock();
  let isHeld = true;
  const removeFiles = (): void => {
    ifPossible(() => fs.unlinkSync(standInOf(path)));
    patiently(() => fs.unlinkSync(path), removingMillisMax);
  };
  return {
    isInPlace: () => isHeld && isThere(),
    release(remove) {
      if (!isHeld) return;
      isHeld = false;
      const steps = [() => remove && isThere() && removeFiles(), () => file.unlock()];
      ifPossible(() => fs.ftruncateSync(file.fd));
      // Windows removes no locked file
      for (const step of isWindows ? steps.reverse() : steps) ifPossible(step);
    },
  };
}

function lockedAs(fd: number): LockedFile {
  return { fd, unlock: () => fs.closeSync(fd) };
}

function openOnBsd(path: string): LockedFile | undefined {
  try {
    return lockedAs(
      createPrivately(path, 'file', (mode) => fs.openSync(path, openFlags | exclusive.bsd | O_NONBLOCK, mode)),
    );
  } catch (error) {
    if (codeOf(error) === 'EAGAIN') return undefined;
    throw codeOf(error) === 'ENOTSUP' ? notLockable(path, 'ENOTSUP') : error;
  }
}

/** Any reader of the file keeps a lock away, such as a virus scanner. But only a node keeps readers away too. */
function openOnWindows(path: string): LockedFile | undefined {
  return patiently(() => {
    try {
      return lockedAs(fs.openSync(path, openFlags | exclusive.windows));
    } catch (error) {
      if (codeOf(error) === 'EBUSY' && keepsReadersAway(path)) return undefined;
      throw error;
    }
  });
}

function keepsReadersAway(path: string): boolean {
  try {
    fs.closeSync(fs.openSync(path, 'r'));
    return false;
  } catch (error) {
    return codeOf(error) === 'EBUSY';
  }
}

function openOnLinux(path: string): LockedFile | undefined {
  if (!(hasFlock ??= findsFlock())) return lockBySocket(path);
  let fd: number | undefined;
  try {
    fd = createPrivately(path, 'file', (mode) => fs.openSync(path, openFlags, mode));
    if (runFlock(path, fd)) return lockedAs(fd);
  } catch (error) {
    if (fd !== undefined) fs.closeSync(fd);
    // a process without the program holds the lock, has died with it, or is just looking at it
    if (['ELOOP', 'ETXTBSY'].includes(codeOf(error))) return lockBySocket(path);
    throw error;
  }
  return void fs.closeSync(fd);
}

function flockEnvironment(): NodeJS.ProcessEnv {
  return { PATH: ['/usr/bin', '/bin', process.env['PATH']].filter(Boolean).join(':') };
}

/** A wrapper that cannot run the program ends with 126 or 127. */
function findsFlock(): boolean {
  const ended = ifPossible(() => spawnSync('flock', ['--help'], { stdio: 'ignore', env: flockEnvironment() }));
  return ended !== undefined && !ended.error && (ended.status ?? 0) < 126;
}

function runFlock(path: string, fd: number, tries = 3): boolean {
  const { error, status, signal, stderr } = spawnSync('flock', ['-n', '3'], {
    stdio: ['ignore', 'ignore', 'pipe', fd],
    env: flockEnvironment(),
    encoding: 'utf8',
  });
  if (error) {
    const why = `the program 'flock' did not run to lock it (${codeOf(error)}); let this process start programs`;
    throw new DiskFailed(path, why);
  }
  // Ctrl-C reaches the children of a process too
  if (signal !== null && tries > 1) return runFlock(path, fd, tries - 1);
  if (status === 0 || (status === 1 && stderr === '')) return status === 0;
  throw notLockable(path, signal ?? stderr.trim());
}

function notLockable(path: string, why: string): DiskFailed {
  return new DiskFailed(path, `it cannot be locked (${why}); choose a directory on a local disk`);
}

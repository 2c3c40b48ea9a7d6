/**
 * Locks of the kernel, without a native addon. They belong to an open file, so they end with the process, last while
 * it is stopped, hold between containers, and are no part of a copy of the file.
 *
 * macOS, the BSDs and Windows lock a file as they open it. On Linux the program `flock` locks a descriptor that it
 * inherits, and the lock stays with this process when that program has ended.
 */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { DiskFailed } from '../types/disk-failed.js';
import { codeOf, ifPossible } from './failures.js';
import type { Lock } from './file-system.js';

/** O_EXLOCK, which Node.js passes on but does not name. */
const bsdFlags = 0x20 | fs.constants.O_NONBLOCK;
const flagsByPlatform: Partial<Record<NodeJS.Platform, number>> = {
  darwin: bsdFlags,
  freebsd: bsdFlags,
  netbsd: bsdFlags,
  openbsd: bsdFlags,
  win32: 0x1000_0000,
};
const lockFlags = flagsByPlatform[process.platform];
const pollMillis = 5;
const noteBytes = 32;

/** Locks the file; undefined if another still holds it after `patience` milliseconds. */
export function lock(path: string, patience = 0): Lock | undefined {
  const deadline = performance.now() + patience;
  for (;;) {
    const held = seemsLocked(path) ? undefined : tryLock(path);
    if (held || performance.now() >= deadline) return held;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pollMillis);
  }
}

/** True if the process that the file names has this very file open. That saves running `flock`. */
export function seemsLocked(path: string): boolean {
  const note = /^(\d+) (\d+) *\n$/.exec(ifPossible(() => fs.readFileSync(path, 'latin1')) ?? '');
  if (!note) return false;
  const open = ifPossible(() => fs.statSync(`/proc/${Number(note[1])}/fd/${Number(note[2])}`, { bigint: true }));
  return open !== undefined && isAt(path, open);
}

function isAt(path: string, file: fs.BigIntStats): boolean {
  const found = ifPossible(() => fs.statSync(path, { bigint: true }));
  return found?.ino === file.ino && found.dev === file.dev;
}

/** As {@link isAt}, for each sync: plain numbers cost less than BigInts, and will do where they are exact. */
function lookFor(path: string, file: fs.BigIntStats): () => boolean {
  const [ino, dev] = [Number(file.ino), Number(file.dev)];
  if (![ino, dev].every((one) => Number.isSafeInteger(one) && one >= 0)) return () => isAt(path, file);
  const stat = (): fs.Stats => fs.statSync(path);
  return () => {
    const found = ifPossible(stat);
    return found?.ino === ino && found.dev === dev;
  };
}

function tryLock(path: string): Lock | undefined {
  const fd = openLocked(path);
  if (fd === undefined) return undefined;
  const file = fs.fstatSync(fd, { bigint: true });
  // the last holder may have removed the file after this process opened it
  if (!isAt(path, file)) return void fs.closeSync(fd);
  ifPossible(() => fs.writeSync(fd, `${`${process.pid} ${fd}`.padEnd(noteBytes - 1)}\n`, 0));
  const isThere = lookFor(path, file);
  let isHeld = true;
  return {
    isInPlace: () => isHeld && isThere(),
    release(remove) {
      if (!isHeld) return;
      isHeld = false;
      const steps = [() => remove && isAt(path, file) && fs.unlinkSync(path), () => fs.closeSync(fd)];
      ifPossible(() => fs.ftruncateSync(fd));
      // Windows removes no locked file
      for (const step of process.platform === 'win32' ? steps.reverse() : steps) ifPossible(step);
    },
  };
}

function openLocked(path: string): number | undefined {
  let fd: number | undefined;
  try {
    fd = fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT | fs.constants.O_NOFOLLOW | (lockFlags ?? 0));
    if (lockFlags !== undefined || runFlock(path, fd)) return fd;
  } catch (error) {
    if (fd !== undefined) fs.closeSync(fd);
    if (['EAGAIN', 'EBUSY'].includes(codeOf(error))) return undefined;
    throw error;
  }
  return void fs.closeSync(fd);
}

function runFlock(path: string, fd: number, tries = 3): boolean {
  const { error, status, signal, stderr } = spawnSync('flock', ['-n', '3'], {
    stdio: ['ignore', 'ignore', 'pipe', fd],
    env: { PATH: ['/usr/bin', '/bin', process.env['PATH']].filter(Boolean).join(':') },
    encoding: 'utf8',
  });
  if (error) {
    const remedy = codeOf(error) === 'ENOENT' ? 'install util-linux or BusyBox' : 'let this process start programs';
    throw new DiskFailed(
      path,
      `the program 'flock' is needed to lock it, and did not run (${codeOf(error)}); ${remedy}`,
    );
  }
  // Ctrl-C reaches the children of a process too
  if (signal !== null && tries > 1) return runFlock(path, fd, tries - 1);
  if (status === 0 || (status === 1 && stderr === '')) return status === 0;
  throw new DiskFailed(path, `it cannot be locked (${signal ?? stderr.trim()}); choose a directory on a local disk`);
}

/**
 * Tells, without the program `flock`, whether a process in any container still holds a lock file by `flock`.
 *
 * A holder has the file open for writing, and Linux refuses to execute such a file: see ETXTBSY in execve(2). Nothing
 * else that Node.js can call sees open files in other containers. The file is no program, so the attempt always fails.
 */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { DiskFailed } from './disk-failed.js';
import { codeOf, ifPossible } from './failures.js';

const { O_RDONLY, O_NOFOLLOW, O_NONBLOCK, S_IXUSR, S_IWGRP, S_IWOTH } = fs.constants;
/** The file systems that only one kernel uses at a time, by their numbers in statfs(2). */
const localTypes = {
  bcachefs: 0xca451a4e,
  btrfs: 0x9123683e,
  ext: 0xef53,
  f2fs: 0xf2f52010,
  overlay: 0x794c7630,
  tmpfs: 0x01021994,
  xfs: 0x58465342,
  zfs: 0x2fc12fc1,
};
/** All that a holder writes, and what a power loss may leave of it. */
const note = /^[\d \n\0]*$/;

/** True if this machine's kernel knows all processes that use the path. */
export function isOnLocalDisk(path: string): boolean {
  return Object.values(localTypes).includes(fs.statfsSync(path).type >>> 0);
}

/** The error for a lock that may be free or held. */
export function unknownHolder(path: string, why: string): DiskFailed {
  return new DiskFailed(path, `a node may still hold this lock, and ${why}; if that node has ended, remove this file`);
}

/** True if a process has the file open for writing. Throws if that cannot be known. */
export function hasWriter(path: string): boolean {
  const fd = fs.openSync(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  try {
    const answer = isOnLocalDisk(path) ? ifPossible(() => ask(fd)) : undefined;
    if (answer === undefined) throw unknownHolder(path, "only the program 'flock' could tell here, which is missing");
    return answer;
  } finally {
    fs.closeSync(fd);
  }
}

function ask(fd: number): boolean | undefined {
  const stat = fs.fstatSync(fd);
  // the C library hands a file that is no program to the shell, so no other user may put a command into it
  if (!stat.isFile() || stat.uid !== process.geteuid?.()) return undefined;
  fs.fchmodSync(fd, (stat.mode & 0o666 & ~(S_IWGRP | S_IWOTH)) | S_IXUSR);
  try {
    if (!note.test(fs.readFileSync(fd, 'latin1'))) return undefined;
    const code = execute(fd);
    if (code === 'ETXTBSY') return true;
    return ['', 'ENOEXEC', 'ENOENT'].includes(code) && noticesWriters(fd) ? false : undefined;
  } finally {
    fs.fchmodSync(fd, stat.mode & 0o666);
  }
}

/** Some kernels and sandboxes lack the rule. */
function noticesWriters(fd: number): boolean {
  const writer = fs.openSync(`/proc/self/fd/${fd}`, 'r+');
  try {
    return execute(fd) === 'ETXTBSY';
  } finally {
    fs.closeSync(writer);
  }
}

function execute(fd: number): string {
  const stdio = ['ignore', 'ignore', 'ignore', fd] as const;
  return codeOf(spawnSync('/proc/self/fd/3', { stdio: [...stdio], env: { PATH: '/dev/null' } }).error);
}

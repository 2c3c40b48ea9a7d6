/**
 * New files and folders are their owner's alone. The exception is a directory that nodes of several users share: it has
 * the setgid bit, and both its mode and the umask let the group write. A volume with Kubernetes' `fsGroup` lacks that umask.
 */
import fs from 'node:fs';
import { dirname } from 'node:path';
import { ifPossible } from './failures.js';

const groupWrites = 0o020;
const shared = 0o2000 | groupWrites;

const modeOf = (path: string): number => ifPossible(() => fs.statSync(path).mode) ?? 0;

/** Lets `create` make a file or a folder with the right mode. */
export function createPrivately<T>(path: string, kind: 'file' | 'folder', create: (mode: number) => T): T {
  const own = kind === 'file' ? 0o600 : 0o700;
  if ((modeOf(dirname(path)) & shared) !== shared) return create(own);
  // Node.js cannot read the umask without changing it
  const created = create(own | (own >> 3));
  if ((modeOf(path) & groupWrites) === 0) ifPossible(() => fs.chmodSync(path, own));
  return created;
}

/** Takes the rights from a file that a new one would not get. An old file may have those that the umask gave. */
export function restrictRights(path: string): void {
  const mode = modeOf(path) & 0o777;
  const isShared = (mode & groupWrites) !== 0 && (modeOf(dirname(path)) & shared) === shared;
  const kept = mode & (isShared ? 0o770 : 0o700);
  if (kept !== mode) ifPossible(() => fs.chmodSync(path, kept));
}

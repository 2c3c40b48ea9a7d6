/** What `backup` and `restore` share: they fill an empty directory with logs, and tell how far they are. */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { guarded, ifPossible } from '../../storage/disk/failures.js';
import { syncPath } from '../../storage/disk/folder.js';
import { frameBytes, recordsOffset } from '../../storage/disk/format.js';
import type { Home } from '../../storage/disk/log-writer.js';
import { backupLogs, backupManifest } from '../../storage/disk/names.js';
import { createPrivately } from '../../storage/disk/rights.js';
import { systemFiles as files } from '../../storage/disk/system-files.js';
import type { BackupOptions } from '../../groups/types/backups.js';
import { DiskFailed } from '../../storage/disk/disk-failed.js';
import { InvalidOption } from '../../groups/errors/errors.js';

/** The name that the folder of a restore gets when it is whole. */
export const restoredName = 'restored';

/** The absolute form of a path that a user has given. */
export function pathOf(directory: unknown): string {
  if (typeof directory === 'string' && directory !== '') return files.resolve(directory);
  throw new InvalidOption(`give the path of a directory, not ${inspect(directory)}`);
}

/** Lets `fill` write into a folder beside which no node starts. Removes that if it fails. */
export async function fillEmpty<T>(directory: string, fill: (folder: string) => Promise<T>): Promise<T> {
  const path = pathOf(directory);
  const [folder, isNew] = [join(path, backupLogs), !files.exists(path)];
  guarded(path, () => {
    if (isNew) createPrivately(path, 'folder', (mode) => mkdirSync(path, { recursive: true, mode }));
    const other = files.list(path).find((name) => name !== 'lost+found');
    if (other !== undefined) throw new DiskFailed(path, `it holds '${other}'; name a new or empty directory`);
    files.makeDirectory(folder);
  });
  try {
    const result = await fill(folder);
    guarded(path, () => syncPath(files, path));
    return result;
  } catch (error) {
    // no node may find half of it
    ifPossible(() => files.rename(join(path, restoredName), folder));
    for (const each of [join(path, backupManifest), folder]) ifPossible(() => rmSync(each, { recursive: true }));
    if (isNew) ifPossible(() => files.removeDirectory(path));
    throw error;
  }
}

/** Such a folder needs no lock. */
export function homeAt(path: string): Home {
  return { files, path, writers: new Set(), checkHeld: () => undefined };
}

/** Counts the bytes of one phase for `onProgress`, and throws once `signal` is aborted. */
export class Meter {
  bytes: number;
  total: number;

  constructor(
    private readonly phase: 'copying' | 'checking',
    logs: readonly { readonly bytes: number }[],
    private readonly options: BackupOptions,
  ) {
    this.bytes = logs.length * recordsOffset;
    this.total = logs.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  pass(records: readonly Uint8Array[]): void {
    this.add(records.reduce((sum, { length }) => sum + frameBytes + length, 0));
  }

  add(bytes: number): void {
    this.bytes += bytes;
    this.options.onProgress?.({ phase: this.phase, bytes: this.bytes, total: this.total });
    this.options.signal?.throwIfAborted();
  }
}

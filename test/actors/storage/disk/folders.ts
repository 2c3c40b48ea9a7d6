/** What the tests of the store share: folders on real and simulated disks, and records as texts. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { FileSystem } from '../../../../actors/storage/disk/file-system.js';
import { type Folder, openFolder } from '../../../../actors/storage/disk/folder.js';
import type { LogFile } from '../../../../actors/storage/disk/log-file.js';
import type { LogWriter } from '../../../../actors/storage/disk/log-writer.js';
import { type Mount, SimulatedDisk } from '../../../../actors/testkit/disk.js';
import { createRandom } from '../../../../transport/simulation/random.js';

/** An empty simulated disk. */
export function newDisk(seed = 1): SimulatedDisk {
  return new SimulatedDisk(createRandom(seed));
}

/** A new process on the disk, whose calls take no time. */
export function processOn(disk: SimulatedDisk): Mount {
  return disk.mount((_, run) => run());
}

/** Opens a folder of the domain `shop`. */
export function open(files: FileSystem, name: string, directory = 'data'): Promise<Folder> {
  return openFolder(files, { directory, domain: 'shop', name });
}

/** The records or votes as texts. */
export function texts(records: readonly Uint8Array[]): string[] {
  return records.map((bytes) => Buffer.from(bytes).toString());
}

/** All records of a log; none if there is no log. */
export async function recordsOf(log: Pick<LogFile, 'read'> | undefined): Promise<string[]> {
  const records: string[] = [];
  for await (const batch of log?.read() ?? []) records.push(...texts(batch));
  return records;
}

/** Publishes a log with these records. */
export async function published(
  folder: Folder,
  records: readonly string[],
  group = 'stock',
  incarnation = 1,
): Promise<LogWriter> {
  const writer = folder.createLog(group, incarnation);
  for (const record of records) writer.append(Buffer.from(record));
  await writer.publish();
  return writer;
}

/** A hash of each file below a real directory, by path; '' for a folder. */
export function hashesIn(directory: string): Record<string, string> {
  const hashOf = (path: string): string =>
    statSync(path).isFile() ? createHash('sha1').update(readFileSync(path)).digest('hex') : '';
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return Object.fromEntries(names.map((name) => [name, hashOf(join(directory, name))]));
}

/** A copy of the bytes in which one bit differs. */
export function flipped(bytes: Uint8Array, offset: number): Uint8Array {
  return bytes.with(offset, (bytes[offset] ?? 0) ^ (1 << (offset % 8)));
}

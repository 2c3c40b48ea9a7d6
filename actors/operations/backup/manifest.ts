/** The manifest lists the files of a backup. A backup is whole if it has one, and its files are as that says. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { type LoggedVolume, readRecord } from '../../../lib/durable/records.js';
import { isCount } from '../../storage/codec/send-batch.js';
import { guarded, ifPossible, lossRemedy } from '../../storage/disk/failures.js';
import { withFile } from '../../storage/disk/file-system.js';
import { newestFormat } from '../../storage/disk/format.js';
import { type LogIdentity, readLog } from '../../storage/disk/log-reader.js';
import { backupLogs, backupManifest, escapeName, logName } from '../../storage/disk/names.js';
import { systemFiles as files } from '../../storage/disk/system-files.js';
import type { Backup, BackupOptions } from '../../groups/types/backups.js';
import { DiskFailed } from '../../storage/disk/disk-failed.js';
import { compareSends, type Sends, SendsReader } from './fitting.js';
import { Meter } from './writing.js';

/** One log. `sha256` covers its records without their frames. */
export interface Entry extends Readonly<Record<'incarnation' | 'bytes', number>> {
  readonly group: string;
  readonly sha256: string;
  readonly volumes?: readonly VolumeEntry[];
}

/** The file with the rows of one volume that a log names. */
export interface VolumeEntry extends Omit<LoggedVolume, 'base'>, Pick<Entry, 'bytes' | 'sha256'> {}

/** A file as the manifest describes it. */
export interface ListedFile extends LogIdentity, Pick<Entry, 'sha256'> {
  readonly kind: 'log' | 'file of rows';
  readonly path: string;
}

/** The contents of a manifest, apart from its own checksum. */
export interface Manifest extends Omit<Backup, 'groups' | 'bytes' | 'leftOut'>, Partial<Pick<Backup, 'leftOut'>> {
  readonly format: number;
  readonly logs: readonly Entry[];
  /** The ledger's marks of sharded actors (rule Z1). An old backup may lack them. */
  readonly marks?: readonly string[];
}

const remedy = 'use another backup, or another copy of this one';

function checksumOf(manifest: object): string {
  return createHash('sha256').update(JSON.stringify(manifest)).digest('hex');
}

/** All logs and files of rows. */
export function filesIn({ logs }: Pick<Manifest, 'logs'>): (Entry | VolumeEntry)[] {
  return logs.flatMap((log) => [log, ...(log.volumes ?? [])]);
}

/** The name of the file with a volume's rows. */
export function rowFileName(group: string, volume: string): string {
  return `${escapeName(group)}.${volume}.pages`;
}

/** That file in a backup. */
export function rowFileOf(directory: string, log: LogIdentity, { volume, sha256 }: VolumeEntry): ListedFile {
  return { ...log, kind: 'file of rows', path: join(directory, backupLogs, rowFileName(log.group, volume)), sha256 };
}

/** What users are told of a backup. */
export function summaryOf({ domain, time, pause, logs, leftOut = [] }: Manifest): Backup {
  const bytes = filesIn({ logs }).reduce((sum, file) => sum + file.bytes, 0);
  return { domain, time, pause, bytes, groups: logs.map(({ group }) => group), leftOut };
}

/** Writes and syncs the manifest. */
export function writeManifest(directory: string, manifest: Manifest): void {
  const path = join(directory, backupManifest);
  guarded(path, () =>
    withFile(files, path, 'create', (file) => {
      file.writeNow(Buffer.from(`${JSON.stringify({ ...manifest, sha256: checksumOf(manifest) }, null, 2)}\n`), 0);
      file.syncNow();
    }),
  );
}

/** Reads the manifest. Throws {@link DiskFailed}. */
export function readManifest(directory: string): Manifest {
  const path = join(directory, backupManifest);
  if (!files.exists(path))
    throw new DiskFailed(
      directory,
      `it has no ${backupManifest}; name a directory that nact-groups backup has finished`,
    );
  const text = guarded(path, () => readFileSync(path, 'utf8'));
  const { sha256, ...manifest } = (ifPossible((): unknown => JSON.parse(text)) ?? {}) as Manifest & { sha256: string };
  if (manifest.format > newestFormat)
    throw new DiskFailed(path, `it has the newer format ${manifest.format}; upgrade nact-groups`);
  if (sha256 !== checksumOf(manifest)) throw new DiskFailed(path, `the file is damaged; ${remedy}`);
  checkValues(path, manifest);
  return manifest;
}

function isLeftOut(entry: Partial<Backup['leftOut'][number]> | null): boolean {
  return typeof entry?.name === 'string' && (entry.why === 'memory' || entry.why === 'without');
}

/** Anybody can compute a checksum, and these values go into the names and heads of files. */
function checkValues(path: string, { domain, time, logs, marks = [], leftOut = [] }: Manifest): void {
  const check = (name: string, value: unknown, isGood: boolean): void => {
    if (!isGood) throw new DiskFailed(path, `${name} cannot be ${inspect(value)}; ${remedy}`);
  };
  check('domain', domain, typeof domain === 'string');
  check('time', time, new Date(time).getTime() === time);
  check('logs', logs, Array.isArray(logs) && logs.length > 0);
  check('marks', marks, Array.isArray(marks));
  check('leftOut', leftOut, Array.isArray(leftOut) && leftOut.every(isLeftOut));
  const groups = new Set<string>();
  for (const log of logs.map((each) => ({ ...each }))) {
    check("a further log's group", log.group, typeof log.group === 'string' && !groups.has(log.group));
    groups.add(log.group);
    for (const key of ['incarnation', 'bytes'] as const)
      check(`a log's ${key}`, log[key], isCount(log[key]) && log[key] > 0);
    check("a log's volumes", log.volumes, log.volumes === undefined || Array.isArray(log.volumes));
  }
  const ids = new Set<string>();
  for (const each of logs.flatMap(({ volumes = [] }) => volumes)) {
    const { store, volume, version, bytes } = { ...each };
    const hasIds = [store, volume].every((id) => typeof id === 'string' && /^[0-9a-f]{16}$/.test(id));
    check('a further volume', each, hasIds && !ids.has(volume) && isCount(version) && isCount(bytes));
    ids.add(volume);
  }
}

/** Yields the records of a file. Throws {@link DiskFailed}, at the latest at the end, unless they are the entry's. */
export async function* recordsIn(entry: ListedFile, meter: Meter): AsyncIterable<readonly Uint8Array[]> {
  const { path, kind } = entry;
  const hash = createHash('sha256');
  if (!files.exists(path)) throw new DiskFailed(path, `the ${kind} is missing; ${remedy}`);
  try {
    for await (const records of readLog(files, path, entry)) {
      for (const record of records) hash.update(record);
      meter.pass(records);
      yield records;
    }
  } catch (error) {
    if (!(error instanceof DiskFailed) || !error.why.endsWith(lossRemedy)) throw error;
    throw new DiskFailed(path, error.why.replace(lossRemedy, remedy), error.offset);
  }
  if (hash.digest('hex') !== entry.sha256)
    throw new DiskFailed(path, `it is not the ${kind} of this backup; ${remedy}`);
}

/** The same for a log, which must name the entry's volumes. */
export async function* recordsOf(directory: string, entry: Entry & { domain: string }, meter: Meter) {
  const path = join(directory, backupLogs, logName(entry.group, entry.incarnation));
  let named: readonly LoggedVolume[] | undefined;
  for await (const records of recordsIn({ ...entry, kind: 'log', path }, meter)) {
    named ??= volumesIn(records);
    yield records;
  }
  if (volumesText(named) !== volumesText(entry.volumes))
    throw new DiskFailed(path, `it needs other files of rows than ${backupManifest} lists; ${remedy}`);
}

/** The volumes that a log names before its first chunk; undefined if these records end before that. */
function volumesIn(records: readonly Uint8Array[]): readonly LoggedVolume[] | undefined {
  for (const bytes of records) {
    const record = readRecord(bytes);
    if (record.kind === 'volumes') return record.volumes;
    if (record.kind === 'chunk') return [];
  }
  return undefined;
}

function volumesText(volumes: readonly Omit<LoggedVolume, 'base'>[] = []): string {
  return volumes.map(({ store, volume, version }) => `${store} ${volume} ${version}`).join();
}

/** Reads a file to its end. Rejects with {@link DiskFailed}. */
export async function checkFile(file: ListedFile, meter: Meter): Promise<void> {
  for await (const _ of recordsIn(file, meter));
}

/** Reads all files, and resolves with the sends that do not fit. Rejects with {@link DiskFailed}. */
export async function checkBackup(directory: string, manifest: Manifest, options: BackupOptions): Promise<string[]> {
  const { domain, logs } = manifest;
  const meter = new Meter('checking', filesIn(manifest), options);
  for (const log of logs)
    for (const volume of log.volumes ?? []) await checkFile(rowFileOf(directory, { ...log, domain }, volume), meter);
  return checkLogs(directory, manifest, meter);
}

/** The same for the logs alone. */
export async function checkLogs(
  directory: string,
  { domain, logs }: Manifest,
  meter = new Meter('checking', logs, {}),
): Promise<string[]> {
  const all = new Map<string, Sends>();
  for (const entry of logs) {
    const reader = new SendsReader(entry.group);
    for await (const records of recordsOf(directory, { ...entry, domain }, meter))
      for (const record of records) reader.take(readRecord(record));
    all.set(entry.group, reader.end());
  }
  return compareSends(all).misfits;
}

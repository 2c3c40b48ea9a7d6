/** The rows that logs name, for `nact-groups disk`: in stores, or in the files of a backup. It changes no file. */
import { mkdtempSync, rmdirSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import type { LoggedVolume } from '../../../lib/durable/records.js';
import { failure, ifPossible, lossRemedy } from '../../storage/disk/failures.js';
import { backupLogs, parcelName, storeName } from '../../storage/disk/names.js';
import { systemFiles as files } from '../../storage/disk/system-files.js';
import { checkFile, readManifest, rowFileOf } from '../backup/manifest.js';
import { volumesInFiles } from '../backup/row-file.js';
import { Meter } from '../backup/writing.js';
import { whyUnfit } from '../../storage/store/keeping/stores.js';
import { Tablets } from '../../storage/store/tablets/tablets.js';
import type { Store, Volume } from '../../storage/store/volume.js';
import { isMarkedDamaged, storeBytes } from '../../storage/store/volumes/directory.js';
import { openStore, whyNoEngine } from '../../storage/store/volumes/store.js';
import { DiskFailed } from '../../storage/disk/disk-failed.js';
import type { Survey, WholeLog } from './disk-survey.js';
import { openProgress } from './progress.js';
import { sizeText } from './terminal.js';

/** A replay reads few rows twice. */
const cacheBytes = 16 * 1024 * 1024;

/** A store or a file of rows. It is `busy` if a running node has kept it from being checked in full. */
export interface CheckedRows {
  readonly file: string;
  readonly bytes: number;
  readonly state: 'whole' | 'busy' | 'unusable';
}

/** A volume that a log needs. */
interface Need {
  readonly log: WholeLog;
  readonly logged: LoggedVolume;
}

/** The check of one store or file. `run` tells the share that it has done, and gives the logs that it does not fit. */
interface Check extends Omit<CheckedRows, 'state'> {
  readonly logs: readonly WholeLog[];
  readonly run: (tell: (share: number) => void) => Promise<Map<WholeLog, DiskFailed> | void>;
}

function isOfBackup({ path }: WholeLog): boolean {
  return basename(dirname(path)) === backupLogs;
}

function entryOf({ path, group }: WholeLog) {
  const directory = dirname(dirname(path));
  const { domain, logs } = readManifest(directory);
  const entry = logs.find((each) => each.group === group);
  if (entry) return { directory, entry: { ...entry, domain } };
  throw new DiskFailed(path, 'it is no log of this backup; move it away');
}

/** A crash in a takeover may leave a store in its parcel. */
function storePathOf({ log, logged }: Need): string {
  const name = storeName(log.group, logged.store);
  const inParcel = join(dirname(log.path), parcelName, name);
  return files.exists(inParcel) ? inParcel : join(dirname(log.path), name);
}

/** Otherwise a whole store would count as unusable, or as busy. */
function checkTemporaryDirectory(): void {
  try {
    rmdirSync(mkdtempSync(join(tmpdir(), 'nact-groups-')));
  } catch {
    throw new DiskFailed(tmpdir(), 'reading a store needs a writable temporary directory; set TMPDIR to one');
  }
}

async function readStore(need: Need): Promise<Store> {
  const path = storePathOf(need);
  if (!files.exists(path)) throw new DiskFailed(path, `the store is missing; ${lossRemedy}`);
  return openStore({ files, path, id: need.logged.store, mode: 'read' });
}

function misfitOf({ path, volumes }: Store, { log, logged }: Need): DiskFailed | undefined {
  const why = whyUnfit(log.group, logged, volumes.get(logged.volume));
  return why === undefined ? undefined : new DiskFailed(path, why);
}

/** True if a node has written or removed this store since the command began. What looks like damage may be none then. */
function isBusy(path: string): boolean {
  const names = ifPossible(() => files.list(path));
  if (names && isMarkedDamaged(files, path)) return false;
  return (names ? [path, ...names.map((name) => join(path, name))] : [dirname(path)]).some((each) => {
    const modified = ifPossible(() => statSync(each).mtimeMs) ?? Date.now();
    return modified >= performance.timeOrigin && modified <= Date.now() + 1;
  });
}

function fileChecks(log: WholeLog): Check[] {
  const { directory, entry } = entryOf(log);
  return (entry.volumes ?? []).map((volume) => {
    const file = rowFileOf(directory, entry, volume);
    const run: Check['run'] = (tell) =>
      checkFile(file, new Meter('checking', [volume], { onProgress: ({ bytes, total }) => tell(bytes / total) }));
    return { file: file.path, bytes: volume.bytes, logs: [log], run };
  });
}

function storeCheck([file, needs]: readonly [string, readonly Need[]]): Check {
  const run: Check['run'] = async (tell) => {
    const store = await readStore(needs[0] as Need);
    await store.verify(tell).finally(() => store.close());
    const misfits = new Map<WholeLog, DiskFailed>();
    for (const need of needs) {
      const misfit = misfitOf(store, need);
      if (misfit) misfits.set(need.log, misfit);
    }
    return misfits;
  };
  return { file, bytes: ifPossible(() => storeBytes(files, file)) ?? 0, logs: needs.map(({ log }) => log), run };
}

async function carryOut(found: Survey, check: Check, tell: (share: number) => void): Promise<CheckedRows['state']> {
  const faults = await check.run(tell).catch((error: unknown) => {
    const fault = failure(check.file, error);
    return new Map(check.logs.map((log) => [log, fault]));
  });
  if (!faults?.size) return 'whole';
  if (!check.logs.some(isOfBackup) && isBusy(check.file) && !(await whyNoEngine(files))) return 'busy';
  found.faults.push(...new Set(faults.values()));
  for (const log of faults.keys()) found.withoutRows.add(log);
  return 'unusable';
}

/** Reads all rows that these logs name, and adds to the faults of the survey. */
export async function checkRows(found: Survey, logs: readonly WholeLog[]): Promise<CheckedRows[]> {
  const stored = logs.filter(({ cursor }) => cursor.volumes.length > 0);
  if (stored.length === 0) return [];
  if (!stored.some(isOfBackup)) checkTemporaryDirectory();
  const needs = stored.flatMap((log) => log.cursor.volumes.map((logged) => ({ log, logged })));
  const checks = stored.some(isOfBackup)
    ? stored.flatMap(fileChecks)
    : Array.from(Map.groupBy(needs, storePathOf), storeCheck);
  const total = checks.reduce((sum, { bytes }) => sum + bytes, 0);
  const progress = openProgress(total, process.stderr, `{bar} rows: {note} of ${sizeText(total)}`);
  const show = (bytes: number): void => progress.to(bytes, sizeText(Math.round(bytes)));
  const checked: CheckedRows[] = [];
  let done = 0;
  for (const check of checks) {
    const { file, bytes } = check;
    checked.push({ file, bytes, state: await carryOut(found, check, (share) => show(done + share * bytes)) });
    done += bytes;
  }
  progress.close();
  return checked;
}

/** The tablets of one log after another. */
export class LoggedRows {
  readonly tablets = new Tablets({ bytesMax: cacheBytes, volumeOf: ({ volume }) => this.#volumes.get(volume) });
  readonly #stores = new Map<string, Store>();
  #volumes = new Map<string, Volume | undefined>();
  #paths = new Set<string>();

  /** Opens what a log names. Rejects with `DiskFailed`. */
  async open(log: WholeLog, volumes: readonly LoggedVolume[]): Promise<void> {
    if (volumes.length > 0 && isOfBackup(log)) {
      const { directory, entry } = entryOf(log);
      this.#volumes = volumesInFiles(directory, entry);
      return;
    }
    // this log may need rows that a node has written since
    if ([...this.#stores.keys()].some(isBusy)) await this.close();
    this.#paths = new Set(volumes.map((logged) => storePathOf({ log, logged })));
    for (const logged of volumes)
      this.#volumes.set(logged.volume, (await this.#storeFor({ log, logged })).volumes.get(logged.volume));
  }

  /** The error to show for a failed reading. */
  explain(error: unknown): unknown {
    const busy = error instanceof DiskFailed && [...this.#paths].find(isBusy);
    return busy
      ? new DiskFailed(busy, 'a node has written it meanwhile; try again, stop that node, or read a backup')
      : error;
  }

  async close(): Promise<void> {
    for (const store of this.#stores.values()) await store.close();
    this.#stores.clear();
  }

  async #storeFor(need: Need): Promise<Store> {
    const store = this.#stores.get(storePathOf(need)) ?? (await readStore(need));
    this.#stores.set(store.path, store);
    const misfit = misfitOf(store, need);
    if (misfit) throw misfit;
    return store;
  }
}

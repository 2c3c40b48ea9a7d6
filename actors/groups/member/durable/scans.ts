/**
 * Scans the directory for the write-ahead logs of groups. A {@link Scan} lists whole folders and blocks the event loop,
 * and each group that is ready asks for a configuration change. So groups that start together share scans, a batch at a
 * time.
 *
 * Invariant: a group gets only the result of a scan that began after it had asked, and after it had written its *blank*
 * log, which marks an incarnation without a state.
 */
import { fieldsOf } from '../../../../lib/durable/records.js';
import type { DomainId } from '../../../../lib/ids.js';
import type { LogFile } from '../../../storage/disk/log-file.js';
import type { Disk, WriteAheadLog, Scan } from '../../host/wal/write-ahead-log.js';

/** More groups would hold up the event loop while they create their files. */
const batchMax = 128;
/** A group first leaves extra copies of its stored rows to other processes. After so many milliseconds it takes all. */
const modestMillis = 3000;

/**
 * Takes over the group's logs of dead nodes, and resolves with all its logs in the folder. One of them is of this
 * incarnation. Resolves with undefined if the WAL has no use for them any more.
 */
export function scanForLogs(disk: Disk, wal: WriteAheadLog, domain: DomainId): Promise<readonly LogFile[] | undefined> {
  return new Promise((resolve, reject) => {
    if (disk.scans.push({ wal, domain, resolve, reject }) === 1) void serve(disk);
  });
}

/** A batch stays in the list until it is done, so that only one call of this runs at a time. */
async function serve(disk: Disk): Promise<void> {
  while (disk.scans.length > 0) {
    await new Promise(setImmediate);
    const batch = disk.scans.slice(0, batchMax);
    try {
      await scanTogether(disk, batch.filter(isStillWanted));
    } catch (error) {
      for (const { reject } of batch) reject(error);
    }
    disk.scans.splice(0, batch.length);
  }
}

function isStillWanted({ wal, resolve }: Scan): boolean {
  const isWanted = !wal.isOver && !wal.draft && !wal.current;
  if (!isWanted) resolve(undefined);
  return isWanted;
}

async function scanTogether({ folder, wals }: Disk, batch: readonly Scan[]): Promise<void> {
  if (batch.length === 0) return;
  const groups = batch.map(({ wal }) => wal.group);
  const along = [...wals.values()]
    .filter(({ isSurveying, isOver }) => isSurveying && !isOver)
    .map(({ group }) => group);
  const wantsMore = (group: string, incarnation: number): boolean => {
    const wal = wals.get(group);
    if (!wal || folder.files.now() - wal.surveyedAt >= modestMillis) return true;
    wal.spared.add(incarnation);
    return false;
  };
  let found = folder.inheritLogs(groups, along, wantsMore);
  const blank = batch.filter(
    ({ wal: { incarnation } }, at) => !found[at]?.some((file) => file.incarnation === incarnation.number),
  );
  if (blank.length > 0) {
    await Promise.all(blank.map((scan) => writeBlank(scan).catch(scan.reject)));
    found = folder.inheritLogs(groups, [], wantsMore);
  }
  // a group may have resumed meanwhile, from a log that is about to get another name
  for (const [at, scan] of batch.entries()) if (isStillWanted(scan)) scan.resolve(found[at]);
}

/**
 * Writes a blank log, which says that this incarnation has no state yet. Without that, nobody could tell it from an
 * incarnation whose log is lost.
 */
async function writeBlank({ wal: { folder, group, incarnation }, domain }: Scan): Promise<void> {
  const writer = folder.createLog(group, incarnation.number);
  writer.append(fieldsOf({ kind: 'blank', domain }));
  try {
    await writer.publish();
  } finally {
    await writer.close();
  }
}

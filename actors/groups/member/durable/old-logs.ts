/**
 * The write-ahead logs of a group's earlier memberships. A member reads them before it joins (the *survey*), and
 * removes them once they are obsolete (rule P6). A log's *history* identifies the run of the group that wrote it, and
 * its *generation* grows when the group recovers from disk.
 */
import { must } from '../../../../lib/assert.js';
import { isSameLog } from '../../../../lib/durable/bootstrap.js';
import { compareOrigins, isRestored } from '../../../../lib/durable/choosing.js';
import { advance, Cursor, foundAt } from '../../../../lib/durable/cursor.js';
import { type LogRecord, readRecord } from '../../../../lib/durable/records.js';
import type { GroupItem } from '../../../../lib/events.js';
import type { DomainId } from '../../../../lib/ids.js';
import { Malformed } from '../../../../lib/wire/bytes.js';
import type { StateCopy, HistoryId } from '../../../../lib/wire/durable-messages.js';
import { failedSwitchAt, switchIn } from '../../../storage/codec/version-marks.js';
import { DiskFailed } from '../../../storage/disk/disk-failed.js';
import { codeOf, lossRemedy } from '../../../storage/disk/failures.js';
import type { LogFile } from '../../../storage/disk/log-file.js';
import { isDamage } from '../../../storage/store/volumes/directory.js';
import { tell } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import { switchesIn, versionAt } from '../../host/wal/log-versions.js';
import type { WriteAheadLog, OldLog } from '../../host/wal/write-ahead-log.js';
import { lackAt, runnable } from '../versions/switching.js';
import { deletionOf, isDeadLog, sweepLogs } from './dead-logs.js';
import { refuseLog, stopNode } from './failing.js';
import { scanForLogs } from './scans.js';

/** A log that is more generations behind has missed a restore, which sets the generation from the wall clock (P13). */
const generationsBehindMax = 100;

/** A dead node's copy of stored rows is left for so many milliseconds, in case a replacement process takes it over. */
const sparedMillis = 60_000;

/** Both copies may have writes that the other lacks, so the operator is told what each choice loses. */
const olderCopyRemedy =
  'To keep these writes, stop the running members, set their directories aside, start this node and run nact-groups ' +
  'force: that gives up what only they have confirmed. To give up these writes instead, start this node with a new ' +
  'directory, and keep this one';

/** Takes over the logs of dead nodes, reads those that are new, and tells the core what the folder holds. */
export function survey(member: LocalMember, wal: WriteAheadLog, domain: DomainId): void {
  // nobody has the state, so the rest of one that was coming in will never follow
  wal.dropDraft();
  if (wal.isSurveying) return;
  wal.isSurveying = true;
  wal.surveyedAt = Math.min(wal.surveyedAt, wal.folder.files.now());
  wal.later(async () => {
    const { group, incarnation, old } = wal;
    if (deletionOf(member.host, group)) await sweepLogs(member.host, [group]);
    const files = await scanForLogs(must(member.host.disk, 'the disk of a durable member'), wal, domain);
    wal.isSurveying = files !== undefined;
    if (!files) return;
    for (const file of files.filter(({ path }) => !old.has(path))) old.set(file.path, await readOld(member, file));
    wal.isSurveying = false;
    if (wal.isOver || member.host.incarnation !== incarnation || refuseOtherCodec(member, wal)) return;
    // a log of an older version does no harm if another member has the state
    if (refuseOtherVersion(member, old.values(), Math.max(...runnable(member)))) return;
    tell(member.host, { kind: 'logs', group, logs: [...old.values()].map(({ found }) => found) });
  });
}

async function readOld({ host, log, group }: LocalMember, file: LogFile): Promise<OldLog> {
  const cursor = new Cursor();
  const versions: (readonly [position: number, version: number])[] = [];
  const results: string[] = [];
  const take = (record: LogRecord): void => {
    if (record.kind === 'progress' && record.body?.length) results.push(Buffer.from(record.body).toString());
    const first = versionAt(cursor, record);
    if (first !== undefined) versions.unshift([-1, first]);
    for (const [position, payload] of switchesIn(record)) {
      const version = switchIn(payload, cursor.view?.id);
      if (version > 0) versions.push([position, version]);
    }
    advance(cursor, record);
  };
  const stateless = (domain: DomainId | null, isDamaged: boolean): OldLog => {
    const found = { incarnation: file.incarnation, isDamaged, domain, copy: null, served: [] };
    return { file, cursor, found, results: [], versions: [] };
  };
  let isRead = false;
  try {
    for await (const batch of file.read()) for (const bytes of batch) take(readRecord(bytes));
    const found = foundAt(cursor, file.incarnation);
    // its node may have died between the sweep of dead logs and the scan
    if (isDeadLog(cursor, deletionOf(host, group))) return stateless(null, false);
    isRead = true;
    if (cursor.volumes.length > 0) await host.disk?.stores.check(group, cursor.volumes);
    const valid = versions.filter(([position]) => !cursor.thrown.has(failedSwitchAt(position)));
    return { file, cursor, found, results, versions: valid.map(([, version]) => version) };
  } catch (error) {
    // opening a store writes to it, so an error such as a full disk is no sign of damage: the member retries
    if (isRead && !isDamage(error) && codeOf((error as Error).cause) !== 'EIO') throw error;
    const why = `record ${cursor.records} is wrong: ${(error as Error).message}; ${lossRemedy}`;
    const damage = error instanceof Malformed ? new DiskFailed(file.path, why) : (error as Error);
    log.error(`a log of '${group}' cannot be used, so the state has to come from another: ${damage.message}`);
    return { ...stateless(cursor.domain, true), damage };
  }
}

/** Stops the node if its codec could not read the logged messages. True if it has. */
function refuseOtherCodec(member: LocalMember, { old }: WriteAheadLog): boolean {
  const { name } = member.codec;
  const other = [...old.values()].find(({ found, cursor }) => found.copy !== null && cursor.codec !== name);
  if (!other) return false;
  const why = `its messages use the codec '${other.cursor.codec}', not '${name}': give the actor that codec, or another name`;
  refuseLog(member, other.file.path, why);
  return true;
}

/** Stops the node if a log needs a version from `least` on that the member lacks. True if it has. */
export function refuseOtherVersion(member: LocalMember, logs: Iterable<OldLog>, least: number): boolean {
  for (const { file, versions } of logs) {
    const [lacking] = versions.filter((version) => version >= least).flatMap((each) => lackAt(member, each) ?? []);
    if (lacking === undefined) continue;
    refuseLog(member, file.path, lacking);
    return true;
  }
  return false;
}

/**
 * Stops the node if its group has begun from nothing, although this folder has an older state of it. True if it has.
 */
export function refuseOtherHistory(member: LocalMember, { old }: WriteAheadLog, history: HistoryId): boolean {
  const older = [...old.values()].find(({ found }) => found.copy && compareOrigins(found.copy.history, history) < 0);
  if (!older || history.forced > 0) return false;
  const why =
    `the running members have begun '${member.group}' anew, without the state in this file. To keep this state, stop ` +
    'them, set their directories aside, start this node and run nact-groups force: that gives up what they have ' +
    'confirmed since. To give up this state instead, move this file out of the directory, and keep it';
  stopNode(member, new DiskFailed(older.file.path, why));
  return true;
}

/**
 * Stops the node if its group lacks positions that a log here knows to be durable, and no operator has accepted that
 * loss. That happens if the group has recovered from a backup of the disks, or from a log that `forceOn` had abandoned.
 * True if it has stopped.
 */
export function refuseOlderCopy(
  member: LocalMember,
  { old }: WriteAheadLog,
  { history, position }: GroupItem & { kind: 'incoming' },
): boolean {
  for (const { file, found, cursor } of old.values()) {
    const own = found.copy?.history;
    if (!own || compareOrigins(own, history) !== 0 || own.forced < history.forced) continue;
    const isSameRun = own.generation === history.generation && own.resumedAt === history.resumedAt;
    const shared = isSameRun ? position : history.resumedAt;
    const wasGivenUp = own.forced > history.forced;
    if (!wasGivenUp && cursor.durable <= shared) continue;
    const why = wasGivenUp
      ? `the running members went on with '${member.group}' from a log that forceOn has given up. They lack what was ` +
        `confirmed since. ${olderCopyRemedy}`
      : `the running members went on with '${member.group}' from an older copy of the disks, such as a backup. They lack ` +
        `positions ${shared + 1} to ${cursor.durable}, which were durable. ${olderCopyRemedy}`;
    stopNode(member, new DiskFailed(file.path, why));
    return true;
  }
  return false;
}

/** The old log that the group or a donor has chosen. */
export function oldLogOf({ old }: WriteAheadLog, copy: Pick<StateCopy, 'incarnation' | 'end'>): OldLog {
  return must(
    [...old.values()].find(({ found }) => isSameLog(found.copy, copy)),
    'the log that the member has reported',
  );
}

/** Called when all members have the state on disk. Sets a log aside if it may hold what that state lacks. */
export function removeOldLogs(member: LocalMember, wal: WriteAheadLog): void {
  const { log, group } = member;
  if (wal.spared.size > 0) collectSpared(member, wal);
  const history = wal.current?.cursor.view?.history;
  if (wal.old.size === 0 || !history) return;
  const useless = [...wal.old.values()].filter(({ file }) => file.incarnation !== wal.incarnation.number);
  wal.old.clear();
  wal.later(async () => {
    for (const { file, found, cursor } of useless) {
      const generation = found.copy?.history.generation ?? Infinity;
      if (found.isDamaged || (found.copy && !leadsTo(found.copy, history))) {
        const what = found.isDamaged ? 'a damaged log' : 'a log of another history';
        log.warn(
          `'${group}' has set ${what} aside as ${await file.setAside()}, and is still durable. That file may be ` +
            'the only copy of some confirmed messages: keep it until you know that the state lacks nothing',
        );
      } else if (generation < history.generation && cursor.durable > history.resumedAt) {
        const lost = `positions ${history.resumedAt + 1} to ${cursor.durable}`;
        log.error(
          `'${group}' went on from an older disk: ${lost} were durable, and are only in ${await file.setAside()}`,
        );
      } else await file.remove();
    }
  });
}

/**
 * After a delay, takes over and removes the logs that the survey left for other processes, if none has claimed them.
 */
function collectSpared(member: LocalMember, wal: WriteAheadLog): void {
  const spared = new Set(wal.spared);
  wal.spared.clear();
  const collect = async (): Promise<void> => {
    if (wal.isOver) return;
    const [files = []] = wal.folder.inheritLogs([member.group], [], (_, incarnation) => spared.has(incarnation));
    for (const file of files) if (spared.has(file.incarnation)) wal.old.set(file.path, await readOld(member, file));
    removeOldLogs(member, wal);
  };
  member.host.runtime.after(sparedMillis, () => wal.later(collect), 'background');
}

function leadsTo({ history: old, owner }: Pick<StateCopy, 'history' | 'owner'>, present: HistoryId): boolean {
  if (present.generation - old.generation > generationsBehindMax && !isRestored({ owner })) return false;
  return compareOrigins(old, present) === 0 && present.forced <= old.generation && old.generation <= present.generation;
}

/**
 * Removes the write-ahead logs of deleted groups. A log is *dead* if it ends before its group's tombstone: see
 * lib/membership/restart/ledger.ts.
 *
 * Invariant: a log that continues past its group's tombstone is never touched. A new member of the group writes its
 * first file only after the dead logs are gone, since that file may reuse the name of one.
 */
import { advance, Cursor } from '../../../../lib/durable/cursor.js';
import { readRecord } from '../../../../lib/durable/records.js';
import { isBefore, type ConfigId, momentOf, tombstoneOf } from '../../../../lib/membership/restart/ledger.js';
import type { Fate } from '../../../storage/disk/discarding.js';
import type { LogFile } from '../../../storage/disk/log-file.js';
import { familyOf } from '../../../storage/disk/names.js';
import type { Host } from '../../host/host.js';

/** When a group was last deleted, as far as this node knows. */
export function deletionOf({ incarnation }: Host, group: string): ConfigId | undefined {
  return incarnation.core && tombstoneOf(incarnation.core.membership.ledger, group);
}

/** True if a log, as far as it was read, ends before a deletion. */
export function isDeadLog({ view }: Cursor, deletion: ConfigId | undefined): boolean {
  return view !== null && isBefore(momentOf(view.domain, view.id), deletion);
}

/**
 * Removes the dead logs of these groups that this node can reach. `isWitness`: the node was
 * in the domain at the deletion. It then also removes the files that it cannot date, since the operator meant them too.
 * Rejects with `DiskFailed`.
 */
export function sweepLogs(host: Host, groups: readonly string[], isWitness = false): Promise<void> {
  const { disk } = host;
  const deletions = new Map(groups.map((group) => [group, deletionOf(host, group)]));
  const deleted = groups.filter((group) => deletions.get(group) !== undefined);
  if (!disk || deleted.length === 0) return Promise.resolve();
  const sweep = async (): Promise<void> => {
    const fateOf = (group: string, file: LogFile) =>
      judge(host, group, deletions.get(group) as ConfigId, file, isWitness);
    for (const path of await disk.folder.discardLogs({ groups: deleted, withAside: isWitness, fateOf }))
      host.log.warn(
        `a log of a deleted group is from an earlier lineage of the domain, and was set aside as ${path}; delete it if you do not need its data`,
      );
    // logs that were set aside may have been removed too, which frees their stored rows
    if (isWitness) for (const group of deleted) disk.stores.sweepSoon(familyOf(group));
    if (isWitness) await disk.stores.swept;
  };
  const done = disk.lastSweep.then(sweep, sweep);
  disk.lastSweep = done;
  return done;
}

async function judge(host: Host, group: string, deletion: ConfigId, file: LogFile, isWitness: boolean): Promise<Fate> {
  const cursor = new Cursor();
  let isWhole = true;
  try {
    for await (const batch of file.read()) {
      for (const bytes of batch) advance(cursor, readRecord(bytes));
      if (cursor.view !== null && !isDeadLog(cursor, deletion)) return 'keep';
    }
  } catch {
    isWhole = false;
  }
  if (cursor.view !== null) {
    if (!isDeadLog(cursor, deletion)) return 'keep';
    return isWitness || momentOf(cursor.view.domain, 0).bootstrapper === deletion.bootstrapper ? 'remove' : 'aside';
  }
  // a log without a state may belong to a member of the new group
  const isAnew = host.members.has(group) || host.incarnation.core?.membership.ledger.groupRecords.has(group) !== false;
  return !isAnew && (isWhole || isWitness) ? 'remove' : 'keep';
}

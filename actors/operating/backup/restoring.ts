/**
 * Makes a directory for nodes from a backup. It looks like the folder of a dead node, which the first node takes over.
 *
 * Its votes know no configuration, so the nodes begin a new lineage and wait for no old one. Their ledger says that each
 * group has had a state, so none begins empty. Each log is marked, so that it waits for no old member (rule P13).
 */
import { join } from 'node:path';
import { fieldsOf, restoredLineage } from '../../../lib/durable/records.js';
import { firstBallot } from '../../../lib/membership/consensus.js';
import { createLedger, emptyGroupRecord } from '../../../lib/membership/restart/ledger.js';
import { formatOf, writeVotes } from '../../../lib/membership/restart/votes-form.js';
import { guarded } from '../../disk/failures.js';
import { votesName } from '../../disk/names.js';
import { writeLog } from '../../disk/log-writer.js';
import { systemFiles as files } from '../../disk/system-files.js';
import { createVotes, replaceVotes } from '../../disk/votes.js';
import type { Backup, BackupOptions } from '../../types/backups.js';
import { readManifest, recordsOf, summaryOf, switchedManifest } from './manifest.js';
import { fillEmpty, homeAt, Meter, pathOf } from './writing.js';

/** See `restore`. */
export function restoreBackup(from: string, directory: string, options: BackupOptions): Promise<Backup> {
  const manifest = readManifest(pathOf(from));
  const { domain, logs } = manifest;
  return fillEmpty(directory, async (folder) => {
    const [meter, ledger] = [new Meter('copying', logs, options), createLedger()];
    for (const entry of logs) {
      const log = { ...entry, domain };
      await writeLog(homeAt(folder), log, marked(recordsOf(from, log, meter)));
      ledger.groupRecords.set(entry.group, { ...emptyGroupRecord, isWhole: false });
    }
    const isSwitched = manifest.format >= switchedManifest;
    const votes = {
      incarnations: [],
      config: null,
      configChanges: [],
      promised: firstBallot,
      accepted: null,
      ledger,
      ...(isSwitched && { isSwitched }),
    };
    guarded(folder, () => {
      replaceVotes(files, createVotes(files, join(folder, votesName(1)), domain), writeVotes(votes), formatOf(votes));
      files.rename(folder, join(folder, '..', 'restored'));
    });
    return summaryOf(manifest);
  });
}

async function* marked(batches: AsyncIterable<readonly Uint8Array[]>): AsyncIterable<readonly Uint8Array[]> {
  yield* batches;
  yield [Uint8Array.from(fieldsOf({ kind: 'blank', domain: restoredLineage }))];
}

/**
 * Makes a directory for nodes from a backup. It looks like the folder of a dead node, which the first node takes over.
 *
 * Its votes know no configuration, so the nodes begin a new lineage and wait for no old one. Their ledger says that each
 * group has had a state, so none begins empty. Each log is marked, so that it waits for no old member (rule P13).
 */
import { join } from 'node:path';
import { inspect } from 'node:util';
import { fieldsOf, restoredLineage } from '../../../lib/durable/records.js';
import { firstBallot } from '../../../lib/membership/consensus.js';
import { createLedger, emptyGroupRecord } from '../../../lib/membership/restart/ledger.js';
import { writeVotes } from '../../../lib/membership/restart/votes-form.js';
import { shardMarkOf } from '../../../lib/membership/shards.js';
import { guarded } from '../../storage/disk/failures.js';
import { votesName } from '../../storage/disk/names.js';
import { writeLog } from '../../storage/disk/log-writer.js';
import { systemFiles as files } from '../../storage/disk/system-files.js';
import { createVotes, replaceVotes } from '../../storage/disk/votes.js';
import type { Restored, RestoreOptions } from '../../groups/types/backups.js';
import { InvalidOption } from '../../groups/errors/errors.js';
import { buildStores, checkEngine } from './building.js';
import { copyOf, type Layout, nothingToPack, typesIn, unpacked } from './layout.js';
import { filesIn, type Manifest, readManifest, summaryOf } from './manifest.js';
import { fillEmpty, homeAt, Meter, pathOf, restoredName } from './writing.js';
import { nameOption } from '../../groups/host/options/options.js';
import { withHold } from './holding.js';

/** See `restore`. */
export async function restoreBackup(from: string, directory: string, options: RestoreOptions): Promise<Restored> {
  if (options.pack !== undefined && typeof options.pack !== 'boolean')
    throw new InvalidOption(`pack must be true or false, not ${inspect(options.pack)}`);
  const manifest = readManifest(pathOf(from));
  const isCopy = options.domain !== undefined;
  const domain = isCopy ? nameOption('domain', options.domain) : manifest.domain;
  if (isCopy && domain === manifest.domain)
    throw new InvalidOption(
      `the backup is of domain '${domain}': give a copy another name, or leave the name out to restore the domain itself`,
    );
  await checkEngine(pathOf(from), manifest);
  return fillEmpty(directory, async (folder) => {
    const { logs, sharded } = await layoutOf(from, manifest, options);
    const meter = new Meter('copying', filesIn(manifest), options);
    const ledger = createLedger();
    for (const { records, isPacked, ...log } of isCopy ? logs.map(withHold) : logs) {
      await writeLog(homeAt(folder), { ...log, domain }, marked(records(meter)));
      ledger.groupRecords.set(log.group, { ...emptyGroupRecord, isWhole: false });
      const mark = shardMarkOf(log.group);
      if (mark && (isPacked || manifest.marks?.includes(mark))) ledger.groupRecords.set(mark, emptyGroupRecord);
    }
    await buildStores(from, manifest, folder, meter);
    const votes = {
      incarnations: [],
      config: null,
      configChanges: [],
      promised: firstBallot,
      accepted: null,
      ledger,
      isUnwritten: false,
    };
    guarded(folder, () => {
      replaceVotes(files, createVotes(files, join(folder, votesName(1)), domain), writeVotes(votes));
      files.rename(folder, join(folder, '..', restoredName));
    });
    return { ...summaryOf(manifest), sharded };
  });
}

async function layoutOf(from: string, manifest: Manifest, options: RestoreOptions): Promise<Layout> {
  const { pack = true } = options;
  const types = typesIn(manifest);
  if (pack && types.some(({ logs }) => logs.length > 1))
    return (await import('../packing/packer.js')).packedLayout(from, manifest, options);
  return {
    logs: manifest.logs.map((entry) => copyOf(from, manifest, entry)),
    sharded: types.map((type) => unpacked(type, type.logs.length > 1 ? 'packing is turned off' : nothingToPack)),
  };
}

async function* marked(batches: AsyncIterable<readonly Uint8Array[]>): AsyncIterable<readonly Uint8Array[]> {
  yield* batches;
  yield [Uint8Array.from(fieldsOf({ kind: 'blank', domain: restoredLineage }))];
}

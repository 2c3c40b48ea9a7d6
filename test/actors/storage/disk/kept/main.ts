/**
 * Writes a directory that all later releases must open: `node dist/test/actors/storage/disk/kept/main.js format-4`. The archive holds
 * the files of three killed nodes, and their state. Add an archive for each new format, and never replace one.
 * A name such as `shards-2` writes durable shards instead, `versions-4` actors with versions, `shared-5` shared logs, `objects-3` objects,
 * `journals-4` journals, `ranges-5` groups of many shards, `stored-7` stores,
 * `atomic-7` transactions and indexes, `copies-7` holds and imports, `receipts-8` paged receipts,
 * `forms-3` every stored form of objects, and `periodic-3` repeating timers and what came with them.
 * The names in `app/plans.ts`, and `app-inherited`, let an earlier release write a whole program's data.
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openStage, root } from '../../../../harness/stage.js';
import { salesOf, writeShops } from '../shops.js';
import { writeApp } from './app/writer.js';
import { writeAtomic } from './atomic.js';
import { writeComposing } from './composing.js';
import { writeCopies } from './copies.js';
import { writeForms } from './forms.js';
import { writeJournals } from './journals.js';
import { writePeriodic } from './periodic.js';
import { writeRanges } from './ranges.js';
import { writeReceipts } from './receipts.js';
import { writeShards } from './shards.js';
import { writeShared } from './shared.js';
import { writeStored } from './stored.js';
import { useTools } from './tools.js';
import { writeVoters } from './voters.js';
import { writeVersions } from './versions.js';
import { writeObjects } from './objects.js';

const [name] = process.argv.slice(2);
if (name === undefined) throw new Error('give the name of the archive, such as format-2');
const stage = openStage('kept');
const [kind = ''] = name.split('-');
const write = {
  shards: writeShards,
  versions: writeVersions,
  shared: writeShared,
  objects: writeObjects,
  forms: writeForms,
  journals: writeJournals,
  stored: writeStored,
  atomic: writeAtomic,
  copies: writeCopies,
  ranges: writeRanges,
  receipts: writeReceipts,
  periodic: writePeriodic,
}[kind];
const parts = await (kind === 'app'
  ? writeApp(stage.folder, name)
  : (write?.(stage.folder).then(() => [kind]) ?? writeGroups()));
const archive = execFileSync('tar', ['-czf', '-', '--owner=0', '--group=0', ...parts], { cwd: stage.folder });
stage.clear(false);
writeFileSync(join(root, 'test/actors/storage/disk/kept', `${name}.tar.gz`), archive, { flag: 'wx' });

async function writeGroups(): Promise<string[]> {
  const state = await writeShops(join(stage.folder, 'data'), ['a', 'b', 'c']);
  writeFileSync(join(stage.folder, 'state.json'), JSON.stringify(salesOf(state)));
  // the first use ends up in the snapshots, the second in the messages
  await useTools(join(stage.folder, 'running'), 'a');
  await useTools(join(stage.folder, 'running'), 'b', join(stage.folder, 'tools'));
  await writeVoters(stage.folder);
  await writeComposing(stage.folder);
  return ['data', 'state.json', 'tools', 'voters', 'voters.json', 'unwritten', 'composing'];
}

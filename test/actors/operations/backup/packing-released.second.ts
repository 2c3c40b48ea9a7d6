/** A restore packs what released versions have written. */
import test from 'ava';
import { read } from '../../../../actors/index.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { runCli } from '../../../harness/commands.js';
import { load, needing } from '../../../system/processes/release.js';
import { spawnNotes } from '../../storage/disk/kept/objects.js';
import { startFrom, unpack } from '../../storage/disk/kept/unpacking.js';
import { values } from '../../storage/disk/kept/versions.js';
import {
  expectPayments,
  lastBackup,
  newFolder,
  office,
  restoreAnew,
  spawnOffice,
  startRestored,
  type thisLibrary,
} from './office.js';
import { backupUnderLoad, expectPackedMap, hour, outcomesOf, pack, recordsIn } from './packing.js';

const formerLibrary = () =>
  load<typeof thisLibrary>('0.4.0', 'index.js', 'objects/index.js', 'toolkit/index.js', 'testkit/index.js');

needing(test.serial, '0.4.0')('a backup of release 0.4.0 is packed, alike on each machine', async (t) => {
  const library = await formerLibrary();
  const old = await library.testDomain({
    groups: { directory: 'data' },
    spawn: (system) => spawnOffice(system, library),
  });
  const { folder, confirmed } = await backupUnderLoad(t, old, library);
  const before = await recordsIn(t, folder);

  const plain = newFolder(t);
  t.regex((await runCli('restore', folder, plain, '--no-pack')).stdout, /'tills' keeps its 4 groups/);
  const first = newFolder(t);
  t.regex((await runCli('restore', folder, first)).stdout, /'tills' is packed: 4 shards in 1 group\./);
  const { directory } = await restoreAnew(t, folder, pack);
  const records = await recordsIn(t, directory);
  t.deepEqual(Object.keys(records).sort(), ['book', 'tills+0of4', 'vaults+0of4']);
  t.deepEqual(await recordsIn(t, first), records);
  t.deepEqual(await recordsIn(t, folder), before);

  const domain = await startRestored(t, [first, directory, directory], office);
  await expectPayments(t, domain, confirmed);
  await domain.until(domain.node('a').actors.tills.split(0));
  await expectPayments(t, domain, confirmed);
});

needing(test.serial, '0.4.0')('a map of release 0.4.0 is packed', async (t) =>
  expectPackedMap(t, await formerLibrary()),
);

test.serial('the kept objects of an old directory go on when they are packed', async (t) => {
  const groups = { directory: 'objects' };
  const old = await testDomain({ nodes: [], groups, spawn: (system) => spawnNotes(system, false) });
  startFrom(old, unpack(t, 'objects-3'), 'objects');
  await old.until(old.node('a').actors.count());
  const made = await restoreAnew(t, await lastBackup(t, old), pack);
  t.deepEqual(outcomesOf(made), { notes: 1 });
  const domain = await startRestored(t, [made.directory], (system) => spawnNotes(system, true), hour);
  await domain.expectConverged();
  const listOf = (key: string) => domain.until(read(domain.node('a').actors.of(key), (list) => list));
  t.deepEqual([await listOf('ann'), await listOf('bob'), await listOf('copy')], [['late', ...values], values, values]);
});

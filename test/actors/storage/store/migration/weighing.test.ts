/** What a conversion moves into the store slows no writer (rule CP6). */
import test from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { weighChanges } from '../../../../../actors/groups/member/compaction/checkpoints.js';
import { tabletsIn } from '../../../../../actors/storage/store/keeping/stored-state.js';
import type { SimulatedDisk } from '../../../../../actors/testkit/disk.js';
import { needing } from '../../../../system/processes/release.js';
import { lastBackup, restoreAnew, startRestored, unswitched } from '../../../operations/backup/office.js';
import { lastLibrary } from '../../../groups/deploying/last-release.js';
import { cacheBytesMax, keys, restMillis } from '../keeping/kit.js';
import { noteKeys, spawnNotes } from '../keeping/notes.js';

const shards = 4;

function spawn(system: Ref<never>) {
  Object.assign(hostOf(system).shards.tablets, { bytesMax: cacheBytesMax });
  return spawnNotes(system, { shards });
}

needing(test.serial, '0.5.0')(
  'a packed group that is weighed in the middle of its conversion slows no call',
  async (t) => {
    const library = await lastLibrary();
    const old = await library.testDomain({
      nodes: 1,
      groups: unswitched,
      spawn: (system) => spawnNotes(system, { shards }, library),
    });
    t.teardown(() => old.stop());
    await old.until(Promise.all(noteKeys(1200).map((key) => old.node('a').actors.of(key).edit(300))));
    const { directory } = await restoreAnew(t, await lastBackup(t, old, {}, library), { pack: true });
    const domain = await startRestored(t, [directory], spawn);
    const { system, actors: notes } = domain.node('a');
    const host = hostOf(system);
    const release = (domain.disk('a') as SimulatedDisk).hold(
      ({ kind, path }) => kind === 'sync' && path.includes('.rows'),
    );
    const converted = (): number => tabletsIn(host.members.get('notes+0of4')?.replica.state).length;
    await domain.until(() => converted() > 0);
    t.true(converted() < shards, 'some shards have yet to follow');
    // as the writes of any other type do
    weighChanges(host);
    await domain.until(() => converted() === shards);
    await domain.advance(200);
    for (const key of keys) t.is(await domain.until(notes.of(key).edit(300), 500), 2);
    release();
    await domain.advance(restMillis);
    t.is(host.shards.tablets.dirtyBytes, 0);
  },
);

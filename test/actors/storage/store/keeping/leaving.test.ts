/** A member ends before its last snapshot is published. */
import test from 'ava';
import { all, keys, started } from './kit.js';

test.serial('the last snapshot of a member that has left keeps its volumes', async (t) => {
  const kit = await started(t);
  await kit.edit();
  await kit.domain.until(() => kit.tablets().every(({ base }) => base));
  await kit.edit(keys.slice(0, 1), 10);
  const { members, disk } = kit.host();
  const wal = disk!.wals.get('notes+0of2')!;
  t.deepEqual(wal.current?.cursor.volumes, []);
  const release = kit.disk().hold(({ kind, path }) => kind === 'sync' && path.endsWith('.draft') && wal.isPublishing);
  const sweep = async (): Promise<void> => {
    while (members.has(wal.group)) await kit.mount().sleep(1);
    t.true(wal.isPublishing);
    disk!.stores.sweepSoon('notes');
    await disk!.stores.swept;
  };
  await Promise.all([sweep().finally(release), kit.domain.leave('a')]);
  t.is(kit.stores().length, 1);
  kit.domain.start('a');
  t.deepEqual(await kit.edits(), [2, ...all(1).slice(1)]);
});

/** Stores under the faults of a simulated disk. */
import test from 'ava';
import { isDamage } from '../../../../../actors/storage/store/volumes/directory.js';
import { summaryOf } from '../../../../../actors/storage/store/volumes/summary.js';
import { secondTier } from '../../../../harness/tiers.js';
import { newDisk, processOn } from '../../disk/folders.js';
import { allRows, historyAt, rowsAt, Site } from './stores.js';

/** Two batches for each version. */
const shape = [9, 530_000] as const;

secondTier('a power loss at each step keeps what was confirmed, and shows a torn write', async (t) => {
  let torn = 0;
  for (let steps = 0, isDone = false; !isDone; steps++) {
    const disk = newDisk(steps);
    const files = processOn(disk);
    const site = new Site(files, 'a');
    const store = await site.open('create');
    const written = await store.create(0, 'v');
    let left = steps;
    files.beforeChange = () => void (left-- === 0 && disk.losePower());
    const work = async (): Promise<void> => {
      await written.write(historyAt(1, ...shape), 1);
      await site.clock.pass(3_600_000);
      await site.clock.pass(3_600_000);
      await store.close();
      files.rename('a', 'b');
      files.syncDirectoryNow('.');
    };
    await work().catch(() => undefined);
    isDone = left >= 0;
    const next = processOn(disk);
    const volume = (await new Site(next, next.exists('a') ? 'a' : 'b').open('write')).volumes.get('v')!;
    t.true(volume.version >= written.version);
    t.deepEqual(summaryOf(await allRows(volume)), volume.summary);
    if (volume.versionMax > volume.version) torn += 1;
    else t.deepEqual(volume.summary, summaryOf(rowsAt(volume.version, ...shape)));
  }
  t.true(torn > 0);
});

test('a full disk is no damage, and a cut or changed file is', async (t) => {
  const disk = newDisk();
  const site = new Site(processOn(disk), 'a');
  const volume = await (await site.open('create')).create(0, 'v');
  await volume.write(historyAt(1, 30, 100), 1);
  disk.capacity = 0;
  await t.throwsAsync(volume.write(historyAt(2, 30, 100), 2), { message: /disk is full/ });
  t.like(site.failures, [{ isDamage: false }]);
  t.deepEqual(await allRows((await site.open('write')).volumes.get('v')!), rowsAt(1, 30, 100));
  const restore = disk.backUp();
  for (const fault of ['cut', 'damage', 'wipe'] as const) {
    for (const offset of [0, 5, 900]) {
      restore();
      disk[fault]('a/batches', offset);
      t.true(isDamage(await t.throwsAsync(site.open('write'))));
    }
  }
});

test('without the engine, a store is refused untouched', async (t) => {
  const disk = newDisk();
  const site = new Site(processOn(disk), 'a');
  await (await site.open('create')).close();
  const before = site.contents();
  disk.hasEngine = false;
  t.false(isDamage(await t.throwsAsync(site.open('write'), { message: /classic-level.*optional dependencies/ })));
  t.deepEqual(site.contents(), before);
});

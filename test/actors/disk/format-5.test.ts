/** The last release never takes a log for whole that needs its shared log. */
import test from 'ava';
import type { openFolder } from '../../../actors/disk/folder.js';
import { load, needing } from '../../system/processes/release.js';
import { Crowd } from './crowd.js';
import { newDisk, open, processOn, recordsOf } from './folders.js';

needing(test.serial, '0.3.0')('release 0.3.0 refuses attached logs, and reads them after a redo', async (t) => {
  const old = await load<{ openFolder: typeof openFolder }>('0.3.0', 'disk/folder.js');
  const [disk, crowd] = [newDisk(), new Crowd()];
  const openOld = (name: string) => old.openFolder(processOn(disk), { directory: 'data', domain: 'shop', name });
  const [running, files] = [await openOld('b'), processOn(disk)];
  await crowd.start(files, 'a');
  await crowd.share();
  files.kill();
  await t.throwsAsync(openOld('a'), { message: /newer format 5/ });
  await t.throwsAsync(recordsOf(running.inheritLogs(['g0']).flat()[0]), { message: /newer format 5/ });
  await (await open(processOn(disk), 'a')).close();
  t.deepEqual(await recordsOf(running.inheritLogs(['g1']).flat()[0]), crowd.logs[1]!.records);
});

for (const groups of [['g0'], ['g0', 'g1', 'g2']]) {
  for (const isSetAside of [false, true]) {
    const title = `nothing is lost if 0.3.0 ${isSetAside ? 'sets aside' : 'moves'} ${groups.length} of 3 attached logs`;
    needing(test.serial, '0.3.0')(title, async (t) => {
      const old = await load<{ openFolder: typeof openFolder }>('0.3.0', 'disk/folder.js');
      const [disk, crowd, idle] = [newDisk(), new Crowd(), new Crowd(0)];
      const running = await old.openFolder(processOn(disk), { directory: 'data', domain: 'shop', name: 'b' });
      const files = processOn(disk);
      await crowd.start(files, 'a');
      await crowd.share();
      files.kill();
      running.inheritVotes();
      const moved = running.inheritLogs(groups).flat();
      const aside = isSetAside ? await Promise.all(moved.map((file) => file.setAside())) : [];
      await idle.start(processOn(disk), 'a');
      await idle.rest();
      await idle.folder.close();
      disk.losePower();
      for (const [i, path] of aside.entries()) processOn(disk).rename(path, moved[i]!.path);
      await t.notThrowsAsync(crowd.start(processOn(disk), 'c'));
    });
  }
}

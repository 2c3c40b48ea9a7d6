/** Rule P14: busy logs share their syncs. crash-points.long.ts has a fault at each step. */
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import test from 'ava';
import { headOf } from '../../../../actors/storage/disk/directory.js';
import type { FileSystem } from '../../../../actors/storage/disk/file-system.js';
import { decodeHead } from '../../../../actors/storage/disk/format.js';
import { isShared } from '../../../../actors/storage/disk/names.js';
import { systemFiles } from '../../../../actors/storage/disk/system-files.js';
import { stageOf } from '../../../harness/stage.js';
import { Crowd, attachedOn } from './crowd.js';
import { newDisk, open, processOn, recordsOf } from './folders.js';

const wal = 'data/a/shared.wal';

/** A node whose last records are synced only in its shared log. `syncs` lists the later syncs. */
async function busy(seed = 1, groups = 3) {
  const [disk, crowd, syncs] = [newDisk(seed), new Crowd(groups), [] as string[]];
  const files = processOn(disk);
  await crowd.start(files, 'a');
  await crowd.share();
  disk.hold(({ kind, path }) => kind === 'sync' && syncs.push(path) < 0);
  return { disk, crowd, files, syncs };
}

test('one sync covers 64 logs', async (t) => {
  const { crowd, syncs } = await busy(1, 64);
  await crowd.write(10);
  t.is(syncs.length, 10);
});

test('a log that is busy alone, or has much to write, writes once', async (t) => {
  const { disk, crowd, syncs } = await busy();
  const before = disk.read(wal);
  await crowd.write(10, 1);
  await crowd.write(1, 3, 40_000);
  t.is(syncs.length, 13);
  t.is(Buffer.compare(disk.read(wal), before), 0);
});

test('an idle node and a stopped one have no shared log', async (t) => {
  const { disk, crowd } = await busy();
  const state = (): string => `${attachedOn(disk).join('')} ${disk.files().includes(wal)}`;
  await crowd.rest();
  t.is(state(), '000 false');
  await crowd.share();
  t.is(state(), '111 true');
  await crowd.folder.close();
  t.is(state(), '000 false');
});

const steps: Record<string, (node: Awaited<ReturnType<typeof busy>>) => Promise<unknown>> = {
  'a checkpoint': ({ crowd }) => crowd.rest(),
  'the detaching of one log': ({ crowd }) => crowd.writers[0]!.detach().then(() => crowd.write(3)),
  'a sync of one log': ({ crowd }) => crowd.write(1, 1).then(() => crowd.write(2)),
  'a redo': ({ disk, files }) => {
    const next = Object.assign(processOn(disk), { beforeChange: files.beforeChange });
    files.kill();
    return open(next, 'a').then((folder) => folder.close());
  },
};
for (const [what, step] of Object.entries(steps)) {
  test(`a power loss during ${what} takes nothing back`, async (t) => {
    for (let run = 0; run < 90; run++) {
      const node = await busy(run);
      let left = run % 30;
      node.files.beforeChange = () => void (left-- === 0 && node.disk.losePower());
      await step(node).catch(() => undefined);
      node.disk.losePower();
      await t.notThrowsAsync(node.crowd.start(processOn(node.disk), run < 45 ? 'a' : 'b'), `run ${run}`);
    }
  });
}

test('a shared log stays until its last log is redone, in whichever folder', async (t) => {
  const { disk, crowd, files } = await busy();
  const other = await open(processOn(disk), 'b');
  const state = (): string => `${attachedOn(disk).join('')} ${disk.files().filter(isShared).join()}`;
  t.deepEqual([other.inheritLogs(['g0']), state()], [[[]], `111 ${wal}`]);
  files.kill();
  t.is((await recordsOf(other.inheritLogs(['g0']).flat()[0])).length, 11);
  await other.close();
  t.is(state(), '110 data/b/shared.1.wal');
  await crowd.start(processOn(disk), 'c');
  await crowd.rest();
  t.is(state(), '000 ');
});

for (const when of ['after', 'without'])
  test(`a log that is set aside is whole by itself, ${when} a reading`, async (t) => {
    const { disk, crowd } = await busy();
    disk.losePower();
    const files = processOn(disk);
    const folder = await open(files, 'b');
    const file = folder.inheritLogs(['g0']).flat()[0]!;
    if (when === 'after') await recordsOf(file);
    files.rename(await file.setAside(), file.path);
    disk.wipe('data/b/shared.1.wal');
    t.deepEqual(await recordsOf(file), crowd.logs[0]!.records);
  });

test('a folder that cannot be listed does not make a log count as damaged', async (t) => {
  const { disk } = await busy();
  disk.losePower();
  const files = processOn(disk);
  const file = (await open(files, 'b')).inheritLogs(['g0']).flat()[0]!;
  files.list = () => {
    throw Object.assign(new Error('EMFILE: too many open files'), { code: 'EMFILE' });
  };
  t.like(await t.throwsAsync(recordsOf(file)), { name: 'DiskFailed', offset: undefined });
});

/** A process for which these files cannot be opened, and once seem not to exist. */
function blindTo(files: FileSystem, pattern: RegExp): FileSystem {
  const [open, exists] = [files.open.bind(files), files.exists.bind(files)];
  let looks = 0;
  files.exists = (path) => exists(path) && !(pattern.test(path) && ++looks === 2);
  files.open = (path, mode) => {
    if (pattern.test(path)) throw Object.assign(new Error('EIO'), { code: 'EIO' });
    return open(path, mode);
  };
  return files;
}

test('a shared log that cannot be read fails only its own logs, and stays', async (t) => {
  const [{ disk, crowd }, other] = [await busy(), new Crowd(1, 'other')];
  disk.losePower();
  await other.start(blindTo(processOn(disk), /\.wal$/), 'b');
  await t.throwsAsync(recordsOf(other.folder.inheritLogs(['g0']).flat()[0]), { message: /\.wal.*EIO/ });
  await other.rest();
  await other.folder.close();
  await crowd.start(processOn(disk), 'c');
});

test('a log that cannot be read fails no other, and keeps its shared log', async (t) => {
  const { disk, crowd } = await busy();
  disk.losePower();
  const [files, all] = [processOn(disk), crowd.logs.splice(0)];
  await crowd.start(files, 'b');
  crowd.logs.push(...all);
  blindTo(files, /g2/);
  for (const i of [0, 1]) await crowd.resume(i);
  await crowd.rest();
  disk.losePower();
  await t.notThrowsAsync(crowd.start(processOn(disk), 'c'));
});

test('the node hears of a shared log that it cannot remove, or make', async (t) => {
  const { crowd, files } = await busy();
  const refuse = (): never => {
    throw Object.assign(new Error('EACCES'), { code: 'EACCES' });
  };
  files.remove = refuse;
  await crowd.rest();
  t.regex(crowd.warnings.join(), /cannot remove .*shared\.wal.*may not read and write/);
  const [other, otherFiles] = [new Crowd(), processOn(newDisk(1))];
  await other.start(otherFiles, 'a');
  const openFile = otherFiles.open.bind(otherFiles);
  otherFiles.open = (path, mode) => (path.includes('shared') ? refuse() : openFile(path, mode));
  await other.share();
  t.regex(other.warnings.join(), /cannot make .*shared\.wal.*may not read and write/);
});

test('a checkpoint that hangs keeps no other group from starting', async (t) => {
  const { disk, crowd } = await busy();
  disk.hold(({ kind, path }) => kind === 'sync' && path.includes('g0'));
  void crowd.rest();
  crowd.logs.push({ group: 'late', records: [], confirmed: 0 });
  t.is(await Promise.race([crowd.resume(3), turn('hangs')]), undefined);
});

test('a redo that hangs keeps nobody from the folder and its other logs', async (t) => {
  const { disk, crowd } = await busy();
  disk.losePower();
  disk.hold(({ kind, path }) => kind === 'sync' && path.includes('g0'));
  void crowd.start(processOn(disk), 'b');
  await turn();
  const again = await open(processOn(disk), 'a');
  t.deepEqual(await recordsOf(again.inheritLogs(['g1']).flat()[0]), crowd.logs[1]!.records);
});

test('a file is not taken for absent if the system cannot tell', (t) => {
  const { folder } = stageOf(t);
  t.false(systemFiles.exists(join(folder, 'x')));
  t.throws(() => systemFiles.exists(join(folder, 'x'.repeat(300))), { message: /too long/ });
});

test('without its whole shared log, a log counts as damaged', async (t) => {
  for (const harm of ['damage', 'cut', 'wipe'] as const) {
    const { disk, crowd } = await busy();
    disk.losePower();
    disk[harm](wal, 4200);
    await t.throwsAsync(crowd.start(processOn(disk), 'b'), { message: /g0.*'shared\.wal', which is missing or dam/ });
    await crowd.rest();
    t.is(disk.files().includes('data/b/shared.wal.1.aside'), harm !== 'wipe');
  }
});

test('damage to records that were redone is found', async (t) => {
  const { disk, crowd } = await busy();
  disk.losePower();
  await (await open(processOn(disk), 'a')).close();
  disk.damage('data/a/g0.1.log', 5500);
  await t.throwsAsync(crowd.start(processOn(disk), 'a'), { message: /fails its checksum/ });
});

test('a failed sync is final, and the next writers go on and share again', async (t) => {
  const { disk, crowd } = await busy();
  disk.failsToSync = true;
  await t.throwsAsync(crowd.write(1), { message: /check the disk/ });
  disk.failsToSync = false;
  for (const [i, writer] of crowd.writers.entries()) {
    await t.throwsAsync(writer.sync());
    await writer.close();
    await crowd.resume(i);
  }
  await crowd.rest();
  await crowd.share();
  t.deepEqual(attachedOn(disk), [1, 1, 1]);
  disk.losePower();
  await crowd.start(processOn(disk), 'a');
});

test('nothing is confirmed without the log or the lock', async (t) => {
  for (const name of ['g0.1.log', 'nact-groups.lock']) {
    const { disk, crowd } = await busy();
    disk.wipe(`data/a/${name}`);
    await t.throwsAsync(crowd.write(1), { message: /removed or replaced/ });
  }
});

test('if only the shared log fails, the logs sync their own files', async (t) => {
  const { disk, crowd } = await busy();
  disk.wipe(wal);
  await crowd.write(1);
  await turn();
  disk.losePower();
  await t.notThrowsAsync(crowd.start(processOn(disk), 'a'));
});

test('a running log reads, pins and copies all that is confirmed', async (t) => {
  const { disk, crowd } = await busy();
  const writer = crowd.writers[0]!;
  t.deepEqual(await recordsOf(writer), crowd.logs[0]!.records);
  const pin = writer.pin();
  t.is((await pin.read(4096)).length, 8 * 28 + 3 * 408);
  const copy = disk.read(await writer.copyAside());
  t.deepEqual([decodeHead('copy', Buffer.from(copy))?.isAttached, copy.length], [false, pin.bytes]);
});

test('the shared log does not grow for ever', async (t) => {
  const [crowd, { folder }] = [new Crowd(32), stageOf(t)];
  await crowd.start(systemFiles, 'a', folder);
  t.teardown(() => crowd.folder.close());
  await crowd.share();
  const saltNow = () => headOf(systemFiles, join(folder, 'a/shared.wal'))?.salt;
  const isAttached = () => headOf(systemFiles, crowd.writers[0]!.path)?.isAttached;
  while (!isAttached()) await crowd.write(1);
  const first = saltNow();
  let rounds = 0;
  for (; rounds < 50 && isAttached(); rounds++) await crowd.write(1, 32, 32_000);
  t.true(rounds > 30 && rounds < 50, `${rounds} rounds`);
  while (saltNow() === first) await crowd.write(1);
});

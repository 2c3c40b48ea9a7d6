/** Restores of stored objects into real stores, and backups whose files are not whole. */
import { createHash } from 'node:crypto';
import { copyFileSync, existsSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { survey } from '../../../../../actors/operations/cli/disk-survey.js';
import { checkDirectory } from '../../../../../actors/storage/disk/directory.js';
import { systemFiles } from '../../../../../actors/storage/disk/system-files.js';
import { backup, restore } from '../../../../../actors/index.js';
import { readManifest } from '../../../../../actors/operations/backup/manifest.js';
import { volumesInFiles } from '../../../../../actors/operations/backup/row-file.js';
import { pagesOf } from '../../../../../actors/groups/admin/backup/row-pages.js';
import { type KeyRange, restOf, type Row } from '../../../../../actors/storage/store/volume.js';
import { run, runCli } from '../../../../harness/commands.js';
import { cli } from '../../../../harness/stage.js';
import { secondTier } from '../../../../harness/tiers.js';
import { eventually } from '../../../../harness/waiting.js';
import { needing } from '../../../../system/processes/release.js';
import { upgraded } from '../../../groups/deploying/last-release.js';
import { lastBackup, newFolder, restoreAnew } from '../office.js';
import { outcomesOf, recordsIn } from '../packing.js';
import {
  chat,
  filesBelow,
  fill,
  keys,
  limits,
  line,
  lineCount,
  printedRooms,
  roomsIn,
  startIn,
  tabletsAt,
} from './kit.js';

secondTier.serial('restored machines keep their own volumes, and a backup of them under load is whole', async (t) => {
  const folder = await lastBackup(t, await chat(t));
  let last = {};
  const first = await restoreAnew(t, folder, { onProgress: (progress) => (last = progress) });
  t.like(last, { bytes: first.bytes, total: first.bytes });
  const nodes = startIn(t, [first.directory, (await restoreAnew(t, folder)).directory]);
  const { system, rooms, counts } = nodes[0]!;
  t.deepEqual(new Set(await counts()), new Set([lineCount]));
  await eventually(() => nodes.every((node) => tabletsAt(node.system).length === 2), 'both replicas');
  const ids = readManifest(folder).logs[0]?.volumes?.map(({ volume }) => volume);
  for (const node of nodes)
    t.deepEqual(
      tabletsAt(node.system).map(({ base }) => base?.volume),
      ids,
    );

  let isOver = false;
  const load = keys.slice(0, 4).map(async (key) => {
    for (let n = 0; n < 100 && !isOver; n++) await rooms.of(key).say(line, lineCount);
  });
  const second = newFolder(t);
  await backup(system, second).finally(() => (isOver = true));
  await Promise.all(load);
  const printed = await printedRooms(t, second);
  const restored = await startIn(t, [(await restoreAnew(t, second)).directory])[0]!.counts();
  for (const [i, key] of keys.entries())
    t.true(printed.includes(JSON.stringify({ event: 'object', key, version: 0, state: restored[i] })), key);
});

needing(secondTier.serial, '0.5.0')(
  'an old type of 64 groups is packed with its volumes and its last messages',
  async (t) => {
    const old = await upgraded({
      nodes: 1,
      groups: { limits },
      spawn: (system, _, library) => roomsIn(system, 64, library),
    });
    await old.until(() => tabletsAt(old.node('a').system).length === 64);
    await fill(old);
    const talk = async (key: string): Promise<void> => {
      for (let n = 0; n < 100; n++) await old.node('a').actors.of(key).say('more', 1);
    };
    for (const key of keys.slice(0, 10)) talk(key).catch(String);
    const folder = await lastBackup(t, old);
    t.true((await survey(folder)).logs.some(({ cursor }) => cursor.messages > 0 && cursor.volumes.length > 0));
    const made = await restoreAnew(t, folder);
    t.deepEqual(outcomesOf(made), { rooms: 1 });
    t.deepEqual(await recordsIn(t, made.directory), await recordsIn(t, (await restoreAnew(t, folder)).directory));
    const printed = await printedRooms(t, folder);
    t.deepEqual(await printedRooms(t, made.directory), printed);
    const counts = await startIn(t, [made.directory], 64)[0]!.counts();
    t.true(counts.every((count) => count >= lineCount));
    t.is(
      counts.reduce((sum, count) => sum + count, keys.length),
      printed.length,
    );
  },
);

secondTier.serial('a file of rows that is not whole is named, and nothing is restored', async (t) => {
  const folder = await lastBackup(t, await chat(t));
  const [file = '', other = ''] = filesBelow(folder).filter((path) => path.endsWith('.pages'));
  const whole = readFileSync(file);
  const faults: [RegExp, () => void][] = [
    [/fails its checksum; use another backup/, () => writeFileSync(file, Buffer.from(whole).fill(1, 99_999, 100_003))],
    [/it has 100000 bytes/, () => truncateSync(file, 100_000)],
    [/the file of rows is missing/, () => rmSync(file)],
    [/not the file of rows of this backup/, () => copyFileSync(other, file)],
  ];
  const target = newFolder(t);
  for (const [message, harm] of faults) {
    harm();
    t.like(await t.throwsAsync(restore(folder, target), { message }), { file });
    t.false(existsSync(target));
    const { code, stderr } = await runCli('disk', folder);
    t.true(code === 1 && stderr.includes(file) && message.test(stderr), stderr);
    writeFileSync(file, whole);
  }
});

test.serial('a manifest must list the volumes of its logs', async (t) => {
  const folder = await lastBackup(t, await chat(t));
  const manifest = readManifest(folder);
  const [first, second] = manifest.logs[0]!.volumes!;
  const cases: [RegExp, unknown][] = [
    [/needs other files of rows/, [first]],
    [/needs other files of rows/, [first, { ...second, version: 1 }]],
    [/volume cannot be/, [first, { ...second, store: 'a/b' }]],
    [/volume cannot be/, [first, first]],
    [/volumes cannot be 3/, 3],
  ];
  for (const [message, volumes] of cases) {
    const changed = { ...manifest, logs: [{ ...manifest.logs[0], volumes }] };
    const sha256 = createHash('sha256').update(JSON.stringify(changed)).digest('hex');
    writeFileSync(join(folder, 'backup.json'), JSON.stringify({ ...changed, sha256 }));
    await t.throwsAsync(restoreAnew(t, folder), { message });
  }
});

test.serial('no node starts on a restore that has not ended, and a signal removes its stores', async (t) => {
  const folder = await lastBackup(t, await chat(t));
  const target = newFolder(t);
  const stop = new AbortController();
  const onProgress = ({ bytes, total }: Record<'bytes' | 'total', number>): void => {
    t.throws(() => checkDirectory(systemFiles, target, 'test'), { message: /a restore that has not ended/ });
    if (bytes === total) stop.abort(new Error('enough'));
  };
  await t.throwsAsync(restore(folder, target, { onProgress, signal: stop.signal }), { message: 'enough' });
  t.false(existsSync(target));
});

secondTier.serial('without the engine a backup can be read, and a restore refuses before it writes', async (t) => {
  const folder = await lastBackup(t, await chat(t));
  const preload = 'data:text/javascript,import c from "node:child_process";import m from "node:module";';
  const noChildren = `${preload}c.fork=c.spawn=()=>{throw new Error("no children")};m.syncBuiltinESMExports()`;
  const withoutEngine = (...args: string[]) => run(process.execPath, ['--import', noChildren, cli, ...args]);
  t.like(await withoutEngine('disk', folder, '--group', 'rooms', '--objects'), { code: 0, stderr: '' });
  const parent = newFolder(t);
  t.regex((await withoutEngine('restore', folder, join(parent, 'new'))).stderr, /its objects need the storage engine/);
  t.false(existsSync(parent));
});

test.serial('a file of rows gives keys and ranges in both directions', async (t) => {
  const folder = await lastBackup(t, await chat(t));
  const { domain, logs } = readManifest(folder);
  const volume = [...volumesInFiles(folder, { ...logs[0]!, domain }).values()][0]!;
  const all: Row[] = [];
  for await (const rows of pagesOf(volume)) all.push(...rows);
  t.deepEqual(
    await volume.get(all.flatMap(([key]) => [key, `${key}\0`])),
    all.flatMap(([, value]) => [value, undefined]),
  );
  for (const reverse of [false, true]) {
    const found: Row[] = [];
    for (let range: KeyRange | undefined = { from: all[30]![0], to: all[200]![0], reverse }; range;) {
      const { items, isLast } = await volume.rows(range, 7);
      t.deepEqual(await volume.keys(range, 7), { items: items.map(([key]) => key), isLast });
      found.push(...items);
      range = isLast ? undefined : restOf(range, found.at(-1)![0]);
    }
    t.deepEqual(reverse ? found.reverse() : found, all.slice(30, 200));
  }
});

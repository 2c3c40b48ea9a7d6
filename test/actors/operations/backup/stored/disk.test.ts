/** `nact-groups disk` on directories with stores, and both commands with few rights. */
import { chmodSync, cpSync, mkdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { parseStoreName } from '../../../../../actors/storage/disk/names.js';
import { systemFiles as files } from '../../../../../actors/storage/disk/system-files.js';
import type { Volume } from '../../../../../actors/storage/store/volume.js';
import { openStore } from '../../../../../actors/storage/store/volumes/store.js';
import { run, runCli } from '../../../../harness/commands.js';
import { cli } from '../../../../harness/stage.js';
import { secondTier } from '../../../../harness/tiers.js';
import { lastBackup, newFolder, restoreAnew } from '../office.js';
import { chat, contentsOf, filesBelow, keys, line, lineCount, printedRooms, startIn } from './kit.js';

async function restored(t: ExecutionContext) {
  const domain = await chat(t);
  await domain.until(domain.node('a').actors.of('room 1').remind());
  const folder = await lastBackup(t, domain);
  return { folder, directory: (await restoreAnew(t, folder)).directory };
}

function storeIn(directory: string): string {
  return dirname(filesBelow(directory).find((path) => path.endsWith('CURRENT'))!);
}

async function changeVolume(path: string, change: (volume: Volume) => unknown): Promise<void> {
  const store = await openStore({ files, path, id: parseStoreName(basename(path))!.id, mode: 'write' });
  await change([...store.volumes.values()][0]!);
  await store.close();
}

secondTier.serial('it prints stored objects with their timers and collections, and changes nothing', async (t) => {
  const { folder, directory } = await restored(t);
  const before = contentsOf(directory);
  const printed = await printedRooms(t, directory);
  t.is(printed.length, 1 + keys.length * (1 + lineCount));
  t.regex(printed[0]!, /"box":"timers","key":"room 1","name":"late","at":\d.*\["count"\]/);
  t.true(
    printed.includes(
      JSON.stringify({ event: 'row', key: 'room 7', collection: 'lines', row: 3, version: 0, value: line }),
    ),
  );
  t.deepEqual(await printedRooms(t, folder), printed);
  t.true((await runCli('disk', directory, '--group', 'rooms')).stdout.includes('"key":"sroom 7"'));
  t.like(JSON.parse((await runCli('disk', directory, '--json')).stdout), {
    ok: true,
    stores: [{ file: storeIn(directory), state: 'whole' }],
  });
  t.deepEqual(contentsOf(directory), before);
});

secondTier.serial('it names a damaged store and a volume that does not fit', async (t) => {
  const { directory } = await restored(t);
  // opening turns the engine's log into a table
  await changeVolume(storeIn(directory), () => undefined);
  const tableIn = (store: string): string => filesBelow(store).find((path) => path.endsWith('.ldb'))!;
  const faults: [RegExp, (store: string) => unknown][] = [
    [/volume \w+ is missing/, (store) => changeVolume(store, (volume) => volume.remove())],
    [/has version 99999/, (store) => changeVolume(store, (volume) => volume.write(new Map(), 99_999))],
    [
      /store is damaged/,
      (store) => writeFileSync(tableIn(store), readFileSync(tableIn(store)).fill(1, 99_999, 100_003)),
    ],
    [/store is damaged/, (store) => truncateSync(tableIn(store), 100_000)],
    [/store is missing/, (store) => rmSync(store, { recursive: true })],
  ];
  for (const [message, harm] of faults) {
    const copy = newFolder(t);
    cpSync(directory, copy, { recursive: true });
    const store = storeIn(copy);
    await harm(store);
    const before = contentsOf(copy);
    const { code, stderr } = await runCli('disk', copy);
    t.true(code === 1 && stderr.includes(store) && message.test(stderr), stderr);
    t.deepEqual(contentsOf(copy), before);
  }
});

secondTier.serial('a running node is not taken for damage', async (t) => {
  const { directory } = await restored(t);
  const { rooms, counts } = startIn(t, [directory])[0]!;
  await counts();
  let isOver = false;
  const checking = runCli('disk', directory).finally(() => (isOver = true));
  for (let n = 0; n < 500 && !isOver; n++) await rooms.of('busy').say(line, 60);
  t.like(await checking, { code: 0, stderr: '' });
});

secondTier.serial('without a temporary directory it says so, and blames no store', async (t) => {
  const { folder, directory } = await restored(t);
  const disk = (path: string) => run('env', [`TMPDIR=${join(directory, 'none')}`, process.execPath, cli, 'disk', path]);
  const { code, stdout, stderr } = await disk(directory);
  t.not(code, 0);
  t.regex(stderr, /none.*set TMPDIR/);
  t.false((stdout + stderr).includes(storeIn(directory)));
  t.like(await disk(folder), { code: 0 });
});

/** Root gives up its right to ignore the modes of files. */
function runAsUser(...args: string[]) {
  if (process.getuid?.() !== 0) return runCli(...args);
  return run('setpriv', ['--bounding-set=-all', '--inh-caps=-all', process.execPath, cli, ...args]);
}

test.serial('read-only files are read, and a restore need not list the parent of its target', async (t) => {
  const folder = await lastBackup(t, await chat(t));
  const parent = newFolder(t);
  const target = join(parent, 'shop');
  mkdirSync(target, { recursive: true });
  try {
    chmodSync(parent, 0o111);
    await run('chmod', ['-R', 'a-w', folder]);
    t.like(await runAsUser('restore', folder, target), { code: 0 });
    await run('chmod', ['-R', 'a-w', target]);
    const logs = [folder, target].flatMap(filesBelow).filter((path) => /of2\.\d+\.log$/.test(path));
    for (const path of [target, ...logs]) {
      const { stdout, ...end } = await runAsUser('disk', path);
      t.like(end, { code: 0, stderr: '' });
      t.regex(stdout, /of stored rows are whole/);
    }
  } finally {
    await run('chmod', ['-R', 'u+rwX', folder, parent]);
  }
});

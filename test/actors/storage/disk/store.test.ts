/** The promises of the store's interface, on the simulated disk. */
import { setImmediate as turn } from 'node:timers/promises';
import test from 'ava';
import type { LogFile } from '../../../../actors/storage/disk/log-file.js';
import { DiskFailed } from '../../../../actors/storage/disk/disk-failed.js';
import { newDisk, open, processOn, published, recordsOf, texts } from './folders.js';

test('one sync serves all calls that came while the last one ran, and no earlier one does', async (t) => {
  const disk = newDisk();
  const writer = await published(await open(processOn(disk), 'a'), []);
  const add = (text: string): Promise<void> => (writer.append(Buffer.from(text), Buffer.from('!')), writer.sync());
  const release = disk.holdSyncs();
  const first = add('1');
  await turn();
  const [second, third] = [add('2'), add('3')];
  t.is(second, third);
  release();
  const releaseSecond = disk.holdSyncs();
  await first;
  t.is(await Promise.race([second, turn('waits')]), 'waits');
  t.is(writer.pendingBytes, 20);
  releaseSecond();
  await second;
  t.deepEqual(await recordsOf(writer), ['1!', '2!', '3!']);
});

test('a failed sync is never tried again', async (t) => {
  const disk = newDisk();
  const files = processOn(disk);
  const folder = await open(files, 'a');
  const writer = await published(folder, []);
  for (const fails of [true, false]) {
    disk.failsToSync = fails;
    writer.append(Buffer.from('x'));
    await t.throwsAsync(writer.sync(), { instanceOf: DiskFailed, message: /stock\.1\.log.*check the disk/ });
    await t.throwsAsync(writer.publish(), { instanceOf: DiskFailed });
    t.throws(() => folder.keepVotes(Buffer.from('v')), { instanceOf: DiskFailed });
    files.beforeChange = () => t.fail('the store wrote after a failure');
  }
  await folder.close();
});

test('what a failed sync left in the cache is written again, and a torn tail never comes back', async (t) => {
  for (let seed = 0; seed < 40; seed += 1) {
    const disk = newDisk(seed);
    const files = processOn(disk);
    const old = await published(await open(files, 'a'), []);
    for (let i = 0; i < 8; i += 1) old.append(Buffer.alloc(504, 'o'));
    disk.failsToSync = true;
    await t.throwsAsync(old.sync());
    disk.failsToSync = false;
    if (seed % 2 === 0) files.kill();
    else disk.losePower();
    const next = processOn(disk);
    const log = (await open(next, 'a')).inheritLogs(['stock']).flat()[0] as LogFile;
    const found = await recordsOf(log);
    const writer = log.continueAs(2);
    await writer.publish();
    t.is(disk.read(writer.path).length, 4096 + 512 * found.length);
    disk.holdSyncs();
    writer.append(Buffer.alloc(504, 'n'));
    void writer.sync();
    await turn();
    disk.losePower();
    const after = await recordsOf((await open(processOn(disk), 'a')).inheritLogs(['stock']).flat()[0]);
    t.deepEqual(
      after.filter((record) => record.startsWith('o')),
      found,
      `seed ${seed}`,
    );
  }
});

test('a log uses a small disk to its end, and votes are still written then', async (t) => {
  const disk = newDisk();
  const folder = await open(processOn(disk), 'a');
  disk.capacity = disk.usedBytes + 4096 + 10_240;
  const writer = await published(folder, []);
  let synced = 0;
  const fill = async (): Promise<void> => {
    for (; ; synced += 1) {
      writer.append(new Uint8Array(1000));
      await writer.sync();
    }
  };
  await t.throwsAsync(fill, { message: /the disk is full; make room/ });
  t.is(synced, 10);
  folder.keepVotes(Buffer.alloc(30_000, 'v'));
  disk.losePower();
  t.deepEqual(texts((await open(processOn(disk), 'a')).inheritVotes().taken), ['v'.repeat(30_000)]);
});

test('the votes of the living are shown, and those of the dead are taken once', async (t) => {
  const disk = newDisk();
  const files = processOn(disk);
  const [a, b] = [await open(files, 'a'), await open(processOn(disk), 'b')];
  a.keepVotes(Buffer.from('of a'));
  await published(a, ['x']);
  const look = (): unknown => {
    const { taken, others } = b.inheritVotes();
    return [texts(taken), texts(others), b.inheritLogs(['stock']).flat().length];
  };
  t.deepEqual(look(), [[], ['of a'], 0]);
  files.kill();
  t.deepEqual(look(), [['of a'], [], 1]);
  t.deepEqual(look(), [[], [], 1]);
  t.deepEqual(processOn(disk).list('data'), ['b']);
});

test('damaged votes stay as they are, and new ones go beside them', async (t) => {
  const disk = newDisk();
  (await open(processOn(disk), 'a')).keepVotes(Buffer.from('old'));
  disk.losePower();
  for (const offset of [0, 65_536]) disk.damage('data/a/1.votes', offset);
  const before = disk.read('data/a/1.votes');
  // a backup may lack the lock
  disk.wipe('data/a/nact-groups.lock');
  for (const [name, expected] of [
    ['c', []],
    ['a', ['new']],
    ['b', ['new']],
  ] as const) {
    const folder = await open(processOn(disk), name);
    const { taken, damaged } = folder.inheritVotes();
    t.deepEqual(texts(taken), [...expected]);
    t.like(damaged, [{ file: 'data/a/1.votes', offset: 0 }]);
    folder.keepVotes(Buffer.from('new'));
    await folder.close();
  }
  t.is(Buffer.compare(disk.read('data/a/1.votes'), before), 0);
});

test('logs with equal names are all kept, and one that is set aside stays where it is', async (t) => {
  const disk = newDisk();
  for (const name of 'abc') await published(await open(processOn(disk), name), [name]);
  disk.losePower();
  const logs = (await open(processOn(disk), 'a')).inheritLogs(['stock']).flat();
  t.deepEqual((await Promise.all(logs.map(recordsOf))).flat().sort(), ['a', 'b', 'c']);
  const aside = await (logs[0] as LogFile).setAside();
  disk.losePower();
  t.is((await open(processOn(disk), 'd')).inheritLogs(['stock']).flat().length, 2);
  t.true(disk.files().includes(aside));
});

test('the logs of groups that are about to ask move along, and those of other groups stay', async (t) => {
  const disk = newDisk();
  for (const name of 'ab') {
    const folder = await open(processOn(disk), name);
    for (const group of ['stock', 'stock.1', 'Carts', 'other']) await published(folder, [`${group} of ${name}`], group);
  }
  disk.losePower();
  const successor = await open(processOn(disk), 'c');
  const contents = async (logs: readonly LogFile[]) => (await Promise.all(logs.map(recordsOf))).flat().sort();
  t.deepEqual(await contents(successor.inheritLogs(['stock'], ['Carts', 'stock.1']).flat()), [
    'stock of a',
    'stock of b',
  ]);
  const left = disk.files().filter((file) => file.endsWith('.log') && !file.startsWith('data/c/'));
  t.deepEqual(left.sort(), ['data/a/other.1.log', 'data/b/other.1.log']);
  t.deepEqual(await contents(successor.inheritLogs(['Carts']).flat()), ['Carts of a', 'Carts of b']);
});

test('a reading goes on when its log is replaced and closed', async (t) => {
  const folder = await open(processOn(newDisk()), 'a');
  const writer = await published(
    folder,
    [...'abc'].map((p2pMessage) => p2pMessage.repeat(600_000)),
  );
  const p2pMessages = [];
  for await (const batch of writer.read()) {
    p2pMessages.push(texts(batch).map((text) => text[0]));
    await published(folder, ['new']);
    await writer.close();
  }
  t.deepEqual(p2pMessages, [['a'], ['b'], ['c']]);
});

test('nothing is confirmed in a log that was removed, rolled back or closed', async (t) => {
  for (const what of ['data', 'data/a/stock.1.log', 'roll back', 'close']) {
    const disk = newDisk();
    const writer = await published(await open(processOn(disk), 'a'), []);
    await writer.sync();
    if (what === 'close') await writer.close();
    else if (what === 'roll back') disk.backUp()();
    else disk.wipe(what);
    writer.append(Buffer.from('x'));
    await t.throwsAsync(writer.sync(), { message: /removed or replaced|is closed/ }, what);
  }
});

test('nothing is confirmed in a log that was removed during a slow sync', async (t) => {
  const disk = newDisk();
  let now = 0;
  const writer = await published(await open(Object.assign(processOn(disk), { now: () => now }), 'a'), []);
  const release = disk.holdSyncs();
  writer.append(Buffer.from('x'));
  const syncing = writer.sync();
  await turn();
  disk.wipe('data');
  now += 10;
  release();
  await t.throwsAsync(syncing, { message: /removed or replaced/ });
});

test('a node that has kept nothing leaves nothing', async (t) => {
  const files = processOn(newDisk());
  const folder = await open(files, 'a');
  await folder.createLog('stock', 1).sync();
  await folder.close();
  t.deepEqual(files.list('data'), []);
});

/** The store on real files: damage is never taken for a torn tail, any name works, and foreign files stay. */
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { frameBytes, syncedOffsetSlots, recordsOffset } from '../../../../actors/storage/disk/format.js';
import { readBatches } from '../../../../actors/storage/disk/log-reader.js';
import { LogTail } from '../../../../actors/storage/disk/log-tail.js';
import type { Folder } from '../../../../actors/storage/disk/folder.js';
import { systemFiles } from '../../../../actors/storage/disk/system-files.js';
import { readVotes } from '../../../../actors/storage/disk/votes.js';
import { DiskFailed } from '../../../../actors/storage/disk/disk-failed.js';
import { stageOf } from '../../../harness/stage.js';
import { secondTier } from '../../../harness/tiers.js';
import { flipped, hashesIn, open, published, recordsOf, texts } from './folders.js';

const records = Array.from({ length: 8 }, (_, i) => `record ${i}`);
const recordBytes = frameBytes + 'record 0'.length;
const end = recordsOffset + records.length * recordBytes;
const headBytes = 24 + 'shopstock'.length;
const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);
const recordAt = (offset: number): number => offset - ((offset - recordsOffset) % recordBytes);

async function folderFor(t: ExecutionContext): Promise<Folder> {
  const folder = await open(systemFiles, 'a', stageOf(t).folder);
  t.teardown(() => folder.close());
  return folder;
}

function replace(path: string, bytes: Uint8Array): void {
  rmSync(path);
  writeFileSync(path, bytes);
}

/** A log as a kill leaves it. `outcome` reads other bytes in its place, and gives the records or the damage's offset. */
async function killedLog(t: ExecutionContext) {
  const folder = await folderFor(t);
  const writer = await published(folder, []);
  for (const record of records) {
    writer.append(Buffer.from(record));
    await writer.sync();
  }
  const good = readFileSync(writer.path).subarray(0, end + 100);
  const [log] = folder.inheritLogs(['stock']).flat();
  async function outcome(bytes: Uint8Array): Promise<unknown> {
    replace(writer.path, bytes);
    const result = await recordsOf(log).catch((error: DiskFailed) => {
      t.regex(
        error.message,
        /stock\.1\.log' at offset \d+: .*start the other nodes.* Only if none has, restore a backup/,
      );
      return error.offset;
    });
    t.true(readFileSync(writer.path).equals(bytes));
    return result;
  }
  return { folder, good, outcome };
}

test('a changed bit in the head or in any record is damage, and one in a mark or the tail does no harm', async (t) => {
  const { good, outcome } = await killedLog(t);
  for (const at of range(0, headBytes)) t.is(await outcome(flipped(good, at)), 0);
  for (const at of range(recordsOffset, end)) t.is(await outcome(flipped(good, at)), recordAt(at));
  for (const at of [headBytes, ...syncedOffsetSlots, end].flatMap((from) => range(from, from + 32))) {
    t.deepEqual(await outcome(flipped(good, at)), records);
  }
  t.is(await outcome(syncedOffsetSlots.reduce<Uint8Array>(flipped, good)), syncedOffsetSlots[0]);
});

test('a log that is cut or zeroed below its mark is damaged, also between two records', async (t) => {
  const { good, outcome } = await killedLog(t);
  for (const at of range(0, headBytes)) t.is(await outcome(good.subarray(0, at)), 0);
  for (const at of [headBytes, ...syncedOffsetSlots]) t.is(await outcome(good.subarray(0, at)), at);
  for (const at of range(recordsOffset, end)) {
    t.is(await outcome(good.subarray(0, at)), recordAt(at));
    t.is(await outcome(Buffer.from(good).fill(0, at)), recordAt(at));
  }
  t.deepEqual(await outcome(good.subarray(0, end)), records);
});

test('swapped records and files are noticed', async (t) => {
  const { folder, good, outcome } = await killedLog(t);
  const starts = records.map((_, i) => recordsOffset + i * recordBytes);
  for (const a of starts) {
    for (const b of starts.filter((start) => start > a)) {
      const swapped = Buffer.from(good);
      good.copy(swapped, a, b, b + recordBytes);
      good.copy(swapped, b, a, a + recordBytes);
      t.is(await outcome(swapped), a);
    }
  }
  const otherIncarnation = readFileSync((await published(folder, records, 'stock', 2)).path);
  t.is(await outcome(otherIncarnation), syncedOffsetSlots[0]);
  t.is(
    await outcome(Buffer.concat([good.subarray(0, recordsOffset), otherIncarnation.subarray(recordsOffset)])),
    recordsOffset,
  );
  t.is(await outcome(readFileSync((await published(folder, records, 'other')).path)), 0);
  t.is(await outcome(readFileSync(join(folder.path, '1.votes'))), 0);
});

test('one changed bit neither loses votes nor brings back older ones', async (t) => {
  const folder = await folderFor(t);
  for (const votes of ['old', 'new']) folder.keepVotes(Buffer.from(votes));
  const path = join(folder.path, '1.votes');
  const good = readFileSync(path);
  const read = (bytes: Uint8Array): string[] => (replace(path, bytes), texts([readVotes(systemFiles, path).bytes]));
  for (const at of range(0, good.indexOf('new') + 3)) {
    const twin = at + good.length / 2;
    for (const bytes of [flipped(good, at), flipped(good, twin), good.subarray(0, twin)])
      t.deepEqual(read(bytes), ['new']);
    for (const bytes of [flipped(flipped(good, at), twin), good.subarray(0, at)])
      t.throws(() => read(bytes), { instanceOf: DiskFailed });
  }
});

secondTier('records from 0 bytes to more than 64 MiB, and megabytes of votes, come back', async (t) => {
  const folder = await folderFor(t);
  const written = [0, 2 ** 20 - 19, 1, 2 ** 26 + 5, 0, 300_000, 7].map((size) => Buffer.alloc(size, `${size} `));
  const writer = await published(folder, []);
  for (const record of written) writer.append(record.subarray(0, 3), record.subarray(3));
  const votes = Buffer.alloc(3_000_000, 'votes');
  folder.keepVotes(votes);
  await folder.close();
  const next = await open(systemFiles, 'b', dirname(folder.path));
  t.true(votes.equals(Buffer.concat(next.inheritVotes().taken)));
  for await (const batch of next.inheritLogs(['stock']).flat()[0]?.read() ?? []) {
    for (const record of batch) t.true(written.shift()?.equals(record));
  }
  t.is(written.length, 0);
  await next.close();
});

test('records go on beyond 4 GiB', async (t) => {
  const path = join(stageOf(t).folder, 'sparse');
  const file = systemFiles.open(path, 'create');
  const [salt, from] = [2 ** 32 - 1, 2 ** 32 - 50];
  const tail = new LogTail(salt, from);
  for (const record of records) tail.append(Buffer.from(record), undefined);
  await tail.writeTo(file);
  const found = [];
  for await (const batch of readBatches(file, path, { salt, from, synced: tail.end, to: file.size() }))
    found.push(...batch.records);
  file.close();
  t.deepEqual(texts(found), records);
});

test('any text names a node or a group, also where case is ignored', async (t) => {
  const directory = stageOf(t).folder;
  const long = 'Ü'.repeat(63);
  const names = ['a', 'A', '%41', '..', '../x', 'a.1', 'nul', '__proto__', '\ud800', '\ufffd', `${long}1`, `${long}2`];
  for (const name of names) {
    const folder = await open(systemFiles, name, directory);
    await published(folder, [JSON.stringify(name)], name);
    await folder.close();
  }
  t.is(new Set(readdirSync(directory).map((name) => name.toLowerCase())).size, names.length);
  const successor = await open(systemFiles, 'heir', directory);
  for (const name of names)
    t.deepEqual(await Promise.all(successor.inheritLogs([name]).flat().map(recordsOf)), [[JSON.stringify(name)]]);
  await successor.close();
});

test('foreign files and folders stay as they are', async (t) => {
  const directory = stageOf(t).folder;
  for (const name of ['lost+found', 'empty', 'logs', 'a']) mkdirSync(join(directory, name));
  for (const name of ['.DS_Store', 'notes', 'app.1.log', 'logs/stock.1.log', 'a/notes.draft'])
    writeFileSync(join(directory, name), name);
  const before = hashesIn(directory);
  for (const name of ['a', 'b']) {
    const folder = await open(systemFiles, name, directory);
    t.deepEqual([folder.inheritVotes().damaged, folder.inheritLogs(['stock']).flat()], [[], []]);
    folder.keepVotes(Buffer.from(name));
    await folder.close();
  }
  rmSync(join(directory, 'b'), { recursive: true });
  t.deepEqual(hashesIn(directory), before);
});

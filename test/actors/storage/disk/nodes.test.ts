/** Whole nodes on real files that are damaged, unusable, copied or full. */
import { chmodSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { crc32 } from 'node:zlib';
import test, { type ExecutionContext } from 'ava';
import {
  decodeHead,
  decodeSyncedOffset,
  recordsOffset,
  syncedOffsetSlots,
} from '../../../../actors/storage/disk/format.js';
import { DiskFailed, leaveDomain, read, spawnReplicated } from '../../../../actors/index.js';
import { run } from '../../../harness/commands.js';
import { stageOf } from '../../../harness/stage.js';
import { secondTier } from '../../../harness/tiers.js';
import { flipped, hashesIn } from './folders.js';
import { testWithNamespaces } from './namespaces.js';
import { logIn, salesOf, sell, startShop, stateIn, writeShops } from './shops.js';

async function killedShops(t: ExecutionContext, names: readonly string[]) {
  const directory = join(stageOf(t).folder, 'data');
  const expected = salesOf(await writeShops(directory, names));
  let copies = 0;
  /** A copy of the directory in which one file has other bytes. */
  function copyWith(file: string, bytes: Uint8Array): string {
    const copy = `${directory}${(copies += 1)}`;
    cpSync(directory, copy, { recursive: true });
    writeFileSync(file.replace(directory, copy), bytes);
    return copy;
  }
  return { directory, expected, copyWith };
}

/** The copy of a running node may end with a record that is not synced yet. A fault there is a torn write, and no damage. */
function syncedPartOf(log: Buffer): Buffer {
  const { salt } = decodeHead('the log', log)!;
  return log.subarray(0, Math.max(...syncedOffsetSlots.map((at) => decodeSyncedOffset(log, salt, at)?.synced ?? 0)));
}

/** The log with bytes changed, cut off and swapped, each at so many offsets. */
function damagesOf(log: Buffer, count: number): Uint8Array[] {
  const last = syncedPartOf(log).findLastIndex((byte) => byte !== 0);
  const good = log.subarray(0, last + 100);
  const offsets = Array.from({ length: count }, (_, i) => last - Math.floor((i * (last - recordsOffset)) / count));
  const swapped = (at: number) =>
    Buffer.concat([
      good.subarray(0, at - 16),
      good.subarray(at - 7, at),
      good.subarray(at - 16, at - 7),
      good.subarray(at),
    ]);
  return [
    new Uint8Array(),
    flipped(good, 20),
    ...offsets.flatMap((at) => [flipped(good, at), good.subarray(0, at), swapped(at)]),
  ];
}

test.serial('damage to the only log stops the node with file, offset and remedy, and the file stays', async (t) => {
  const { directory, copyWith } = await killedShops(t, ['a']);
  const log = logIn(directory);
  const tries = damagesOf(readFileSync(log), 8).map(async (bytes, i) => {
    const error = await t.throwsAsync(stateIn(copyWith(log, bytes), i % 2 === 0 ? 'a' : 'z'), {
      instanceOf: DiskFailed,
      message: /\.log' at offset \d+: .*start the other nodes.* Only if none has, restore a backup/,
    });
    t.true(readFileSync(error.file).equals(bytes));
  });
  await Promise.all(tries);
});

test.serial('the other members of a node that stops for one log name that log', async (t) => {
  const { directory, copyWith } = await killedShops(t, ['a']);
  const node = startShop(copyWith(logIn(directory), new Uint8Array()), 'a');
  const spawnOther = () =>
    spawnReplicated(node.system, (sum: number) => sum, 'other', { initialState: 0, durable: false });
  const other = spawnOther();
  const error = await t.throwsAsync(node.state(), { instanceOf: DiskFailed });
  t.throws(spawnOther, { is: error });
  await leaveDomain(node.system);
  await t.throwsAsync(read(other, String), { is: error });
});

test.serial('a log that is put back after such a stop brings the state back', async (t) => {
  const { directory, expected } = await killedShops(t, ['a']);
  const log = logIn(directory);
  const good = readFileSync(log);
  writeFileSync(log, flipped(good, recordsOffset));
  for (let i = 0; i < 2; i += 1) await t.throwsAsync(stateIn(directory), { instanceOf: DiskFailed });
  writeFileSync(log, good);
  t.deepEqual(salesOf(await stateIn(directory)), expected);
});

secondTier.serial('damage to one of two logs, marks or copies of the votes loses nothing', async (t) => {
  const { directory, expected, copyWith } = await killedShops(t, ['a', 'b']);
  const [log, votes] = [logIn(directory), join(directory, 'b', '1.votes')];
  const copies = [
    ...damagesOf(readFileSync(log), 2).map((bytes) => copyWith(log, bytes)),
    ...syncedOffsetSlots.map((at) => copyWith(log, flipped(readFileSync(log), at))),
    ...[3, 60, 65_596].map((at) => copyWith(votes, flipped(readFileSync(votes), at))),
    copyWith(log, readFileSync(logIn(directory, 'b'))),
  ];
  for (const state of await Promise.all(copies.map((copy) => stateIn(copy)))) t.deepEqual(salesOf(state), expected);
});

test('a directory that cannot be used gives a clear error at start, and nothing changes', async (t) => {
  const { directory, copyWith } = await killedShops(t, ['a']);
  const newer = readFileSync(logIn(directory));
  newer.writeUInt16LE(10, 14);
  newer.writeUInt32LE(crc32(newer.subarray(12, newer.readUInt16LE(12))), 8);
  const ofNewer = copyWith(logIn(directory), newer);
  const twice = `${directory}-twice`;
  for (const to of [twice, join(twice, 'data')]) cpSync(directory, to, { recursive: true });
  const before = hashesIn(join(directory, '..'));
  for (const [path, domain, message] of [
    [ofNewer, 'shop', /newer format 10.*upgrade nact-groups/],
    [directory, 'bank', /domain 'shop', not to 'bank'; give each domain/],
    [logIn(directory), 'shop', /not a directory/],
    [join(logIn(directory), 'below'), 'shop', /not a directory/],
    [join(directory, 'a'), 'shop', /folder of one node; name the directory above/],
    [join(directory, '..'), 'shop', /data': .*one level too deep.*name it as the directory/],
    [twice, 'shop', /twice.data': .*one level too deep/],
  ] as const) {
    await t.throwsAsync(stateIn(path, 'z', domain), { instanceOf: DiskFailed, message });
  }
  t.deepEqual(hashesIn(join(directory, '..')), before);
  t.like(await stateIn(join(directory, '..'), 'z', 'bank'), { sales: 0 }, 'another domain may lie further down');
});

test.serial('a directory without rights gives a clear error at start', async (t) => {
  const { folder } = stageOf(t);
  chmodSync(folder, 0o555);
  const user = process.geteuid?.();
  // root may write anywhere
  if (user === 0) process.seteuid?.(65_534);
  t.teardown(() => process.seteuid?.(user ?? 0));
  await t.throwsAsync(stateIn(folder), { instanceOf: DiskFailed, message: /give its user the rights/ });
  t.deepEqual(hashesIn(folder), {});
});

test('a second node in a folder is refused, and the first goes on', async (t) => {
  const { folder } = stageOf(t);
  const node = startShop(folder, 'a');
  await sell(node, 1);
  await t.throwsAsync(stateIn(folder), { instanceOf: DiskFailed, message: /in use by a running node/ });
  t.is(await sell(node, 1), 2);
  await leaveDomain(node.system);
});

secondTier('a copy that is made under load has all that was confirmed before it', async (t) => {
  const { folder } = stageOf(t);
  const node = startShop(join(folder, 'data'), 'a', { snapshotEvery: 200 });
  let confirmed = await sell(node, 1);
  const copies: number[] = [];
  const load = (async () => {
    while (copies.length < 8) confirmed = await sell(node, 20);
  })();
  while (copies.length < 8) {
    const before = confirmed;
    const copy = copies.length % 2 === 0 ? 'cp -r data $0' : 'mkdir $0 && tar -cf - -C data . | tar -xf - -C $0';
    const { stderr } = await run('sh', ['-c', `export LC_ALL=C; rm -rf $0; ${copy}`, String(copies.length)], {
      cwd: folder,
    });
    // cp leaves out a file that a snapshot replaces just as cp opens it, and says so
    if (!stderr.includes('replaced while being copied')) copies.push(before);
  }
  await load;
  await leaveDomain(node.system);
  const restored = copies.map(async (before, i) => {
    const { sales } = await stateIn(join(folder, String(i)), 'z');
    t.true(sales >= before && sales <= confirmed, `${sales} sales, of which ${before} were confirmed`);
  });
  await Promise.all(restored);
});

async function fill(t: ExecutionContext, others: readonly string[]) {
  const { folder } = stageOf(t);
  mkdirSync(join(folder, 'small'));
  const program = [process.execPath, fileURLToPath(new URL('./filling.js', import.meta.url)), 'small', ...others];
  const script = 'mount -t tmpfs -o size=1m tmpfs small && exec "$@"';
  const { code, stdout, stderr } = await run('unshare', ['--mount', 'sh', '-c', script, 'sh', ...program], {
    cwd: folder,
  });
  t.is(code, 0, stderr);
  const result = JSON.parse(stdout) as { confirmed: number; sales: number; error: string | null; errors: string[] };
  t.regex(result.errors.join('\n'), /stock\.\d+\.log': the disk is full; make room/);
  return result;
}

testWithNamespaces(
  'a lone member stops on a full disk, and has all that was confirmed once there is room',
  async (t) => {
    const { confirmed, error, sales } = await fill(t, []);
    t.regex(error ?? '', /the disk is full/);
    t.true(confirmed > 25 && sales >= confirmed, `${sales} sales, of which ${confirmed} were confirmed`);
  },
);

testWithNamespaces('two members go on while the disk of the third is full, and it comes back', async (t) => {
  t.like(await fill(t, ['b', 'c']), { confirmed: 60, error: null, sales: 60 });
});

/** Damages each file of a real store in many places. Every read must be right, or the store must say that it is damaged. */
import { deepStrictEqual } from 'node:assert';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { systemFiles } from '../../../../../actors/storage/disk/system-files.js';
import { isDamage } from '../../../../../actors/storage/store/volumes/directory.js';
import { stageOf } from '../../../../harness/stage.js';
import { allRows, enginePid, historyAt, numbered, rowsAt, Site } from './stores.js';

const shape = [12, 20] as const;
const version = 7;
const rows = rowsAt(version, ...shape);
const keys = numbered(shape[0], '').map(([key]) => key);

/** The files of a store whose first table has rows but no witnesses. Newer rows lie in another table, and in the log. */
export async function layeredFiles(site: Site): Promise<Map<string, Buffer>> {
  let store = await site.open('create');
  await store.create(0, 'v');
  await (await store.create(0, 'filler')).fill([['a', '~'.repeat(2_200_000)]]);
  for (let each = 1; each <= version; each++) {
    await store.volumes.get('v')!.write(historyAt(each, ...shape), each);
    if (each === 5) await site.clock.pass(600_000);
    if (each !== 6) continue;
    await store.close();
    store = await site.open('write');
  }
  await store.volumes.get('filler')!.fill([['b', 1]]);
  await store.close();
  return site.contents();
}

/** Reads all, before and after a compaction. */
async function outcomeOf(site: Site): Promise<'harmless' | 'noticed'> {
  let store;
  try {
    store = await site.open('write');
    const volume = store.volumes.get('v')!;
    deepStrictEqual(volume.version, version);
    deepStrictEqual(await store.volumes.get('filler')!.get(['b']), [1]);
    for (const isCompacted of [false, true]) {
      if (isCompacted) await site.clock.pass(1_200_000);
      for (const key of keys) deepStrictEqual(await volume.get([key]), [new Map(rows).get(key)]);
      deepStrictEqual(await allRows(volume, { from: '', reverse: true }, 5), rows.toReversed());
      deepStrictEqual(await allRows(volume), rows);
    }
    return 'harmless';
  } catch (error) {
    if (isDamage(error)) return 'noticed';
    throw error;
  } finally {
    await store?.close();
  }
}

/** Damaged forms of a file. The filler's value needs few. */
function* faultsOf(bytes: Buffer, flipsMax: number): Generator<readonly [what: string, bytes: Buffer | undefined]> {
  yield ['missing', undefined];
  yield ['zeroed', Buffer.alloc(bytes.length)];
  for (const length of [0, bytes.length >> 1, bytes.length - 1]) yield [`cut to ${length}`, bytes.subarray(0, length)];
  const offsets = [...bytes.keys()].filter((at) => bytes[at] !== 0x7e || bytes[at + 1] !== 0x7e);
  const step = Math.max(1, offsets.length / flipsMax);
  for (let i = 0; i < offsets.length; i += step) {
    const at = offsets[Math.floor(i)]!;
    const flipped = Buffer.from(bytes);
    flipped[at]! ^= 1 << (at % 8);
    yield [`flipped at ${at}`, flipped];
  }
}

/** Declares the test, with at most so many flipped bits for each file. */
export function testDamage(flipsMax: number): void {
  test.serial('no flipped bit, cut file or missing file makes a read wrong', async (t) => {
    const path = join(stageOf(t).folder, 'a.rows');
    const files = await layeredFiles(new Site(systemFiles, path));
    const counts = { harmless: 0, noticed: 0 };
    const engines = new Set<number | undefined>();
    for (const [name, whole] of files) {
      for (const [what, bytes] of faultsOf(whole, name === 'LOG' ? 1 : flipsMax)) {
        t.timeout(120_000, `${name} ${what}`);
        rmSync(path, { recursive: true });
        mkdirSync(path);
        for (const [each, data] of new Map([...files, [name, bytes]])) if (data) writeFileSync(join(path, each), data);
        await t.notThrowsAsync(async () => counts[await outcomeOf(new Site(systemFiles, path))]++, `${name} ${what}`);
        engines.add(enginePid());
      }
    }
    t.log(`${counts.noticed} noticed, ${counts.harmless} harmless; LevelDB crashed ${engines.size - 1} times`);
    t.true(counts.noticed > 0 && counts.harmless > 0);
  });
}

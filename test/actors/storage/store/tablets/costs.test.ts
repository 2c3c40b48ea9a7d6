/** What a tablet's reads cost, in reads of its volume and in memory. */
// @alone because it measures the heap
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import test from 'ava';
import type { Tablet } from '../../../../../actors/storage/store/tablet-types.js';
import { emptyTablet, Tablets } from '../../../../../actors/storage/store/tablets/tablets.js';
import type { KeyRange, Row } from '../../../../../actors/storage/store/volume.js';
import { secondTier } from '../../../../harness/tiers.js';
import { SlowVolume } from './slow-volume.js';

const keyOf = (i: number): string => Buffer.from(`row ${String(i).padStart(8, '0')}`).toString();

function cold(rows: number, bytesMax = 1e8) {
  const volume = new SlowVolume();
  for (let i = 0; i < rows; i++) volume.all.set(keyOf(i), i);
  const tablets = new Tablets({ bytesMax, volumeOf: () => volume });
  return { volume, tablets, tablet: tablets.open({ ...emptyTablet(), base: { ...volume.name, version: 0 } }) };
}

async function get(tablet: Tablet, key: string): Promise<unknown> {
  const read = () => tablet.get(key);
  return tablet.load(read, read);
}

async function page(tablet: Tablet, range: KeyRange, most: number): Promise<Row[]> {
  const read = (): Row[] => {
    const rows: Row[] = [];
    for (const row of tablet.range(range)) if (rows.push(row) === most) break;
    return rows;
  };
  return tablet.load(read, read);
}

test('the misses of a turn share a read, and an absent key is read once', async (t) => {
  const { tablet, volume } = cold(2);
  t.deepEqual(await Promise.all([0, 1, 2].map((i) => get(tablet, keyOf(i)))), [0, 1, undefined]);
  await get(tablet, keyOf(2));
  t.is(volume.reads, 1);
});

test('a tablet that is all in memory runs no dryRun, also after a flush', async (t) => {
  const { tablets, volume } = cold(0);
  const tablet = tablets.open(emptyTablet());
  let dryRuns = 0;
  const read = () =>
    tablet.load(
      () => dryRuns++,
      () => tablet.get('a'),
    );
  tablet.put('a', 1);
  t.is(read(), 1);
  await tablet.flush(tablet.capture(), volume);
  t.deepEqual([read(), dryRuns, tablet.dirtyBytes], [1, 0, 0]);
});

test('the last page of a long range takes one short read, and none after an append', async (t) => {
  const { tablet, volume } = cold(20_000);
  const range = { from: 'row', to: 'rox', reverse: true };
  await page(tablet, range, 50);
  tablet.put(keyOf(20_000), 'new');
  t.deepEqual((await page(tablet, range, 50))[0], [keyOf(20_000), 'new']);
  t.deepEqual([volume.reads, volume.given], [1, 64]);
});

for (const reverse of [true, false]) {
  test(`a range whose end follows the appends is read once, with reverse: ${reverse}`, async (t) => {
    const { tablet, volume } = cold(1000);
    volume.all.set('the next table', 0);
    for (let i = 1000; i < 1100; i++) {
      tablet.put(keyOf(i), i);
      const rows = await page(tablet, { from: keyOf(i - 9), to: keyOf(i + 1), reverse }, 50);
      t.deepEqual([rows.length, rows.at(reverse ? 0 : -1)?.[1]], [10, i]);
    }
    t.is(volume.reads, 2, 'the range, and the row behind it');
  });
}

test('a queue that is consumed from its front reads each row about once, and leaves nothing behind', async (t) => {
  const { tablet, tablets, volume } = cold(3000);
  for (let i = 0; i < 3000; i++) for (const [key] of await page(tablet, { from: 'row' }, 1)) tablet.delete(key);
  await tablet.flush(tablet.capture(), volume);
  t.is(volume.all.size, 0);
  t.true(volume.given < 3100);
  t.true(tablets.heldBytes < 500);
});

test('the cache keeps its bound, and the rows that are in use', async (t) => {
  const { tablet, tablets, volume } = cold(5000, 100_000);
  for (let i = 1; i < 5000; i++) await Promise.all([get(tablet, keyOf(i)), get(tablet, keyOf(0))]);
  await nextTurn();
  t.true(tablets.heldBytes <= 100_000);
  t.true(volume.given < 5020, String(volume.given));
});

test('a tablet that is captured and never flushed forgets its deletions, and a late flush still has them', async (t) => {
  const { tablets, volume } = cold(0);
  const tablet = tablets.open(emptyTablet());
  tablet.put('a', 1);
  const early = tablet.capture();
  tablet.delete('a');
  t.is(tablet.capture().changes.size, 0);
  await tablet.flush(early, volume);
  t.deepEqual((await tablet.keys({ from: '' }, 5)).items, []);
  t.is(tablet.freeze().changesSince(early.version), undefined);
});

test('a failed read rejects its load, unless somebody ends the replica for it', async (t) => {
  const { tablet, tablets, volume } = cold(1);
  volume.wait = () => Promise.reject(new Error('damaged'));
  await t.throwsAsync(get(tablet, 'a'), { message: 'damaged' });
  const failures: string[] = [];
  tablets.onFailure = (_, { message }) => void failures.push(message);
  t.is(await Promise.race([get(tablet, 'a'), nextTurn('waits')]), 'waits');
  t.deepEqual(failures, ['damaged']);
  t.throws(() => tablet.get('a'), { message: /"a" was read without a load/ });
});

secondTier.serial('the counted memory is about that of the heap', (t) => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const heap = (): number => {
    collect();
    return process.memoryUsage().heapUsed;
  };
  const tablets = new Tablets();
  const tablet = tablets.open(emptyTablet());
  const before = heap();
  for (let i = 0; i < 90_000; i++) tablet.put(keyOf(i), keyOf(-i));
  const ratio = (heap() - before) / tablets.heldBytes;
  t.true(ratio > 0.75 && ratio < 1.1, String(ratio));
});

/** Looks for so many absent values at once, each behind a row of its own, as claims of unique values do. */
function lookUp(tablet: Tablet, count: number, stride: number): Promise<Row[][]> {
  const rangeOf = (i: number): KeyRange => ({ from: `${keyOf(stride * i)} a`, to: `${keyOf(stride * i)} b` });
  return Promise.all(Array.from({ length: count }, (_, i) => page(tablet, rangeOf(i), 1)));
}

test('many ranges that lie close together share one read', async (t) => {
  const { tablet, volume } = cold(1000);
  volume.all.set(`${keyOf(7)} ab`, 'found');
  t.deepEqual((await lookUp(tablet, 100, 1)).flat(), [[`${keyOf(7)} ab`, 'found']]);
  t.is(volume.reads, 1);
});

test('many ranges that lie far apart are read a few at a time', async (t) => {
  const { tablet, volume } = cold(2000);
  const present = [0, 80, 1980].map((i): Row => [`${keyOf(i)} ab`, i]);
  await volume.fill(present);
  let [open, most] = [0, 0];
  volume.wait = async () => {
    most = Math.max(most, ++open);
    await nextTurn();
    open -= 1;
  };
  t.deepEqual((await lookUp(tablet, 100, 20)).flat(), present);
  t.true(most <= 8, `${most} reads at once`);
  t.true(volume.reads <= 100 && volume.given <= 500, `${volume.reads} reads of ${volume.given} rows`);
});

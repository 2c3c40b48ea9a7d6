/** The heap of a process whose cache keeps replacing its rows. No other test may share this process. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { getHeapSpaceStatistics } from 'node:v8';
import test from 'ava';
import { emptyTablet, Tablets } from '../../../../../actors/storage/store/tablets/tablets.js';
import { SlowVolume } from './slow-volume.js';

const bytesMax = 100e6;
const rowBytes = 20_000;
const oldBytes = (): number => getHeapSpaceStatistics().find((each) => each.space_name === 'old_space')!.space_size;

test('dropped rows are collected before they take twice as much as the live data', async (t) => {
  const volume = new SlowVolume();
  const text = Buffer.alloc(rowBytes, 'x');
  volume.get = (keys) => Promise.resolve(keys.map(() => text.toString()));
  const tablets = new Tablets({ bytesMax, volumeOf: () => volume });
  const tablet = tablets.open({ ...emptyTablet(), base: { ...volume.name, version: 0 } });
  const live = oldBytes() + bytesMax;
  let peak = 0;
  for (let row = 0; row < (10 * bytesMax) / rowBytes; row++) {
    const read = () => tablet.get(String(row));
    await tablet.load(read, read);
    await nextTurn();
    peak = Math.max(peak, oldBytes());
  }
  t.log(`the heap has reached ${(peak / live).toFixed(2)} times its live data`);
  t.true(peak > bytesMax && peak < 3 * live);
});

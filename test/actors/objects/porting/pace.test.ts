/** The sizes of an import's requests. */
import test from 'ava';
import { Pace } from '../../../../actors/cli/pace.js';

/** The sizes of the requests for batches of 500 items, if a request takes so many milliseconds. */
function sizesOf(batches: number, millisOf: (size: number, batch: number) => number): number[][] {
  let time = 0;
  const pace = new Pace(() => time);
  return Array.from({ length: batches }, (_, batch) =>
    Array.from(pace.slices(Array.from({ length: 500 })), ({ length }) => {
      time += millisOf(length, batch);
      return length;
    }),
  );
}

test('cheap items soon go in whole batches', (t) => {
  t.deepEqual(
    sizesOf(3, (size) => 5 + size / 10),
    [[16, 32, 64, 128, 256, 4], [500], [500]],
  );
});

test('costly items go in requests of about a second, also after cheap ones', (t) => {
  t.is(Math.max(...sizesOf(2, (size) => 25 * size).flat()), 40);
  t.is(Math.max(...(sizesOf(3, (size, batch) => (batch === 0 ? 1 : 25 * size))[2] ?? [])), 40);
});

test('a slow round trip leaves some items in each request, and each item is sent once', (t) => {
  t.is(sizesOf(1, () => 60_000)[0]?.length, Math.ceil(500 / 16));
  const items = Array.from({ length: 100 }, (_, i) => i);
  t.deepEqual([...new Pace().slices(items)].flat(), items);
});

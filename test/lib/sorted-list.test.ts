/** The sorted list, compared with a sorted array. */
import test from 'ava';
import { bisect, SortedList } from '../../lib/sorted-list.js';

interface Item {
  readonly rank: number;
}

test('bisect finds the first index that is not before, or the length', (t) => {
  const sorted = [1, 3, 3, 5];
  t.deepEqual(
    [0, 3, 4, 6].map((sought) => bisect(sorted.length, (at) => sorted[at]! < sought)),
    [0, 1, 3, 4],
  );
});

test('a list finds each key and its neighbours while it grows to many pages and shrinks to none', (t) => {
  // a key is an object, so equal keys are not identical
  const list = new SortedList<Item, Item>({
    keyOf: (item) => item,
    hasKey: (item, key) => item.rank === key.rank,
    isAfter: (item, key) => item.rank > key.rank,
  });
  const ranks = Array.from({ length: 1000 }, (_, i) => 2 * ((i * 377) % 1000));
  for (const rank of ranks) list.add({ rank });
  while (ranks.length > 0) {
    const sorted = ranks.toSorted((one, other) => one - other);
    const keys = Array.from({ length: 2001 }, (_, i) => ({ rank: i - 1 }));
    const found = keys.map((key) => [list.before(key), list.get(key), list.floor(key), list.after(key)]);
    const expected = keys.map(({ rank }) => [
      sorted.findLast((each) => each < rank),
      sorted.find((each) => each === rank),
      sorted.findLast((each) => each <= rank),
      sorted.find((each) => each > rank),
    ]);
    t.is(found.map((items) => items.map((item) => item?.rank)).join(' '), expected.join(' '));
    t.deepEqual([list.first?.rank, list.last?.rank], [sorted[0], sorted.at(-1)]);
    for (const rank of ranks.splice(-250)) list.remove({ rank });
  }
  t.deepEqual([list.first, list.last], [undefined, undefined]);
});

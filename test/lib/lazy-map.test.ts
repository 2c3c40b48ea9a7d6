/** Thousands of groups share one empty map, so nothing may ever get into it. */
import test from 'ava';
import { noEntries, type SparseMap, withEntry } from '../../lib/lazy-map.js';

test('maps that began as the shared empty one keep their entries apart', (t) => {
  const one = withEntry<string, number>(noEntries, 'a', 1);
  const other = withEntry<string, number>(noEntries, 'b', 2);
  t.deepEqual([[...one], [...other], [...noEntries]], [[['a', 1]], [['b', 2]], []]);
});

test('a map with entries grows in place, and takes new ones after its last has gone', (t) => {
  let map: SparseMap<string, number> = withEntry(noEntries, 'a', 1);
  t.is(withEntry(map, 'b', 2), map);
  t.deepEqual([...map.keys()], ['a', 'b']);
  map.clear();
  map = withEntry(map, 'c', 3);
  t.deepEqual([...map], [['c', 3]]);
});

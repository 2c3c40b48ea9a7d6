/** The helpers for arrays. */
import test from 'ava';
import fc from 'fast-check';
import { finderOf } from '../../lib/lists.js';

test('a finder finds what a search finds, in short and long lists', (t) => {
  fc.assert(
    fc.property(fc.uniqueArray(fc.nat(60), { maxLength: 40, size: 'max' }), fc.nat(60), (numbers, wanted) => {
      const items = numbers.map((n) => ({ id: `${n}` }));
      t.is(finderOf(items)(`${wanted}`), items[numbers.indexOf(wanted)]);
    }),
  );
});

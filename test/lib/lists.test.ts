/** Lists that groups share stay equal to what each group put into them. */
import test from 'ava';
import fc from 'fast-check';
import { finderOf, grown, none, sharingLists } from '../../lib/lists.js';

test('a shared list has the items that were given, whatever came before', (t) => {
  fc.assert(
    fc.property(fc.array(fc.array(fc.nat(1), { maxLength: 20, size: 'max' })), (lists) => {
      const shared = sharingLists<number>();
      const kept = lists.map((list) => {
        const given = [...list];
        const result = shared(given);
        given.fill(7);
        return result;
      });
      t.deepEqual(kept, lists);
    }),
  );
});

test('equal lists are one, also when lists of other lengths come between them', (t) => {
  const shared = sharingLists<{ n: number }>((a, b) => a.n === b.n);
  const first = shared([{ n: 1 }, { n: 2 }]);
  shared([{ n: 1 }]);
  t.is(shared([{ n: 1 }, { n: 2 }]), first);
  t.is(shared([]), none);
});

test('an empty list never grows in place, since others may share it', (t) => {
  const empty: number[] = [];
  t.deepEqual(grown(grown(empty, 1), 2), [1, 2]);
  t.deepEqual(empty, []);
});

test('a finder finds what a search finds, in short and long lists', (t) => {
  fc.assert(
    fc.property(fc.uniqueArray(fc.nat(60), { maxLength: 40, size: 'max' }), fc.nat(60), (numbers, wanted) => {
      const items = numbers.map((n) => ({ id: `${n}` }));
      t.is(finderOf(items)(`${wanted}`), items[numbers.indexOf(wanted)]);
    }),
  );
});

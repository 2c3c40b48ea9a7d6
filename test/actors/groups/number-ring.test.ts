/** A ring of things by number, compared with a Map that gets the same calls. */
import test from 'ava';
import * as fc from 'fast-check';
import { NumberRing } from '../../../actors/groups/queues/number-ring.js';

function between<Item>(ring: NumberRing<Item>, from: number, to: number): Item[] {
  const items: Item[] = [];
  ring.forEach(from, to, (item) => items.push(item));
  return items;
}

test('a ring holds the same as a Map, whatever is added, skipped and deleted', async (t) => {
  const steps = fc.array(
    fc.oneof(
      fc.record({ kind: fc.constant('add' as const), skipped: fc.constantFrom(0, 0, 0, 1, 70, 500) }),
      fc.record({ kind: fc.constant('delete' as const), back: fc.nat(200) }),
    ),
    { maxLength: 300 },
  );
  await fc.assert(
    fc.property(steps, fc.constantFrom(0, 2 ** 31 - 20, 2 ** 40), (list, before) => {
      const ring = new NumberRing<{ readonly number: number }>();
      const map = new Map<number, { readonly number: number }>();
      let last = before;
      for (const step of list) {
        if (step.kind === 'add') {
          last += 1 + step.skipped;
          const item = { number: last };
          ring.add(last, item);
          map.set(last, item);
        } else {
          ring.delete(last - step.back);
          map.delete(last - step.back);
        }
        t.is(between(ring, 0, last).length, map.size);
        t.is(ring.get(last), map.get(last));
      }
      t.deepEqual(between(ring, 0, last), [...map.values()]);
      t.deepEqual(
        between(ring, last - 50, last - 10).map(({ number }) => number),
        [...map.keys()].filter((number) => number >= last - 50 && number <= last - 10),
      );
    }),
  );
});

test('a ring takes free numbers in any order', async (t) => {
  await fc.assert(
    fc.property(fc.uniqueArray(fc.integer({ min: 1, max: 2000 })), (numbers) => {
      const ring = new NumberRing<number>();
      for (const number of numbers) ring.add(number, number);
      t.deepEqual(
        between(ring, 0, Infinity),
        numbers.toSorted((a, b) => a - b),
      );
    }),
  );
});

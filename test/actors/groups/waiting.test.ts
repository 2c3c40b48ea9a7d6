/** Multicasts that wait to be let in, compared with a Map that gets the same calls. */
import test from 'ava';
import * as fc from 'fast-check';
import { classOf, ofClass } from '../../../actors/groups/queues/receipts.js';
import { WaitingRoom, type WaitingMulticast } from '../../../actors/groups/queues/waiting.js';

test('the queue holds what was added and neither let in nor dropped', async (t) => {
  const steps = fc.array(
    fc.oneof(
      fc.record({ kind: fc.constant('add' as const), skipped: fc.constantFrom(0, 0, 0, 1, 70, 500) }),
      fc.record({ kind: fc.constantFrom('release' as const, 'drop' as const), back: fc.nat(200) }),
    ),
    { maxLength: 200 },
  );
  await fc.assert(
    fc.property(steps, fc.constantFrom(0, 2 ** 31 - 20, 2 ** 40), (list, before) => {
      const room = new WaitingRoom();
      room.release(before);
      const map = new Map<number, WaitingMulticast>();
      let last = before;
      for (const step of list) {
        if (step.kind === 'add') {
          last += 1 + step.skipped;
          const payload = new Uint8Array(last % 3);
          room.add(last, payload, last % 7);
          map.set(last, { number: last, payload, kind: last % 7 });
          continue;
        }
        const number = last - step.back;
        if (step.kind === 'drop') room.drop(number, number);
        else room.release(number);
        for (const each of map.keys())
          if (each === number || (step.kind === 'release' && each < number)) map.delete(each);
      }
      t.deepEqual(room.between(0, last), [...map.values()]);
      t.is(room.countBetween(0, last), [...map.values()].filter(({ payload }) => payload.length > 0).length);
    }),
  );
});

test('a class of multicasts tells its order and uniformity', (t) => {
  for (const order of ['fifo', 'causal', 'total'] as const) {
    for (const uniform of [true, false]) t.deepEqual(ofClass(classOf(order, uniform)), { order, uniform });
  }
  t.is(ofClass(classOf('barrier', true)).order, 'barrier');
});

test('a batch with a message of the library in its middle is released once, after its last multicast', (t) => {
  let releases = 0;
  const bytes = new Uint8Array(0);
  const batch = { first: 1, count: 3, bytes, start: 0, end: 0, loan: { isEnded: true }, release: () => releases++ };
  const room = new WaitingRoom();
  for (const number of [1, 3]) room.add(number, batch, 0);
  t.deepEqual(
    [2, 3, 4].map((number) => (room.release(number), releases)),
    [0, 1, 1],
  );
});

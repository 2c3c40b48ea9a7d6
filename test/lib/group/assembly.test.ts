/** Fragments are put together as they were, whatever sizes they claim. */
import test from 'ava';
import * as fc from 'fast-check';
import { addFragment, beginAssembly, endAssembly } from '../../../lib/multicasts/assembly.js';
import { Writer } from '../../../lib/wire/bytes.js';
import { locate, writeFragment } from '../../../lib/multicasts/record.js';

const claimed = (left: number, bytes: Uint8Array): Uint8Array => {
  const w = new Writer();
  w.varint(left);
  w.raw(bytes);
  return w.take();
};

test('honest fragments fill the memory that the first one reserved', async (t) => {
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 2, maxLength: 500 }), fc.integer({ min: 1, max: 100 }), (payload, share) => {
      const rooms = new Set<Uint8Array>();
      let at = 0;
      let assembly: ReturnType<typeof beginAssembly> | null = null;
      for (; at + share < payload.length; at += share) {
        const w = new Writer();
        writeFragment(w, 0, payload, at, at + share);
        const place = { start: 0, end: 0 };
        locate(w.bytes, 0, place);
        t.is(place.end, w.length);
        const fragment = w.bytes.subarray(place.start, place.end);
        if (assembly) addFragment(assembly, fragment);
        else assembly = beginAssembly(fragment, 1000);
        rooms.add(assembly.bytes);
      }
      if (assembly) t.deepEqual(endAssembly(assembly, payload.subarray(at)), payload);
      if (assembly) t.is(rooms.add(assembly.bytes).size, 1);
    }),
  );
});

test('fragments with false claims cost nothing but copies', async (t) => {
  const part = fc.record({ left: fc.maxSafeNat(), bytes: fc.uint8Array({ maxLength: 50 }) });
  await fc.assert(
    fc.property(
      fc.array(part, { minLength: 1, maxLength: 10 }),
      fc.uint8Array(),
      fc.nat({ max: 64 }),
      (parts, last, roomMax) => {
        let assembly: ReturnType<typeof beginAssembly> | null = null;
        for (const { left, bytes } of parts) {
          if (assembly) addFragment(assembly, claimed(left, bytes));
          else assembly = beginAssembly(claimed(left, bytes), roomMax);
          t.true(assembly.bytes.length <= Math.max(roomMax, 2 * assembly.length));
        }
        const whole = [...parts.flatMap(({ bytes }) => [...bytes]), ...last];
        if (assembly) t.deepEqual([...endAssembly(assembly, last)], whole);
      },
    ),
  );
});

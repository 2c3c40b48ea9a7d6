/** A large payload moves to the young generation without a change, or stays where it is. */
import test from 'ava';
import { madeYoung } from '../../actors/codec/scavenging.js';

const large = (): Uint8Array => Uint8Array.from({ length: 40_000 }, (_, i) => i);

test.serial('a large array moves, and a small one or a part of one stays', (t) => {
  const [bytes, small, part] = [large(), Uint8Array.of(1), large().subarray(1)];
  t.deepEqual(madeYoung(bytes), large());
  t.is(bytes.length, 0);
  t.is(madeYoung(small), small);
  t.is(madeYoung(part), part);
});

test.serial('an array stays if the test runner has no structuredClone that can transfer', (t) => {
  const { structuredClone } = globalThis;
  t.teardown(() => Object.assign(globalThis, { structuredClone }));
  for (const other of [undefined, (value: unknown): unknown => JSON.parse(JSON.stringify(value))]) {
    Object.assign(globalThis, { structuredClone: other });
    t.deepEqual(madeYoung(large()), large());
  }
});

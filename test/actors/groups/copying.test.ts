/** A copy shares nothing with its original except what cannot be copied. */
import { isDeepStrictEqual } from 'node:util';
import test from 'ava';
import { copyOfValue } from '../../../actors/storage/codec/copying.js';

class Store {
  rows = [1];
}

test('a copy covers everything that a message can hold, at any depth', (t) => {
  const value = {
    list: [1, [2]],
    map: new Map([[{ k: 1 }, new Set([new Date(5)])]]),
    bytes: [Buffer.from('x'), Uint8Array.of(1), Float64Array.of(0.5), new ArrayBuffer(2)],
    bare: Object.assign(Object.create(null) as object, { a: 1 }),
  };
  const copy = copyOfValue(value);
  t.true(isDeepStrictEqual(copy, value));
  (copy.list[1] as number[]).push(3);
  copy.map.clear();
  (copy.bytes[0] as Buffer)[0] = 0;
  t.deepEqual(value.list, [1, [2]]);
  t.is(value.map.size, 1);
  t.deepEqual(value.bytes[0], Buffer.from('x'));
});

test('a copy keeps shared objects, cycles and getters, and thaws frozen objects', (t) => {
  const shared = { n: 1 };
  const value: Record<string, unknown> = { a: shared, b: shared };
  value['self'] = value;
  Object.defineProperty(value, 'twice', { get: () => 2 * shared.n, enumerable: true });
  const copy = copyOfValue(value);
  t.is(copy['a'], copy['b']);
  t.not(copy['a'], shared);
  t.is(copy['self'], copy);
  shared.n = 4;
  t.is(copy['twice'], 8);
  const thawed = copyOfValue(Object.freeze({ list: Object.freeze([1]) as number[] }));
  thawed.list.push(2);
  t.deepEqual(thawed, { list: [1, 2] });
});

test('instances of classes, functions and primitives stay as they are', (t) => {
  const store = new Store();
  for (const value of [store, () => 1, Symbol('x'), 1n, null, undefined, 'text']) t.is(copyOfValue(value), value);
  t.is(copyOfValue({ store }).store, store);
});

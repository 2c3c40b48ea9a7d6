/** The reader of flat values gives what the general decoder gives, or leaves the bytes to it. */
import { isDeepStrictEqual } from 'node:util';
import test from 'ava';
import * as fc from 'fast-check';
import { createReader, decode, decodeRecord } from '../../../actors/storage/codec/decoder.js';
import { encode } from '../../../actors/storage/codec/encoder.js';
import { notFlat, readFlat, readFlatRecord } from '../../../actors/storage/codec/flat.js';
import { noRefs } from '../../../actors/storage/codec/wire-format.js';
import { secondTier } from '../../harness/tiers.js';

const scalars = fc.oneof(
  fc.string({ unit: 'binary-ascii', maxLength: 256, size: 'medium' }),
  fc.double(),
  fc.integer({ min: -(2 ** 32), max: 2 ** 32 }),
  fc.constantFrom(true, false, null, undefined),
  fc.uint8Array({ maxLength: 300, size: 'medium' }),
  fc.uint8Array({ maxLength: 300, size: 'medium' }).map((bytes) => Buffer.from(bytes)),
);
const listsOf = (items: fc.Arbitrary<unknown>) => fc.array(fc.oneof(scalars, items), { maxLength: 2 });
const keys = fc
  .oneof(fc.string({ unit: 'binary-ascii', maxLength: 23 }), fc.constantFrom('0', '7', 'constructor', 'toString'))
  .filter((key) => key !== '__proto__');
const objectsOf = (items: fc.Arbitrary<unknown>) => fc.dictionary(keys, items, { maxKeys: 4, noNullPrototype: true });
const flatValues = fc.oneof(
  scalars,
  objectsOf(scalars),
  objectsOf(objectsOf(scalars)),
  fc.array(scalars, { maxLength: 10 }),
  listsOf(listsOf(listsOf(scalars))),
);
const anyValues = fc.oneof(flatValues, fc.array(fc.oneof(flatValues, fc.string({ unit: 'grapheme' }), fc.bigInt())));
const changes = fc.array(fc.tuple(fc.nat(40), fc.nat(255)), { maxLength: 2 });

/** The bytes between others, in a Buffer that does not begin with its memory. */
function framed(bytes: Uint8Array): [frame: Uint8Array, start: number, end: number] {
  const other = Buffer.alloc(9, 1);
  return [Buffer.concat([other, bytes, other]).subarray(2), 7, 7 + bytes.length];
}

function damaged(bytes: Uint8Array, edits: readonly (readonly [number, number])[], cut: number): Uint8Array {
  const copy = bytes.slice(0, Math.max(0, bytes.length - cut));
  for (const [place, byte] of edits) copy[place % copy.length] = byte;
  return copy;
}

test('flat values are read in their frame, and share no memory with it', async (t) => {
  const isRead = fc.property(flatValues, (value) => {
    const [frame, start, end] = framed(encode(value, noRefs));
    const read = readFlat(frame, start, end);
    frame.fill(0);
    const ownsMemory = [read]
      .flat(4)
      .every((one) => !(one instanceof Uint8Array) || one.buffer.byteLength === one.length);
    return ownsMemory && isDeepStrictEqual(read, value);
  });
  await t.notThrowsAsync(fc.assert(isRead, { numRuns: 2000, examples: [[Array.from({ length: 255 }, (_, i) => i)]] }));
});

secondTier('any bytes give the value of the general decoder, or are left to it', async (t) => {
  const agrees = fc.property(anyValues, changes, fc.nat(2), (value, edits, cut) => {
    const bytes = damaged(encode(value, noRefs), edits, cut);
    const read = readFlat(...framed(bytes));
    return read === notFlat || isDeepStrictEqual(read, decode(bytes, noRefs));
  });
  await t.notThrowsAsync(fc.assert(agrees, { numRuns: 5000 }));
});

test('records of a frequent structure give the value of the general decoder', async (t) => {
  let reads = 0;
  const agrees = fc.property(fc.tuple(scalars, scalars), changes, fc.nat(1), (pair, edits, cut) => {
    const keys = ['type', 'constructor'];
    const bytes = damaged(encode(pair, noRefs).subarray(1), edits, cut);
    const read = Array.from({ length: 20 }, () => readFlatRecord(...framed(bytes), keys)).at(-1);
    if (read === notFlat) return edits.length > 0 || cut > 0;
    reads += 1;
    return isDeepStrictEqual(read, decodeRecord(bytes, noRefs, createReader([keys]), 0, bytes.length, 0));
  });
  await t.notThrowsAsync(fc.assert(agrees, { numRuns: 500 }));
  t.true(reads > 20);
});

test('each first byte, alone or in a list, gives the value of the general decoder or is left to it', (t) => {
  const items = Array.from({ length: 256 }, (_, first) =>
    [0, 1, 2, 4, 8].flatMap((length) => [0, 1, 0xff].map((fill) => [first, ...Buffer.alloc(length, fill)])),
  ).flat();
  const wrong = [...items, ...items.map((item) => [0x81, ...item])].filter((codes) => {
    const bytes = Uint8Array.from(codes);
    const read = readFlat(...framed(bytes));
    return read !== notFlat && !isDeepStrictEqual(read, decode(bytes, noRefs));
  });
  t.deepEqual(wrong, []);
});

test('lists that are nested too deeply are left to the general decoder, which refuses them', (t) => {
  const bytes = Uint8Array.of(...Buffer.alloc(1000, 0x81), 0);
  t.is(readFlat(...framed(bytes)), notFlat);
  t.throws(() => decode(bytes, noRefs), { message: /nested too deeply/ });
});

test('an object with the key __proto__ is left to the general decoder; one with a key twice is read as there', (t) => {
  const object = (...names: string[]) =>
    Uint8Array.of(0xa0 + names.length, ...names.flatMap((name, i) => [...encode(name, noRefs), i]));
  t.is(readFlat(...framed(object('__proto__'))), notFlat);
  t.deepEqual(readFlat(...framed(object('a', 'b', 'a'))), decode(object('a', 'b', 'a'), noRefs));
});

test('two bytes of text are read only if they are Latin-1 in UTF-8, and a key only if it is ASCII', (t) => {
  const read = (...bytes: number[]): unknown => readFlat(...framed(Uint8Array.from(bytes)));
  const wrong = Array.from({ length: 0x1_0000 }, (_, pair) => [pair >> 8, pair & 0xff]).filter((pair) => {
    const text = Buffer.from(pair).toString();
    return read(0x62, ...pair) !== (Buffer.from(text, 'latin1').toString('latin1') === text ? text : notFlat);
  });
  t.deepEqual(wrong, []);
  t.is(read(0x82, 0x61, 0xc3, 0x80), notFlat);
  t.is(read(0xa1, 0x62, 0xc3, 0xa4, 0), notFlat);
});

/**
 * Packets are read back as they were written, within their stated limits. Any other bytes are a packet or malformed.
 */
import test from 'ava';
import * as fc from 'fast-check';
import { Malformed, Reader, Writer } from '../../../lib/wire/bytes.js';
import {
  type PacketHeader,
  beginSection,
  endSection,
  headerBytesMax,
  readHeader,
  readSection,
  tagOf,
  writeHeader,
} from '../../../lib/wire/packet.js';
import { cutOff, flip } from '../packets.js';

const headers: fc.Arbitrary<PacketHeader> = fc.record(
  {
    domain: fc.nat({ max: 0xffffffff }),
    source: fc.maxSafeNat(),
    destination: fc.maxSafeNat(),
    lineage: fc.nat({ max: 0xffffffff }),
    number: fc.maxSafeNat(),
  },
  { noNullPrototype: true },
);
const sections = fc.array(fc.tuple(fc.nat({ max: 255 }), fc.uint8Array({ maxLength: 400 })), { maxLength: 6 });

function write(header: PacketHeader, parts: readonly (readonly [number, Uint8Array])[]): Uint8Array {
  const w = new Writer(8);
  writeHeader(w, header);
  for (const [kind, body] of parts) {
    const start = beginSection(w, kind);
    w.raw(body);
    endSection(w, start);
  }
  return w.take();
}

/** Header and sections of a packet. */
function read(bytes: Uint8Array): { header: PacketHeader; parts: [number, Uint8Array][] } {
  const r = new Reader(bytes);
  const header = readHeader(r);
  const parts: [number, Uint8Array][] = [];
  while (r.left > 0) {
    const { kind, end } = readSection(r);
    parts.push([kind, r.raw(end - r.at)]);
  }
  return { header, parts };
}

test('a packet is read back as it was written', async (t) => {
  await fc.assert(
    fc.property(headers, sections, (header, parts) => {
      const { header: readAgain, parts: partsAgain } = read(write(header, parts));
      t.deepEqual(readAgain, header);
      t.deepEqual(
        partsAgain.map(([kind, body]) => [kind, [...body]]),
        parts.map(([kind, body]) => [kind, [...body]]),
      );
    }),
  );
});

test('no header is longer than its stated limit', (t) => {
  const max = Number.MAX_SAFE_INTEGER;
  const all = { domain: 0xffffffff, source: max, destination: max, lineage: 0xffffffff, number: max };
  t.true(write(all, []).length <= headerBytesMax);
});

test('a section may be as long as its length field can say', (t) => {
  const body = new Uint8Array(0xffffff);
  const header = { domain: 1, source: 1, destination: 0, lineage: 1, number: 1 };
  t.is(read(write(header, [[2, body]])).parts[0]?.[1].length, body.length);
});

test('the reader reads or refuses a packet that is cut off, changed or made up', async (t) => {
  await fc.assert(
    fc.property(headers, sections, fc.uint8Array({ maxLength: 60 }), (header, parts, noise) => {
      const bytes = write(header, parts);
      const tries: Uint8Array[] = [noise, Uint8Array.of(0x4e, 0x47, 2, ...noise)];
      tries.push(...cutOff(bytes));
      for (let bit = 0; bit < 8 * bytes.length; bit++) tries.push(flip(bytes, bit));
      for (const each of tries) {
        try {
          read(each);
        } catch (error) {
          t.true(error instanceof Malformed, String(error));
        }
      }
      t.pass();
    }),
    { numRuns: 50 },
  );
});

test('the reader refuses a packet of another version or with a wrong beginning', (t) => {
  const bytes = write({ domain: 1, source: 1, destination: 0, lineage: 1, number: 1 }, []);
  for (const at of [0, 1, 2]) {
    const other = bytes.slice();
    other[at] = (other[at] as number) + 1;
    t.throws(() => read(other), { instanceOf: Malformed });
  }
});

test('the tags of names have 32 bits, are never 0, and differ', (t) => {
  const seen = new Set<number>();
  for (let i = 0; i < 1000; i++) {
    const tag = tagOf(`domain-${i}`);
    t.true(Number.isInteger(tag) && tag > 0 && tag <= 0xffffffff);
    seen.add(tag);
  }
  t.is(seen.size, 1000);
});

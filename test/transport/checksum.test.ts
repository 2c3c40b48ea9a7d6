/** A checksum detects damage: it lets through exactly what was checksummed. */
import * as fc from 'fast-check';
import test from 'ava';
import { checksumBytes, checksumOf, verifyChecksum } from '../../transport/encryption/checksum.js';

function checksummed(bytes: Uint8Array): Uint8Array {
  const all = new Uint8Array(bytes.length + checksumBytes);
  all.set(bytes);
  all.set(checksumOf(bytes), bytes.length);
  return all;
}

const anything = fc.uint8Array({ minLength: 1, maxLength: 1500 });

test('a checksummed datagram comes out as it was', async (t) => {
  await fc.assert(fc.property(anything, (bytes) => t.deepEqual(verifyChecksum(checksummed(bytes)), bytes) ?? true));
});

test('a checksum detects every burst of up to 32 damaged bits', async (t) => {
  await fc.assert(
    fc.property(anything, fc.nat(), fc.integer({ min: 1, max: 0xffff_ffff }), (bytes, where, flips) => {
      const damaged = checksummed(bytes);
      const view = new DataView(damaged.buffer);
      const at = where % (damaged.length - 3);
      view.setUint32(at, view.getUint32(at) ^ flips);
      return verifyChecksum(damaged) === null;
    }),
  );
  t.pass();
});

test('a checksum detects a datagram that lacks its end or is too short', (t) => {
  const whole = checksummed(Uint8Array.from({ length: 100 }, (_, i) => i * i));
  for (let length = 0; length < whole.length; length += 1) t.is(verifyChecksum(whole.subarray(0, length)), null);
});

test('the checksum is the common CRC-32', (t) => {
  t.deepEqual(checksumOf(new TextEncoder().encode('123456789')), Uint8Array.of(0xcb, 0xf4, 0x39, 0x26));
});

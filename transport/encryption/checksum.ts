/**
 * The CRC-32 behind each unencrypted datagram. UDP's own checksum of 16 bits misses much of what a faulty cable, switch
 * or network card does to a packet. The core trusts what it gets, so a damaged datagram must count as lost.
 *
 * A damaged datagram passes once in 2^32 times. A checksum detects accidents, not forgery.
 */
import { crc32 } from 'node:zlib';

/** Bytes that a checksum adds to a datagram. */
export const checksumBytes = 4;

/** The checksum of these bytes, to be sent behind them. */
export function checksumOf(bytes: Uint8Array): Uint8Array {
  const checksum = new Uint8Array(checksumBytes);
  new DataView(checksum.buffer).setUint32(0, crc32(bytes));
  return checksum;
}

/** Verifies the checksum. Returns the bytes in front of it, without a copy; null if it does not match. */
export function verifyChecksum(checksummed: Uint8Array): Uint8Array | null {
  const length = checksummed.length - checksumBytes;
  if (length < 0) return null;
  const bytes = checksummed.subarray(0, length);
  const checksum = new DataView(checksummed.buffer, checksummed.byteOffset + length).getUint32(0);
  return crc32(bytes) === checksum ? bytes : null;
}

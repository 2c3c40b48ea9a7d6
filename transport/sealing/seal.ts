/**
 * The CRC-32 behind each unencrypted datagram. UDP's own checksum of 16 bits misses much of what a faulty cable, switch
 * or network card does to a packet. The core trusts what it gets, so a damaged datagram must count as lost.
 *
 * A damaged datagram passes once in 2^32 times. A checksum detects accidents, not forgery.
 */
import { crc32 } from './crc32.js';

/** Bytes that a seal adds to a datagram. */
export const sealBytes = 4;

/** The seal of these bytes, to be sent behind them. */
export function sealOf(bytes: Uint8Array): Uint8Array {
  const seal = new Uint8Array(sealBytes);
  new DataView(seal.buffer).setUint32(0, crc32(bytes));
  return seal;
}

/** The bytes in front of the seal, as a part of the same memory; null if the seal does not fit them. */
export function unseal(sealed: Uint8Array): Uint8Array | null {
  const length = sealed.length - sealBytes;
  if (length < 0) return null;
  const bytes = sealed.subarray(0, length);
  const seal = new DataView(sealed.buffer, sealed.byteOffset + length).getUint32(0);
  return crc32(bytes) === seal ? bytes : null;
}

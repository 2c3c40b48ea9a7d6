/**
 * Encrypts the requests and answers of one admin session under a key of its own, and splits them into parts. The
 * domain's key would not do: a node that was removed from a domain with `rekey` still has it, and a request must be
 * worthless in any other session.
 */
import { hkdfSync } from 'node:crypto';
import { partBytesMax, type Said } from '../../../lib/inspection/admin-rpc.js';
import { keyBytes } from '../../../transport/keyring.js';
import { decrypt, encrypt, tagBytes } from '../../../transport/encryption/aes-gcm.js';
import type { Share } from '../../../transport/encryption/key-agreement.js';

const none = new Uint8Array(0);

type Direction = 'request' | 'answer';

/** Derives a session's key; null if the other end's key share is invalid. */
export function sessionKey(own: Share, other: Uint8Array): Uint8Array | null {
  const secret = own.secretWith(other);
  return secret && new Uint8Array(hkdfSync('sha256', secret, none, 'nact-groups operator', keyBytes));
}

function counterOf(way: Direction, number: number): number {
  return 2 * number + Number(way === 'answer');
}

/** Encrypts the request or the answer with this number. Call it once for each: the nonce comes from the number. */
export function encryptMessage(key: Uint8Array, way: Direction, number: number, bytes: Uint8Array): Uint8Array {
  const encrypted = new Uint8Array(tagBytes + bytes.length);
  encrypted.set(encrypt(key, counterOf(way, number), bytes, none, encrypted, 0), tagBytes);
  return encrypted;
}

/** Decrypts what {@link encryptMessage} has made; null for anything else. */
export function decryptMessage(
  key: Uint8Array,
  way: Direction,
  number: number,
  encrypted: Uint8Array,
): Uint8Array | null {
  if (encrypted.length < tagBytes) return null;
  return decrypt(key, counterOf(way, number), encrypted.subarray(tagBytes), none, encrypted.subarray(0, tagBytes));
}

type MessagePart = Pick<Said<'call'>, 'length' | 'at' | 'bytes'>;

/** The part of an encrypted message that begins at an offset. */
export function partOf(whole: Uint8Array, at: number): MessagePart {
  return { length: whole.length, at, bytes: whole.subarray(at, at + partBytesMax) };
}

/** A request or an answer that arrives in parts. It takes memory only for what has come. */
export class PartialMessage {
  /** The number of bytes so far. */
  has = 0;
  readonly #parts: Uint8Array[] = [];

  /** Takes a part if it is the next one. Returns the whole message with the last part. */
  take({ length, at, bytes }: MessagePart): Uint8Array | undefined {
    if (at !== this.has || bytes.length === 0 || at + bytes.length > length) return undefined;
    this.#parts.push(bytes);
    this.has += bytes.length;
    return this.has === length ? Buffer.concat(this.#parts.splice(0)) : undefined;
  }
}

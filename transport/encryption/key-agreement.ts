/**
 * X25519 key agreement (RFC 7748): two nodes get a secret that no third has, even with the domain's key. A connection
 * uses an ephemeral share at each end. For group keys each incarnation has one key pair, whose public half is part of
 * the configuration. A key derived from two nodes' secret (HKDF with SHA-256, RFC 5869) wraps the group keys that one
 * sends to the other.
 */
import { createPublicKey, diffieHellman, generateKeyPairSync, hkdfSync, type KeyObject } from 'node:crypto';
import { givenBytes, type Cipher } from '../../lib/keying/cipher.js';
import { decrypt, encrypt, tagBytes, blocksOf } from './aes-gcm.js';
import { domainKey, keyBytes, type DomainKey } from '../keyring.js';

/** One end's ephemeral key share, for one connection. */
export interface Share {
  /** The public key, which the other end gets. */
  readonly bytes: Buffer;
  /** The shared secret, given the other end's public key; null if that is not valid. */
  secretWith(other: Uint8Array): Buffer | null;
}

/** Generates a share. */
export function drawShare(): Share {
  const { publicKey, privateKey } = generateKeyPairSync('x25519');
  const bytes = Buffer.from(publicKey.export({ format: 'jwk' }).x as string, 'base64url');
  return { bytes, secretWith: (other) => agree(privateKey, other) };
}

const curve = { kty: 'OKP', crv: 'X25519' };

/** Null if the other's public key, which comes from outside, is not a point of the curve, or is one of a small order. */
function agree(privateKey: KeyObject, other: Uint8Array): Buffer | null {
  try {
    const x = Buffer.from(other).toString('base64url');
    const publicKey = createPublicKey({ format: 'jwk', key: { ...curve, x } });
    return diffieHellman({ privateKey, publicKey });
  } catch {
    return null;
  }
}

const none = new Uint8Array(0);

/** One incarnation's key pair, and the real cryptography behind `lib/keying`. The private key never leaves it. */
export class KeyPair implements Cipher {
  readonly blocksOf = blocksOf;
  readonly encrypt = encrypt;
  readonly decrypt = decrypt;
  readonly #own = drawShare();
  /** 32 bytes in base64url. */
  readonly publicKey = this.#own.bytes.toString('base64url');
  /** The shared keys, by the peer's public key; null if that is not valid. */
  readonly #shared = new Map<string, DomainKey | null>();

  give(to: string, context: string, key: Uint8Array): Uint8Array | null {
    const shared = this.#keyFor(to, context);
    if (shared === null) return null;
    const given = new Uint8Array(givenBytes);
    given.set(encrypt(shared, 0, key, none, given, 0), tagBytes);
    return given;
  }

  take(from: string, context: string, given: Uint8Array): Uint8Array | null {
    const shared = this.#keyFor(from, context);
    if (shared === null || given.length !== givenBytes) return null;
    return decrypt(shared, 0, given.subarray(tagBytes), none, given.subarray(0, tagBytes));
  }

  /** The key of one sender, derived from the group key and the sender's public key (HMAC with SHA-256). */
  senderKey(groupKey: Uint8Array, publicKey: string, renewals: number): Uint8Array {
    return domainKey(groupKey).derive(renewals === 0 ? 'payload' : `payload ${renewals}`, Buffer.from(publicKey));
  }

  keepOnly(publicKeys: ReadonlySet<string>): void {
    for (const each of this.#shared.keys()) if (!publicKeys.has(each)) this.#shared.delete(each);
  }

  #keyFor(publicKey: string, context: string): Uint8Array | null {
    const shared = this.#shared.getOrInsertComputed(publicKey, () => this.#agree(publicKey));
    return shared && shared.derive('group key', Buffer.from(context));
  }

  #agree(publicKey: string): DomainKey | null {
    const secret = this.#own.secretWith(Buffer.from(publicKey, 'base64url'));
    if (secret === null) return null;
    return domainKey(new Uint8Array(hkdfSync('sha256', secret, none, 'nact-groups key agreement', keyBytes)));
  }
}

/**
 * The keys of a domain. Whoever has one of them is trusted: it can read everything, and speak as any node. A node
 * encrypts what it sends with one key, and accepts the others too. So a domain can rotate its key without a pause:
 * install the new key everywhere, use it everywhere, remove the old key everywhere.
 *
 * These keys encrypt nothing themselves. Each purpose and context gets a derived key, so that what was encrypted for
 * one use never passes for another. The derivation is HKDF-Expand with SHA-256 (RFC 5869). A domain's key is random, so
 * it needs no extraction first.
 */
import { createHmac, createSecretKey, type KeyObject } from 'node:crypto';
import { encryptedBlocksMax } from '../lib/limits.js';

/** Bytes of a domain's key: those of AES-256. */
export const keyBytes = 32;

/** Keys in a ring: an old one, a new one, and a few that nobody removed after earlier changes. Each costs some memory for every sender. */
export const keysMax = 8;

/**
 * A key of a domain.
 *
 * @example
 * ```ts
 * // A transport of one's own encrypts with what it derives, never with the key itself.
 * const encrypting = (used: DomainKey) => used.derive('my transport', Buffer.from('a to b'));
 * ```
 */
export interface DomainKey {
  /** Four bytes that follow from the key, by which frames name it. They reveal nothing of use about the key. */
  readonly id: number;
  /** The id in eight hexadecimal digits. */
  readonly name: string;
  /** 32 bytes for one purpose and one context. */
  derive(purpose: string, context: Uint8Array): Buffer;
}

/** A key from its 32 bytes, which are not kept. Throws a RangeError for any other number. */
export function domainKey(bytes: Uint8Array): DomainKey {
  if (bytes.length !== keyBytes) throw new RangeError(`a key has ${keyBytes} bytes, not ${bytes.length}`);
  const secret = createSecretKey(bytes);
  const id = expand(secret, 'id', new Uint8Array(0)).readUInt32BE(0);
  return {
    id,
    name: id.toString(16).padStart(8, '0'),
    derive: (purpose, context) => expand(secret, purpose, context),
  };
}

function expand(secret: KeyObject, purpose: string, context: Uint8Array): Buffer {
  return createHmac('sha256', secret).update(`nact-groups ${purpose}\0`).update(context).update('\u0001').digest();
}

/**
 * The keys of a domain at one node.
 *
 * @example
 * ```ts
 * const decrypting = (ring: Keyring, id: number) => ring.find(id)?.derive('my transport', Buffer.from('a to b'));
 * const encrypting = (ring: Keyring) => ring.used.derive('my transport', Buffer.from('a to b'));
 * ```
 */
export class Keyring {
  #keys: readonly DomainKey[];
  readonly #watchers = new Set<() => void>();
  /** How many blocks of 16 bytes a key that is derived from these may encrypt, before the next one is derived. */
  readonly blocksMax: number;

  /** The first is used. Throws a RangeError for none or more than {@link keysMax}. `blocksMax`: less than the default is for tests. */
  constructor(keys: readonly DomainKey[], blocksMax = encryptedBlocksMax) {
    this.#keys = checked(keys);
    this.blocksMax = blocksMax;
  }

  /** The key that encrypts what is sent. */
  get used(): DomainKey {
    return this.#keys[0] as DomainKey;
  }

  /** All keys, the used one first. */
  get keys(): readonly DomainKey[] {
    return this.#keys;
  }

  /** The key with this id; undefined if it is not in the ring. */
  find(id: number): DomainKey | undefined {
    for (const key of this.#keys) if (key.id === id) return key;
    return undefined;
  }

  /** Replaces all keys; the first is used. Throws as the constructor does. */
  replace(keys: readonly DomainKey[]): void {
    this.#keys = checked(keys);
    for (const changed of this.#watchers) changed();
  }

  /** Calls `changed` after each change of the keys. Returns a function that ends this. */
  watch(changed: () => void): () => void {
    this.#watchers.add(changed);
    return () => this.#watchers.delete(changed);
  }
}

function checked(keys: readonly DomainKey[]): readonly DomainKey[] {
  const distinct = [...new Map(keys.map((key) => [key.id, key])).values()];
  if (distinct.length === 0 || distinct.length > keysMax) {
    throw new RangeError(`a keyring has 1 to ${keysMax} keys, not ${distinct.length}`);
  }
  return distinct;
}

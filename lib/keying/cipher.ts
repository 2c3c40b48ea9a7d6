/**
 * The cryptography that group rekeying needs, as an interface. The transports supply real ciphers, the simulator a toy
 * whose keys it can tell apart. Every function is deterministic.
 */

/** Bytes of a group key. */
export const groupKeyBytes = 32;
/** Bytes of the authentication tag. */
export const authTagBytes = 16;
/** Bytes of a group key that was encrypted for one node. */
export const givenBytes = authTagBytes + groupKeyBytes;

/** What a node can do with its own pair of keys, and with group keys. */
export interface Cipher {
  /** The public half of this incarnation's pair, by which the others encrypt group keys for it. */
  readonly publicKey: string;
  /** Encrypts a group key for the node with this public key; null if that is not valid. Two keys need two contexts. */
  give(to: string, context: string, key: Uint8Array): Uint8Array | null;
  /** Decrypts what {@link give} has encrypted. Null if another node encrypted it, or for another context. */
  take(from: string, context: string, given: Uint8Array): Uint8Array | null;
  /** Forgets the secrets that this node shares with all nodes but those with these public keys. */
  keepOnly(publicKeys: ReadonlySet<string>): void;
  /** The key of one sender, after so many renewals. It follows from the group key and from the sender's public key. */
  senderKey(groupKey: Uint8Array, publicKey: string, renewals: number): Uint8Array;
  /** What encrypting and authenticating so many bytes takes of a key's usage limit: see `encryptedBlocksMax`. */
  blocksOf(bytes: number, authenticated: number): number;
  /**
   * Encrypts bytes with a nonce, `counter`, that was never used with this key. Returns the ciphertext, which is as long
   * as the bytes, and writes the tag into `head` at `tagAt`.
   */
  encrypt(
    key: Uint8Array,
    counter: number,
    bytes: Uint8Array,
    authenticated: Uint8Array,
    head: Uint8Array,
    tagAt: number,
  ): Uint8Array;
  /** Decrypts bytes. Null if any bit of them, or of `authenticated`, has changed since they were encrypted. */
  decrypt(
    key: Uint8Array,
    counter: number,
    bytes: Uint8Array,
    authenticated: Uint8Array,
    tag: Uint8Array,
  ): Uint8Array | null;
}

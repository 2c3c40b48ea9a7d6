/**
 * The real cryptography behind `lib/keying`: AES-256-GCM under a key for each sender, which is derived from the group
 * key and the sender's public key (HMAC with SHA-256).
 */
import type { Cipher } from '../../lib/keying/cipher.js';
import { blocksOf, decrypt, encrypt } from './aes-gcm.js';
import type { KeyPair } from './key-agreement.js';
import { domainKey, type DomainKey } from '../keyring.js';

/** The cryptographic operations of the node with this key pair. */
export function cipherOf(keyPair: KeyPair): Cipher {
  const roots = new WeakMap<Uint8Array, DomainKey>();
  const rootOf = (groupKey: Uint8Array): DomainKey => {
    const root = roots.get(groupKey) ?? domainKey(groupKey);
    roots.set(groupKey, root);
    return root;
  };
  return {
    publicKey: keyPair.publicKey,
    give: (to, context, key) => keyPair.give(to, context, key),
    take: (from, context, given) => keyPair.take(from, context, given),
    keepOnly: (publicKeys) => keyPair.keepOnly(publicKeys),
    senderKey(groupKey, publicKey, renewals) {
      const purpose = renewals === 0 ? 'payload' : `payload ${renewals}`;
      return rootOf(groupKey).derive(purpose, Buffer.from(publicKey));
    },
    blocksOf,
    encrypt,
    decrypt,
  };
}

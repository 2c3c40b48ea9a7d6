/**
 * The handshake by which two processes without a key prove their users to each other. Node.js cannot ask a Unix socket
 * who is at its other end.
 *
 * Each node has an X25519 key pair, and its beacon shows a hash of the public key. The kernel says which user owns the
 * beacon, and the handshake shows that the other end has the private key:
 *
 *   hello · public key (32) · nonce (16) →   ← hello · public key · nonce · proof (32)   proof →
 *
 * The hello is that of `handshake.ts`. A proof is an HMAC, under the pair's shared secret, of its sender's role, the
 * domain, and both addresses, keys and nonces. So it cannot be replayed. Nor can a third process relay it: the dialler
 * demands the address that it has dialled, and a node finishes a handshake only while it holds that address's socket.
 *
 * What follows is not encrypted, since only the two ends of a Unix socket can read it.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { hostOf } from '../beacons/beacon.js';
import {
  encodeHandshake,
  type Handshake,
  type HandshakeMessage,
  HandshakeReader,
  type Handshakes,
  meshMagic,
} from '../connections/handshake.js';
import type { Share } from '../encryption/key-agreement.js';

const publicKeyBytes = 32;
const offerBytes = publicKeyBytes + 16;
const proofBytes = 32;

/** The addresses by which a beacon vouches for a public key. Together they have 96 bits of its hash. */
export function fingerprintOf(publicKey: Uint8Array): string[] {
  const text = Buffer.from(publicKey).toString('hex');
  return [1, 2, 3, 4].map((part) => hostOf(`public key\0${part}\0${text}`));
}

/** What the handshakes of one node have in common. */
export interface UserHandshakeOptions {
  /** Of the domain. */
  readonly tag: Uint8Array;
  readonly address: string;
  /** This node's key pair. */
  readonly share: Share;
  /** True if a user whom this node trusts has a beacon for this address that vouches for this key. */
  readonly isTrusted: (address: string, publicKey: Uint8Array) => boolean;
}

/** One end of a connection. `offer`: its public key and its nonce. */
interface End {
  readonly address: string;
  readonly offer: Uint8Array;
}

/** The proof of each end. */
interface Proofs {
  readonly connecting: Buffer;
  readonly accepting: Buffer;
}

const more = { kind: 'more' } as const;
const otherUser = refusal('it belongs to another user, or has just ended');
const wrongProof = refusal('it cannot prove its user');

/** Both ends of the handshake, for one node. */
export function userHandshakes(options: UserHandshakeOptions): Handshakes {
  return { connecting: (to) => connecting(options, to), accepting: () => accepting(options) };
}

function connecting(options: UserHandshakeOptions, to: string): ReturnType<Handshakes['connecting']> {
  const own = ownEnd(options);
  const reader = new HandshakeReader(options.tag, meshMagic);
  return {
    handshakeMessage: helloOf(options, own),
    push(chunk) {
      const hello = reader.push(chunk);
      if (hello.kind !== 'hello') return hello;
      if (hello.address !== to) return refusal(`${hello.address} answers there`);
      if (hello.rest.length < offerBytes + proofBytes) return more;
      const other = { address: to, offer: hello.rest.subarray(0, offerBytes) };
      const proofs = proofsWith(options, other, [own, other]);
      if (proofs === null) return otherUser;
      if (!isProof(hello.rest, proofs.accepting)) return wrongProof;
      return { ...hello, rest: hello.rest.subarray(offerBytes + proofBytes), answer: proofs.connecting };
    },
  };
}

function accepting(options: UserHandshakeOptions): Handshake {
  const own = ownEnd(options);
  const reader = new HandshakeReader(options.tag, meshMagic);
  let proofs: Proofs | null = null;
  return {
    push(chunk) {
      const hello = reader.push(chunk);
      if (hello.kind !== 'hello') return hello;
      if (hello.rest.length < offerBytes + (proofs === null ? 0 : proofBytes)) return more;
      if (proofs === null) {
        const other = { address: hello.address, offer: hello.rest.subarray(0, offerBytes) };
        proofs = proofsWith(options, other, [other, own]);
        if (proofs === null) return otherUser;
        return { kind: 'more', answer: Buffer.concat([helloOf(options, own), proofs.accepting]) };
      }
      if (!isProof(hello.rest, proofs.connecting)) return wrongProof;
      return { ...hello, rest: hello.rest.subarray(offerBytes + proofBytes) };
    },
  };
}

function ownEnd({ address, share }: UserHandshakeOptions): End {
  return { address, offer: Buffer.concat([share.bytes, randomBytes(offerBytes - publicKeyBytes)]) };
}

function helloOf({ tag }: UserHandshakeOptions, { address, offer }: End): Buffer {
  return Buffer.concat([encodeHandshake(tag, address, meshMagic), offer]);
}

/** Null if no trusted user vouches for the other end's key. `ends`: the one that connects, and the one that accepts. */
function proofsWith({ tag, share, isTrusted }: UserHandshakeOptions, other: End, ends: readonly End[]): Proofs | null {
  const publicKey = other.offer.subarray(0, publicKeyBytes);
  const secret = isTrusted(other.address, publicKey) ? share.secretWith(publicKey) : null;
  if (secret === null) return null;
  const proofOf = (role: keyof Proofs): Buffer => {
    const hmac = createHmac('sha256', secret).update(`nact-groups user\0${role}\0`).update(tag);
    for (const { address, offer } of ends) hmac.update(offer).update(`${address}\0`);
    return hmac.digest();
  };
  return { connecting: proofOf('connecting'), accepting: proofOf('accepting') };
}

/** `received`: what has come behind the other end's hello. */
function isProof(received: Uint8Array, proof: Buffer): boolean {
  return timingSafeEqual(received.subarray(offerBytes, offerBytes + proofBytes), proof);
}

function refusal(reason: string): HandshakeMessage {
  return { kind: 'bad', reason, isStranger: true };
}

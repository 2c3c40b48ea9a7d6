/**
 * The format of encrypted datagrams.
 *
 * frame = magic (4) · version (1) · kind (1) · length of the frame (2) · key id (4) · domain tag (8) · incarnation (12) ·
 *         counter (6) · the sender's address (16, IPv4 mapped) and port (2) · milliseconds since it was opened (6) · tag (16) ·
 *         ciphertext; all big-endian
 *
 * Everything before the tag is authenticated.
 */
import { addressBytes, endpointAt, type HostPort } from '../addresses.js';
import type { DomainKey } from '../keyring.js';
import { tagBytes, blocksOf, decrypt, encrypt } from './aes-gcm.js';

/** "\x8bNGD". */
const magic = 0x8b4e4744;
const version = 1;

/** What a frame is for. Multicasts and unicasts take different routes, so each kind has a replay window of its own. */
export const Kind = { multicast: 0, unicast: 1, challenge: 2 } as const;
export type Kind = (typeof Kind)[keyof typeof Kind];
export const kinds = 3;

const at = {
  version: 4,
  kind: 5,
  length: 6,
  keyId: 8,
  tag: 12,
  incarnation: 20,
  counter: 32,
  address: 38,
  port: 54,
  sentAt: 56,
};

/** Bytes before the tag. */
export const authenticatedBytes = 62;
export const incarnationBytes = 12;

/** Bytes by which a datagram grows. */
export const encryptedBytes = authenticatedBytes + tagBytes;

/** True if a datagram is an encrypted frame, under any key. */
export function isUnderKey(bytes: Buffer): boolean {
  return bytes.length >= encryptedBytes && bytes.readUInt32BE(0) === magic;
}

/** The header of a frame; undefined if it is no frame of the domain with this tag, or not as long as it says. */
export function headerOf(frame: Buffer, tag: Uint8Array) {
  if (!isUnderKey(frame) || frame[at.version] !== version) return undefined;
  if (frame.readUInt8(at.kind) >= kinds || frame.readUInt16BE(at.length) !== frame.length) return undefined;
  for (let i = 0; i < tag.length; i++) if (frame[at.tag + i] !== tag[i]) return undefined;
  // nothing can be sent there
  if (frame.readUInt16BE(at.port) === 0) return undefined;
  return {
    kind: frame[at.kind] as Kind,
    keyId: frame.readUInt32BE(at.keyId),
    incarnation: frame.toString('hex', at.incarnation, at.counter),
    counter: frame.readUIntBE(at.counter, 6),
    /** By the sender's clock: milliseconds since it was opened. */
    sentAt: frame.readUIntBE(at.sentAt, 6),
  };
}

/** Where the sender says that it is. */
export function senderOf(frame: Buffer): HostPort {
  return endpointAt(frame.subarray(at.address, at.port), frame.readUInt16BE(at.port));
}

/** The part of a header that all frames of a node share, with room for the rest and for the tag. */
export function blankHeader({ host, port }: HostPort): Buffer {
  const header = Buffer.alloc(encryptedBytes);
  header.writeUInt32BE(magic, 0);
  header.writeUInt8(version, at.version);
  header.set(addressBytes(host), at.address);
  header.writeUInt16BE(port, at.port);
  return header;
}

/** A sender incarnation, of this node or another. Under each key of the domain it has a key of its own. */
export class SenderIncarnation {
  /** Blocks that it has encrypted, under all its keys together. */
  blocks = 0;
  #counter = 0;
  /** The domain's tag and the id, as a header has them. */
  readonly #name: Buffer;
  readonly #keys = new WeakMap<DomainKey, Buffer>();

  constructor(
    tag: Uint8Array,
    readonly id: string,
  ) {
    this.#name = Buffer.concat([tag, Buffer.from(id, 'hex')]);
  }

  /** Encrypts a datagram under the next counter. Returns the pieces of one frame. */
  encrypt(key: DomainKey, blank: Buffer, kind: Kind, sentAt: number, bytes: Uint8Array): readonly Uint8Array[] {
    const counter = this.#counter++;
    this.blocks += blocksOf(bytes.length, authenticatedBytes);
    const header = Buffer.from(blank);
    header[at.kind] = kind;
    header.writeUInt16BE(encryptedBytes + bytes.length, at.length);
    header.writeUInt32BE(key.id, at.keyId);
    header.set(this.#name, at.tag);
    header.writeUIntBE(counter, at.counter, 6);
    header.writeUIntBE(sentAt, at.sentAt, 6);
    const authenticated = header.subarray(0, authenticatedBytes);
    return [header, encrypt(this.#keyUnder(key), counter, bytes, authenticated, header, authenticatedBytes)];
  }

  /** Decrypts one of its frames; null if that is not authentic. */
  decrypt(key: DomainKey, counter: number, frame: Buffer): Uint8Array | null {
    const authenticated = frame.subarray(0, authenticatedBytes);
    const tag = frame.subarray(authenticatedBytes, encryptedBytes);
    return decrypt(this.#keyUnder(key), counter, frame.subarray(encryptedBytes), authenticated, tag);
  }

  #keyUnder(key: DomainKey): Buffer {
    return this.#keys.getOrInsertComputed(key, () => key.derive('datagrams', this.#name));
  }
}

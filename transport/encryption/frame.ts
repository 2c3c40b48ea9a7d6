/**
 * The format of encrypted datagrams.
 *
 * frame = magic (4) · version (1) · kind (1) · length of the frame (2) · key id (4) · domain tag (8) · incarnation (12) ·
 *         counter (6) · the sender's address (16, IPv4 mapped) and port (2) · milliseconds since it was opened (6) · tag (16) ·
 *         ciphertext; all big-endian
 *
 * Everything before the tag is authenticated.
 */
import { addressBytes, domainTag, endpointAt, type HostPort } from '../addresses.js';
import type { DomainKey } from '../keyring.js';
import { tagBytes } from './aes-gcm.js';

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

/** The frames of one domain. */
export class Frames {
  readonly #tag: Buffer;
  readonly #tagHigh: number;
  readonly #tagLow: number;

  constructor(domain: string) {
    this.#tag = Buffer.from(domainTag(domain));
    this.#tagHigh = this.#tag.readUInt32BE(0);
    this.#tagLow = this.#tag.readUInt32BE(4);
  }

  /** The id of the key that a frame names; undefined if it is no frame of this domain, or not as long as it says. */
  keyIdOf(bytes: Buffer): number | undefined {
    if (!isUnderKey(bytes) || bytes[at.version] !== version) return undefined;
    if ((bytes[at.kind] ?? kinds) >= kinds || bytes.readUInt16BE(at.length) !== bytes.length) return undefined;
    if (bytes.readUInt32BE(at.tag) !== this.#tagHigh || bytes.readUInt32BE(at.tag + 4) !== this.#tagLow) {
      return undefined;
    }
    // nothing can be sent there
    if (bytes.readUInt16BE(at.port) === 0) return undefined;
    return bytes.readUInt32BE(at.keyId);
  }

  /** The key under which an incarnation encrypts. */
  derive(key: DomainKey, incarnation: Uint8Array): Buffer {
    return key.derive('datagrams', Buffer.concat([this.#tag, incarnation]));
  }

  /** The part of a header that all frames of an incarnation share, with room for the rest and for the tag. */
  header(key: DomainKey, incarnation: Uint8Array, { host, port }: HostPort): Buffer {
    const header = Buffer.alloc(encryptedBytes);
    header.writeUInt32BE(magic, 0);
    header.writeUInt8(version, at.version);
    header.writeUInt32BE(key.id, at.keyId);
    header.set(this.#tag, at.tag);
    header.set(incarnation, at.incarnation);
    header.set(addressBytes(host), at.address);
    header.writeUInt16BE(port, at.port);
    return header;
  }
}

/** Fills in what differs from frame to frame. `length`: that of the ciphertext; `sentAt`: milliseconds since the sender was opened. */
export function complete(header: Buffer, kind: Kind, length: number, counter: number, sentAt: number): void {
  header[at.kind] = kind;
  header.writeUInt16BE(encryptedBytes + length, at.length);
  header.writeUIntBE(counter, at.counter, 6);
  header.writeUIntBE(sentAt, at.sentAt, 6);
}

export function kindOf(frame: Buffer): Kind {
  return frame[at.kind] as Kind;
}

export function counterOf(frame: Buffer): number {
  return frame.readUIntBE(at.counter, 6);
}

/** When a frame was sent, by its sender's clock: milliseconds since the sender was opened. */
export function sentAtOf(frame: Buffer): number {
  return frame.readUIntBE(at.sentAt, 6);
}

/** Where the sender says that it is. */
export function senderOf(frame: Buffer): HostPort {
  return endpointAt(frame.subarray(at.address, at.port), frame.readUInt16BE(at.port));
}

/** The incarnation that has sent a frame, as a part of the frame's memory. */
export function incarnationOf(frame: Buffer): Buffer {
  return frame.subarray(at.incarnation, at.counter);
}

/** True if a frame says that this incarnation has sent it. */
export function isOf(incarnation: Buffer, frame: Buffer): boolean {
  for (let i = 0; i < incarnationBytes; i += 4) {
    if (incarnation.readUInt32BE(i) !== frame.readUInt32BE(at.incarnation + i)) return false;
  }
  return true;
}

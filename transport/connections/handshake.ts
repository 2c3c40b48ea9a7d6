/**
 * The handshake of a connection without a key: one hello, in which a node names its domain and its address. Streams
 * beside UDP multicast send it in one direction, a mesh in both. For connections with a key see
 * `encrypted-handshake.ts`.
 *
 * hello = magic (4) · version (1) · domain tag (8) · length of the address (1) · the sender's address
 */
import type { RecordReader, RecordWriter } from '../encryption/records.js';
import type { Keyring } from '../keyring.js';

/** The first four bytes of a connection; "\x8bNG" opens no known protocol, is no text and no TLS record. */
export type Magic = readonly [number, number, number, number];

/** Opens the streams beside multicast: "\x8bNGS". */
export const streamsMagic: Magic = [0x8b, 0x4e, 0x47, 0x53];

/** Opens a connection of a mesh: "\x8bNGM". */
export const meshMagic: Magic = [0x8b, 0x4e, 0x47, 0x4d];

/** What the handshakes of a node's connections have in common. */
export interface HandshakeOptions {
  /** The keys of the domain; undefined: none. */
  readonly keyring: Keyring | undefined;
  /** Of the domain. */
  readonly tag: Uint8Array;
  /** The address that this node advertises. */
  readonly address: string;
  readonly magic: Magic;
  /** How the two ends prove who they are if there is no key; undefined: they do not. */
  readonly handshakes?: Handshakes | undefined;
}

/** Creates the two ends of a handshake in which both prove who they are. */
export interface Handshakes {
  /** `to`: the address that was dialled. `handshakeMessage`: the first bytes to write. */
  connecting(to: string): Handshake & { readonly handshakeMessage: Uint8Array };
  accepting(): Handshake;
}

const magicBytes = 4;
const version = 1;
/** The version in handshakes under a key. */
export const encryptedVersion = 2;
const tagBytes = 8;
const handshakeFixedBytes = magicBytes + 1 + tagBytes + 1;

/** The bytes that open a connection. The address must have 1 to 255 ASCII characters. */
export function encodeHandshake(tag: Uint8Array, address: string, magic = streamsMagic): Uint8Array {
  const text = Buffer.from(address, 'latin1');
  if (tag.length !== tagBytes || text.length < 1 || text.length > 255) throw new RangeError(`bad greeting: ${address}`);
  return new Uint8Array(Buffer.concat([Buffer.from([...magic, version]), tag, Buffer.from([text.length]), text]));
}

/**
 * The result of reading the other end's handshake so far. `isStranger`: the other end is no node that this one
 * may talk to, so the connection closes without a farewell.
 */
export type HandshakeMessage =
  | { readonly kind: 'more'; readonly answer?: Uint8Array }
  | { readonly kind: 'bad'; readonly reason: string; readonly isStranger: boolean }
  | {
      readonly kind: 'hello';
      readonly address: string;
      /** The bytes that have come behind the handshakes, decrypted. */
      readonly rest: Uint8Array;
      /** To be written before anything else. */
      readonly answer?: Uint8Array;
      /** Under a key: what encrypts and decrypts everything else. */
      readonly records?: RecordChannel;
    };

/** Both directions of a connection under a key. */
export interface RecordChannel {
  readonly writer: RecordWriter;
  readonly reader: RecordReader;
}

/** One end of a handshake. */
export interface Handshake {
  /** What it may mean if the other end hangs up during the handshake. */
  readonly hint?: string;
  /** Takes in what has arrived, and copies what it keeps. The caller must write the result's `answer`. */
  push(chunk: Uint8Array): HandshakeMessage;
}

/** Reads a handshake. Keeps at most one chunk more than the handshake's 269 bytes. */
export class HandshakeReader implements Handshake {
  #bytes: Buffer = Buffer.alloc(0);

  constructor(
    private readonly tag: Uint8Array,
    private readonly magic = streamsMagic,
  ) {}

  /** Takes in what has arrived. */
  push(chunk: Uint8Array): HandshakeMessage {
    this.#bytes = Buffer.concat([this.#bytes, chunk]);
    const bytes = this.#bytes;
    if (this.magic.some((byte, i) => (bytes[i] ?? byte) !== byte)) return bad('it does not speak this protocol', true);
    if (bytes.length < handshakeFixedBytes) return { kind: 'more' };
    const theirs = bytes.readUInt8(magicBytes);
    if (theirs === encryptedVersion) return bad('it has a key, and this node has none');
    if (theirs !== version) return bad(`it speaks version ${theirs}, this node ${version}`);
    if (bytes.compare(this.tag, 0, tagBytes, magicBytes + 1, magicBytes + 1 + tagBytes) !== 0) {
      return bad('it belongs to another domain');
    }
    const end = handshakeFixedBytes + bytes.readUInt8(handshakeFixedBytes - 1);
    if (end === handshakeFixedBytes) return bad('it gives no address');
    if (bytes.length < end) return { kind: 'more' };
    return { kind: 'hello', address: bytes.toString('latin1', handshakeFixedBytes, end), rest: bytes.subarray(end) };
  }
}

function bad(reason: string, isStranger = false): HandshakeMessage {
  return { kind: 'bad', reason, isStranger };
}

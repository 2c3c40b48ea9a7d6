/**
 * A packet is what travels as one datagram or as one message of a stream. It has a header that says who speaks, to whom
 * and in which configuration of the domain, and then sections. Groups and planes share packets: whatever is ready for
 * one destination when a batch of work ends goes out together.
 *
 * Header: `N G`, packet version, domain hash (4 bytes), lineage tag (4 bytes), configuration number (8 bytes),
 * source incarnation, destination incarnation (0: everybody). Incarnations name both ends, so a node believes nothing
 * that is from or for an earlier incarnation.
 *
 * Section: kind (1 byte), length (3 bytes, little-endian), body.
 *
 * The header and the section of a notice are the same in every packet version. So any two versions recognise each other:
 * see `membership/other-versions.ts`.
 */
import type { ConfigNumber, Incarnation } from '../ids.js';
import { Malformed, Reader, Writer } from './bytes.js';

/** The third byte of each packet. Raise it with any change that a node with the former number would misread. */
export const packetVersion = 2;

/** Section kinds on the wire. */
export const Section = {
  /** Answers a packet of another version: a node with this version is here. Its body is one byte: `hasWaited`. */
  notice: 0,
  control: 1,
  data: 2,
  ackVector: 3,
  nak: 4,
  flush: 5,
  link: 6,
  linkAck: 7,
  piece: 8,
  /**
   * What users say, encrypted, and the messages by which nodes get the key for that. The core gets to see neither: see
   * `transport/encryption/rekeying.ts`.
   */
  encrypted: 9,
  groupKey: 10,
  /** A question of an observer outside the domain, and the answer: see `inspection/node-reports.ts`. */
  question: 11,
  shown: 12,
  /** The beginning and the end of a component: see `component-messages.ts`. */
  component: 13,
  /** Measures a round trip: see `links/distances.ts`. */
  echo: 14,
  /** An outside operator's question or order: see `inspection/force-orders.ts`. The answer is `shown`. */
  instruction: 15,
  /** An operator's request to one node, or the answer: see `inspection/admin-rpc.ts`. */
  adminRpc: 16,
  /** How a group's packets reach its members: see `routing-messages.ts`. */
  routing: 17,
} as const;

/** Who speaks, to whom, in which configuration. */
export interface PacketHeader {
  readonly domain: number;
  readonly source: Incarnation;
  /** 0: everybody. See also {@link subscribers}. */
  readonly destination: Incarnation;
  /** The tag of the domain's lineage; 0 while the source is in no domain. */
  readonly lineage: number;
  /** The number of the source's configuration; 0 while the source has none. */
  readonly number: ConfigNumber;
}

/** The destination of a packet on a channel: whoever subscribes. No incarnation has this number. */
export const subscribers: Incarnation = Number.MAX_SAFE_INTEGER;

/** Upper bound of a header's length. */
export const headerBytesMax = 3 + 4 + 4 + 8 + 8 + 8;
/** The offset of the lineage tag and the configuration number in a packet. */
const stampAt = 3 + 4;
const stampBytes = 4 + 8;
/** Length of a section's own header. */
export const sectionHeaderBytes = 4;

/** Writes 32 bits, little-endian. */
export function writeU32(w: Writer, value: number): void {
  for (let shift = 0; shift < 32; shift += 8) w.u8((value >>> shift) & 0xff);
}

/** Reads 32 bits, little-endian. */
export function readU32(r: Reader): number {
  let value = 0;
  for (let shift = 0; shift < 32; shift += 8) value |= r.u8() << shift;
  return value >>> 0;
}

/** Writes a header. */
export function writeHeader(w: Writer, header: PacketHeader): void {
  w.u8(0x4e);
  w.u8(0x47);
  w.u8(packetVersion);
  writeU32(w, header.domain);
  w.reserve(stampBytes);
  w.length += stampBytes;
  stampHeader(w.bytes, header);
  w.varint(header.source);
  w.varint(header.destination);
}

/**
 * Writes the present configuration into the header of a packet that was begun in an earlier configuration: a packet
 * shows the configuration in which it leaves.
 */
export function stampHeader(packet: Uint8Array, { lineage, number }: Pick<PacketHeader, 'lineage' | 'number'>): void {
  putU32(packet, stampAt, lineage);
  putU32(packet, stampAt + 4, number % 2 ** 32);
  putU32(packet, stampAt + 8, Math.floor(number / 2 ** 32));
}

function putU32(bytes: Uint8Array, at: number, value: number): void {
  for (let i = 0; i < 4; i++) bytes[at + i] = value >>> (8 * i);
}

/** Reads a header; {@link Malformed} if the bytes are no packet of this version. */
export function readHeader(r: Reader): PacketHeader {
  if (r.u8() !== 0x4e || r.u8() !== 0x47) throw new Malformed('not a packet');
  if (r.u8() !== packetVersion) throw new Malformed('another packet version');
  return readAfterVersion(r);
}

function readAfterVersion(r: Reader): PacketHeader {
  const domain = readU32(r);
  const lineage = readU32(r);
  const number = readU32(r) + readU32(r) * 2 ** 32;
  if (number > Number.MAX_SAFE_INTEGER) throw new Malformed('state number above 2^53 - 1');
  return { domain, lineage, number, source: r.varint(), destination: r.varint() };
}

/**
 * Tells by its first bytes whose a packet is: `ours`, of our domain's name in `another-version`, of an `other` domain,
 * or `none` if it is no packet.
 */
export function whose(bytes: Uint8Array, domain: number): 'none' | 'other' | 'another-version' | 'ours' {
  if (bytes.length < stampAt || bytes[0] !== 0x4e || bytes[1] !== 0x47 || bytes[2] === 0) return 'none';
  const tag = (bytes[3] as number) | ((bytes[4] as number) << 8) | ((bytes[5] as number) << 16);
  if ((tag | ((bytes[6] as number) << 24)) >>> 0 !== domain) return 'other';
  return hasThisVersion(bytes) ? 'ours' : 'another-version';
}

/** True if a packet has this program's version. */
export function hasThisVersion(packet: Uint8Array): boolean {
  return packet[2] === packetVersion;
}

/** All that can be known of a packet of another version. */
export interface OtherVersion {
  readonly version: number;
  readonly source: Incarnation;
  /** True if its sender is in a domain. */
  readonly isOfMember: boolean;
  readonly isNotice: boolean;
  /** True for a notice whose sender is no newcomer: it has looked for its domain for a timeout, or has found it. */
  readonly hasWaited: boolean;
}

/** Reads a packet that {@link whose} has found to be of another version. Throws {@link Malformed}. */
export function readOtherVersion(packet: Uint8Array): OtherVersion {
  const r = new Reader(packet, 2);
  const version = r.u8();
  const { source, lineage } = readAfterVersion(r);
  if (source === 0) throw new Malformed('a packet from nobody');
  const isNotice = readSection(r).kind === Section.notice;
  return { version, source, isOfMember: lineage !== 0, isNotice, hasWaited: isNotice && r.u8() === 1 };
}

/** Opens a section; returns what {@link endSection} needs. */
export function beginSection(w: Writer, kind: number): number {
  // the kind, and a length of 0
  writeU32(w, kind);
  return w.length;
}

/** Closes a section: its length goes where `beginSection` left room for it. */
export function endSection(w: Writer, start: number): void {
  const length = w.length - start;
  w.bytes[start - 3] = length & 0xff;
  w.bytes[start - 2] = (length >>> 8) & 0xff;
  w.bytes[start - 1] = length >>> 16;
}

/** The length of the body of a section that this node has written, and that begins at `at`. */
export function sectionLengthAt(bytes: Uint8Array, at: number): number {
  return (bytes[at + 1] as number) | ((bytes[at + 2] as number) << 8) | ((bytes[at + 3] as number) << 16);
}

/** Reads a section's kind and length; the body follows. */
export function readSection(r: Reader): { kind: number; end: number } {
  const kind = r.u8();
  const length = r.u8() | (r.u8() << 8) | (r.u8() << 16);
  if (length > r.left) throw new Malformed('section longer than its packet');
  return { kind, end: r.at + length };
}

/** The kind and the body of each section that follows. */
export function* sectionsIn(r: Reader): Iterable<readonly [kind: number, body: Reader]> {
  while (r.left > 0) {
    const { kind, end } = readSection(r);
    yield [kind, new Reader(r.bytes, r.at, end)];
    r.at = end;
  }
}

/** A whole packet, for a sender without an outbox. */
export function packetOf(header: PacketHeader, ...sections: (readonly [kind: number, body: Uint8Array])[]): Uint8Array {
  const w = new Writer();
  writeHeader(w, header);
  for (const [kind, body] of sections) {
    const start = beginSection(w, kind);
    w.raw(body);
    endSection(w, start);
  }
  return w.take();
}

/** FNV-1a over the UTF-16 units of a text: 32 bits that tell domains and lineages apart. */
export function tagOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return hash >>> 0 || 1;
}

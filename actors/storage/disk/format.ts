/**
 * The on-disk encoding of file headers, checksummed records and a log's synced offset. docs/internals/disk-format.md describes
 * it.
 */
import { crc32 } from 'node:zlib';
import { isAttachedByFormat } from '../../legacy/files.js';
import { DiskFailed } from './disk-failed.js';

const magic = Buffer.from('nactdisk');
/** The format of all files that this release writes. It reads the earlier ones too. */
export const newestFormat = 9;
/** Where the fields of a head begin. All formats keep the first three and the magic. */
const field = { checksum: 8, length: 12, format: 14, kind: 16, isAttached: 17, salt: 18, domainLength: 22, domain: 24 };
const kinds = { votes: 1, log: 2, seal: 3 };

/** No head is longer. */
export const headBytesMax = 3072;
/** Where a log keeps the two copies of its synced offset, each in a sector of its own. */
export const syncedOffsetSlots = [3072, 3584] as const;
/** The offset of a log's first record. */
export const recordsOffset = 4096;
/** The checksum and the length before each record. */
export const frameBytes = 8;
const syncedOffsetBytes = frameBytes + 24;

/** A file's header. */
export interface FileHead {
  readonly format: number;
  /** For a `seal` see legacy/sealing.ts. */
  readonly kind: keyof typeof kinds;
  /** True while a log may lack synced records, which a shared log has. */
  readonly isAttached: boolean;
  /** A random number that enters the checksum of each record. */
  readonly salt: number;
  readonly domain: string;
  /** '' for votes. */
  readonly group: string;
}

/** The bytes of a head. */
export function encodeHead({ format, kind, isAttached, salt, domain, group }: FileHead): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(field.domain), Buffer.from(domain), Buffer.from(group)]);
  if (bytes.length > headBytesMax) throw new RangeError('the names of the domain and the group are too long');
  bytes.set(magic);
  bytes.writeUInt16LE(bytes.length, field.length);
  bytes.writeUInt16LE(format, field.format);
  bytes.writeUInt8(kinds[kind], field.kind);
  bytes.writeUInt8(Number(isAttached), field.isAttached);
  bytes.writeUInt32LE(salt, field.salt);
  bytes.writeUInt16LE(Buffer.byteLength(domain), field.domainLength);
  bytes.writeUInt32LE(crc32(bytes.subarray(field.length)), field.checksum);
  return bytes;
}

/** The head at the start of the bytes; undefined if it is damaged. Throws if it has a newer format. */
export function decodeHead(path: string, bytes: Buffer): (FileHead & { readonly length: number }) | undefined {
  if (bytes.length < field.kind || !magic.equals(bytes.subarray(0, magic.length))) return undefined;
  const length = bytes.readUInt16LE(field.length);
  if (length < field.kind || length > bytes.length) return undefined;
  if (crc32(bytes.subarray(field.length, length)) !== bytes.readUInt32LE(field.checksum)) return undefined;
  const format = bytes.readUInt16LE(field.format);
  if (format > newestFormat) {
    const why = `it has the newer format ${format}, and this release reads formats up to ${newestFormat}`;
    throw new DiskFailed(path, `${why}; upgrade nact-groups, or choose another directory`);
  }
  const kind = (['votes', 'log', 'seal'] as const).find((each) => kinds[each] === bytes[field.kind]);
  if (length < field.domain || !kind) return undefined;
  const groupAt = field.domain + bytes.readUInt16LE(field.domainLength);
  return {
    length,
    format,
    kind,
    isAttached: bytes[field.isAttached] === 1 || isAttachedByFormat(format),
    salt: bytes.readUInt32LE(field.salt),
    domain: bytes.toString('utf8', field.domain, groupAt),
    group: bytes.toString('utf8', groupAt, length),
  };
}

/** True if a head would hold both names as the same bytes. */
export function isSameName(a: string, b: string): boolean {
  return Buffer.from(a).equals(Buffer.from(b));
}

/** Throws if the file belongs to another domain. */
export function checkDomain(path: string, head: FileHead, domain: string): void {
  if (isSameName(head.domain, domain)) return;
  const why = `it belongs to the domain '${head.domain}', not to '${domain}'`;
  throw new DiskFailed(
    path,
    `${why}; give each domain a directory of its own. To rename a domain, restore its backup with --domain`,
  );
}

/** The seed of a record's CRC. It binds the record to its file and its offset. */
export function seedOf(salt: number, offset: number): number {
  return (salt + offset) >>> 0;
}

function checksumOf(bytes: Buffer, at: number, length: number, seed: number): number {
  return crc32(new Uint8Array(bytes.buffer, bytes.byteOffset + at + 4, length - 4), seed);
}

/** Writes the length and CRC of the record at `at`. `length` includes the frame, so zeros are never a record. */
export function writeFrame(bytes: Buffer, at: number, length: number, seed: number): void {
  bytes.writeUInt32LE(length, at + 4);
  bytes.writeUInt32LE(checksumOf(bytes, at, length, seed), at);
}

/** The length that the record at `at` claims; that of a frame if the bytes end within the frame. */
export function lengthAt(bytes: Buffer, at: number): number {
  return at + frameBytes <= bytes.length ? bytes.readUInt32LE(at + 4) : frameBytes;
}

/** True if a whole record with the right checksum begins at `at`. */
export function isIntact(bytes: Buffer, at: number, seed: number): boolean {
  const length = lengthAt(bytes, at);
  if (length < frameBytes || at + length > bytes.length) return false;
  return checksumOf(bytes, at, length, seed) === bytes.readUInt32LE(at);
}

/** The offset up to which a log was fsynced, and the incarnations that own it. */
export interface SyncedOffset {
  readonly synced: number;
  /** The incarnation in the file's name, and the one that writes. They differ while a log passes to a new one. */
  readonly incarnations: readonly [number, number];
}

/** Encodes a synced offset for the slot at `offset`. */
export function encodeSyncedOffset({ synced, incarnations }: SyncedOffset, salt: number, offset: number): Buffer {
  const bytes = Buffer.allocUnsafe(syncedOffsetBytes);
  for (const [i, value] of [synced, ...incarnations].entries())
    bytes.writeBigUInt64LE(BigInt(value), frameBytes + 8 * i);
  writeFrame(bytes, 0, syncedOffsetBytes, seedOf(salt, offset));
  return bytes;
}

/** Decodes the slot at `offset` of a log's first bytes; undefined if it is damaged. */
export function decodeSyncedOffset(bytes: Buffer, salt: number, offset: number): SyncedOffset | undefined {
  if (lengthAt(bytes, offset) !== syncedOffsetBytes || !isIntact(bytes, offset, seedOf(salt, offset))) return undefined;
  const number = (i: number): number => Number(bytes.readBigUInt64LE(offset + frameBytes + 8 * i));
  return { synced: number(0), incarnations: [number(1), number(2)] };
}

/** What a shared log calls a log. The salt tells it from an earlier file of its name. */
export function keyOf(log: Pick<FileHead, 'salt' | 'group'> & { readonly incarnation: number }): string {
  return `${log.salt} ${log.incarnation} ${Buffer.from(log.group).toString()}`;
}

/** Where the fields of a copy begin, after its offset. */
const copyField = { keyLength: 6, key: 8 };

/** What stands in a shared log before the copy of a log's records from this offset on. */
export function encodeCopyHead(key: string, offset: number): Buffer {
  const bytes = Buffer.allocUnsafe(copyField.key + Buffer.byteLength(key));
  bytes.writeUIntLE(offset, 0, copyField.keyLength);
  bytes.writeUInt16LE(bytes.write(key, copyField.key), copyField.keyLength);
  return bytes;
}

type Copy = { key: string; offset: number; records: Uint8Array };

/** Decodes a record of a shared log; undefined if it is malformed. */
export function decodeCopy(record: Uint8Array): Copy | undefined {
  if (record.length < copyField.key) return undefined;
  const bytes = Buffer.from(record.buffer, record.byteOffset, record.length);
  const offset = bytes.readUIntLE(0, copyField.keyLength);
  const end = copyField.key + bytes.readUInt16LE(copyField.keyLength);
  if (offset < recordsOffset || end > bytes.length) return undefined;
  return { key: bytes.toString('utf8', copyField.key, end), offset, records: record.subarray(end) };
}

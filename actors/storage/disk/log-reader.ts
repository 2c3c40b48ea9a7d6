/**
 * Reads a write-ahead log. Below the synced offset a bad checksum is corruption, and throws. Beyond it, the first bad
 * record is a torn tail, and ends the log.
 */
import { isDeepStrictEqual } from 'node:util';
import { damage, failure, guarded } from './failures.js';
import { bytesAt, type FileSystem, type OpenFile } from './file-system.js';
import {
  checkDomain,
  decodeHead,
  decodeSyncedOffset,
  frameBytes,
  isSameName,
  isIntact,
  keyOf,
  lengthAt,
  syncedOffsetSlots,
  recordsOffset,
  seedOf,
  type FileHead,
} from './format.js';
import { sharedName } from './names.js';

const batchBytes = 1024 * 1024;
/** Beyond the synced offset a log is mostly preallocated zeros. So reads there begin with this length, and double. */
const tailBytes = 8 * 1024;

/** The owner of a log. */
export interface LogIdentity {
  readonly domain: string;
  readonly group: string;
  readonly incarnation: number;
  /** Finds what an attached log may lack. Without this it counts as damaged. Null for a shared log itself. */
  readonly tailOf?: ((key: string) => Promise<SharedTail | undefined>) | null;
}

/** The last records of a log as the shared log has them, and their offsets. */
export interface SharedTail extends Readonly<Record<'from' | 'to', number>> {
  readonly parts: Uint8Array[];
}

/** A log's head and synced offset, which come before its records. */
export interface LogStart extends FileHead {
  /** The file was fsynced up to this offset. */
  readonly synced: number;
  /** The copy of the synced offset to overwrite next: the older one. */
  readonly slot: 0 | 1;
}

/** What a complete reading has found. */
export interface LogExtent extends LogStart {
  /** The offset behind the last whole record. */
  readonly end: number;
  /** For an attached log: its last records that only the shared log has. */
  readonly lacking?: Uint8Array;
}

/** Whole records that follow each other. */
export interface RecordBatch {
  readonly offset: number;
  /** The records with their frames. */
  readonly bytes: Uint8Array;
  readonly records: readonly Uint8Array[];
}

/** Reads the head and the synced offsets. Throws if they are damaged, or those of another log. */
export function readStart(file: OpenFile, path: string, { domain, group, incarnation }: LogIdentity): LogStart {
  const bytes = bytesAt(file, 0, recordsOffset);
  const head = decodeHead(path, bytes);
  if (head?.kind !== 'log') throw damage(path, 0, 'it does not begin with the head of a log');
  checkDomain(path, head, domain);
  if (!isSameName(head.group, group)) throw damage(path, 0, `it holds the group '${head.group}', not '${group}'`);
  if (bytes.length < recordsOffset) throw damage(path, bytes.length, 'it ends before its first record');
  const syncedOffsets = syncedOffsetSlots.map((offset) => decodeSyncedOffset(bytes, head.salt, offset));
  if (!syncedOffsets.some((syncedOffset) => syncedOffset?.incarnations.includes(incarnation))) {
    const what = syncedOffsets.some(Boolean)
      ? 'it holds the log of another life than its name says'
      : 'neither mark is whole';
    throw damage(path, syncedOffsetSlots[0], what);
  }
  const [first = 0, second = 0] = syncedOffsets.map((syncedOffset) => syncedOffset?.synced);
  return { ...head, synced: Math.max(first, second), slot: first <= second ? 0 : 1 };
}

/** Reads the records between two offsets. Throws unless they are whole up to `synced`. */
export async function* readBatches(
  file: OpenFile,
  path: string,
  { salt, from, synced, to }: Readonly<Record<'salt' | 'from' | 'synced' | 'to', number>>,
): AsyncGenerator<RecordBatch> {
  let offset = from;
  let needed = frameBytes;
  while (offset + needed <= (offset < synced ? Math.min(synced, to) : to)) {
    // records that are large get a read each, with the frame of the next, so that little is read twice
    const usual = needed > batchBytes / 4 ? 0 : Math.min(batchBytes, Math.abs(synced - offset) + tailBytes);
    const wanted = Math.max(usual, needed + frameBytes);
    const room = guarded(path, () => Buffer.allocUnsafeSlow(Math.min(wanted, to - offset)));
    const length = await file.read(room, offset).catch((error) => Promise.reject(failure(path, error)));
    const bytes = room.subarray(0, length);
    const batch = wholeRecords(bytes, salt, offset);
    const next = lengthAt(bytes, batch.bytes.length);
    if (batch.records.length > 0) yield batch;
    else if (next <= bytes.length || bytes.length < needed) break;
    offset += batch.bytes.length;
    needed = next;
    if (needed < frameBytes) break;
  }
  if (offset >= synced) return;
  const what = to < synced ? `it has ${to} bytes, and had ${synced} on disk` : 'a record fails its checksum';
  throw damage(path, offset, what);
}

/** The whole records at the start of bytes that come from this offset of a log. */
export function wholeRecords(bytes: Buffer, salt: number, offset: number): RecordBatch {
  const records: Uint8Array[] = [];
  const { buffer, byteOffset } = bytes;
  let at = 0;
  while (isIntact(bytes, at, seedOf(salt, offset + at))) {
    const length = lengthAt(bytes, at);
    records.push(new Uint8Array(buffer, byteOffset + at + frameBytes, length - frameBytes));
    at += length;
  }
  return { offset, bytes: bytes.subarray(0, at), records };
}

/** Yields all records of a log, a batch at a time, and returns where they end. Takes no lock and changes nothing. */
export async function* readLog(
  files: FileSystem,
  path: string,
  identity: LogIdentity,
): AsyncGenerator<readonly Uint8Array[], LogExtent> {
  const file = guarded(path, () => files.open(path, 'read'));
  try {
    const startNow = (): LogStart => guarded(path, () => readStart(file, path, identity));
    const start = startNow();
    const isAttached = start.isAttached && identity.tailOf !== null;
    const tail = isAttached ? await identity.tailOf?.(keyOf({ ...identity, ...start })) : undefined;
    let end = recordsOffset;
    for await (const batch of readBatches(file, path, { ...start, from: end, to: guarded(path, () => file.size()) })) {
      end += batch.bytes.length;
      yield batch.records;
    }
    // only a running writer changes the start, and its file lacks nothing
    if (!isAttached || (!tail && !isDeepStrictEqual(start, startNow()))) return { ...start, end };
    if (!tail) throw damage(path, end, `its last records were in '${sharedName}', which is missing or damaged`);
    if (end < tail.from) throw damage(path, end, 'a record fails its checksum');
    const rest = end < tail.to ? Buffer.concat(tail.parts).subarray(end - tail.from) : Buffer.alloc(0);
    // the caller may change the bytes that it gets
    const { records, bytes } = wholeRecords(Buffer.from(rest), start.salt, end);
    if (bytes.length < rest.length) throw damage(path, end, `it does not fit its records in '${sharedName}'`);
    yield records;
    return { ...start, end: end + rest.length, lacking: rest };
  } finally {
    file.close();
  }
}

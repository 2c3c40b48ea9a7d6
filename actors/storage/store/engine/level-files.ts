/** Reads LevelDB's list of tables and checks their checksums, which `classic-level` never does. */
import { open, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Semaphore } from '../../semaphore.js';
import { damagedCode, engineError } from '../../disk/engine.js';

/** A sorted file of LevelDB, with its first and last key. */
export interface Table {
  readonly name: string;
  readonly bytes: number;
  readonly first: Buffer;
  readonly last: Buffer;
}

const logBlockBytes = 32_768;
const recordHeadBytes = 7;
const footerBytes = 48;
/** A stored key ends with its sequence number and kind. */
const keyTailBytes = 8;
const tags = { comparator: 1, compactPointer: 5, deletedFile: 6, newFile: 7 };
const recordKinds = { full: 1, last: 4 };

/** For CRC-32C, four bytes at a time. */
const crcTable = Int32Array.from({ length: 1024 }, (_, i) => {
  let crc = i & 255;
  for (let bits = 8 + 8 * (i >> 8); bits > 0; bits--) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  return crc;
});

/** CRC-32C in the masked form that LevelDB stores. */
function checksum(bytes: Buffer): number {
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let crc = -1;
  let at = 0;
  for (; at + 4 <= bytes.length; at += 4) {
    crc ^= words.getInt32(at, true);
    const low = crcTable[768 + (crc & 255)]! ^ crcTable[512 + ((crc >>> 8) & 255)]!;
    crc = low ^ crcTable[256 + ((crc >>> 16) & 255)]! ^ crcTable[crc >>> 24]!;
  }
  for (; at < bytes.length; at++) crc = (crc >>> 8) ^ crcTable[(crc ^ bytes[at]!) & 255]!;
  return (((~crc >>> 15) | (~crc << 17)) + 0xa282ead8) >>> 0;
}

/** Reads varints, and bytes after their length. */
class Fields {
  #at = 0;

  constructor(private readonly source: Buffer) {}

  get hasMore(): boolean {
    return this.#at < this.source.length;
  }

  number(): number {
    const byte = this.source[this.#at++] ?? 0;
    return byte < 128 ? byte : byte - 128 + 128 * this.number();
  }

  bytes(length = this.number()): Buffer {
    this.#at += length;
    return this.source.subarray(this.#at - length, this.#at);
  }
}

/** The records of a manifest up to the first bad one. LevelDB itself tells a torn end from damage. */
function* recordsOf(file: Buffer): Generator<Buffer> {
  const parts: Buffer[] = [];
  for (let at = 0; at + recordHeadBytes <= file.length;) {
    const end = at + recordHeadBytes + file.readUInt16LE(at + 4);
    const body = file.subarray(at + recordHeadBytes - 1, end);
    if (checksum(body) !== file.readUInt32LE(at)) return;
    parts.push(body.subarray(1));
    if (body[0] === recordKinds.full || body[0] === recordKinds.last) yield Buffer.concat(parts.splice(0));
    const rest = logBlockBytes - (end % logBlockBytes);
    at = rest < recordHeadBytes ? end + rest : end;
  }
}

function applyEdit(tables: Map<number, Table>, edit: Fields): void {
  while (edit.hasMore) {
    const tag = edit.number();
    // a level, a counter, or the length of the comparator's name
    const argument = edit.number();
    if (tag === tags.comparator) edit.bytes(argument);
    if (tag === tags.compactPointer) edit.bytes();
    if (tag === tags.deletedFile) tables.delete(edit.number());
    if (tag !== tags.newFile) continue;
    const number = edit.number();
    tables.set(number, {
      name: `${String(number).padStart(6, '0')}.ldb`,
      bytes: edit.number(),
      first: edit.bytes().subarray(0, -keyTailBytes),
      last: edit.bytes().subarray(0, -keyTailBytes),
    });
  }
}

async function readManifest(path: string): Promise<Buffer> {
  const current = await readFile(join(path, 'CURRENT'), 'latin1');
  if (!/^MANIFEST-\d+\n$/.test(current)) throw engineError(damagedCode, 'CURRENT names no manifest');
  return readFile(join(path, current.trim()));
}

/** The tables that a database uses. Others in its directory may be half written. */
export async function tablesOf(path: string): Promise<Table[]> {
  // LevelDB replaces its manifest when it opens
  const manifest = await readManifest(path).catch(() => readManifest(path));
  const tables = new Map<number, Table>();
  for (const record of recordsOf(manifest)) applyEdit(tables, new Fields(record));
  return [...tables.values()];
}

/** The block that a handle points at; undefined if it is damaged. */
function blockAt(file: Buffer, handle: Fields): Buffer | undefined {
  const start = handle.number();
  const end = start + handle.number();
  const isWhole = end + 5 <= file.length && checksum(file.subarray(start, end + 1)) === file.readUInt32LE(end + 1);
  return isWhole ? file.subarray(start, end) : undefined;
}

/** True if an index and all blocks that it lists are whole. */
function isWholeIndex(file: Buffer, handle: Fields): boolean {
  const index = blockAt(file, handle);
  if (!index) return false;
  const restarts = index.readUInt32LE(index.length - 4);
  const entries = new Fields(index.subarray(0, -4 * (restarts + 1)));
  while (entries.hasMore) {
    // the bytes that the key shares with the one before
    entries.number();
    const keyBytes = entries.number();
    const valueBytes = entries.number();
    entries.bytes(keyBytes);
    if (!blockAt(file, new Fields(entries.bytes(valueBytes)))) return false;
  }
  return true;
}

/** For `catch`: a compaction may remove a file at any time, and LevelDB itself misses one that it needs. */
export function unlessRemoved(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}

/** A check holds a whole table, so all databases take turns. */
const checks = new Semaphore(2);
/** The buffers of the last checks. V8 would let 64 MiB of dead ones pile up. */
const spares: Buffer[] = [];

/** As much of a file as the buffer takes. */
async function readInto(buffer: Buffer, path: string): Promise<Buffer> {
  const file = await open(path);
  try {
    for (let length = 0; ;) {
      const { bytesRead } = await file.read(buffer, length, buffer.length - length, length);
      if (bytesRead === 0) return buffer.subarray(0, length);
      length += bytesRead;
    }
  } finally {
    await file.close();
  }
}

async function verifyTable(path: string, { name, bytes }: Table): Promise<void> {
  const spare = spares.pop();
  const buffer = spare && spare.length > bytes ? spare : Buffer.allocUnsafeSlow(2 * bytes);
  const file = await readInto(buffer, join(path, name)).catch(unlessRemoved);
  // nothing below waits, so no other check takes it too soon
  spares.push(buffer);
  if (!file) return;
  // it points at the index of the filters, and then at that of the data
  const footer = new Fields(file.subarray(-footerBytes));
  const isWhole = file.length === bytes && isWholeIndex(file, footer) && isWholeIndex(file, footer);
  if (!isWhole) throw engineError(damagedCode, `${name} does not match its checksums`);
}

/** Rejects if one of these tables is damaged. */
export async function verifyTables(path: string, tables: readonly Table[]): Promise<void> {
  for (const table of tables) await checks.run(() => verifyTable(path, table));
}

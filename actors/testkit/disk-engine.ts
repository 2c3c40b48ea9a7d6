/**
 * The engine of a simulated disk. A database is one file of batches, after a sector that says where the confirmed ones
 * end. As in the real engine, a read takes its value from the file and checks nothing.
 */
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { bisect } from '../../lib/sorted-list.js';
import { Semaphore } from '../storage/semaphore.js';
import { damagedCode, engineError, scanBytesMax } from '../storage/disk/engine.js';
import type { Batch, Database, DatabaseReader, Engine, OpenMode, Scan, Scanned } from '../storage/disk/engine.js';
import { bytesAt, type FileSystem, type OpenFile } from '../storage/disk/file-system.js';

const headBytes = 512;
/** An entry begins with the lengths of its key and its value. A deletion has the length -1. */
const lengthsBytes = 8;

function encode({ keys, values }: Batch): Buffer {
  const parts = keys.flatMap((key, i) => {
    const lengths = Buffer.alloc(lengthsBytes);
    lengths.writeInt32LE(Buffer.byteLength(key));
    lengths.writeInt32LE(values[i]?.length ?? -1, 4);
    return [lengths, Buffer.from(key), Buffer.from(values[i] ?? '', 'latin1')];
  });
  return Buffer.concat(parts);
}

/** The position of the first key that is not below this one. */
function positionOf(sorted: readonly string[], key: string): number {
  return bisect(sorted.length, (at) => sorted[at]! < key);
}

/** A file of batches, and where its values are. */
class BatchFile {
  #length = 0;
  #checksum = 1;
  #sorted: string[] | undefined;

  constructor(
    readonly file: OpenFile,
    readonly places = new Map<string, { readonly offset: number; readonly length: number }>(),
  ) {}

  /** The confirmed batches. Throws if they are damaged. */
  confirmed(): Buffer {
    const head = Buffer.alloc(8);
    this.file.readNow(head, 0);
    const bytes = bytesAt(this.file, headBytes, Math.min(head.readUInt32LE(), this.file.size()));
    if (checksumOf(bytes, 1) !== head.readUInt32LE(4)) throw engineError(damagedCode, 'a confirmed write is lost');
    return bytes;
  }

  /** Takes note of the batches that follow the known ones. */
  index(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      const start = at + lengthsBytes + bytes.readInt32LE(at);
      const length = bytes.readInt32LE(at + 4);
      const key = bytes.toString('utf8', at + lengthsBytes, start);
      if (length < 0) this.places.delete(key);
      else this.places.set(key, { offset: headBytes + this.#length + start, length });
      at = start + Math.max(0, length);
    }
    this.#length += bytes.length;
    this.#checksum = checksumOf(bytes, this.#checksum);
    this.#sorted = undefined;
  }

  async append(batch: Batch): Promise<void> {
    const bytes = encode(batch);
    this.file.writeNow(bytes, headBytes + this.#length);
    await this.file.sync();
    this.index(bytes);
    const head = Buffer.alloc(8);
    head.writeUInt32LE(this.#length);
    head.writeUInt32LE(this.#checksum, 4);
    this.file.writeNow(head, 0);
    await this.file.sync();
  }

  value(key: string, lengthMax = Infinity): string | undefined {
    const place = this.places.get(key);
    return place && bytesAt(this.file, place.offset, Math.min(place.length, lengthMax)).toString('latin1');
  }

  #scan({ from, to, reverse, most }: Scan, lengthMax?: number): Scanned {
    this.#sorted ??= [...this.places.keys()].sort();
    const start = positionOf(this.#sorted, from);
    const end = positionOf(this.#sorted, to);
    const keys: string[] = [];
    for (let bytes = 0; keys.length < Math.min(most, end - start) && bytes <= scanBytesMax;) {
      const key = this.#sorted[reverse ? end - 1 - keys.length : start + keys.length]!;
      keys.push(key);
      bytes += key.length + this.places.get(key)!.length;
    }
    return { keys, values: keys.map((key) => this.value(key, lengthMax)!), isLast: keys.length >= end - start };
  }

  /** A result comes after a read of the disk, which a test can hold. */
  async #later<T>(result: T): Promise<T> {
    await this.file.read(new Uint8Array(), 0);
    return result;
  }

  async get(keys: string[], lengthMax?: number): Promise<(string | undefined)[]> {
    return this.#later(keys.map((key) => this.value(key, lengthMax)));
  }

  async scan(scans: readonly Scan[], lengthMax?: number): Promise<Scanned[]> {
    return this.#later(scans.map((scan) => this.#scan(scan, lengthMax)));
  }
}

/** zlib may forget the start if there are no bytes. */
function checksumOf(bytes: Buffer, start: number): number {
  return bytes.length === 0 ? start : crc32(bytes, start);
}

async function openDatabase(files: FileSystem, path: string, mode: OpenMode): Promise<Database> {
  if (mode !== 'create' && !files.exists(path)) throw engineError(damagedCode, 'its file is missing');
  const writes = new Semaphore(1);
  let current = new BatchFile(files.open(path, mode));
  if (mode === 'create') await current.append({ keys: [], values: [] });
  else current.index(current.confirmed());
  // a killed process may have left its last write in the cache
  if (mode === 'write') await Promise.all([current.file.sync(), files.syncDirectory(dirname(path))]);

  const snapshot = (): DatabaseReader => {
    const made = writes.enqueue(() => new BatchFile(current.file, new Map(current.places)));
    return {
      get: async (keys, lengthMax) => (await made).get(keys, lengthMax),
      scan: async (scans, lengthMax) => (await made).scan(scans, lengthMax),
      close: async () => undefined,
    };
  };
  const rewrite = async (): Promise<undefined> => {
    const draft = `${path}.next`;
    if (files.exists(draft)) files.remove(draft);
    const next = new BatchFile(files.open(draft, 'create'));
    const keys = [...current.places.keys()];
    await next.append({ keys, values: keys.map((key) => current.value(key)!) });
    files.rename(draft, path);
    await files.syncDirectory(dirname(path));
    current = next;
  };
  return {
    get: (keys, lengthMax) => current.get(keys, lengthMax),
    scan: (scans, lengthMax) => current.scan(scans, lengthMax),
    write: (batch) => writes.enqueue(() => current.append(batch)),
    snapshot,
    compact: () => writes.enqueue(rewrite),
    bytes: async () => current.file.size(),
    verify: async () => void current.confirmed(),
    close: () => writes.enqueue(() => current.file.close()),
  };
}

/** An engine that uses only these files. */
export function simulatedEngine(files: FileSystem, isThere: () => boolean): Engine {
  return {
    whyMissing: async () => (isThere() ? undefined : 'the package classic-level cannot be loaded (simulated)'),
    open: (path, mode) => openDatabase(files, join(path, 'batches'), mode),
  };
}

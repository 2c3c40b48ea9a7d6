/** The fuzz target for the files of a folder. An input is a list of changes to a good log and to good votes. */
import { deepStrictEqual, ok } from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import { withFile } from '../../../../actors/storage/disk/file-system.js';
import {
  decodeCopy,
  encodeCopyHead,
  keyOf,
  newestFormat,
  encodeHead,
  encodeSyncedOffset,
  syncedOffsetSlots,
  recordsOffset,
} from '../../../../actors/storage/disk/format.js';
import { readStart, wholeRecords } from '../../../../actors/storage/disk/log-reader.js';
import { LogTail } from '../../../../actors/storage/disk/log-tail.js';
import { readVotes, replaceVotes } from '../../../../actors/storage/disk/votes.js';
import { DiskFailed } from '../../../../actors/storage/disk/disk-failed.js';
import type { Target } from '../../../verification/fuzz/fuzz.js';
import { newDisk, processOn, texts } from './folders.js';

const identity = { format: newestFormat, isAttached: false, domain: 'shop', group: 'stock', incarnation: 1, salt: 7 };
const records = ['one', '', 'three'];
/** Where the parts of both kinds of file begin. */
const parts = [0, ...syncedOffsetSlots, recordsOffset];
const partBytes = 64;

function goodLog(): Uint8Array {
  const tail = new LogTail(identity.salt, recordsOffset);
  for (const record of records) tail.append(Buffer.from(record), undefined);
  const start = Buffer.concat([encodeHead({ ...identity, kind: 'log' })], recordsOffset);
  for (const at of syncedOffsetSlots)
    start.set(encodeSyncedOffset({ synced: tail.end, incarnations: [1, 1] }, identity.salt, at), at);
  return Buffer.concat([start, ...tail.take()]);
}

function goodVotes(): Uint8Array {
  const disk = newDisk();
  const files = processOn(disk);
  files.open('file', 'create').close();
  const bytes = Buffer.from('votes');
  replaceVotes(
    files,
    { path: 'file', head: { ...identity, kind: 'votes' }, serial: 0, halfBytes: recordsOffset, bytes },
    bytes,
  );
  return disk.read('file');
}

/** Byte 0 has flags, and byte 1 a place at which to cut. Each further pair is a place and the bits to change there. */
function changed(good: Uint8Array, [flags = 0, cut = 0, ...pairs]: Uint8Array): Buffer {
  const offsetOf = (place: number): number => (parts[Math.floor(place / partBytes)] ?? 0) + (place % partBytes);
  const bytes = Buffer.from(good);
  for (let i = 0; i < pairs.length; i += 2) {
    const at = offsetOf(pairs[i] ?? 0);
    bytes[at] = (bytes[at] ?? 0) ^ (pairs[i + 1] ?? 0);
  }
  // a right checksum lets a changed head reach the code behind that check
  if (flags & 1) bytes.writeUInt32LE(crc32(bytes.subarray(12, bytes.readUInt16LE(12))), 8);
  return flags & 2 ? bytes.subarray(0, offsetOf(cut)) : bytes;
}

function unlessRefused(read: () => void): void {
  try {
    read();
  } catch (error) {
    if (!(error instanceof DiskFailed) || error.cause !== undefined) throw error;
  }
}

const good = [goodLog(), goodVotes()];

/** A reader gives what was written, or refuses the file. */
export const diskFiles: Target = {
  name: 'files',
  shows: 'logs and votes with changed and missing bytes, to the readers of a folder',
  bytesMax: 64,
  words: [],
  seeds: () => [0, 1, 2, 3].map((flags) => Uint8Array.of(flags, 220, 12, 0, 14, 0, 22, 0, 68, 0, 132, 0, 196, 0)),
  run(input) {
    for (const bytes of good.map((file) => changed(file, input))) {
      const files = processOn(newDisk());
      withFile(files, 'file', 'create', (file) => {
        file.writeNow(bytes, 0);
        unlessRefused(() => deepStrictEqual(texts([readVotes(files, 'file').bytes]), ['votes']));
        unlessRefused(() => {
          const { salt } = readStart(file, 'file', identity);
          const found = texts(wholeRecords(bytes.subarray(recordsOffset), salt, recordsOffset).records);
          deepStrictEqual(found, records.slice(0, found.length));
        });
      });
    }
  },
};

/** A record of a shared log is refused, or names a place among a log's records. */
export const sharedCopies: Target = {
  name: 'copies',
  shows: 'the records of a shared log, to their decoder',
  bytesMax: 256,
  words: [],
  seeds: () => [Buffer.concat([encodeCopyHead(keyOf(identity), recordsOffset), goodLog().subarray(recordsOffset)])],
  run(input) {
    const copy = decodeCopy(input);
    if (!copy) return;
    ok(copy.offset >= recordsOffset);
    wholeRecords(Buffer.from(copy.records), identity.salt, copy.offset);
    // such a key is not UTF-8, and so cannot be written again
    if (copy.key.includes('\ufffd')) return;
    ok(Buffer.concat([encodeCopyHead(copy.key, copy.offset), copy.records]).equals(input));
  },
};

/**
 * The file with a node's Paxos acceptor state, its votes. Each half holds a copy, and one is fsynced before the other
 * is written. So a crash tears at most one, and one corrupt half loses nothing. The file is preallocated and
 * overwritten in place, so a full disk does not stop a vote.
 */
import { dirname } from 'node:path';
import { damage, guarded, ifPossible } from './failures.js';
import { bytesAt, withFile, type FileSystem, type OpenFile } from './file-system.js';
import {
  decodeHead,
  encodeHead,
  frameBytes,
  headBytesMax,
  isIntact,
  lengthAt,
  newestFormat,
  writeFrame,
  seedOf,
  type FileHead,
} from './format.js';
import { draftOf } from './names.js';

/** The size of a half is a multiple of this. */
const halfBytesMin = 64 * 1024;
/** Where the fields of the record begin. */
const field = { serial: frameBytes, halfBytes: frameBytes + 8, votes: frameBytes + 12 };

/** What a file of votes holds. */
export interface VotesFile {
  readonly path: string;
  readonly head: FileHead;
  /** How often votes were written to the file. With 0 it has none yet. */
  readonly serial: number;
  readonly halfBytes: number;
  readonly bytes: Uint8Array;
}

/** Votes as they were read. */
export interface FoundVotes extends VotesFile {
  /** The offset of the half that they come from. */
  readonly offset: number;
  /** The offset of the other half, if that is torn or damaged. */
  readonly flaw: number | undefined;
}

/** Reads the newer of the intact halves. Throws if there is none. */
export function readVotes(files: FileSystem, path: string): FoundVotes {
  return guarded(path, () =>
    withFile(files, path, 'read', (file) => {
      const first = readHalf(file, path, 0);
      const middle = first?.halfBytes ?? Math.floor(file.size() / 2);
      const second = readHalf(file, path, middle);
      if (first && first.serial >= (second?.serial ?? 0))
        return { ...first, offset: 0, flaw: second ? undefined : middle };
      if (second) return { ...second, offset: middle, flaw: first ? undefined : 0 };
      throw damage(path, 0, 'neither copy of the votes is whole');
    }),
  );
}

function readHalf(file: OpenFile, path: string, offset: number): VotesFile | undefined {
  const start = bytesAt(file, offset, headBytesMax + frameBytes);
  const head = decodeHead(path, start);
  if (head?.kind !== 'votes') return undefined;
  const [at, length] = [offset + head.length, lengthAt(start, head.length)];
  if (length < field.votes || at + length > file.size()) return undefined;
  const record = bytesAt(file, at, length);
  if (lengthAt(record, 0) !== length || !isIntact(record, 0, seedOf(head.salt, at))) return undefined;
  const serial = Number(record.readBigUInt64LE(field.serial));
  const bytes = new Uint8Array(record.subarray(field.votes));
  return { path, head, serial, halfBytes: record.readUInt32LE(field.halfBytes), bytes };
}

function encodeHalf({ head, serial, halfBytes, bytes }: VotesFile, offset: number): Buffer {
  const start = encodeHead(head);
  const half = Buffer.concat([start, Buffer.alloc(field.votes), bytes]);
  half.writeBigUInt64LE(BigInt(serial), start.length + field.serial);
  half.writeUInt32LE(halfBytes, start.length + field.halfBytes);
  writeFrame(half, start.length, half.length - start.length, seedOf(head.salt, offset + start.length));
  return half;
}

function writeHalves(files: FileSystem, votes: VotesFile, first: number): VotesFile {
  guarded(votes.path, () =>
    withFile(files, votes.path, 'write', (file) => {
      if (file.size() !== 2 * votes.halfBytes) file.resize(2 * votes.halfBytes);
      for (const offset of [first, votes.halfBytes - first]) {
        file.writeNow(encodeHalf(votes, offset), offset);
        file.syncNow();
      }
    }),
  );
  return votes;
}

/**
 * Rewrites both halves with the votes of a dead process: it may have left them in one half, or only in the page cache.
 * Their own half comes first, because a crash cannot tear bytes that do not change.
 */
export function secureVotes(files: FileSystem, votes: FoundVotes): VotesFile {
  return writeHalves(files, votes, votes.offset);
}

/**
 * Replaces votes that both halves hold. Each half has a head of its own, which says the format of that half's votes.
 */
export function replaceVotes(files: FileSystem, old: VotesFile, bytes: Uint8Array): VotesFile {
  const votes = { ...old, head: { ...old.head, format: newestFormat }, serial: old.serial + 1, bytes };
  return roomFor(bytes) <= old.halfBytes ? writeHalves(files, votes, 0) : writeFile(files, votes);
}

/** Preallocates a file that holds no votes yet. */
export function createVotes(files: FileSystem, path: string, domain: string): VotesFile {
  const head: FileHead = {
    format: newestFormat,
    kind: 'votes',
    isAttached: false,
    salt: files.salt(),
    domain,
    group: '',
  };
  return writeFile(files, { path, head, serial: 0, bytes: new Uint8Array() });
}

function roomFor(bytes: Uint8Array): number {
  return headBytesMax + field.votes + bytes.length;
}

function writeFile(files: FileSystem, contents: Omit<VotesFile, 'halfBytes'>): VotesFile {
  const votes = { ...contents, halfBytes: Math.ceil((2 * roomFor(contents.bytes)) / halfBytesMin) * halfBytesMin };
  const bytes = Buffer.alloc(2 * votes.halfBytes);
  for (const offset of [0, votes.halfBytes]) bytes.set(encodeHalf(votes, offset), offset);
  const draft = draftOf(votes.path);
  try {
    guarded(votes.path, () => {
      withFile(files, draft, 'create', (file) => {
        file.writeNow(bytes, 0);
        file.syncNow();
      });
      files.rename(draft, votes.path);
      files.syncDirectoryNow(dirname(votes.path));
    });
  } catch (error) {
    ifPossible(() => files.remove(draft));
    throw error;
  }
  return votes;
}

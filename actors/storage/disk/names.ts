/** The names of the folders and files in a directory. */
import { createHash, randomBytes } from 'node:crypto';
import { basename, join } from 'node:path';
import { ownerOfGroup } from '../../../lib/shard-names.js';
import type { FileSystem } from './file-system.js';

/** The lock in each node's folder. */
export const folderLock = 'nact-groups.lock';
/** The lock in the directory that a node holds while it takes over. No node's folder begins with a dot. */
export const directoryLock = '.nact-groups.lock';
/** The log that the groups of a folder share. */
export const sharedName = 'shared.wal';
/** The directory in which a family moves from one folder to another: see parcels.ts. */
export const parcelName = 'Parcel';
/** How the name of a file ends that was set aside. */
export const asideEnd = /\.\d+\.aside$/;

/** The folder with the logs of a backup, or of a restore under way. No node's folder has a capital letter. */
export const backupLogs = 'Backup.logs';
/** The file that a backup writes last. */
export const backupManifest = 'backup.json';

/** The file that takes the place of a lock's own where the program `flock` is missing. */
export function standInOf(lock: string): string {
  return `${lock}.holder`;
}

const lengthMax = 120;
const hashLength = 32;
/** Also the first letter of the names that Windows keeps for devices. */
const unsafe = /[^a-z0-9_.-]|^[.-]|\.$|^(?=(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$))./gu;

/** A file name for any text. Different texts get different names, also where the file system ignores case. */
export function escapeName(text: string): string {
  const name = text.replace(unsafe, escapeChar);
  if (name.length > 0 && name.length <= lengthMax && !/\p{Surrogate}/u.test(text)) return name;
  const hash = createHash('sha256').update(text, 'utf16le').digest('hex').slice(0, hashLength);
  return `${name.slice(0, lengthMax - hashLength - 1)}~${hash}`;
}

function escapeChar(char: string): string {
  // each shard's name has this one
  return char === '+' ? '%2b' : Buffer.from(char).toString('hex').replace(/../g, '%$&');
}

/** True if the name looks like a result of `escapeName`. */
export function isEscaped(name: string): boolean {
  return /^[a-z0-9_%~][a-z0-9_.%~-]*$/.test(name);
}

/** The name of an incarnation's log. `copy` tells apart files that would have the same name. */
export function logName(group: string, incarnation: number, copy = 1): string {
  return `${escapeName(group)}.${incarnation}${copy === 1 ? '' : `-${copy}`}.log`;
}

/** The escaped group and the incarnation in a log's name; undefined for other names. */
export function parseLogName(name: string): { readonly escaped: string; readonly incarnation: number } | undefined {
  const [, escaped = '', incarnation] = /^(.+)\.(\d{1,16})(?:-\d+)?\.log$/.exec(name) ?? [];
  return isEscaped(escaped) ? { escaped, incarnation: Number(incarnation) } : undefined;
}

/** As {@link parseLogName} for a path, also that of a log that was set aside. */
export function logNameOf(path: string): ReturnType<typeof parseLogName> {
  return parseLogName(basename(path).replace(asideEnd, ''));
}

/** Types whose escaped names begin with the same so many characters share their stores. */
const familyLengthMax = 64;

function familyIn(escapedGroup: string): string {
  // a long name is cut, perhaps within an escape, so it cannot be decoded whole
  return ownerOfGroup(escapedGroup.replaceAll('%2b', '+')).replaceAll('+', '%2b').slice(0, familyLengthMax);
}

/** A *family* is the logs of all groups of one type, and the stores that they name. */
export function familyOf(group: string): string {
  return familyIn(escapeName(group));
}

/** The family of a log, also of one that was set aside; undefined for other names. */
export function familyOfLog(name: string): string | undefined {
  const log = logNameOf(name);
  return log && familyIn(log.escaped);
}

/** The name of the directory of a store for this group's type. */
export function storeName(group: string, id: string): string {
  return `${familyOf(group)}.${id}.rows`;
}

/** The parts of a store's name; undefined for other names. */
export function parseStoreName(name: string): { readonly family: string; readonly id: string } | undefined {
  const [, family = '', id = ''] = /^(.+)\.([\w-]+)\.rows$/.exec(name) ?? [];
  return isEscaped(family) ? { family, id } : undefined;
}

/** A free path in the folder for a file of this name that is set aside. */
export function asidePath(files: FileSystem, folder: string, name: string): string {
  return freePath(files, folder, (n) => `${name}.${n}.aside`);
}

/** True for the name or path of a shared log. One that a dead node has left gets a number. */
export function isShared(path: string): boolean {
  return /^shared(\.\d+)?\.wal$/.test(basename(path));
}

/** The name of a folder's n-th file of votes. */
export function votesName(n: number): string {
  return `${n}.votes`;
}

/** True for the name of a file of votes. */
export function isVotes(name: string): boolean {
  return /^\d+\.votes$/.test(name);
}

/** True for the name of a log or of a file of votes. */
export function isData(name: string): boolean {
  return isVotes(name) || parseLogName(name) !== undefined;
}

/** The temporary name or path of a file, until a rename publishes it. */
export function draftOf(name: string): string {
  return `${name}.draft`;
}

/** True for a result of `draftOf`. */
export function isDraft(name: string): boolean {
  return name.endsWith('.draft') && isData(name.slice(0, -'.draft'.length));
}

/** True for a file that Windows was told to remove. It keeps the name until nobody has the file open. */
export function isRemoved(name: string): boolean {
  return /^[0-9a-f]{16}\.removed$/.test(name);
}

/** A new name for which `isRemoved` is true. */
export function removedName(): string {
  return `${randomBytes(8).toString('hex')}.removed`;
}

/** The path of the first of the names 1, 2, ... that the folder does not have. The caller holds the folder's lock. */
export function freePath(files: FileSystem, folder: string, nameOf: (n: number) => string): string {
  return join(folder, freeName({ has: (name) => files.exists(join(folder, name)) }, nameOf));
}

/** The first of the names 1, 2, ... that is not taken. */
export function freeName(taken: Pick<ReadonlySet<string>, 'has'>, nameOf: (n: number) => string): string {
  let n = 1;
  while (taken.has(nameOf(n))) n += 1;
  return nameOf(n);
}

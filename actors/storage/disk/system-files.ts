/** The real file system. */
import { randomInt } from 'node:crypto';
import fs from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { mayBeBusy, patiently } from './busy-files.js';
import { unlessGone } from './directory.js';
import { codeOf, ifPossible } from './failures.js';
import type { FileSystem, OpenFile } from './file-system.js';
import { isRemoved, removedName } from './names.js';
import { createPrivately, restrictRights } from './rights.js';
import { lock, seemsLocked } from './system-lock.js';

const read = promisify(fs.read);
const write = promisify(fs.write);
const fdatasync = promisify(fs.fdatasync);
const fsync = promisify(fs.fsync);
const { O_RDONLY, O_RDWR, O_CREAT, O_EXCL, O_NONBLOCK, R_OK, W_OK } = fs.constants;
/** Without O_NONBLOCK, a named pipe in the place of a file would block for ever. */
const flags = { read: O_RDONLY | O_NONBLOCK, write: O_RDWR, create: O_RDWR | O_CREAT | O_EXCL };
const isWindows = process.platform === 'win32';
/** Windows syncs only what is open for writing. */
const directoryFlags = isWindows ? 'r+' : 'r';
/** A directory is busy only while it is being removed, and foreign ones may be closed for good. */
const listingMillisMax = 100;
/** Node.js refuses to read 2 GiB at once. */
const readBytesMax = 64 * 1024 * 1024;

class SystemFile implements OpenFile {
  constructor(private fd: number) {}

  size(): number {
    return fs.fstatSync(this.fd).size;
  }

  resize(size: number): void {
    fs.ftruncateSync(this.fd, size);
  }

  readNow(into: Uint8Array, offset: number): number {
    let done = 0;
    for (let more = 1; more > 0 && done < into.length; done += more) {
      more = fs.readSync(this.fd, into, done, into.length - done, offset + done);
    }
    return done;
  }

  async read(into: Uint8Array, offset: number): Promise<number> {
    let done = 0;
    for (let more = 1; more > 0 && done < into.length; done += more) {
      more = (await read(this.fd, into.subarray(done), 0, Math.min(into.length - done, readBytesMax), offset + done))
        .bytesRead;
    }
    return done;
  }

  writeNow(bytes: Uint8Array, offset: number): void {
    let done = 0;
    while (done < bytes.length) done += fs.writeSync(this.fd, bytes, done, bytes.length - done, offset + done);
  }

  async write(bytes: Uint8Array, offset: number): Promise<void> {
    let done = 0;
    while (done < bytes.length)
      done += (await write(this.fd, bytes, done, bytes.length - done, offset + done)).bytesWritten;
  }

  syncNow(): void {
    fs.fdatasyncSync(this.fd);
  }

  sync(): Promise<void> {
    return fdatasync(this.fd);
  }

  close(): void {
    const { fd } = this;
    // a late call must not reach the next file with this number
    this.fd = -1;
    // closing a removed file frees its blocks, which takes long
    ifPossible(() => (fs.fstatSync(fd).nlink > 0 ? fs.closeSync(fd) : fs.close(fd, () => undefined)));
  }
}

/** Not each file system of Windows syncs a directory, and not for each user. */
function throwUnlessUnsupported(error: unknown): void {
  if (!isWindows || !['EPERM', 'EBUSY', 'EISDIR', 'EINVAL', 'ENOTSUP'].includes(codeOf(error))) throw error;
}

function syncDirectoryNow(path: string): void {
  try {
    const fd = fs.openSync(path, directoryFlags);
    try {
      fs.fsyncSync(fd);
    } finally {
      fs.closeSync(fd);
    }
  } catch (error) {
    throwUnlessUnsupported(error);
  }
}

async function syncDirectory(path: string): Promise<void> {
  try {
    const fd = fs.openSync(path, directoryFlags);
    await fsync(fd).finally(() => fs.closeSync(fd));
  } catch (error) {
    throwUnlessUnsupported(error);
  }
}

function open(path: string, use: keyof typeof flags): OpenFile {
  const opened = (mode?: number): number => patiently(() => fs.openSync(path, flags[use], mode));
  if (use === 'write') restrictRights(path);
  return new SystemFile(use === 'create' ? createPrivately(path, 'file', opened) : opened());
}

function move(from: string, to: string): void {
  patiently(() => fs.renameSync(from, to));
}

function rename(from: string, to: string, spare?: () => string): void {
  try {
    return fs.renameSync(from, to);
  } catch (error) {
    if (!mayBeBusy(error)) throw error;
  }
  if (!spare || !fs.existsSync(to)) return move(from, to);
  const aside = spare();
  move(to, aside);
  move(from, to);
  remove(aside);
}

/**
 * On Windows a removed file may keep its name while it is open, and nobody can open it or make another of that name. So
 * there it first gets a name that means nothing.
 */
function remove(path: string): void {
  if (!isWindows || isRemoved(basename(path))) return patiently(() => fs.unlinkSync(path));
  const removed = join(dirname(path), removedName());
  move(path, removed);
  // otherwise the next holder of the folder removes it
  ifPossible(() => remove(removed));
}

/** The files of this machine. */
export const systemFiles: FileSystem = {
  resolve: (path) => resolve(path),
  // existsSync says false at any error, and a name that seems free gets replaced
  exists: (path) =>
    fs.existsSync(path) ||
    unlessGone(path, () => patiently(() => fs.statSync(path, { throwIfNoEntry: false }))) !== undefined,
  list: (directory) => patiently(() => fs.readdirSync(directory), listingMillisMax).sort(),
  checkRights: (path) => patiently(() => fs.accessSync(path, R_OK | W_OK)),
  makeDirectory: (path) => createPrivately(path, 'folder', (mode) => patiently(() => fs.mkdirSync(path, mode))),
  removeDirectory: (path) => fs.rmdirSync(path),
  syncDirectoryNow,
  syncDirectory,
  open,
  rename,
  remove,
  lock,
  seemsLocked,
  space(path) {
    const { bsize, blocks, bavail } = fs.statfsSync(path);
    return { size: bsize * blocks, free: bsize * bavail };
  },
  sleep: (millis) => sleep(millis),
  now: () => performance.now(),
  salt: () => randomInt(2 ** 32),
};

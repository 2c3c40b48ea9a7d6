/** The real file system. */
import { randomInt } from 'node:crypto';
import fs from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { ifPossible } from './failures.js';
import type { FileSystem, OpenFile } from './file-system.js';
import { lock, seemsLocked } from './system-lock.js';

const read = promisify(fs.read);
const write = promisify(fs.write);
const fdatasync = promisify(fs.fdatasync);
const fsync = promisify(fs.fsync);
const { O_RDONLY, O_RDWR, O_CREAT, O_EXCL, O_NONBLOCK, R_OK, W_OK } = fs.constants;
/** Without O_NONBLOCK, a named pipe in the place of a file would block for ever. */
const flags = { read: O_RDONLY | O_NONBLOCK, write: O_RDWR, create: O_RDWR | O_CREAT | O_EXCL };
/** Windows has no call for it. */
const syncsDirectories = process.platform !== 'win32';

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
      more = (await read(this.fd, into, done, into.length - done, offset + done)).bytesRead;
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

/** The files of this machine. */
export const systemFiles: FileSystem = {
  resolve: (path) => resolve(path),
  exists: (path) => fs.existsSync(path),
  list: (directory) => fs.readdirSync(directory).sort(),
  checkRights: (path) => fs.accessSync(path, R_OK | W_OK),
  makeDirectory: (path) => fs.mkdirSync(path),
  removeDirectory: (path) => fs.rmdirSync(path),
  syncDirectoryNow(path) {
    if (!syncsDirectories) return;
    const fd = fs.openSync(path, 'r');
    try {
      fs.fsyncSync(fd);
    } finally {
      fs.closeSync(fd);
    }
  },
  async syncDirectory(path) {
    if (!syncsDirectories) return;
    const fd = fs.openSync(path, 'r');
    await fsync(fd).finally(() => fs.closeSync(fd));
  },
  open: (path, mode) => new SystemFile(fs.openSync(path, flags[mode])),
  rename: (from, to) => fs.renameSync(from, to),
  remove: (path) => fs.unlinkSync(path),
  lock,
  seemsLocked,
  sleep: (millis) => sleep(millis),
  now: () => performance.now(),
  salt: () => randomInt(2 ** 32),
};

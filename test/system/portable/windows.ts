/** Imitates rules of Windows, within one process: the strictest of libuv 1.46 to 1.52, with a virus scanner and Hyper-V. */
import { Socket, type BindOptions } from 'node:dgram';
import fs from 'node:fs';
import { Server } from 'node:net';
import { leaveLinux, override, systemError } from './imitating.js';

const { statSync, unlinkSync } = fs;
leaveLinux('win32');

interface Handle {
  readonly ino: number;
  readonly isExclusive: boolean;
  readonly isWritable: boolean;
}

/** UV_FS_O_EXLOCK: the file is shared with nobody. */
const exclusive = 0x1000_0000;
const handles = new Map<number, Handle>();
/** The files that go when their last handle is closed. */
const deletePending = new Map<number, string>();
/** For how many more calls the scanner reads a file. It shares it with readers only. */
const scans = new Map<number, number>();

const inoAt = (path: string): number => statSync(path, { throwIfNoEntry: false })?.ino ?? -1;
const handlesAt = (path: string): Handle[] => [...handles.values()].filter(({ ino }) => ino === inoAt(path));

function checkAccess(path: string, access: 'read' | 'change' | 'alone'): void {
  const ino = inoAt(path);
  if (deletePending.has(ino)) throw systemError('EPERM', path);
  if (handlesAt(path).some(({ isExclusive }) => isExclusive || access === 'alone')) throw systemError('EBUSY', path);
  const left = scans.get(ino) ?? 0;
  if (access === 'read' || left === 0) return;
  scans.set(ino, left - 1);
  throw systemError('EBUSY', path);
}

function forget(fd: number): void {
  const handle = handles.get(fd);
  if (!handle) return;
  handles.delete(fd);
  if (handle.isWritable && fs.fstatSync(fd).isFile()) scans.set(handle.ino, 2);
  const pending = deletePending.get(handle.ino);
  if (pending === undefined || handlesAt(pending).length > 0) return;
  deletePending.delete(handle.ino);
  scans.delete(handle.ino);
  unlinkSync(pending);
}

override(fs, 'openSync', (open, path: string, flags: number | string = 'r', ...rest: unknown[]) => {
  const isExclusive = typeof flags === 'number' && (flags & exclusive) !== 0;
  const isWritable = typeof flags === 'number' ? (flags & 3) !== 0 : flags !== 'r';
  const isDirectory = statSync(path, { throwIfNoEntry: false })?.isDirectory();
  if (!isDirectory) checkAccess(path, isExclusive ? 'alone' : isWritable ? 'change' : 'read');
  const fd = open(path, isDirectory ? 'r' : isExclusive ? flags & ~exclusive : flags, ...rest) as number;
  handles.set(fd, { ino: inoAt(path), isExclusive, isWritable });
  return fd;
});
for (const name of ['close', 'closeSync'])
  override(fs, name, (close, fd: number, ...rest: unknown[]) => (forget(fd), close(fd, ...rest)));

// FlushFileBuffers needs the right to write, also for a directory
for (const name of ['fsync', 'fdatasync']) {
  const refusal = (fd: number): Error | undefined =>
    handles.get(fd)?.isWritable ? undefined : systemError('EPERM', name);
  override(fs, name, (sync, fd: number, done: (error: unknown) => void) =>
    refusal(fd) ? process.nextTick(done, refusal(fd)) : sync(fd, done),
  );
  override(fs, `${name}Sync`, (sync, fd: number) => {
    const error = refusal(fd);
    if (error) throw error;
    return sync(fd);
  });
}

override(fs, 'renameSync', (rename, from: string, to: string) => {
  checkAccess(from, 'change');
  if (handlesAt(to).length > 0) throw systemError('EPERM', to);
  checkAccess(to, 'change');
  rename(from, to);
});
override(fs, 'unlinkSync', (unlink, path: string) => {
  checkAccess(path, 'change');
  if (handlesAt(path).length > 0) deletePending.set(inoAt(path), path);
  else unlink(path);
});
override(fs, 'accessSync', (access, path: string, mode: number) => {
  if (deletePending.has(inoAt(path))) throw systemError('EPERM', path);
  return access(path, mode);
});
override(fs, 'statSync', (stat, ...args: unknown[]) => {
  const found = stat(...args) as { dev: number | bigint } | undefined;
  return found && Object.assign(found, { dev: typeof found.dev === 'bigint' ? 0n : 0 });
});

// ports are handed out one after the other, and a long row of them is reserved for TCP
const reserved = { from: 50_000, to: 50_500 };
let nextPort = reserved.from;
override(Socket.prototype, 'bind', function (this: Socket, bind, options: BindOptions, done: () => void) {
  if (!/^2(2[4-9]|3\d)\./.test(options.address ?? ''))
    return bind({ ...options, port: options.port || nextPort++ }, done);
  process.nextTick(() => this.emit('error', systemError('EADDRNOTAVAIL', 'bind')));
  return this;
});
override(Server.prototype, 'listen', function (this: Server, listen, options: { port: number }, done: () => void) {
  if (options.port < reserved.from || options.port >= reserved.to) return listen(options, done);
  process.nextTick(() => this.emit('error', systemError('EACCES', 'listen')));
  return this;
});

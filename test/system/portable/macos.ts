/** Imitates rules of macOS, within one process. */
import { Socket } from 'node:dgram';
import fs from 'node:fs';
import { leaveLinux, override, systemError } from './imitating.js';

leaveLinux('darwin');

// O_EXLOCK locks a file as it is opened, and O_NONBLOCK makes that fail instead of wait
const exclusive = 0x20;
const locks = new Map<number, number>();
override(fs, 'openSync', (open, path: string, flags: unknown, ...rest: unknown[]) => {
  if (typeof flags !== 'number' || (flags & exclusive) === 0) return open(path, flags, ...rest);
  const fd = open(path, flags & ~exclusive, ...rest) as number;
  const { ino } = fs.fstatSync(fd);
  if (![...locks.values()].includes(ino)) return (locks.set(fd, ino), fd);
  fs.closeSync(fd);
  throw systemError(flags & fs.constants.O_NONBLOCK ? 'EAGAIN' : 'EDEADLK', path);
});
override(fs, 'closeSync', (close, fd: number) => (locks.delete(fd), close(fd)));

// a buffer beyond kern.ipc.maxsockbuf is refused, and no datagram is larger than the send buffer
const bufferBytesMax = 3_700_000;
const sendBytesDefault = 9216;
const sendBytes = new WeakMap<Socket, number>();
for (const name of ['setSendBufferSize', 'setRecvBufferSize']) {
  override(Socket.prototype, name, function (this: Socket, set, bytes: number) {
    if (bytes > bufferBytesMax) throw systemError('ENOBUFS', name);
    if (name === 'setSendBufferSize') sendBytes.set(this, bytes);
    return set(bytes);
  });
}
override(
  Socket.prototype,
  'send',
  function (this: Socket, send, bytes: Uint8Array, port: number, host: string, done: (error: Error) => void) {
    const length = [bytes].flat().reduce((sum, piece) => sum + piece.length, 0);
    if (length <= (sendBytes.get(this) ?? sendBytesDefault)) send(bytes, port, host, done);
    else process.nextTick(done, systemError('EMSGSIZE', 'send'));
  },
);

/**
 * The one buffer into which all connections of this thread read, by the option `onread` of Node.js. That saves an
 * allocation for each read, and the work of the garbage collector that follows.
 *
 * A socket still hands on its chunks by the event 'data'. But the next read of any socket overwrites such a chunk, so a
 * listener must copy what it keeps.
 */
import { connect, type NetConnectOpts, type OnReadOpts, Socket, type SocketConstructorOpts } from 'node:net';

/** Four of the largest datagrams. Only a message that lies across two reads has to be put together. */
const buffer = Buffer.allocUnsafeSlow(256 * 1024);

/** Node.js reads and calls back in one step. Other runtimes may have several reads under way, and have other sockets inside. */
const isShareable = !('bun' in process.versions || 'deno' in process.versions);

/** True if these bytes will be overwritten by the next read. */
export function isInReadBuffer(bytes: Uint8Array): boolean {
  return bytes.buffer === buffer.buffer;
}

/** Connects a socket that reads into the buffer. */
export function connectBuffered(options: NetConnectOpts): Socket {
  if (!isShareable) return connect(options);
  const socket: Socket = connect({ ...options, onread: onreadOf(() => socket) });
  return socket;
}

/**
 * Replaces a socket that a server has accepted in this turn by one that reads into the buffer. A server takes no
 * `onread`, so the connection's handle moves to a new socket. Without such a handle the socket stays as it is.
 */
export function adoptBuffered(accepted: Socket): Socket {
  const handle = Reflect.get(accepted, '_handle') as { readonly useUserBuffer?: unknown } | null | undefined;
  if (!isShareable || typeof handle?.useUserBuffer !== 'function') return accepted;
  Reflect.set(accepted, '_handle', null);
  accepted.destroy();
  const socket: Socket = new Socket({ handle, onread: onreadOf(() => socket) } as SocketConstructorOpts);
  return socket;
}

function onreadOf(socket: () => Socket): OnReadOpts {
  return {
    buffer,
    callback(length) {
      socket().emit('data', buffer.subarray(0, length));
      return true;
    },
  };
}

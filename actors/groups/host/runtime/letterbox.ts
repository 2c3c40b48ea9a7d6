/**
 * A *letterbox* is a listening socket in which the kernel buffers short messages, *letters*, for a process that is
 * stopped. Nodes use it to tell a stalled node of their machine that they exclude it.
 *
 * The kernel accepts a connection and its bytes while the process is stopped, and keeps them when the writer dies. The
 * socket has no file: on Linux its name is abstract, and elsewhere it is a TCP port on the loopback interface. So no
 * temporary directory matters, and no cleaner can remove it.
 *
 * Any user can connect. But a letter counts only if it begins with the secret in the letterbox's address, which the
 * nodes of a domain tell only each other. Nobody but the owner can take a letter out. Another user can fill the
 * socket's backlog while its owner is stopped. A writer then learns that it has failed.
 */
import { hash, randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { finished } from 'node:stream/promises';

/** An open letterbox. It does not keep the process alive. */
export interface Letterbox {
  /** The secret, and the port if there is one. */
  readonly address: string;
  close(): void;
}

const secretBytes = 16;
const loopback = '127.0.0.1';
const letterBytesMax = 1024 * 1024;
/** Beyond this many connections that have not ended, the oldest is closed. So idle ones cannot use up all descriptors. */
const connectionsMax = 64;
/** The kernel takes a letter at once, or has no room for it. */
const postingMillisMax = 1000;

/** Opens a letterbox. `take` gets each letter that has the secret. `isAbstract` false asks for a port on Linux too. */
export async function openLetterbox(
  take: (letter: Uint8Array) => void,
  isAbstract = process.platform === 'linux',
): Promise<Letterbox> {
  const secret = randomBytes(secretBytes);
  const connections = new Set<Socket>();
  const server = createServer((socket) => {
    connections.add(socket.on('close', () => connections.delete(socket)));
    if (connections.size > connectionsMax) {
      const [oldest] = connections;
      connections.delete(oldest!);
      // deferred, so that a letter that it has already received is still read
      setImmediate(() => oldest!.destroy());
    }
    readLetter(socket.unref(), secret, take);
  });
  const port = await listen(server.unref(), secret, isAbstract);
  return {
    address: `${secret.toString('base64url')}${port === undefined ? '' : `:${port}`}`,
    close() {
      server.close();
      for (const socket of connections) socket.destroy();
    },
  };
}

/** Resolves with the port, if the socket has one. */
async function listen(server: Server, secret: Buffer, isAbstract: boolean): Promise<number | undefined> {
  const place = isAbstract ? { path: abstractName(secret) } : { host: loopback, port: 0 };
  // without `exclusive`, the primary of a cluster would own the socket
  server.listen({ ...place, exclusive: true });
  try {
    await once(server, 'listening');
  } catch (error) {
    // a sandbox may forbid Unix sockets
    if (isAbstract) return listen(server, secret, false);
    throw error;
  }
  // a failed `accept` leaves the socket open
  server.on('error', () => undefined);
  return isAbstract ? undefined : (server.address() as AddressInfo).port;
}

/** All users can list abstract names, so the name must not give the secret away. */
function abstractName(secret: Buffer): string {
  return `\0nact-groups-letterbox-${hash('sha256', secret).slice(0, 32)}`;
}

function readLetter(socket: Socket, secret: Buffer, take: (letter: Uint8Array) => void): void {
  let bytes = Buffer.alloc(0);
  const hasSecret = (): boolean => timingSafeEqual(bytes.subarray(0, secretBytes), secret);
  socket.on('error', () => undefined);
  socket.on('data', (chunk: Buffer) => {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length > letterBytesMax || (bytes.length >= secretBytes && !hasSecret())) socket.destroy();
  });
  socket.on('end', () => {
    if (bytes.length > secretBytes && hasSecret()) take(bytes.subarray(secretBytes));
  });
}

/** Resolves once the kernel holds the whole letter, or if the letterbox is closed for good. Rejects otherwise. */
export async function postLetter(address: string, letter: Uint8Array): Promise<void> {
  const [text = '', port] = address.split(':');
  const secret = Buffer.from(text, 'base64url');
  const place = port === undefined ? { path: abstractName(secret) } : { host: loopback, port: Number(port) };
  const socket = connect(place).end(Buffer.concat([secret, letter]));
  try {
    await finished(socket, { readable: false, signal: AbortSignal.timeout(postingMillisMax) });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ECONNREFUSED') throw error;
  } finally {
    socket.destroy();
  }
}

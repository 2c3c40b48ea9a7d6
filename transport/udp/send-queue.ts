/** Counts the datagrams that wait in a UDP socket, for runtimes whose sockets do not: those of Deno. */
import type { Socket } from 'node:dgram';

/** What sending needs of a socket. */
export interface SendingSocket extends Pick<Socket, 'getSendQueueSize' | 'getSendQueueCount'> {
  send(
    bytes: Uint8Array | readonly Uint8Array[],
    port: number,
    host: string,
    sent: (error: Error | null) => void,
  ): void;
}

/** The socket itself if it counts. Otherwise a datagram counts as waiting until its callback, and so keeps its bytes. */
export function withSendQueue(socket: Socket): SendingSocket {
  if (typeof socket.getSendQueueSize === 'function' && typeof socket.getSendQueueCount === 'function') return socket;
  let size = 0;
  let count = 0;
  return {
    getSendQueueSize: () => size,
    getSendQueueCount: () => count,
    send(bytes, port, host, sent) {
      const length = bytes instanceof Uint8Array ? bytes.length : bytes.reduce((sum, piece) => sum + piece.length, 0);
      socket.send(bytes, port, host, (error) => {
        size -= length;
        count -= 1;
        sent(error);
      });
      // only now, as `send` may throw
      size += length;
      count += 1;
    },
  };
}

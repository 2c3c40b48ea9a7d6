/** Socket.IO clients for tests. */
import type { ExecutionContext } from 'ava';
import { io, type Socket } from 'socket.io-client';

/** A client, and the `news` that it has got. */
export interface Client {
  readonly socket: Socket;
  readonly news: readonly unknown[];
}

/** Connects a client until the test ends. It acknowledges a `poll` with its name. */
export async function connect(t: ExecutionContext, url: string, name: string): Promise<Client> {
  const socket = io(url, { transports: ['websocket'], reconnection: false, forceNew: true });
  t.teardown(() => void socket.close());
  const news: unknown[] = [];
  socket.on('news', (value) => news.push(value));
  socket.on('poll', (ack: (name: string) => void) => ack(name));
  await new Promise<void>((resolve, reject) => socket.once('connect', resolve).once('connect_error', reject));
  return { socket, news };
}

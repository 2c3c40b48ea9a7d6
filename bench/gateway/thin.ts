/** Clients that do next to nothing, so that the servers decide a figure although all share the same cores. */
import { randomUUID } from 'node:crypto';
import { connect, type Socket } from 'node:net';
import { loopback } from '../sockets.js';
import type { System } from './work.js';

/** Calls a method with a number, and resolves with its result. One call at a time. */
export type Post = (method: 'add' | 'set' | 'emit', key: string, argument: number) => Promise<number>;

function open(port: number): Socket {
  return connect({ port, host: loopback, noDelay: true }).setEncoding('latin1');
}

/** A user's connection. Each call has a new idempotency key. An error of the socket fails the process. */
export function thinCaller(port: number, user: string): Post {
  const socket = open(port);
  const headers = `Host: bench\r\nAuthorization: ${user}\r\nContent-Type: application/json`;
  let [text, waiting] = ['', undefined as { resolve(result: number): void; reject(error: Error): void } | undefined];
  socket.on('end', () => waiting?.reject(new Error('the server has closed the connection')));
  socket.on('data', (data: string) => {
    text += data;
    const [end, length] = [text.indexOf('\r\n\r\n') + 4, /content-length: (\d+)/i.exec(text)?.[1]];
    if (end < 4 || text.length < end + Number(length)) return;
    if (length && text.startsWith('HTTP/1.1 200')) waiting?.resolve(Number(text.slice(end)));
    else waiting?.reject(new Error(`a call has got ${text}`));
  });
  return (method, key, argument) =>
    new Promise((resolve, reject) => {
      [text, waiting] = ['', { resolve, reject }];
      const body = `[${argument}]`;
      const own = `Idempotency-Key: ${randomUUID()}\r\nContent-Length: ${body.length}`;
      socket.write(`POST /api/counters/${method}?key=${key} HTTP/1.1\r\n${headers}\r\n${own}\r\n\r\n${body}`);
    });
}

/** Watches a key, and shows each count. It shows 0 once Socket.IO has let it in, which sends no first value. */
export function thinWatcher(system: System, port: number, user: string, key: string, show: (n: number) => void): void {
  const socket = open(port);
  const upgrade = 'Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13';
  const request =
    system === 'gateway'
      ? `/api/watch?watch=counters/${key} HTTP/1.1\r\nAuthorization: ${user}`
      : `/socket.io/?EIO=4&transport=websocket HTTP/1.1\r\n${upgrade}\r\nSec-WebSocket-Key: ${'A'.repeat(22)}==`;
  socket.write(`GET ${request}\r\nHost: bench\r\n\r\n`);
  let text = '';
  socket.on('data', (data: string) => {
    text += data;
    const [found, count = 0] = /"count":(\d+)\}|40\{"sid"/.exec(text) ?? [];
    if (found) show(Number(count));
    else if (text.includes('"pingInterval"')) {
      // one text frame of WebSocket, with a mask of zeros
      const join = `40${JSON.stringify({ key, user })}`;
      socket.write(Buffer.concat([Buffer.of(0x81, 0x80 + join.length, 0, 0, 0, 0), Buffer.from(join)]));
    } else return;
    text = '';
  });
}

/**
 * The server's half of a WebSocket (RFC 6455) that only sends: of the client's frames it understands only the closing
 * one.
 */
import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';

/** A constant that goes into the accepting key (section 1.3). */
const magic = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';
/** The first byte of a text message in one frame, and the code of the closing frame (section 5.2). */
const wholeText = 0x81;
const kindMask = 0x0f;
const closing = 8;

/** True if the request asks for a WebSocket. */
export function isForSocket({ method, headers }: IncomingMessage): boolean {
  return method === 'GET' && headers.upgrade?.toLowerCase() === 'websocket' && 'sec-websocket-key' in headers;
}

/** Accepts the request and turns its connection into a WebSocket. */
export function openSocket({ headers }: IncomingMessage, socket: Socket): void {
  const key = createHash('sha1')
    .update(`${headers['sec-websocket-key'] ?? ''}${magic}`)
    .digest('base64');
  socket.write(
    `HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: ${key}\r\n\r\n`,
  );
  // a page sends only the closing frame, so there is no need to put frames together
  socket.on('data', (bytes: Buffer) => {
    if (((bytes[0] ?? closing) & kindMask) === closing) socket.destroy();
  });
  socket.on('end', () => socket.destroy());
}

/** Encodes a text as one frame (section 5.2). */
export function spellFrame(text: string): Uint8Array {
  const payload = Buffer.from(text);
  const { length } = payload;
  const wide = Buffer.alloc(8);
  wide.writeBigUInt64BE(BigInt(length));
  const size = length < 126 ? [length] : length < 65_536 ? [126, ...wide.subarray(6)] : [127, ...wide];
  return Buffer.concat([Buffer.of(wholeText, ...size), payload]);
}

/**
 * The framing of messages on a connection.
 *
 * message = kind (1) · length (3, big-endian) · bytes
 *
 * With a key they travel in encrypted records (`records.ts`). Without one they have no checksum, unlike datagrams
 * (`checksum.ts`): TCP has sequence numbers and checksums, and the protocol's control messages travel in datagrams
 * whenever they fit. A damaged header ends the connection.
 */
import { streamMessageBytesMax } from '../../lib/limits.js';
import { isInReadBuffer } from '../read-buffer.js';

/** Bytes before each message. */
export const messageHeaderBytes = 4;

/** The kinds of messages. Streams beside multicast have only the first; a mesh has all. */
export const MessageKind = {
  stream: 0,
  datagram: 1,
  /** An empty keep-alive. */
  alive: 2,
  /** The answer to a handshake: one byte, 1 if the sender believes that the two nodes are connected already. */
  reply: 3,
  /** The node that connected chooses this connection as the one that the two nodes use. */
  go: 4,
  /** Asks for a keep-alive at once. */
  ping: 5,
} as const;

/** The largest number in {@link MessageKind}. */
export const messageKindMax = MessageKind.ping;

/** Where the kind is in the header, read as one number. */
const kindShift = 24;
const lengthMask = 0xff_ffff;

/**
 * Cuts a stream into messages, whose bytes are never written again. So a message is copied out of the read buffer.
 * Any other chunk, such as a decrypted one, is new. A message that fills at least a quarter of it stays a part of it. A
 * smaller one is copied, so that a message that is kept holds at most four times its size in memory.
 */
export class MessageReader {
  /** The last four bytes of headers, as a number. */
  #header = 0;
  #headerFilled = 0;
  #body: Uint8Array | null = null;
  #bodyFilled = 0;

  /** `kindMax`: the highest kind of message that is allowed. */
  constructor(private readonly kindMax = 0) {}

  /** True if a message has begun and not ended. */
  get isMidway(): boolean {
    return this.#body !== null || this.#headerFilled > 0;
  }

  /** Takes in a chunk of the read buffer, or one that nobody will write to again. Returns a reason to hang up, or null. */
  push(chunk: Uint8Array, take: (message: Uint8Array, kind: number) => void): string | null {
    const sharedFrom = isInReadBuffer(chunk) ? Infinity : chunk.length / 4;
    let at = 0;
    while (at < chunk.length) {
      if (this.#body !== null) {
        at = this.#fill(chunk, at, this.#body, take);
        continue;
      }
      this.#header = (this.#header << 8) | (chunk[at++] as number);
      if (++this.#headerFilled < messageHeaderBytes) continue;
      this.#headerFilled = 0;
      // an unknown kind counts as a part of the length, which is then too large: it is garbage rather than a later version
      const kind = this.#header >>> kindShift;
      const length = kind <= this.kindMax ? this.#header & lengthMask : this.#header >>> 0;
      if (length > streamMessageBytesMax)
        return `it announced a message of ${length} bytes; the limit is ${streamMessageBytesMax}`;
      const end = at + length;
      if (end > chunk.length) {
        // the system gives the memory only as bytes are written to it
        this.#body = new Uint8Array(length);
      } else {
        // a plain Uint8Array: on a Buffer `slice` would mean something else
        const part = new Uint8Array(chunk.buffer, chunk.byteOffset + at, length);
        take(length >= sharedFrom ? part : part.slice(), kind);
        at = end;
      }
    }
    return null;
  }

  #fill(chunk: Uint8Array, at: number, body: Uint8Array, take: (message: Uint8Array, kind: number) => void): number {
    const end = Math.min(chunk.length, at + body.length - this.#bodyFilled);
    body.set(chunk.subarray(at, end), this.#bodyFilled);
    this.#bodyFilled += end - at;
    if (this.#bodyFilled === body.length) {
      this.#body = null;
      this.#bodyFilled = 0;
      take(body, this.#header >>> kindShift);
    }
    return end;
  }
}

/** Messages up to this size are copied into one buffer: a copy costs less than a system call and a list entry. */
const packedMessageBytesMax = 8 * 1024;

/** The size of such a buffer: as much as one read takes at the other end. */
const packBytesMax = 64 * 1024;

/** Framed messages, ready to be written. All peers can share the same bytes. */
export interface Unit {
  readonly pieces: Uint8Array[];
  bytes: number;
  count: number;
}

/** Frames messages of one kind in few pieces: small messages packed, large ones as they are. */
export function unitsOf(messages: readonly Uint8Array[], kind: number = MessageKind.stream): Unit[] {
  const units: Unit[] = [];
  const kindBits = kind * 2 ** kindShift;
  for (let from = 0, to = 0; from < messages.length;) {
    let size = 0;
    // a large message ends the pack, which holds its header
    let large: Uint8Array | undefined;
    for (; to < messages.length && !large; to++) {
      const { length } = messages[to] as Uint8Array;
      const packed = messageHeaderBytes + (length > packedMessageBytesMax ? 0 : length);
      if (size + packed > packBytesMax) break;
      size += packed;
      if (length > packedMessageBytesMax) large = messages[to];
    }
    const pack = Buffer.allocUnsafe(size);
    // each unit costs a write and its callback
    if ((units.at(-1)?.bytes ?? Infinity) >= packBytesMax) units.push({ pieces: [], bytes: 0, count: 0 });
    const unit = units.at(-1) as Unit;
    unit.pieces.push(...(large ? [pack, large] : [pack]));
    unit.bytes += size + (large?.length ?? 0);
    unit.count += to - from;
    for (let at = 0; from < to; from++) {
      const message = messages[from] as Uint8Array;
      pack.writeUInt32BE(kindBits + message.length, at);
      if (message !== large) pack.set(message, at + messageHeaderBytes);
      at += messageHeaderBytes + message.length;
    }
  }
  return units;
}

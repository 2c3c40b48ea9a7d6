/**
 * Fragments frames to fit a server's `max_payload`, and reassembles them. So a node's datagrams keep their size,
 * whichever server it has at the moment.
 *
 * piece = version (1) · the sender's id (8) · number of the frame (4) · length of the frame (2) · offset (2) · bytes
 *
 * NATS keeps the order of one connection. So a piece that is not the next of its sender means that the frame is lost.
 */

const version = 1;
const at = { id: 1, number: 9, length: 13, offset: 15, bytes: 17 };

/** Frames that may be incomplete at a time, one for each sender: 16 MiB at most. */
const incompleteMax = 256;

/** Cuts the frames of one node. */
export class Fragmenter {
  readonly #id: Buffer;
  #number = 0;

  constructor(id: string) {
    this.#id = Buffer.from(id, 'hex');
  }

  /** Copies a frame of less than 64 KiB, given in parts, into pieces of at most so many bytes. */
  cut(parts: readonly Uint8Array[], pieceBytesMax: number): Buffer[] {
    this.#number = (this.#number + 1) >>> 0;
    const length = parts.reduce((sum, part) => sum + part.length, 0);
    const room = pieceBytesMax - at.bytes;
    if (length <= room) return [Buffer.concat([this.#header(length, 0), ...parts])];
    const frame = Buffer.concat(parts);
    return Array.from({ length: Math.ceil(length / room) }, (_, i) =>
      Buffer.concat([this.#header(length, i * room), frame.subarray(i * room, (i + 1) * room)]),
    );
  }

  #header(length: number, offset: number): Buffer {
    const header = Buffer.allocUnsafe(at.bytes);
    header[0] = version;
    header.set(this.#id, at.id);
    header.writeUInt32BE(this.#number, at.number);
    header.writeUInt16BE(length, at.length);
    header.writeUInt16BE(offset, at.offset);
    return header;
  }
}

/** Joins the pieces of all senders. */
export class Joiner {
  /** Messages that were no pieces, or whose frame lacks an earlier piece. */
  damaged = 0;
  readonly #incomplete = new Map<string, { readonly number: number; readonly frame: Buffer; filled: number }>();

  /** Takes any bytes. Returns the frame that they complete, which may share their memory, and the id that its sender claims. */
  join(message: Uint8Array): { readonly id: string; readonly frame: Buffer } | null {
    const piece = Buffer.from(message.buffer, message.byteOffset, message.length);
    if (piece.length <= at.bytes || piece[0] !== version) return this.#drop();
    const id = piece.toString('hex', at.id, at.number);
    const number = piece.readUInt32BE(at.number);
    const length = piece.readUInt16BE(at.length);
    const offset = piece.readUInt16BE(at.offset);
    const bytes = piece.subarray(at.bytes);
    if (offset === 0 && bytes.length === length) return { id, frame: bytes };
    if (offset === 0) {
      if (this.#incomplete.size >= incompleteMax) this.#incomplete.clear();
      this.#incomplete.set(id, { number, frame: Buffer.alloc(length), filled: 0 });
    }
    const begun = this.#incomplete.get(id);
    if (begun?.number !== number || begun.filled !== offset) return this.#drop();
    if (offset + bytes.length > begun.frame.length) return this.#drop();
    begun.filled += bytes.copy(begun.frame, offset);
    if (begun.filled < begun.frame.length) return null;
    this.#incomplete.delete(id);
    return { id, frame: begun.frame };
  }

  #drop(): null {
    this.damaged += 1;
    return null;
  }
}

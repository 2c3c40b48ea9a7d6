/**
 * The write queue of one peer, whose connection carries everything. Datagrams go before stream messages, so that a
 * heartbeat does not wait behind megabytes of state. Each round still takes one unit of the stream, so that it cannot
 * starve.
 *
 * The socket's own buffer is kept short, or this priority would mean nothing. A peer that reads too slowly loses
 * datagrams, as it would over UDP. Stream messages are never dropped: the caller breaks the connection when their
 * backlog reaches its limit.
 */
import { Queue } from '../../lib/queue.js';
import type { Connection } from '../connections/connection.js';
import { messageHeaderBytes, MessageKind, writeMessages } from '../connections/messages.js';

/** Bytes that a socket may buffer beyond what the kernel takes at once: two or three turns at full speed. */
const aheadBytesMax = 256 * 1024;

/** Messages are written, and datagrams dropped, in portions of about this size. */
const unitBytes = 64 * 1024;

/** Framed messages, ready to be written. All peers can share the same bytes. */
export interface Unit {
  readonly pieces: readonly Uint8Array[];
  readonly bytes: number;
  readonly count: number;
}

/** Frames messages of one kind, in units of about `unitBytes`. */
export function unitsOf(messages: readonly Uint8Array[], kind: number): Unit[] {
  const units: Unit[] = [];
  for (let from = 0; from < messages.length;) {
    let bytes = 0;
    let to = from;
    while (to < messages.length && bytes < unitBytes) bytes += messageHeaderBytes + (messages[to++]?.length ?? 0);
    const pieces: Uint8Array[] = [];
    writeMessages(messages.slice(from, to), (piece) => pieces.push(piece), kind);
    units.push({ pieces, bytes, count: to - from });
    from = to;
  }
  return units;
}

/** The messages that wait for one peer. */
export class WriteQueue {
  /** The datagrams that the system has not taken yet, their bytes, and the bytes of such stream messages. */
  datagrams = 0;
  datagramBytes = 0;
  streamBytes = 0;
  readonly #datagrams = new Queue<Unit>();
  readonly #messages = new Queue<Unit>();
  #unicasts: Uint8Array[] = [];
  #streams: Uint8Array[] = [];
  /** Counts the calls of `clear`, so that a write from before one does not lower the counts after it. */
  #generation = 0;

  /** `taken` is called whenever the system has taken something, and there is room for more. */
  constructor(private readonly taken: () => void) {}

  /** True if the system has taken everything. */
  get isEmpty(): boolean {
    return this.datagrams === 0 && this.streamBytes === 0;
  }

  /** Adds a datagram for this peer alone. */
  addDatagram(bytes: Uint8Array): void {
    this.#unicasts.push(bytes);
    this.datagrams += 1;
    this.datagramBytes += messageHeaderBytes + bytes.length;
  }

  /** Adds datagrams that other peers get too. */
  addShared(unit: Unit): void {
    this.#datagrams.push(unit);
    this.datagrams += unit.count;
    this.datagramBytes += unit.bytes;
  }

  /** Adds a stream message. */
  addMessage(bytes: Uint8Array): void {
    this.#streams.push(bytes);
    this.streamBytes += messageHeaderBytes + bytes.length;
  }

  /** Gives the connection as much as its socket takes now. */
  pump(connection: Connection): void {
    const { socket } = connection;
    this.#pack();
    if (this.#datagrams.length === 0 && this.#messages.length === 0) return;
    if (socket.writableLength >= aheadBytesMax) return;
    socket.cork();
    while (socket.writableLength < aheadBytesMax) {
      const unit = this.#datagrams.shift();
      if (unit === undefined) break;
      this.#write(connection, unit, true);
    }
    do {
      const unit = this.#messages.shift();
      if (unit === undefined) break;
      this.#write(connection, unit, false);
    } while (socket.writableLength < aheadBytesMax);
    socket.uncork();
  }

  /** Drops everything; returns the number of datagrams. */
  clear(): number {
    const { datagrams } = this;
    this.#datagrams.clear();
    this.#messages.clear();
    this.#unicasts = [];
    this.#streams = [];
    this.datagrams = this.datagramBytes = this.streamBytes = 0;
    this.#generation += 1;
    return datagrams;
  }

  #pack(): void {
    if (this.#unicasts.length > 0) {
      for (const unit of unitsOf(this.#unicasts, MessageKind.datagram)) this.#datagrams.push(unit);
      this.#unicasts = [];
    }
    if (this.#streams.length > 0) {
      for (const unit of unitsOf(this.#streams, MessageKind.stream)) this.#messages.push(unit);
      this.#streams = [];
    }
  }

  #write(connection: Connection, unit: Unit, isDatagram: boolean): void {
    const generation = this.#generation;
    const { pieces, bytes, count } = unit;
    const last = pieces.length - 1;
    for (let i = 0; i < last; i++) connection.write(pieces[i] as Uint8Array);
    connection.write(pieces[last] as Uint8Array, () => {
      if (generation === this.#generation && isDatagram) {
        this.datagrams -= count;
        this.datagramBytes -= bytes;
      } else if (generation === this.#generation) this.streamBytes -= bytes;
      this.taken();
    });
  }
}

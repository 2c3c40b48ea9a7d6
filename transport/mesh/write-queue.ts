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
import { messageHeaderBytes, MessageKind, type Unit, unitsOf } from '../connections/messages.js';

/** Bytes that a socket may buffer beyond what the kernel takes at once: two or three turns at full speed. */
const aheadBytesMax = 256 * 1024;

/** The messages of one kind that wait for a peer. */
class Lane {
  /** The messages that the system has not taken yet, and their bytes. */
  count = 0;
  bytes = 0;
  readonly #units = new Queue<Unit>();
  readonly #unframed: Uint8Array[] = [];

  constructor(private readonly kind: number) {}

  /** Adds a message for this peer alone. */
  add(bytes: Uint8Array): void {
    this.#unframed.push(bytes);
    this.count += 1;
    this.bytes += messageHeaderBytes + bytes.length;
  }

  /** Adds messages that other peers get too. */
  addShared(unit: Unit): void {
    this.#units.push(unit);
    this.count += unit.count;
    this.bytes += unit.bytes;
  }

  /** Frames what was added. */
  frame(): void {
    for (const unit of unitsOf(this.#unframed.splice(0), this.kind)) this.#units.push(unit);
  }

  /** Writes one unit, and more while the socket has room. */
  write(connection: Connection, taken: () => void): void {
    do {
      const unit = this.#units.shift();
      if (unit === undefined) return;
      const { pieces, bytes, count } = unit;
      connection.write(pieces, () => {
        this.count -= count;
        this.bytes -= bytes;
        taken();
      });
    } while (connection.socket.writableLength < aheadBytesMax);
  }
}

/** The messages that wait for one peer. */
export class WriteQueue {
  datagrams = new Lane(MessageKind.datagram);
  stream = new Lane(MessageKind.stream);

  /** True if the system has taken everything. */
  get isEmpty(): boolean {
    return this.datagrams.count === 0 && this.stream.count === 0;
  }

  /** Gives the connection as much as its socket takes now, and the rest whenever the system has taken something. */
  pump(connection: Connection | null): void {
    if (connection === null || connection.hasEnded || this.isEmpty) return;
    const { socket } = connection;
    this.datagrams.frame();
    this.stream.frame();
    if (socket.writableLength >= aheadBytesMax) return;
    socket.cork();
    this.datagrams.write(connection, () => this.pump(connection));
    this.stream.write(connection, () => this.pump(connection));
    socket.uncork();
  }

  /** Drops everything; returns the number of datagrams. Writes that are under way count in the old lanes. */
  clear(): number {
    const { count } = this.datagrams;
    this.datagrams = new Lane(MessageKind.datagram);
    this.stream = new Lane(MessageKind.stream);
    return count;
  }
}

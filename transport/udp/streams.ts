/**
 * Reliable message streams over TCP, beside UDP multicast. Messages to an address arrive whole and in order for as long
 * as its connection lasts.
 *
 * Connections are one-way: a node dials each address that it writes to, and reads from the connections that others have
 * dialled. So there is no simultaneous open to resolve.
 *
 * Invariants:
 * - There is at most one outgoing and one incoming connection per address.
 * - A break is reported once. A crash breaks both directions, so the incoming one is marked as reported. A new outgoing
 *   connection clears the mark, since it proves that the peer is alive.
 * - An incoming connection is read to its end even after its break was reported: a peer that closes gracefully may have
 *   sent its last messages there.
 * - A liveness connection is an ordinary outgoing connection that is opened eagerly, and reopened after a break.
 * - With a key, a connection is neither used nor counted as established before the handshake has authenticated both ends.
 * - If a call finds a stream broken, the handler is called in the next turn of the event loop. Writes until then are
 *   dropped too, so nothing that follows a lost message arrives before the loss is reported.
 */
import type { Socket } from 'node:net';
import { Backoff } from '../../lib/backoff.js';
import { streamBacklogBytesMax, streamMessageBytesMax } from '../../lib/limits.js';
import { parseAddress, addressFault } from '../addresses.js';
import { brokenProtocol, Connection, type ConnectionEvents } from '../connections/connection.js';
import { Dialler } from '../connections/dialling.js';
import { type ConnectionsOptions, Listener } from '../connections/listener.js';
import type { RecordChannel } from '../connections/handshake.js';
import { messageHeaderBytes, MessageKind } from '../connections/messages.js';
import { checkSize } from '../errors.js';

/** A liveness connection that could not be opened is tried again after 100 ms, then after twice as long each time, up to 5 s. */
const livenessConnectionMillisMin = 100;
const livenessConnectionMillisMax = 5000;

class OutgoingStream {
  /** Null if a call has found the stream broken, and the handler is about to be told. */
  connection: Connection | null = null;
  /** Messages that wait for the connection, or for the end of this turn of the event loop. */
  readonly queue: Uint8Array[] = [];
  queuedBytes = 0;
  /** Whether the connection was ever established; with a key, whether it was authenticated. */
  isUp = false;
  /** Whether messages may be lost with it. */
  hasMessages = false;
}

interface IncomingStream {
  readonly connection: Connection;
  /** The break of an established connection was reported before this one ended. */
  isTold: boolean;
}

/** Message streams to and from any number of addresses. Connections are opened as they are needed. */
export class TcpStreams {
  readonly dialler: Dialler;
  readonly #listener: Listener;
  readonly #unwatch: (() => void) | undefined;
  readonly #outgoing = new Map<string, OutgoingStream>();
  readonly #incoming = new Map<string, IncomingStream>();
  #livenessConnections = new Map<string, { readonly backoff: Backoff; timer?: NodeJS.Timeout }>();
  #isClosing = false;

  constructor(private readonly options: ConnectionsOptions) {
    this.dialler = new Dialler(options);
    this.#listener = new Listener(options, {
      objection: ({ remoteAddress }, from) =>
        remoteAddress?.replace(/^::ffff:/, '') === parseAddress(from).host ? null : `it says it is ${from}`,
      identified: (socket, from, rest, records) => this.#accept(socket, from, rest, records),
    });
    this.#unwatch = options.keyring?.watch(() => {
      for (const { connection } of this.#outgoing.values()) connection?.rekey();
    });
  }

  /** Sends a message on the stream to this address. Throws if the message is over 1 MiB. */
  write(to: string, bytes: Uint8Array): void {
    checkSize('stream message', bytes, streamMessageBytesMax);
    if (this.#isClosing) return;
    const out = this.#outgoing.get(to) ?? this.#open(to);
    out.hasMessages = true;
    if (out.connection === null) return;
    if (this.backlog(to) + bytes.length > streamBacklogBytesMax) {
      return this.#doom(to, out, `more than ${streamBacklogBytesMax} bytes are waiting to be written to it`);
    }
    if (out.queue.length === 0) process.nextTick(() => this.#flush(out));
    out.queue.push(bytes);
    out.queuedBytes += messageHeaderBytes + bytes.length;
  }

  /** Bytes written to this address that the system has not taken yet. */
  backlog(to: string): number {
    const out = this.#outgoing.get(to);
    return out?.connection ? out.queuedBytes + out.connection.socket.writableLength : 0;
  }

  /** Keeps connections to these addresses open, and to no others unless something is written to them. */
  tether(addresses: readonly string[]): void {
    const former = this.#livenessConnections;
    this.#livenessConnections = new Map();
    for (const to of this.#isClosing ? [] : addresses) {
      const backoff = new Backoff(livenessConnectionMillisMin, livenessConnectionMillisMax);
      this.#livenessConnections.set(to, former.get(to) ?? { backoff });
      if (!former.has(to) && !this.#outgoing.has(to)) this.#open(to);
    }
  }

  /** Writes what is left, then closes everything. No handler is called from the moment of the call. Call it once. */
  async close(millisMax?: number): Promise<void> {
    this.#isClosing = true;
    this.tether([]);
    this.#unwatch?.();
    const all = [...this.#outgoing.values()];
    for (const out of all) {
      if (out.isUp || out.hasMessages) this.#flush(out);
      else out.connection?.drop();
    }
    const isWritten = (): boolean => all.every((out) => out.connection?.socket.destroyed ?? true);
    await this.#listener.close(this.dialler.sockets, isWritten, millisMax);
    this.#outgoing.clear();
    this.#incoming.clear();
  }

  // --- outgoing connections ---

  #open(to: string): OutgoingStream {
    const out = new OutgoingStream();
    this.#outgoing.set(to, out);
    const fault = addressFault(to);
    if (fault !== null) this.#doom(to, out, fault);
    else out.connection = this.#dial(to, out);
    return out;
  }

  #dial(to: string, out: OutgoingStream): Connection {
    const isEncrypted = this.options.keyring !== undefined;
    const establish = (): void => {
      connection.watchWrites();
      out.isUp = true;
      this.#livenessConnections.get(to)?.backoff.reset();
      const peer = this.#incoming.get(to);
      if (peer !== undefined) peer.isTold = false;
      this.#flush(out);
    };
    const connection = this.dialler.dial(to, {
      ...(isEncrypted ? { identified: establish } : { connected: establish }),
      objection: (address) => (address === to ? null : `${address} answers there`),
      ended: (why, code) => {
        // a connection that was refused never was one; a connection that was reset was one, if only for a moment
        if ((code === 'ECONNRESET' || code === 'ECONNABORTED') && !isEncrypted) out.isUp = true;
        if (this.#outgoing.get(to) === out) this.#down(to, why, out.isUp);
      },
    });
    return connection;
  }

  /** Once per turn: everything that was written in it goes to the system in one call per connection. */
  #flush(out: OutgoingStream): void {
    const { queue, connection, isUp } = out;
    if (!isUp || connection === null || connection.hasEnded) return;
    connection.say(MessageKind.stream, queue.splice(0));
    out.queuedBytes = 0;
    if (this.#isClosing) connection.finish();
  }

  // --- incoming connections ---

  #accept(socket: Socket, from: string, rest: Uint8Array, records: RecordChannel | undefined): void {
    const events: ConnectionEvents = {
      message: (_, bytes) => {
        if (!this.#isClosing) this.options.handlers.stream(bytes, from);
      },
      ended: (why, code) => {
        if (code === brokenProtocol) this.#listener.hangUp(socket, 'message-bad', why);
        if (this.#incoming.get(from) !== peer) return;
        this.#incoming.delete(from);
        if (!peer.isTold) this.#down(from, why, true);
      },
    };
    const peer: IncomingStream = {
      connection: new Connection(socket, records, events, MessageKind.stream),
      isTold: false,
    };
    // the peer opens a second connection only when it knows that its first is broken
    const former = this.#incoming.get(from);
    this.#incoming.set(from, peer);
    former?.connection.drop();
    peer.connection.take(rest);
  }

  // --- breaks ---

  /** The connections with this address have broken. */
  #down(to: string, why: string, wasUp: boolean): void {
    const out = this.#outgoing.get(to);
    this.#outgoing.delete(to);
    out?.connection?.drop();
    const peer = this.#incoming.get(to);
    if (peer !== undefined) peer.isTold = wasUp;
    if (this.#isClosing) return;
    this.#reconnectForLiveness(to);
    if (wasUp || out === undefined || out.hasMessages) this.options.handlers.streamDown(to, why, wasUp);
  }

  #reconnectForLiveness(to: string): void {
    const liveness = this.#livenessConnections.get(to);
    if (liveness === undefined) return;
    clearTimeout(liveness.timer);
    liveness.timer = setTimeout(() => {
      if (this.#livenessConnections.has(to) && !this.#outgoing.has(to)) this.#open(to);
    }, liveness.backoff.next()).unref();
  }

  /** Breaks a stream from inside a call. Reports that in the next turn: handlers run from the event loop only. */
  #doom(to: string, out: OutgoingStream, why: string): void {
    out.connection?.drop();
    out.connection = null;
    setImmediate(() => {
      if (this.#outgoing.get(to) === out) this.#down(to, why, out.isUp);
    });
  }
}

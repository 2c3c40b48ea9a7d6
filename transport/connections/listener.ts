/**
 * The listener, which accepts connections and runs their handshakes. A connection is a *stranger* until its handshake
 * is done, and a *guest* afterwards. Each kind has its own limit, so that idle or foreign connections cannot keep peers
 * out.
 */
import { once } from 'node:events';
import type { Server, Socket } from 'node:net';
import { handshakeMillisMax, guestsMax, strangersMax } from '../../lib/limits.js';
import { formatAddress } from '../addresses.js';
import { codeOf } from '../errors.js';
import { AcceptingHandshake } from './encrypted-handshake.js';
import { HandshakeBudget } from './handshake-budget.js';
import { type RecordChannel, encodeHandshake, type HandshakeOptions, HandshakeReader, meshMagic } from './handshake.js';
import type { Medium } from './medium.js';
import { adoptBuffered } from '../read-buffer.js';
import { afterAwake, pollUntil } from '../waiting.js';
import type { Reporter } from '../reporter.js';
import type { TransportHandlers } from '../transport.js';

/**
 * How long the last bytes may take. A few megabytes take some tens of turns of the event loop, which are long in a process
 * that is busy; what is left then is lost.
 */
const closeMillisMax = 5000;

/** What a listener needs to know. */
interface ListenerOptions extends HandshakeOptions {
  /** A listening server. The listener accepts its connections, and closes it. */
  readonly server: Server;
  readonly medium: Medium;
  readonly reporter: Reporter;
}

/** What a node needs that both accepts and dials. */
export interface ConnectionsOptions extends ListenerOptions {
  readonly handlers: TransportHandlers;
}

/** The callbacks of a listener. */
interface ListenerEvents {
  /** Says why a peer with this valid address is not let in, or null. */
  readonly objection?: (socket: Socket, address: string) => string | null;
  /** Takes over a connection; `rest` is what came with the handshake. */
  readonly identified: (socket: Socket, address: string, rest: Uint8Array, records: RecordChannel | undefined) => void;
}

/** Has a server listen. `exclusive`: otherwise the primary of a Node.js cluster would listen for all its workers. */
export async function listen(server: Server, host: string, port: number): Promise<void> {
  await once(server.listen({ host, port, exclusive: true }), 'listening');
}

/** Accepts the connections of a listening server. */
export class Listener {
  /** All connections that came in and are open. */
  readonly sockets = new Set<Socket>();
  /** How many connections were refused for their handshake: another domain, another key or none, or noise. */
  refused = 0;
  readonly #budget = new HandshakeBudget();
  /** The oldest first. */
  readonly #strangers = new Map<Socket, NodeJS.Timeout>();
  #guests = 0;

  constructor(
    private readonly options: ListenerOptions,
    private readonly events: ListenerEvents,
  ) {
    const { server, reporter } = options;
    server.on('connection', (socket) => this.#accept(adoptBuffered(socket)));
    server.on('error', (error) =>
      reporter.report(`server-${codeOf(error)}`, `accepting connections: ${error.message}`),
    );
  }

  /** Closes a connection and reports why. */
  hangUp(socket: Socket, kind: string, why: string, farewell?: Uint8Array): void {
    const { remoteAddress, remotePort = 0 } = socket;
    const from = remoteAddress === undefined ? '' : ` from ${formatAddress(remoteAddress, remotePort)}`;
    const { server, reporter, address } = this.options;
    if (server.listening) reporter.report(kind, `connection${from} to ${address} closed: ${why}`);
    if (farewell === undefined) socket.destroy();
    else socket.end(farewell, () => socket.destroy());
  }

  /**
   * Stops accepting. Once `isWritten` holds or that has taken too long, destroys all connections, also those that this
   * node has `dialled`. Resolves when nothing is open any more.
   */
  async close(dialled: Iterable<Socket>, isWritten: () => boolean, millisMax = Infinity): Promise<void> {
    const closed = new Promise((resolve) => this.options.server.close(resolve));
    // another process may take over the address now, and must not be able to relay a handshake to this one
    for (const socket of this.#strangers.keys()) socket.destroy();
    await pollUntil(Math.min(millisMax, closeMillisMax), isWritten);
    for (const socket of [...dialled, ...this.sockets]) socket.destroy();
    await closed;
  }

  #forget(socket: Socket): void {
    clearInterval(this.#strangers.get(socket));
    this.#strangers.delete(socket);
  }

  #accept(socket: Socket): void {
    // an unhandled 'error' event would end the process
    socket.on('error', () => socket.destroy());
    if (!this.options.server.listening) return void socket.destroy();
    const [oldest] = this.#strangers.keys();
    if (oldest && this.#strangers.size >= strangersMax) {
      this.#forget(oldest);
      this.hangUp(oldest, 'strangers', `${strangersMax} others are waiting to say whose they are`);
    }
    const late = (): void => this.hangUp(socket, 'greeting-late', 'it did not say whose it is in time');
    this.sockets.add(socket);
    this.#strangers.set(socket, afterAwake(handshakeMillisMax, late));
    socket.once('close', () => {
      this.sockets.delete(socket);
      this.#forget(socket);
    });
    this.#greet(socket);
  }

  #greet(socket: Socket): void {
    const { keyring, tag, address, magic, medium, handshakes } = this.options;
    const remoteHost = socket.remoteAddress ?? '';
    const proving = keyring
      ? new AcceptingHandshake({ keyring, tag, address, magic }, () => this.#budget.take(remoteHost))
      : handshakes?.accepting();
    const handshake = proving ?? new HandshakeReader(tag, magic);
    /** How a mesh without proofs answers. A refused peer that speaks the protocol gets it too, so that it can log the reason. */
    const hello = proving === undefined && magic === meshMagic ? encodeHandshake(tag, address, magic) : undefined;
    const refuse = (why: string, isStranger = false): void => {
      this.refused += 1;
      this.hangUp(socket, 'greeting-bad', why, isStranger ? undefined : hello);
    };
    const read = (chunk: Buffer): void => {
      const result = handshake.push(chunk);
      if (result.kind !== 'bad' && result.answer !== undefined) socket.write(result.answer);
      if (result.kind === 'more') return;
      socket.off('data', read);
      if (result.kind === 'bad') return refuse(result.reason, result.isStranger);
      const reason = medium.addressFault(result.address) ?? this.events.objection?.(socket, result.address) ?? null;
      if (reason !== null) return refuse(reason);
      if (this.#guests >= guestsMax)
        return this.hangUp(socket, 'guests-max', `there are ${guestsMax} connections already`);
      this.#forget(socket);
      this.#guests += 1;
      socket.once('close', () => (this.#guests -= 1));
      if (hello !== undefined) socket.write(hello);
      this.events.identified(socket, result.address, result.rest, result.records);
    };
    socket.on('data', read);
  }
}

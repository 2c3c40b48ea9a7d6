/**
 * The adapter of one Socket.IO namespace. Each operation acts on the local sockets at once, as without this adapter,
 * and goes to the other servers as a command. Rooms stay with the server that has the socket.
 */
import { Adapter, type BroadcastFlags, type BroadcastOptions, type Room } from 'socket.io-adapter';
import type { Answering, Servers } from './servers.js';

/** The parts of Socket.IO's namespace that an adapter uses. */
export interface Namespace {
  readonly name: string;
  readonly server: object;
  readonly sockets: ReadonlyMap<string, { readonly acks: Map<unknown, unknown> }>;
  _onServerSideEmit(args: readonly unknown[]): void;
}

/** The sockets that an operation is for. */
interface Target {
  readonly rooms: readonly Room[];
  readonly except: readonly Room[];
  readonly flags: BroadcastFlags;
}

interface Packet {
  readonly id?: number;
}

type Operation =
  | { readonly kind: 'broadcast' | 'broadcast-with-ack'; readonly packet: Packet }
  | { readonly kind: 'join' | 'leave'; readonly rooms: Room[] }
  | { readonly kind: 'disconnect'; readonly close: boolean }
  | { readonly kind: 'fetch' }
  | { readonly kind: 'emit' | 'emit-with-ack'; readonly args: readonly unknown[] };

/** What one server wants of the others. */
export type Command = Operation & { readonly namespace: string; readonly target: Target };

interface LocalSocket {
  readonly id: string;
  readonly handshake: object;
  readonly rooms: ReadonlySet<Room>;
  readonly data: unknown;
}

/** The number of sockets in one result of `fetchSockets`. */
const batch = 200;
const everybody: BroadcastOptions = { rooms: new Set() };

/** An adapter that reaches the sockets of all servers. */
export class NamespaceAdapter extends Adapter {
  declare readonly nsp: Namespace;
  readonly #servers: Servers<Command>;
  readonly #timeout: number;
  #isFailing = false;

  constructor(namespace: Namespace, servers: Servers<Command>, timeout: number) {
    super(namespace);
    this.#servers = servers;
    this.#timeout = timeout;
  }

  override serverCount(): Promise<number> {
    return Promise.resolve(this.#servers.size);
  }

  override broadcast(packet: Packet, options: BroadcastOptions): void {
    this.#tell({ kind: 'broadcast', packet }, options);
    super.broadcast(packet, options);
  }

  override addSockets(options: BroadcastOptions, rooms: Room[]): void {
    this.#tell({ kind: 'join', rooms }, options);
    super.addSockets(options, rooms);
  }

  override delSockets(options: BroadcastOptions, rooms: Room[]): void {
    this.#tell({ kind: 'leave', rooms }, options);
    super.delSockets(options, rooms);
  }

  override disconnectSockets(options: BroadcastOptions, close: boolean): void {
    this.#tell({ kind: 'disconnect', close }, options);
    super.disconnectSockets(options, close);
  }

  /**
   * Socket.IO waits for as many counts of clients as there are servers at the time of this call. Servers may come or go
   * before they answer, so the first count is the sum, and the others are 0. After a failure Socket.IO gets no count,
   * and reports its own timeout.
   */
  override broadcastWithAck(
    packet: Packet,
    options: BroadcastOptions,
    count: (clients: number) => void,
    ack: (response: unknown) => void,
  ): void {
    const { size } = this.#servers;
    let clients = 0;
    const gathered = this.#gather({ kind: 'broadcast-with-ack', packet }, options, (response) => {
      clients += 1;
      ack(response);
    });
    super.broadcastWithAck(packet, options, (local) => (clients += local), ack);
    const report = (): void => {
      for (let i = 0; i < size; i++) count(i === 0 ? clients : 0);
    };
    gathered.then(report, () => undefined);
  }

  override async fetchSockets(options: BroadcastOptions): Promise<unknown[]> {
    const batches: unknown[] = [await super.fetchSockets(options)];
    await this.#gather({ kind: 'fetch' }, options, (sockets) => batches.push(sockets));
    return batches.flat();
  }

  override async sockets(rooms: Set<Room>): Promise<Set<string>> {
    const sockets = (await this.fetchSockets({ rooms })) as Pick<LocalSocket, 'id'>[];
    return new Set(sockets.map(({ id }) => id));
  }

  override serverSideEmit(args: unknown[]): void {
    if (typeof args.at(-1) !== 'function') return this.#tell({ kind: 'emit', args }, everybody);
    const ack = args.at(-1) as (error: unknown, responses: unknown[]) => void;
    const responses: unknown[] = [];
    this.#gather({ kind: 'emit-with-ack', args: args.slice(0, -1) }, everybody, (each) => responses.push(each)).then(
      () => ack(null, responses),
      (error: unknown) => ack(error, responses),
    );
  }

  /** Applies the command of another server to the local sockets. */
  obey(command: Command, answering: Answering): void {
    const { rooms, except, flags } = command.target;
    const options = { rooms: new Set(rooms), except: new Set(except), flags };
    switch (command.kind) {
      case 'broadcast':
        return super.broadcast(command.packet, options);
      case 'broadcast-with-ack':
        return this.#askClients(command.packet, options, answering);
      case 'join':
        return super.addSockets(options, command.rooms);
      case 'leave':
        return super.delSockets(options, command.rooms);
      case 'disconnect':
        return super.disconnectSockets(options, command.close);
      case 'fetch':
        return void super.fetchSockets(options).then((sockets: LocalSocket[]) => giveSockets(sockets, answering));
      case 'emit':
        return this.nsp._onServerSideEmit(command.args);
      case 'emit-with-ack':
        return this.nsp._onServerSideEmit([...command.args, giveOnce(answering)]);
    }
  }

  /** Broadcasts to local clients, and forgets those that have not acknowledged when the asker stops waiting. */
  #askClients(packet: Packet, options: BroadcastOptions, { give, count }: Answering): void {
    let missing = 0;
    const forget = (): void => {
      if (missing > 0) for (const { acks } of this.nsp.sockets.values()) acks.delete(packet.id);
    };
    const ack = (response: unknown): void => {
      missing -= 1;
      give(response);
    };
    super.broadcastWithAck(packet, options, (clients) => count((missing = clients)), ack);
    if (missing > 0) setTimeout(forget, options.flags?.timeout ?? this.#timeout).unref();
  }

  #commandOf(operation: Operation, { rooms, except, flags = {} }: BroadcastOptions): Command {
    return {
      ...operation,
      namespace: this.nsp.name,
      target: { rooms: [...rooms], except: [...(except ?? [])], flags },
    };
  }

  async #gather(operation: Operation, options: BroadcastOptions, take: (result: unknown) => void): Promise<void> {
    if (options.flags?.local) return;
    await this.#servers.gather(this.#commandOf(operation, options), options.flags?.timeout ?? this.#timeout, take);
  }

  /** The caller cannot learn of a failure. So a listener for `error` gets it, or else the first of a series is printed. */
  #tell(operation: Operation, options: BroadcastOptions): void {
    if (options.flags?.local) return;
    this.#servers.tell(this.#commandOf(operation, options)).then(
      () => (this.#isFailing = false),
      (error: unknown) => {
        if (this.listenerCount('error') > 0) this.emit('error', error);
        else if (!this.#isFailing) process.emitWarning(`Socket.IO has reached only its own clients: ${String(error)}`);
        this.#isFailing = true;
      },
    );
  }
}

function giveSockets(sockets: readonly LocalSocket[], { give, count }: Answering): void {
  // session middleware puts its store into the handshake
  const details = sockets.map(({ id, handshake, rooms, data }) => {
    return { id, handshake: { ...handshake, sessionStore: undefined }, rooms: [...rooms], data };
  });
  for (let at = 0; at < details.length; at += batch) give(details.slice(at, at + batch));
  count(Math.ceil(details.length / batch));
}

/** The callback for the listeners of a server. Only the first response counts. */
function giveOnce({ give, count }: Answering): (response: unknown) => void {
  let isGiven = false;
  return (response) => {
    if (isGiven) return;
    isGiven = true;
    give(response);
    count(1);
  };
}

/**
 * The adapter of one Socket.IO namespace. Each operation acts on the local sockets at once, as without this adapter,
 * and goes to the other servers as a command. Rooms stay with the server that has the socket.
 */
import { Adapter, type BroadcastOptions, type Room, type Session } from 'socket.io-adapter';
import { withoutContents } from '../../../../lib/contents.js';
import type { Command, NamespaceOperation, SocketIoPacket } from './commands.js';
import type { ServerLink, SocketIoServer } from './link.js';
import type { Socket } from './recovery/recovery.js';
import type { Answering } from './servers.js';

/** The parts of Socket.IO's namespace that an adapter uses. */
export interface Namespace {
  readonly name: string;
  readonly server: SocketIoServer;
  readonly sockets: ReadonlyMap<string, Socket & { readonly acks: Map<unknown, unknown> }>;
  use(middleware: (socket: Socket & { readonly id: string }, next: (error?: unknown) => void) => void): unknown;
  _onServerSideEmit(args: readonly unknown[]): void;
  _remove: (socket: unknown) => void;
}

/** The method by which Socket.IO's adapter visits the local sockets of a broadcast. Its types call it private. */
interface Visiting {
  apply(options: BroadcastOptions, visit: (socket: Socket) => void): void;
}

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
  readonly #link: ServerLink;
  /** The sockets whose connection recovery has been told of. */
  readonly #connected = new WeakSet<Socket>();
  #isFailing = false;
  /** The number of sessions that are being looked for. Undefined before the first. */
  #restoring: number | undefined;

  constructor(namespace: Namespace, link: ServerLink) {
    super(namespace);
    this.#link = link;
    namespace.use((socket, next) => {
      link.recovery?.noteSocket(socket);
      const { obstacle } = link;
      if (obstacle) obstacle.then(() => next(), next);
      else next();
    });
  }

  /** Resolves when the server is in its group. */
  ready(): Promise<void> {
    return this.#link.servers.ready();
  }

  override serverCount(): Promise<number> {
    return Promise.resolve(this.#link.servers.size);
  }

  /** Socket.IO has a socket join the room of its id when it connects, just before it tells the client. */
  override addAll(id: string, rooms: Set<Room>): void {
    const { recovery } = this.#link;
    const socket = recovery && this.nsp.sockets.get(id);
    if (socket) for (const room of rooms) if (!socket.rooms.has(room)) recovery.noteChange(socket, room, true);
    if (socket && !this.#connected.has(socket)) {
      this.#connected.add(socket);
      // before listeners for `join-room` can emit to it
      recovery?.connect(id, socket);
    }
    void super.addAll(id, rooms);
  }

  override del(id: string, room: Room): void {
    const socket = this.nsp.sockets.get(id);
    if (socket?.rooms.has(room)) this.#link.recovery?.noteChange(socket, room, false);
    void super.del(id, room);
  }

  override delAll(id: string): void {
    this.#link.recovery?.disconnect(id, this.nsp.sockets.get(id));
    super.delAll(id);
  }

  override persistSession(session: Omit<Session, 'missedPackets'>): void {
    this.#link.recovery?.persist(session);
  }

  /** Socket.IO takes null or a rejection to mean that the client is not recovered. */
  override async restoreSession(pid: string, offset: string): Promise<Session> {
    if (this.#restoring === undefined) this.#keepForArrivals();
    this.#restoring = (this.#restoring ?? 0) + 1;
    try {
      await this.#link.obstacle;
      return (await this.#link.recovery?.restore(this.nsp.name, pid, offset)) as Session;
    } finally {
      this.#restoring -= 1;
    }
  }

  override broadcast(packet: SocketIoPacket, options: BroadcastOptions): void {
    this.#broadcast(packet, options, this.#tell({ kind: 'broadcast', packet }, options));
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
    packet: SocketIoPacket,
    options: BroadcastOptions,
    count: (clients: number) => void,
    ack: (response: unknown) => void,
  ): void {
    const { size } = this.#link.servers;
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
    const batches: unknown[] = [super.fetchSockets(options)];
    await this.#gather({ kind: 'fetch' }, options, (sockets) => batches.push(sockets));
    return (await Promise.all(batches)).flat();
  }

  override async sockets(rooms: Set<Room>): Promise<Set<string>> {
    const sockets = (await this.fetchSockets({ rooms })) as Pick<LocalSocket, 'id'>[];
    return new Set(sockets.map(({ id }) => id));
  }

  override serverSideEmit(args: unknown[]): void {
    if (typeof args.at(-1) !== 'function') return void this.#tell({ kind: 'emit', args }, everybody);
    const ack = args.at(-1) as (error: unknown, responses: unknown[]) => void;
    const responses: unknown[] = [];
    this.#gather({ kind: 'emit-with-ack', args: args.slice(0, -1) }, everybody, (each) => responses.push(each)).then(
      () => ack(null, responses),
      (error: unknown) => ack(error, responses),
    );
  }

  /** Applies the command of another server to the local sockets. */
  obey(command: Command, answering: Answering, position: number | undefined): void {
    const { rooms, except, flags } = command.target;
    const options = { rooms: new Set(rooms), except: new Set(except), flags };
    switch (command.kind) {
      case 'broadcast':
        return this.#broadcast(command.packet, options, position);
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

  /** `cleanupEmptyChildNamespaces` replaces `_remove` by one that deletes the namespace, whoever is on the way in. */
  #keepForArrivals(): void {
    const { nsp } = this;
    const [deleting, plain] = [nsp._remove, (Object.getPrototypeOf(nsp) as Namespace)._remove];
    const isAwaited = () => this.#restoring !== 0 || this.#link.recovery?.isArriving(nsp.name);
    if (deleting !== plain) nsp._remove = (socket) => (isAwaited() ? plain : deleting).call(nsp, socket);
  }

  /** Broadcasts to local clients. An event with a position in the journal gets its offset. */
  #broadcast(packet: SocketIoPacket, options: BroadcastOptions, position: number | undefined): void {
    const { recovery } = this.#link;
    if (!recovery || position === undefined) return super.broadcast(packet, options);
    const now = performance.now();
    (this as unknown as Visiting).apply(options, (socket) => recovery.noteEvent(socket, position, now));
    super.broadcast(recovery.withOffset(packet, position), options);
  }

  /** Broadcasts to local clients, and forgets those that have not acknowledged when the asker stops waiting. */
  #askClients(packet: SocketIoPacket, options: BroadcastOptions, { give, count }: Answering): void {
    let missing = 0;
    const forget = (): void => {
      if (missing > 0) for (const { acks } of this.nsp.sockets.values()) acks.delete(packet.id);
    };
    const ack = (response: unknown): void => {
      missing -= 1;
      give(response);
    };
    super.broadcastWithAck(packet, options, (clients) => count((missing = clients)), ack);
    if (missing > 0) setTimeout(forget, options.flags?.timeout ?? this.#link.timeout).unref();
  }

  #commandOf(operation: NamespaceOperation, { rooms, except, flags = {} }: BroadcastOptions): Command {
    return {
      ...operation,
      namespace: this.nsp.name,
      target: { rooms: [...rooms], except: [...(except ?? [])], flags },
    };
  }

  #gather(operation: NamespaceOperation, options: BroadcastOptions, take: (result: unknown) => void): Promise<void> {
    return this.#link.gather(this.#commandOf(operation, options), take);
  }

  /**
   * Returns the command's position in the journal. The caller cannot learn of a failure. So a listener for `error` gets
   * it, or else the first of a series is printed.
   */
  #tell(operation: NamespaceOperation, options: BroadcastOptions): number | undefined {
    const { position, sent } = this.#link.tell(this.#commandOf(operation, options));
    sent?.then(
      () => (this.#isFailing = false),
      (error: unknown) => {
        if (this.listenerCount('error') > 0) this.emit('error', error);
        else if (!this.#isFailing)
          process.emitWarning(`Socket.IO has reached only its own clients: ${withoutContents(String(error))}`);
        this.#isFailing = true;
      },
    );
    return position;
  }
}

function giveSockets(sockets: readonly LocalSocket[], { give, count }: Answering): void {
  // session middleware puts its store into the handshake
  const details = sockets.map(({ id, handshake, rooms, data }) => {
    const sent = Object.entries(handshake).filter(([key]) => key !== 'sessionStore');
    return { id, handshake: Object.fromEntries(sent), rooms: [...rooms], data };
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

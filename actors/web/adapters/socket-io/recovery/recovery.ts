/**
 * Connection state recovery at one server. A client that comes back gets all that it has missed, once and in order, or
 * it is not recovered.
 *
 * A session stays with the server that lost the client, since only that one knows what it has sent, and in which order.
 * So recovery adds nothing to the traffic between servers while no client is lost.
 */
import { randomUUID } from 'node:crypto';
import type { Room, Session } from 'socket.io-adapter';
import { type Command, type SocketIoPacket, packetTypes } from '../commands.js';
import { attempt, bytesOf, type Format, owned, type PackedCommand } from '../format.js';
import type { ServerRequest } from '../servers.js';
import { Archive, type Limits } from './archive.js';
import { type Claimed, Handover, type RunRpc } from './handover.js';
import { type ClientEffect, follow, unseen } from './journal.js';
import { beginTrail, noteChange, noteEvent, offsetAt, replayOffset, type Trail } from './trail.js';

/** The parts of Socket.IO's socket that recovery uses. */
export interface Socket {
  pid: string;
  recovered: boolean;
  readonly nsp: { readonly name: string };
  readonly rooms: ReadonlySet<Room>;
  readonly handshake: { readonly auth: { readonly offset?: unknown } };
  readonly conn: { close(discard?: boolean): void };
  join(rooms: Room[]): unknown;
  leave(room: Room): unknown;
  packet(packet: SocketIoPacket): void;
  _onclose(reason: string): void;
  _cleanup(): void;
}

/** A session on its way through the middlewares. */
interface Arrival extends Claimed, Readonly<Record<'within' | 'pid' | 'offset', string>> {
  readonly at: number;
  socket?: Socket;
}

/** What an entry takes beyond its content, in bytes. */
const entryBytes = 512;
const expiryMillis = 1000;
/** No offset of this adapter is longer. */
const offsetLengthMax = 64;

/** The sessions of one server. */
export class SessionRecovery {
  readonly #archive: Archive;
  readonly handover: Handover;
  readonly #format: Format;
  readonly #timer: NodeJS.Timeout;
  /** The connected clients, by their private ids. */
  readonly #connected = new Map<string, { readonly socket: Socket; readonly trail: Trail }>();
  /** By the ids of their sockets. */
  readonly #arriving = new Map<string, Arrival>();

  constructor(id: string, format: Format, run: RunRpc, limits: Limits) {
    this.#archive = new Archive(id, limits);
    this.handover = new Handover(this.#archive, run, (within, pid) => this.#drop(within, pid));
    this.#format = format;
    const expire = (): void => {
      this.#archive.expire();
      const oldest = performance.now() - limits.unnoticedMillis;
      this.#turnAway(({ at }) => at < oldest);
    };
    this.#timer = setInterval(expire, expiryMillis).unref();
  }

  /** Writes a command into the journal if an absent client needs it, and returns its position. */
  record(command: Command, request: ServerRequest | undefined): number | undefined {
    const effect = effectOf(command, request);
    if (!effect) return undefined;
    const { namespace, target } = command;
    const bytes = entryBytes + bytesOf(effect) + bytesOf(target);
    return this.#archive.add({ effect, namespace, target, stamp: request?.stamp, at: performance.now(), bytes });
  }

  /** The event at a position with its offset, which Socket.IO's client takes from the end of the arguments. */
  withOffset(packet: SocketIoPacket, position: number): SocketIoPacket {
    return { ...packet, data: [...packet.data, offsetAt(this.#archive.own.id, position)] };
  }

  /** Notes that a client is sent the event at a position. */
  noteEvent({ pid }: Socket, position: number, now: number): void {
    const trail = this.#connected.get(pid)?.trail;
    if (trail) noteEvent(trail, position, now);
  }

  /** Notes that a client joins or leaves a room. */
  noteChange({ pid }: Socket, room: Room, isIn: boolean): void {
    const trail = this.#connected.get(pid)?.trail;
    if (trail) noteChange(trail, this.#archive.own, room, isIn);
  }

  /**
   * Finds the session of a client. The missed events wait for {@link connect}: a middleware may still refuse the
   * client, and more events may come while it decides.
   */
  async restore(within: string, pid: string, offset: string): Promise<Session | null> {
    if (pid.length > offsetLengthMax || offset.length > offsetLengthMax) return null;
    const claimed = await this.handover.claim(within, pid, offset);
    if (!claimed) return null;
    const { sid, rooms, live, data } = claimed;
    const session = { sid, pid, rooms: [...rooms], data: live ? live.data : data && this.#format.unpackResult(data) };
    this.#arriving.set(sid, { ...claimed, within, pid, offset, at: performance.now() });
    return { ...session, missedPackets: [] };
  }

  /** Notes the socket that goes through the middlewares. */
  noteSocket(socket: Socket & { readonly id: string }): void {
    const arrival = this.#arriving.get(socket.id);
    if (arrival) arrival.socket = socket;
  }

  /** True if a session is on its way through the middlewares of a namespace. */
  isArriving(namespace: string): boolean {
    return [...this.#arriving.values()].some(({ within }) => within === namespace);
  }

  /** Begins the trail of a client, and sends it what it has missed. Socket.IO then tells it that it is connected. */
  connect(sid: string, socket: Socket): void {
    const rooms = new Set(socket.rooms);
    const missed = socket.recovered ? this.#catchUp(sid, rooms) : [];
    if (missed && socket.recovered) {
      for (const room of [...socket.rooms]) if (!rooms.has(room)) socket.leave(room);
      socket.join([...rooms]);
    }
    const packets = missed && attempt(() => missed.map((parcel) => this.#format.unpack(parcel)));
    if (!missed || !packets?.every((command) => 'packet' in command)) return startAnew(socket);
    const { offset } = socket.handshake.auth;
    const base = typeof offset === 'string' && offset.length <= offsetLengthMax ? offset : undefined;
    const trail = beginTrail(socket.nsp.name, this.#archive.own, base, missed.length);
    this.#connected.set(socket.pid, { socket, trail });
    this.#archive.keepReplay(trail, missed);
    for (const [i, { packet }] of packets.entries()) {
      socket.packet({ type: packetTypes.event, data: [...packet.data, replayOffset(trail, i + 1)] });
    }
  }

  /** Keeps the session of a client whose connection is lost. */
  persist({ sid, pid, rooms, data }: Omit<Session, 'missedPackets'>): void {
    const trail = this.#connected.get(pid)?.trail;
    if (!trail) return;
    const packed = attempt(() => owned(this.#format.packResult(data, true)));
    const end = this.#archive.own.next;
    this.#archive.keep({ sid, pid, rooms, data: packed, live: { data }, trail, end, at: performance.now() });
    this.handover.backUp(pid);
  }

  /** Forgets a socket that has ended. It is undefined if it has never been connected: then its client may try again. */
  disconnect(sid: string, socket: Socket | undefined): void {
    if (socket) this.#connected.delete(socket.pid);
    const arrival = this.#arriving.get(sid);
    const rooms = new Set(arrival?.rooms);
    const replay = this.#catchUp(sid, rooms);
    if (!arrival || !replay) return;
    const { within, pid, offset, data, live, at, age } = arrival;
    const trail = beginTrail(within, this.#archive.own, offset, replay.length);
    this.#archive.keep({ sid, pid, rooms: [...rooms], data, live, trail, replay, end: trail.origin + 1, at: at - age });
    this.handover.backUp(pid);
  }

  /** Gives up all histories, since this server may have missed commands. */
  forget(): void {
    this.#archive.clear();
    for (const { trail } of this.#connected.values()) trail.floor = this.#archive.own.next;
  }

  /** Hands the sessions to another server. If none takes them, their clients are not recovered. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#turnAway(() => true);
    await this.handover.close().catch(() => undefined);
    this.#archive.clear();
  }

  /** Ends an arrival, and adds what has happened since the claim. Undefined if the client cannot be recovered after all. */
  #catchUp(sid: string, rooms: Set<Room>): PackedCommand[] | undefined {
    const claimed = this.#arriving.get(sid);
    this.#arriving.delete(sid);
    const entries = claimed && this.#archive.own.slice(claimed.journalSwitch.position);
    if (!entries) return undefined;
    const { journalSwitch, within, missed } = claimed;
    return follow(unseen(entries, journalSwitch.seen), within, rooms, missed) ? missed : undefined;
  }

  /** Ends attempts that are still in a middleware. Their sessions go back to the archive. */
  #turnAway(isChosen: (arrival: Arrival) => boolean): void {
    for (const { socket } of [...this.#arriving.values()].filter(isChosen)) {
      if (!socket) continue;
      socket._cleanup();
      // Socket.IO does that again after the middleware, when the id may belong to the next attempt
      socket._cleanup = () => undefined;
      socket.conn.close(true);
    }
  }

  #drop(within: string, pid: string): void {
    this.#turnAway((arrival) => arrival.pid === pid && arrival.within === within);
    const socket = this.#connected.get(pid)?.socket;
    if (socket?.nsp.name !== within) return;
    socket._onclose('transport close');
    socket.conn.close(true);
  }
}

/** Packets that are volatile or want an acknowledgement are not kept, as in Socket.IO's own adapters. */
function effectOf(command: Command, request: ServerRequest | undefined): ClientEffect | undefined {
  if (command.kind === 'join' || command.kind === 'leave') return { kind: command.kind, changed: [...command.rooms] };
  if (command.kind === 'disconnect') return { kind: 'disconnect' };
  if (command.kind !== 'broadcast' || command.target.flags.volatile) return undefined;
  if (command.packet.type !== packetTypes.event || command.packet.id !== undefined) return undefined;
  if (!request) return { kind: 'event' };
  return { kind: 'event', parcel: owned({ command: request.command, ...(request.exact && { exact: request.exact }) }) };
}

/**
 * Cancels a recovery. A new private id tells the client so. The socket has its old id, rooms and data, so its
 * connection ends, and the client comes again as a new one.
 */
function startAnew(socket: Socket): void {
  socket.recovered = false;
  socket.pid = randomUUID();
  process.nextTick(() => socket.conn.close());
}

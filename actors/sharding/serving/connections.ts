/**
 * Connections from any process to a service of a shard's holder. All that one node has for another in a turn of the event
 * loop shares one point-to-point message. Those are reliable while both nodes stay in the domain.
 */
import type { NodeId } from '../../../lib/ids.js';
import { objectionTo } from '../../groups/host/callbacks/authorizing.js';
import { postToLayer } from '../../groups/messages/remote.js';
import { GroupRefused, RequestRefused } from '../../groups/errors/errors.js';
import type { Cells, Connection } from '../layer.js';
import type { LocalShard } from '../node/local-shard.js';
import type { Sharding } from '../node/sharding.js';
import { isAmong, serverOf, type Server, type ServiceName } from './servers.js';
import { ofClosedShard } from '../../groups/errors/closed-shards.js';

/** A message to a node is full at about this size. */
const frameBytes = 256 * 1024;
/** The pause while a node takes no more messages, in milliseconds. */
const retryMillis = 10;

/**
 * A frame is one flat list. Each entry has the number of the receiving end, a step, the number of its cells, and those.
 * A server's end has its client's number, negated.
 */
type Frame = Cells[number][];

/** `hello` has the shard, the service and the first shard of the group, and `close` may have a refusal. */
const Step = { message: 0, hello: 1, open: 2, close: 3 } as const;

/** A client's standing request for a connection. It reconnects whenever the server changes. */
interface Dialer {
  readonly shard: LocalShard;
  readonly service: ServiceName;
  readonly onOpen: (connection: Connection) => void;
  readonly onError: (error: Error) => void;
  attempt?: { readonly end: End; readonly server: Server; readonly head: LocalShard } | undefined;
}

/** The servers that one poll has found, by the first shards of their groups. */
type Servers = Record<ServiceName, Map<LocalShard, Server | undefined>>;

/** What a `hello` asks for. A connection is made with one group, whose view tells its client when it has ended. */
export interface Wish {
  readonly service: unknown;
  readonly shard: number;
  readonly first: number;
}

/** A service that runs here. Its connections close when the signal aborts. */
export interface Acceptor {
  readonly signal: AbortSignal;
  accept(connection: Connection): void;
}

/** Another node, or this one. */
class Peer {
  readonly ends = new Map<number, End>();
  /** What waits to be sent, and the size of the last frame. */
  readonly frames: Frame[] = [];
  #bytes = 0;
  isFull = false;

  constructor(
    readonly node: NodeId,
    private readonly bytesMax: number,
    private readonly wake: () => void,
  ) {}

  put(end: number, step: number, cells: Cells): void {
    if (this.frames.length === 0) this.wake();
    let bytes = 16;
    for (const cell of cells)
      bytes += 9 + (typeof cell === 'string' ? 3 * cell.length : typeof cell === 'object' ? cell.length : 0);
    if (this.frames.length === 0 || this.#bytes + bytes > this.bytesMax) {
      this.frames.push([]);
      this.#bytes = 0;
    }
    this.#bytes += bytes;
    this.frames.at(-1)?.push(end, step, cells.length, ...cells);
  }
}

/** A connection's end. A server's end waits unopened until its service runs. */
class End implements Connection {
  isOpen = false;
  onMessage?: (cells: Cells) => void;
  onClose?: () => void;
  #among: Set<End> | undefined;

  constructor(
    private readonly peer: Peer,
    private readonly number: number,
    readonly client: string,
    readonly to: Dialer | Wish,
  ) {
    peer.ends.set(number, this);
  }

  get isFull(): boolean {
    return this.peer.isFull;
  }

  send(cells: Cells): void {
    if (this.isOpen) this.peer.put(-this.number, Step.message, cells);
  }

  /** Keeps it in this set, and no other, until it closes. */
  moveTo(ends: Set<End>): void {
    this.#among?.delete(this);
    this.#among = ends.add(this);
  }

  open(accept: (connection: Connection) => void): void {
    this.isOpen = true;
    if (this.number < 0) this.peer.put(-this.number, Step.open, []);
    accept(this);
  }

  close(refusal = ''): void {
    if (!this.peer.ends.delete(this.number)) return;
    this.isOpen = false;
    this.#among?.delete(this);
    this.peer.put(-this.number, Step.close, [refusal]);
    if ('onOpen' in this.to) this.to.attempt = undefined;
    this.onClose?.();
  }
}

/** The connections of one node's sharded actors. */
export class Connections {
  readonly #peers = new Map<NodeId, Peer>();
  readonly #dialers = new Set<Dialer>();
  /** The server's ends: those of each service, and those whose service does not run. */
  readonly #served = new Map<Acceptor, Set<End>>();
  readonly #waiting = new Set<End>();
  #self: NodeId | undefined;

  /** `serviceFor` may begin the service. */
  constructor(
    private readonly sharding: Sharding,
    private readonly serviceFor: (wish: Wish) => Acceptor | undefined,
  ) {}

  /** Returns the function that starts to connect, and to reconnect until an error. */
  dialer(dialer: Dialer): () => void {
    return () => {
      if (this.#dialers.has(dialer)) return;
      this.#dialers.add(dialer);
      if (this.sharding.end) this.#dial(dialer);
      this.sharding.wake();
    };
  }

  /** Opens the waiting connections whose services can run now. */
  admitWaiting(): void {
    for (const end of this.#waiting) this.#admit(end);
  }

  /** Follows the domain and the placement. */
  poll(): void {
    this.#dropDeparted();
    this.admitWaiting();
    const servers: Servers = { term: new Map(), watch: new Map() };
    for (const dialer of [...this.#dialers]) this.#dial(dialer, undefined, servers);
  }

  /** Takes a frame. */
  receive(from: NodeId, frame: Frame): void {
    const { host, shards, settings } = this.sharding;
    const peer = this.#peerOf(from);
    let objection: string | null | undefined;
    for (let at = 0; at < frame.length;) {
      const [number, step, count] = [frame[at++], frame[at++], frame[at++]] as [number, number, number];
      const cells = frame.slice(at, (at += count >>> 0));
      const shard = step === Step.hello && shards[Number(cells[0])];
      const end = shard
        ? new End(peer, number, from, {
            service: cells[1],
            shard: shard.number,
            first: Number(cells[2] ?? shard.number),
          })
        : peer.ends.get(number);
      if (!end) continue;
      const { to } = end;
      if (number < 0 && objection === undefined) objection = objectionTo(host, settings.name, from);
      if (number < 0 && objection !== null) end.close(objection || 'authorize said no');
      else if (step === Step.message) end.onMessage?.(cells);
      else if (step === Step.close) {
        end.close();
        if ('onOpen' in to) this.#dial(to, cells[0] ? new RequestRefused(settings.name, String(cells[0])) : undefined);
      } else if ('onOpen' in to) end.open(to.onOpen);
      else {
        end.moveTo(this.#waiting);
        this.#admit(end);
      }
    }
  }

  #admit(end: End): void {
    const service = this.serviceFor(end.to as Wish);
    if (!service) return;
    end.moveTo(this.#served.get(service) ?? this.#follow(service));
    end.open((each) => service.accept(each));
  }

  #follow(service: Acceptor): Set<End> {
    const ends = new Set<End>();
    this.#served.set(service, ends);
    service.signal.addEventListener('abort', () => {
      this.#served.delete(service);
      for (const end of ends) end.close();
    });
    return ends;
  }

  /** An open connection stays while its server is a member, so that a client never has two in one term. */
  #dial(dialer: Dialer, refusal?: Error, servers?: Servers): void {
    const { sharding } = this;
    const { host } = sharding;
    const { shard, service, attempt } = dialer;
    const known = servers?.[service] ?? new Map<LocalShard, Server | undefined>();
    if (!known.has(shard.head)) known.set(shard.head, serverOf(sharding, shard, service));
    const standstill = service === 'term' && sharding.standstillAt(known.get(shard.head)?.node ?? '');
    if (standstill) refusal ??= ofClosedShard(new GroupRefused(sharding.settings.name, standstill));
    const error = refusal ?? sharding.end ?? host.shards.routes.get(shard.group)?.refusal();
    const server = error ? undefined : known.get(shard.head);
    const isWanted = attempt && !error && (attempt.end.isOpen || attempt.server.node === server?.node);
    if (isWanted && attempt.head === shard.head && isAmong(sharding, shard.head, attempt.server)) return;
    attempt?.end.close();
    if (error && this.#dialers.delete(dialer)) dialer.onError(error);
    if (!server) return;
    const peer = this.#peerOf(server.node);
    const number = host.shards.layers.nextNumber();
    dialer.attempt = { server, head: shard.head, end: new End(peer, number, host.incarnation.id, dialer) };
    peer.put(-number, Step.hello, [shard.number, service, shard.head.number]);
  }

  #peerOf(node: NodeId): Peer {
    const { loop, incarnation, options } = this.sharding.host;
    if (this.#self !== incarnation.id) this.#dropDeparted();
    const bytesMax = Math.min(frameBytes, options.messageBytesMax / 2);
    return this.#peers.getOrInsertComputed(
      node,
      () => new Peer(node, bytesMax, () => loop.beforePolledSend(() => this.#flush(node))),
    );
  }

  #dropDeparted(): void {
    const { id, domain } = this.sharding.host.incarnation;
    const present = new Set(this.#self === id ? domain?.nodes.map((node) => node.id) : []);
    this.#self = id;
    for (const { node, ends } of [...this.#peers.values()]) {
      if (present.has(node)) continue;
      this.#peers.delete(node);
      for (const end of ends.values()) end.close();
    }
  }

  #flush(node: NodeId): void {
    const { host, settings } = this.sharding;
    const peer = this.#peers.get(node);
    if (!peer || this.#self !== host.incarnation.id) return;
    // a backup must not get a commit without the commit of another shard that it has awaited
    const pause = host.members.relayPauses.on(settings);
    if (pause) return void pause.set(peer, () => host.loop.beforeSend(() => this.#flush(node)));
    const { frames } = peer;
    if (node === this.#self) return frames.splice(0).forEach((frame) => this.receive(node, frame));
    while (frames[0] && postToLayer(host, node, settings.name, frames[0])) frames.shift();
    peer.isFull = frames.length > 0;
    if (peer.isFull && !this.sharding.end) host.runtime.after(retryMillis, () => this.#flush(node), 'background');
  }
}

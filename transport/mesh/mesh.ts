/**
 * A full mesh: one connection to each peer carries datagrams and stream messages in both directions.
 *
 * A peer is known by the address that it advertises in the handshake. The dialled address may differ: it can be a seed,
 * a DNS record or a forwarded port.
 *
 * This file decides which connection to each peer is in use, and when the core hears of a break. Whom to dial, and when,
 * is in `targets.ts`, the dialling in `attempts.ts`, and what is sent to whom in `sending.ts`.
 *
 * Two nodes may dial each other at once, and must keep one of the two connections. The dialler decides after the
 * handshake:
 *
 *   handshake →   ← handshake, reply(has)   go →
 *
 * Invariants:
 * - At most one connection to a peer is in use. The choice loses nothing, since nothing is written before it.
 * - If both dial at once, the node with the smaller address sends `go`, and the other waits for that. If `has` says
 *   that a `go` is already on its way, even the smaller one waits for it.
 * - A `go` while there is a connection means that the peer has lost that one. The core hears of the break, and then the
 *   new connection is used.
 * - The core hears of a break once, after everything that came over the connection. The write queue is dropped with it.
 *   A failed dial counts as a break if stream messages were queued.
 */
import type { Socket } from 'node:net';
import { Connection } from '../connections/connection.js';
import { Dialler } from '../connections/dialling.js';
import type { RecordChannel } from '../connections/handshake.js';
import { type ConnectionsOptions, Listener } from '../connections/listener.js';
import { MessageKind } from '../connections/messages.js';
import { strayAddress } from '../discovery/own-address.js';
import { WriteQueue } from './write-queue.js';
import { type DialTarget, Targets } from './targets.js';

/** Another node, known by the address that it advertises. */
export class MeshPeer {
  /** The connection in use. */
  link: Connection | null = null;
  /** Connections that the peer has dialled, and that wait for its `go`. */
  readonly arriving = new Set<Connection>();
  /** Connections that this node has dialled and not yet chosen or dropped. They lead to the peer, or may. */
  readonly attempts = new Set<ConnectAttempt>();
  /** A send has found the connection broken. The handler hears of it in the next turn; until then sends are dropped. */
  isDoomed = false;
  /** Stream messages were queued, so a break may lose some. */
  hasMessages = false;
  /** True once a datagram of it has come. */
  hasSpoken = false;
  /** The arrival time of the last bytes that were reported to the handlers. */
  toldAt = Infinity;
  readonly flow = new WriteQueue();

  constructor(readonly address: string) {}
}

/** A connection that this node has opened, before it is decided about. */
export interface ConnectAttempt {
  readonly target: DialTarget;
  readonly connection: Connection;
  /** Who answered; until somebody has, the node of the target's address. */
  peer: MeshPeer;
  /** It waits for the outcome of the connection that the peer has dialled. */
  isHeld: boolean;
  /** The peer believes that it has a connection already. */
  peerHas: boolean;
}

/** What a mesh needs to know. */
interface MeshOptions extends ConnectionsOptions {
  /** True if the seeds come from the user, who wants to hear of those that fail. */
  readonly logsSeeds: boolean;
}

/** One node's mesh. */
export class Mesh {
  /** The address that this node advertises. */
  readonly self: string;
  readonly dialler: Dialler;
  readonly listener: Listener;
  readonly targets: Targets;
  /** The random addresses of running self-checks, and whether each has arrived at this node's listener. */
  readonly selfChecks = new Map<string, boolean>();
  /** The multicasts of this turn of the event loop. */
  readonly multicasts: Uint8Array[] = [];
  isFlushDue = false;
  /** The number of dropped datagrams. */
  droppedCount = 0;
  /** The node is closing: no handler is called any more. */
  isClosing = false;
  /** By address. */
  readonly peers = new Map<string, MeshPeer>();
  /** Connections that are finished, and that the other end may not have closed yet. */
  readonly #finishing: Connection[] = [];
  readonly #unwatch: (() => void) | undefined;

  constructor(readonly options: MeshOptions) {
    this.self = options.address;
    this.targets = new Targets(this.self, options.medium.addressFault);
    this.dialler = new Dialler(options);
    this.listener = new Listener(options, { identified: (...arrival) => this.#arrive(...arrival) });
    this.#unwatch = options.keyring?.watch(() => this.peers.forEach(({ link }) => link?.rekey()));
  }

  /** Datagrams that the system has not taken yet. */
  get datagramsPending(): number {
    return this.peers.values().reduce((sum, { flow }) => sum + flow.datagrams.count, 0);
  }

  /** Writes what is queued and calls no handler any more. Call it once. */
  close(millisMax?: number): Promise<void> {
    this.#unwatch?.();
    this.isClosing = true;
    return this.listener.close(this.dialler.sockets, () => this.#finishIdle(), millisMax);
  }

  /** The peer of this address. */
  at(address: string): MeshPeer {
    return this.peers.getOrInsertComputed(address, () => new MeshPeer(address));
  }

  /** Forgets a peer that has no connection and no attempt under way. */
  prune(peer: MeshPeer): void {
    if (!isReachable(peer) && !peer.isDoomed && this.peers.get(peer.address) === peer) {
      this.peers.delete(peer.address);
    }
  }

  // --- choosing a connection ---

  /** Takes in a connection that a peer has opened; `rest` is what came behind its handshake. */
  #arrive(socket: Socket, address: string, rest: Uint8Array, records: RecordChannel | undefined): void {
    if (this.selfChecks.has(address)) {
      this.selfChecks.set(address, true);
      return void socket.destroy();
    }
    if (address === this.self) return void socket.end(() => socket.destroy());
    const peer = this.at(address);
    const connection = new Connection(socket, records, {
      message: (kind, bytes) => {
        if (peer.link === connection) this.receive(peer, connection, kind, bytes);
        else if (kind !== MessageKind.go || !peer.arriving.delete(connection)) {
          connection.fail('it broke the protocol: no go after its greeting');
        } else if (peer.isDoomed) connection.fail('the connection before it broke just now');
        else this.#use(peer, connection);
      },
      ended: (why) => {
        if (peer.arriving.delete(connection)) this.settle(peer, why);
        else this.noteEnd(peer, connection, why);
      },
    });
    connection.hurry();
    peer.arriving.add(connection);
    connection.say(MessageKind.reply, [Uint8Array.of(peer.link === null ? 0 : 1)]);
    connection.take(rest);
  }

  /** Decides whether a connection that this node has opened is the one to use. */
  decide(attempt: ConnectAttempt): void {
    const { peer, connection, target } = attempt;
    if (peer.link !== null) {
      this.targets.noteSuccess(target);
      return this.abandon(attempt);
    }
    // the peer would see a second break
    if (this.isClosing && peer.flow.isEmpty) return this.abandon(attempt);
    attempt.isHeld = peer.arriving.size > 0 && (attempt.peerHas || this.self > peer.address);
    if (attempt.isHeld) return;
    connection.say(MessageKind.go);
    this.forget(attempt);
    for (const other of peer.arriving) other.drop();
    peer.arriving.clear();
    this.#use(peer, connection);
  }

  /** Removes an attempt that has succeeded or failed. */
  forget(attempt: ConnectAttempt): void {
    attempt.peer.attempts.delete(attempt);
    attempt.target.isDialled = false;
  }

  /** Closes and removes an attempt that is not needed. */
  abandon(attempt: ConnectAttempt): void {
    attempt.connection.drop();
    this.forget(attempt);
  }

  /** Call it when a connection or an attempt has ended. If the peer has no other, its write queue is dropped. */
  settle(peer: MeshPeer, why: string): void {
    if (peer.link !== null) return;
    if (peer.arriving.size === 0) for (const attempt of peer.attempts) if (attempt.isHeld) this.decide(attempt);
    if (isReachable(peer)) return;
    // before any handler is called: it may send to this peer again
    this.prune(peer);
    if (!peer.isDoomed) this.#lose(peer, why, false);
  }

  #use(peer: MeshPeer, connection: Connection): void {
    const { reporter, medium } = this.options;
    const former = peer.link;
    peer.link = connection;
    if (medium.canBeHalfOpen) connection.watch();
    else connection.watchWrites();
    const stray = strayAddress(this.self, peer.address, connection.socket);
    if (stray !== '') reporter.report('stray', stray);
    if (former !== null) {
      former.drop();
      const why = 'the peer has lost it and made a new one';
      // two nodes that advertise one address would take the connection from each other again and again
      reporter.report(
        'replaced',
        `connection to ${peer.address} replaced: ${why}, or two nodes advertise this address`,
      );
      this.#lose(peer, why, true);
    }
    this.targets.noteLink(peer.address);
    for (const attempt of peer.attempts) if (attempt.isHeld) this.abandon(attempt);
    peer.flow.pump(connection);
  }

  // --- the connection in use ---

  /** A message came over the connection in use. */
  receive(peer: MeshPeer, connection: Connection, kind: number, bytes: Uint8Array): void {
    if (this.isClosing) return;
    const { handlers } = this.options;
    peer.toldAt = connection.heardAt;
    peer.hasSpoken ||= kind === MessageKind.datagram;
    if (kind === MessageKind.datagram) handlers.datagram(bytes, peer.address);
    else if (kind === MessageKind.stream) handlers.stream(bytes, peer.address);
    else if (kind === MessageKind.ping) connection.say(MessageKind.alive);
    else if (kind !== MessageKind.alive) connection.fail('it broke the protocol: a second handshake');
  }

  /** Reports partly received messages as signs of life: on a slow path the rest may take seconds. */
  tellOfParts(): void {
    for (const peer of this.peers.values()) {
      if (this.isClosing || peer.link === null || peer.link.heardAt <= peer.toldAt) continue;
      peer.toldAt = peer.link.heardAt;
      this.options.handlers.arriving?.(peer.address);
    }
  }

  /** A connection has ended; if it was the one in use, that is a break. */
  noteEnd(peer: MeshPeer, connection: Connection, why: string): void {
    if (peer.link !== connection) return;
    peer.link = null;
    this.targets.noteBreak(peer.address, performance.now());
    this.#lose(peer, why, true);
    this.settle(peer, why);
  }

  /** Breaks a connection from inside a call. Reports that in the next turn: handlers run from the event loop only. */
  doom(peer: MeshPeer, why: string): void {
    peer.isDoomed = true;
    const { link } = peer;
    peer.link = null;
    peer.flow.clear();
    link?.drop();
    setImmediate(() => {
      peer.isDoomed = false;
      this.#lose(peer, why, link !== null, true);
      if (link !== null) this.options.reporter.report('backlog', `connection to ${peer.address} given up: ${why}`);
      this.settle(peer, why);
    });
  }

  /** Drops a peer's write queue. Reports a break if there was a connection, or if stream messages were queued. */
  #lose(peer: MeshPeer, why: string, wasUp: boolean, mustTell = wasUp): void {
    const isNews = mustTell || peer.hasMessages;
    this.droppedCount += peer.flow.clear();
    peer.hasMessages = false;
    if (isNews && !this.isClosing) this.options.handlers.streamDown(peer.address, why, wasUp);
  }

  /** Counts datagrams that a peer does not get. */
  drop(peer: MeshPeer, count: number): void {
    this.droppedCount += count;
    // no log: the core knows that this peer is not connected, or will be told
    if (peer.link === null) return;
    const what = `${count} datagrams to ${peer.address} dropped: it takes less than it is sent`;
    this.options.reporter.report('dropped', `${what}; ${this.droppedCount} in all. Check that node and its network`);
  }

  /** While the node closes: ends connections on which nothing is left to write. True once all have closed. */
  #finishIdle(): boolean {
    for (const peer of this.peers.values()) {
      if (peer.link === null || !peer.flow.isEmpty) continue;
      this.#finishing.push(peer.link);
      peer.link.finish();
      peer.link = null;
    }
    const isWriting = [...this.peers.values()].some((peer) => !peer.flow.isEmpty && isReachable(peer));
    return !isWriting && this.#finishing.every(({ socket }) => socket.destroyed);
  }
}

/** True if there is a connection to a peer, or may soon be one. */
export function isReachable({ link, arriving, attempts }: MeshPeer): boolean {
  return link !== null || arriving.size > 0 || attempts.size > 0;
}

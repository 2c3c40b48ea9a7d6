/**
 * The peers of a mesh: which connection to each is in use, what is queued for it, and when the core hears of a break.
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
import { entryOf } from '../../lib/lists.js';
import { Connection } from '../connections/connection.js';
import type { RecordChannel } from '../connections/handshake.js';
import { MessageKind } from '../connections/messages.js';
import { strayAddress } from '../discovery/own-address.js';
import type { Reporter } from '../reporter.js';
import type { TransportHandlers } from '../transport.js';
import { WriteQueue } from './write-queue.js';
import type { DialTarget, Targets } from './targets.js';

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

/** All peers of a node. */
export class Peers {
  /** The number of dropped datagrams. */
  droppedCount = 0;
  /** The node is closing: no handler is called any more. */
  isClosing = false;
  /** By address. */
  readonly known = new Map<string, MeshPeer>();
  /** Connections that are finished, and that the other end may not have closed yet. */
  readonly #finishing: Connection[] = [];

  constructor(
    private readonly self: string,
    private readonly targets: Targets,
    private readonly handlers: TransportHandlers,
    private readonly reporter: Reporter,
  ) {}

  /** The peer of this address. */
  at(address: string): MeshPeer {
    return entryOf(this.known, address, () => new MeshPeer(address));
  }

  /** Forgets a peer that has no connection and no attempt under way. */
  prune(peer: MeshPeer): void {
    if (!isReachable(peer) && !peer.isDoomed && this.known.get(peer.address) === peer) {
      this.known.delete(peer.address);
    }
  }

  // --- choosing a connection ---

  /** Takes in a connection that a peer has opened; `rest` is what came behind its handshake. */
  arrive(address: string, socket: Socket, rest: Uint8Array, records: RecordChannel | undefined): void {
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
      this.abandon(attempt);
      return;
    }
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
    const { self, targets, reporter } = this;
    const former = peer.link;
    peer.link = connection;
    connection.watch();
    const stray = strayAddress(self, peer.address, connection.socket);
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
    targets.noteLink(peer.address);
    for (const attempt of peer.attempts) if (attempt.isHeld) this.abandon(attempt);
    peer.flow.pump(connection);
  }

  // --- the connection in use ---

  /** A message came over the connection in use. */
  receive(peer: MeshPeer, connection: Connection, kind: number, bytes: Uint8Array): void {
    if (this.isClosing) return;
    const { handlers } = this;
    peer.toldAt = connection.heardAt;
    peer.hasSpoken ||= kind === MessageKind.datagram;
    if (kind === MessageKind.datagram) handlers.datagram(bytes, peer.address);
    else if (kind === MessageKind.stream) handlers.stream(bytes, peer.address);
    else if (kind !== MessageKind.alive) connection.fail('it broke the protocol: a second handshake');
  }

  /** Reports partly received messages as signs of life: on a slow path the rest may take seconds. */
  tellOfParts(): void {
    for (const peer of this.known.values()) {
      if (this.isClosing || peer.link === null || peer.link.heardAt <= peer.toldAt) continue;
      peer.toldAt = peer.link.heardAt;
      this.handlers.arriving?.(peer.address);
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
      if (link !== null) this.reporter.report('backlog', `connection to ${peer.address} given up: ${why}`);
      this.settle(peer, why);
    });
  }

  /** Drops a peer's write queue. Reports a break if there was a connection, or if stream messages were queued. */
  #lose(peer: MeshPeer, why: string, wasUp: boolean, mustTell = wasUp): void {
    const isNews = mustTell || peer.hasMessages;
    this.droppedCount += peer.flow.clear();
    peer.hasMessages = false;
    if (isNews && !this.isClosing) this.handlers.streamDown(peer.address, why, wasUp);
  }

  /** Counts datagrams that a peer does not get. */
  drop(peer: MeshPeer, count: number): void {
    this.droppedCount += count;
    // no log: the core knows that this peer is not connected, or will be told
    if (peer.link === null) return;
    const what = `${count} datagrams to ${peer.address} dropped: it takes less than it is sent`;
    this.reporter.report('dropped', `${what}; ${this.droppedCount} in all`);
  }

  /** While the node closes: ends connections on which nothing is left to write. True once all have closed. */
  finishIdle(): boolean {
    for (const peer of this.known.values()) {
      if (peer.link === null || !peer.flow.isEmpty) continue;
      this.#finishing.push(peer.link);
      peer.link.finish();
      peer.link = null;
    }
    const isWriting = [...this.known.values()].some((peer) => !peer.flow.isEmpty && isReachable(peer));
    return !isWriting && this.#finishing.every(({ socket }) => socket.destroyed);
  }
}

/** True if there is a connection to a peer, or may soon be one. */
export function isReachable({ link, arriving, attempts }: MeshPeer): boolean {
  return link !== null || arriving.size > 0 || attempts.size > 0;
}

/**
 * A mesh: one connection to each peer, over which everything goes, datagrams and stream messages, in both directions.
 *
 * A peer is known by its address, which it tells in its greeting. The address at which it was connected to (a seed, an address of a name, a
 * port that is forwarded) may be another.
 *
 * | subject | file |
 * |---|---|
 * | whom to connect to, and when | `targets.ts` |
 * | connecting, and who answers | `attempts.ts` |
 * | which connection to a peer is used, and what its break means | `peers.ts` |
 * | what is sent to whom | `sending.ts` |
 * | what waits to be written to one peer | `outflow.ts` |
 */
import type { Server } from 'node:net';
import type { Found } from '../../lib/events.js';
import { addressFault, type Endpoint } from '../addresses.js';
import { closeAll } from '../connections/closing.js';
import type { Origin } from '../connections/dialling.js';
import { type Door, openDoor } from '../connections/door.js';
import { meshMagic } from '../connections/greeting.js';
import { Greeter } from '../connections/greeter.js';
import { probeAt } from '../connections/probe.js';
import type { Keyring } from '../keyring.js';
import type { Reporter } from '../reporter.js';
import type { TransportHandlers } from '../transport.js';
import { Attempts } from './attempts.js';
import { Namesakes } from './namesakes.js';
import { Peers } from './peers.js';
import { type SeedSight, sightOf } from './seed-sight.js';
import { SelfQuestions } from './self-question.js';
import { Sender } from './sending.js';
import { Targets } from './targets.js';

/** How often a node looks whether there are peers to connect to. */
const lookMillis = 100;

/** What a mesh needs from its transport. */
export interface MeshOptions {
  /** Listens. The mesh takes its connections and closes it. */
  readonly server: Server;
  /** The address that this node tells others. */
  readonly address: string;
  readonly domain: string;
  /** The keys of the domain; undefined: none. */
  readonly keyring: Keyring | undefined;
  readonly handlers: TransportHandlers;
  readonly reporter: Reporter;
  /** Connects only to this machine, from this address; undefined: to anywhere. */
  readonly localAddress: string | undefined;
}

/** A mesh that is open. */
export class Mesh {
  readonly #peers: Peers;
  readonly #targets: Targets;
  readonly #attempts: Attempts;
  readonly #sender: Sender;
  readonly #origin: Origin;
  readonly #door: Door;
  readonly #timer: NodeJS.Timeout;
  readonly #unwatch: (() => void) | undefined;
  #closed: Promise<void> | undefined;

  constructor({ server, address: self, domain, keyring, handlers, reporter, localAddress }: MeshOptions) {
    const greeter = new Greeter({ domain, address: self, keyring, magic: meshMagic, isAnswered: true });
    const origin: Origin = { localAddress, sockets: new Set() };
    const questions = new SelfQuestions(greeter, origin);
    const targets = new Targets(self);
    const peers = new Peers({ self, targets, handlers, reporter });
    const namesakes = new Namesakes({ self, targets, questions, reporter });
    const attempts = new Attempts({ self, greeter, origin, targets, peers, namesakes, reporter });
    this.#peers = peers;
    this.#targets = targets;
    this.#attempts = attempts;
    this.#sender = new Sender({ self, targets, peers, attempts, handlers, reporter });
    this.#origin = origin;
    this.#door = openDoor({
      server,
      address: self,
      reporter,
      handshake: (remoteHost) => greeter.accept(remoteHost),
      ...(greeter.plain === undefined ? {} : { farewell: greeter.plain }),
      objection: (_, address) => addressFault(address),
      greeted(socket, address, rest, records) {
        if (questions.isOwn(address)) {
          socket.destroy();
          return;
        }
        // without a key this is also the answer; under a key the handshake has given it
        if (greeter.plain !== undefined) socket.write(greeter.plain);
        if (address === self) socket.end(() => socket.destroy());
        else peers.arrive(address, socket, rest, records);
      },
    });
    this.#timer = setInterval(() => {
      this.#connect();
      peers.tellOfParts();
    }, lookMillis).unref();
    this.#unwatch = keyring?.watch(() => {
      for (const { link } of peers.all()) link?.rekey();
    });
  }

  /** Connects to whoever ought to be connected and is not. */
  #connect(): void {
    if (this.#peers.isClosing) return;
    const isLinked = (peer: string): boolean => (this.#peers.get(peer)?.link ?? null) !== null;
    for (const target of this.#targets.due(performance.now(), isLinked)) this.#attempts.begin(target);
  }

  // --- whom to connect to ---

  /** Replaces the addresses at which nodes may be. */
  setSeeds(endpoints: readonly Endpoint[]): void {
    this.#targets.setSeeds(endpoints);
    this.#connect();
  }

  /** Replaces the nodes of the domain. */
  setNodes(addresses: readonly string[]): void {
    this.#targets.setNodes(addresses);
    this.#connect();
  }

  /** Replaces those to whom connections are to be kept besides. */
  tether(addresses: readonly string[]): void {
    this.#targets.tether(addresses);
    this.#connect();
  }

  /** Resolves when no attempt to connect is under way. */
  settled(): Promise<void> {
    return this.#targets.settled();
  }

  // --- who is there ---

  /** Finds out whether anybody listens at an address. */
  probe(to: string): Promise<Found> {
    return probeAt(to, this.#origin);
  }

  /** Tells whether somebody is at a seed who does not answer. */
  look(): Found {
    const sights: SeedSight[] = [];
    for (const { peer, muteSince, greetedAt, isFree } of this.#targets.seeds()) {
      const known = this.#peers.get(peer);
      const heardAt = known?.link?.heardAt ?? null;
      sights.push({ heardAt, muteSince, greetedAt: known?.hasSpoken ? null : greetedAt, isFree });
    }
    return this.#targets.hasSeeds ? sightOf(sights, performance.now()) : 'silence';
  }

  // --- sending ---

  /** Sends a datagram to every peer that is connected or may soon be. */
  multicast(bytes: Uint8Array): void {
    this.#sender.multicast(bytes);
  }

  /** Sends a datagram to one address. */
  unicast(to: string, bytes: Uint8Array): void {
    this.#sender.unicast(to, bytes);
  }

  /** Sends a stream message to one address. Throws if the message is over 1 MiB. */
  stream(to: string, bytes: Uint8Array): void {
    this.#sender.stream(to, bytes);
  }

  /** Bytes of stream messages to this address that the system has not taken yet. */
  streamBacklog(to: string): number {
    return this.#peers.get(to)?.flow.streamBytes ?? 0;
  }

  /** Datagrams that the system has not taken yet. */
  get datagramsPending(): number {
    let sum = 0;
    for (const { flow } of this.#peers.all()) sum += flow.datagrams;
    return sum;
  }

  /** Datagrams that no peer has got. */
  get datagramsDropped(): number {
    return this.#peers.droppedCount;
  }

  /** Connections that were closed for what they said first. */
  get connectionsRefused(): number {
    return this.#door.refused;
  }

  // --- the end ---

  /** Writes what is left, then closes everything. No handler is called from the moment of the call. */
  close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  #close(): Promise<void> {
    this.#sender.flush();
    clearInterval(this.#timer);
    this.#unwatch?.();
    return closeAll(this.#door, this.#origin.sockets, this.#peers.finish());
  }
}

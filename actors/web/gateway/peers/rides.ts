/**
 * A ride is a stream whose text travels in another stream, its carrier, which may be at another gateway. A carrier's
 * address is a random tag of its gateway, a dot, and a secret.
 */
import { randomBytes, randomUUID } from 'node:crypto';
import { inEmptyContext } from '../../../groups/host/runtime/async-context.js';
import type { Sink } from '../sink.js';
import { type Carrier, Carriers, type Offer } from './carriers.js';
import type { Note, Peer } from './link.js';
import type { Mesh } from './mesh.js';
import { RideSink } from './ride-sink.js';

/** A wait for the gateway that has a tag. */
interface Search {
  readonly tag: string;
  finish(peer?: Peer): void;
}

const addressPattern = /^([\w-]{12})\.[\w-]{36}$/;
const ridePattern = /^[\w.-]{1,64}$/;
const openMillis = 700;
/** Nobody waits for an `end`, so it may outlast a slow view change. */
const endMillis = 5000;
/** Of more searches, the oldest fails. */
const searchesMax = 4096;

/** The rides that this gateway writes or carries. */
export class Rides {
  readonly #tag = randomBytes(9).toString('base64url');
  readonly #carriers = new Carriers();
  readonly #peers = new Map<string, Peer>();
  readonly #searches = new Set<Search>();
  readonly #sinks = new Map<number, { readonly sink: RideSink; readonly answer: (sink?: Sink) => void }>();
  #opened = 0;

  constructor(private readonly mesh: Mesh) {
    this.#peers.set(this.#tag, mesh.self);
    mesh.listeners.push({
      meet: (peers) => peers.forEach((peer) => peer.send(['tag', this.#tag])),
      hear: (peer, note) => this.#hear(peer, note),
      lose: (peer) => this.#lose(peer),
    });
  }

  /** How many carriers, ends of rides and searches it has in memory. */
  get size(): number {
    return this.#carriers.size + this.#sinks.size + this.#searches.size;
  }

  /** False if the node may not join the other gateways. Their rides would not find its carriers. */
  get isReachable(): boolean {
    return !this.mesh.hasFailed;
  }

  /** Lets a stream carry rides. It sends nothing, and founds no group. */
  offer(carrier: Carrier): Offer {
    this.mesh.follow();
    return this.#carriers.add(`${this.#tag}.${randomUUID()}`, carrier);
  }

  /** Resolves with undefined if the carrier does not take the ride in time. Set the sink's handlers at once. */
  open(address: string, ride: string, isPresent = false): Promise<Sink | undefined> {
    const { env } = this.mesh;
    const until = env.elapsed() + openMillis;
    return new Promise((resolve) => {
      this.#find(address, ride, openMillis, (peer) => {
        if (!peer || peer.isCrowded) return resolve(undefined);
        const sink = this.#addSink(peer, Math.max(0, until - env.elapsed()), resolve);
        peer.send(['open', sink, address, ride, isPresent]);
      });
    });
  }

  /** Closes a ride, wherever its sink is, and refuses a later `open` of it. */
  end(address: string, ride: string): void {
    this.#find(address, ride, endMillis, (peer) => {
      if (peer && !peer.isCrowded) peer.send(['end', address, ride]);
    });
  }

  /** Returns the number of a new sink, which waits so long for its first credit. */
  #addSink(peer: Peer, millis: number, resolve: (sink?: Sink) => void): number {
    const number = ++this.#opened;
    const cancel = this.mesh.after(millis, () => sink.destroy());
    const answer = (opened?: Sink): void => {
      cancel();
      resolve(opened);
    };
    const sink = new RideSink(peer, number, () => {
      this.#sinks.delete(number);
      answer();
      // a microtask might run before the caller of `open` has set the handler
      inEmptyContext(() => this.mesh.env.soon(() => sink.onClose?.()));
    });
    this.#sinks.set(number, { sink, answer });
    return number;
  }

  /** Calls `take` once, with the carrier's gateway if there is one. That may be only about to join. */
  #find(address: string, ride: string, millis: number, take: (peer?: Peer) => void): void {
    const tag = addressPattern.exec(address)?.[1];
    if (tag === undefined || !ridePattern.test(ride) || this.mesh.env.isStopped()) return take();
    if (this.#peers.has(tag)) return take(this.#peers.get(tag));
    this.mesh.join();
    const cancel = this.mesh.after(millis, () => search.finish());
    const search: Search = {
      tag,
      finish: (peer) => {
        cancel();
        this.#searches.delete(search);
        take(peer);
      },
    };
    if (this.#searches.add(search).size > searchesMax) this.#searches.values().next().value?.finish();
  }

  #hear(peer: Peer, note: Note): void {
    if (note[0] === 'tag') {
      this.#peers.set(note[1], peer);
      for (const search of this.#searches) if (search.tag === note[1]) search.finish(peer);
    } else if (note[0] === 'credit') {
      const opened = this.#sinks.get(note[1]);
      if (!opened) return;
      opened.answer(opened.sink);
      opened.sink.allow(note[2]);
    } else if (note[0] === 'closed') {
      const sink = this.#sinks.get(note[1])?.sink;
      if (!sink) return;
      sink.isRenewed = note[2] === true;
      sink.destroy();
    } else this.#carriers.hear(peer, note);
  }

  #lose(peer: Peer): void {
    for (const [tag, each] of this.#peers) if (each === peer) this.#peers.delete(tag);
    for (const { sink } of this.#sinks.values()) if (sink.peer === peer) sink.destroy();
    if (peer === this.mesh.self) for (const search of this.#searches) search.finish();
    this.#carriers.lose(peer);
  }
}

/**
 * Presence. Each gateway tells all others which entries it holds, and each keeps the highest version that it has heard
 * of. They agree at rest, since every version reaches a holder, and a holder passes on what is new to it.
 */
import { Observable, type Subscriber } from 'rxjs';
import { Barrier } from './barrier.js';
import type { Note, Peer } from './link.js';
import type { Mesh } from './mesh.js';

/** What one page shows to the others. Of equal versions, the greater `json` wins. */
export interface Entry {
  readonly id: string;
  readonly version: number;
  readonly json: string;
}

interface Slot {
  readonly key: string;
  readonly topic: string;
  entry: Entry;
  /** Who has told of this version. */
  source: Peer;
  readonly holders: Set<Peer>;
  ownHolds: number;
}

interface Topic {
  readonly shown: Set<Slot>;
  readonly watchers: Set<Subscriber<void>>;
  sorted: readonly Entry[] | undefined;
  isChangeDue: boolean;
}

/** The time in which the pages of a gateway that has left find another. */
const leaveLingerMillis = 2000;
/** An entry that nobody holds is a stray. It waits so long for a hold; of too many, the oldest goes. */
const strayMillis = 10_000;
const straysMax = 4096;
/** A change costs the square of a topic's size, so large topics report less often. */
const changeMillisOf = (entries: number): number => Math.min(Math.max(50, entries / 2), 2000);

const isNewer = (one: Entry, other: Entry): boolean =>
  one.version === other.version ? one.json > other.json : one.version > other.version;

/** The entries of all gateways, by topic. */
export class Board {
  readonly #slots = new Map<string, Slot>();
  readonly #topics = new Map<string, Topic>();
  /** Each with the function that cancels its timer. */
  readonly #strays = new Map<Slot, () => void>();
  readonly #peers = new Set<Peer>();
  /** The members of the first view that have not told all their holds. Undefined before that view. */
  #awaited: Set<Peer> | undefined;
  readonly #readers: (() => void)[] = [];
  readonly #barrier: Barrier;

  constructor(private readonly mesh: Mesh) {
    this.#barrier = new Barrier(mesh);
    mesh.listeners.push({
      meet: (peers, isFirst) => this.#meet(peers, isFirst),
      hear: (peer, note) => this.#hear(peer, note),
      lose: (peer, isGraceful) => this.#lose(peer, isGraceful),
    });
  }

  /** How many entries and topics it has in memory. */
  get size(): number {
    return this.#slots.size + this.#topics.size;
  }

  /** Shows an entry at all gateways. The first call of the result ends this hold, after the linger. */
  hold(topic: string, entry: Entry): (lingerMillis: number) => void {
    this.mesh.join();
    const slot = this.#merge(topic, entry, this.mesh.self);
    this.#countHolds(slot, 1);
    let isReleased = false;
    return (lingerMillis) => {
      if (isReleased) return;
      isReleased = true;
      if (lingerMillis > 0) this.mesh.after(lingerMillis, () => this.#countHolds(slot, -1));
      else this.#countHolds(slot, -1);
    };
  }

  /** Gives an entry a new version, wherever it is held or soon will be. */
  update(topic: string, entry: Entry): void {
    this.mesh.join();
    const slot = this.#merge(topic, entry, this.mesh.self);
    if (slot.entry !== entry) return;
    if (slot.holders.size === 0) this.#keepStray(slot);
    if (slot.holders.size > 0 || ![...this.#peers].some((peer) => peer.isCrowded)) this.#tell(slot);
  }

  /** The entries in the order of their ids, once the others' are known. It is the same array until they change. */
  async entries(name: string): Promise<readonly Entry[]> {
    this.mesh.join();
    while (this.#awaited?.size !== 0) await new Promise<void>((resolve) => this.#readers.push(resolve));
    const topic = this.#topics.get(name);
    if (!topic) return [];
    topic.sorted ??= Array.from(topic.shown, ({ entry }) => entry).sort((one, other) => (one.id < other.id ? -1 : 1));
    return topic.sorted;
  }

  /** Resolves when no entry here is older than another gateway may have shown it by now, or when a gateway stalls. */
  catchUp(): Promise<void> {
    return this.#barrier.pass();
  }

  /** Emits a moment after the entries have changed, once for all changes of that moment. */
  changes(name: string): Observable<void> {
    return new Observable((watcher) => {
      this.mesh.join();
      const topic = this.#topicOf(name);
      topic.watchers.add(watcher);
      return () => {
        topic.watchers.delete(watcher);
        this.#prune(name, topic);
      };
    });
  }

  #meet(peers: readonly Peer[], isFirst: boolean): void {
    for (const peer of peers) {
      this.#peers.add(peer);
      for (const slot of this.#slots.values()) if (slot.ownHolds > 0) this.#tell(slot, [peer]);
      peer.send(['told-all']);
    }
    if (isFirst) this.#awaited = new Set(peers);
    this.#wakeReaders();
  }

  #hear(peer: Peer, note: Note): void {
    if (note[0] === 'told-all' && this.#awaited?.delete(peer)) this.#wakeReaders();
    if (note[0] !== 'entry') return;
    const [, topic, id, version, json, isHeld] = note;
    const entry = { id, version, json };
    const slot = this.#merge(topic, entry, peer);
    // the sender may not know a gateway that has just joined
    if (slot.entry === entry && slot.ownHolds > 0) this.#tell(slot);
    if (isHeld && !slot.holders.has(peer) && isNewer(slot.entry, entry)) this.#tell(slot, [peer]);
    this.#setHolder(slot, peer, isHeld);
  }

  #lose(peer: Peer, isGraceful: boolean): void {
    if (!this.#peers.delete(peer)) return;
    if (this.#awaited?.delete(peer)) this.#wakeReaders();
    for (const slot of this.#slots.values()) {
      if (slot.holders.has(peer)) {
        // as a hold of this gateway, it also reaches one that joins meanwhile
        if (isGraceful) this.hold(slot.topic, slot.entry)(leaveLingerMillis);
        this.#setHolder(slot, peer, false);
      }
      if (slot.source !== peer) continue;
      // its last words may have reached only some
      slot.source = this.mesh.self;
      this.#tell(
        slot,
        [...this.#peers].filter((other) => slot.holders.has(other)),
      );
    }
  }

  #wakeReaders(): void {
    for (const wake of this.#readers.splice(0)) wake();
  }

  #tell({ key, topic, entry, ownHolds }: Slot, peers: Iterable<Peer> = this.#peers): void {
    for (const peer of peers) peer.send(['entry', topic, entry.id, entry.version, entry.json, ownHolds > 0], key);
  }

  /** The slot has this very entry afterwards if that was news. */
  #merge(topic: string, entry: Entry, source: Peer): Slot {
    const key = `${topic.length} ${topic}${entry.id}`;
    const slot = this.#slots.get(key) ?? { key, topic, entry, source, holders: new Set(), ownHolds: 0 };
    this.#slots.set(key, slot);
    if (!isNewer(entry, slot.entry)) return slot;
    slot.entry = entry;
    slot.source = source;
    if (slot.holders.size > 0) this.#noteChange(slot);
    return slot;
  }

  #countHolds(slot: Slot, change: number): void {
    slot.ownHolds += change;
    this.#setHolder(slot, this.mesh.self, slot.ownHolds > 0);
    this.#tell(slot);
  }

  #setHolder(slot: Slot, peer: Peer, isHeld: boolean): void {
    const wasShown = slot.holders.size > 0;
    if (isHeld) slot.holders.add(peer);
    else slot.holders.delete(peer);
    const isShown = slot.holders.size > 0;
    if (isShown) this.#endStray(slot);
    else this.#keepStray(slot);
    if (isShown !== wasShown) this.#noteChange(slot);
  }

  #keepStray(slot: Slot): void {
    const forget = (stray: Slot): void => {
      this.#endStray(stray);
      this.#slots.delete(stray.key);
    };
    this.#endStray(slot);
    const cancel = this.mesh.after(strayMillis, () => forget(slot));
    this.#strays.set(slot, cancel);
    if (this.#strays.size > straysMax) forget(this.#strays.keys().next().value as Slot);
  }

  #endStray(slot: Slot): void {
    this.#strays.get(slot)?.();
    this.#strays.delete(slot);
  }

  #noteChange(slot: Slot): void {
    const topic = this.#topicOf(slot.topic);
    if (slot.holders.size > 0) topic.shown.add(slot);
    else topic.shown.delete(slot);
    topic.sorted = undefined;
    this.#prune(slot.topic, topic);
    if (topic.isChangeDue || topic.watchers.size === 0) return;
    topic.isChangeDue = true;
    this.mesh.after(changeMillisOf(topic.shown.size), () => {
      topic.isChangeDue = false;
      for (const watcher of [...topic.watchers]) watcher.next();
    });
  }

  #topicOf(name: string): Topic {
    const topic = this.#topics.get(name) ?? { shown: new Set(), watchers: new Set(), sorted: [], isChangeDue: false };
    this.#topics.set(name, topic);
    return topic;
  }

  #prune(name: string, { shown, watchers }: Topic): void {
    if (shown.size === 0 && watchers.size === 0) this.#topics.delete(name);
  }
}

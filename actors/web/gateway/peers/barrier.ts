/** Waits for the notes that are on their way here (G2). A link keeps its order, so an echo comes after them. */
import type { Note, Peer } from './link.js';
import type { Mesh } from './mesh.js';

/** A round that hears nothing for two seconds holds nobody up. It counts ticks, so a stall of this process is one. */
const tickMillis = 250;
const quietTicksMax = 8;

/** One round of pings is under way at a time. All who ask meanwhile share the next. */
export class Barrier {
  readonly #peers = new Set<Peer>();
  /** Who owes an echo. Until its first view, this gateway waits for itself. */
  #silent: Set<Peer>;
  #waiting: (() => void)[] = [];
  #next: (() => void)[] = [];
  #quietTicks = 0;
  #cancelTick: (() => void) | undefined;

  constructor(private readonly mesh: Mesh) {
    this.#silent = new Set([mesh.self]);
    mesh.listeners.push({
      meet: (peers) => {
        for (const peer of peers) this.#peers.add(peer);
        this.#settle(mesh.self);
      },
      hear: (peer, note) => this.#hear(peer, note),
      lose: (peer) => {
        this.#peers.delete(peer);
        this.#settle(peer);
      },
    });
  }

  /** Resolves when this gateway has heard all that the others of its view have said by now, or they are stalled. */
  pass(): Promise<void> {
    this.mesh.join();
    if (!this.#cancelTick) this.#tick();
    return new Promise((resolve) => {
      this.#next.push(resolve);
      this.#advance();
    });
  }

  #hear(peer: Peer, [kind]: Note): void {
    if (this.#silent.has(peer)) this.#quietTicks = 0;
    if (kind === 'ping') peer.send(['echo']);
    if (kind === 'echo') this.#settle(peer);
  }

  #settle(peer: Peer): void {
    this.#silent.delete(peer);
    this.#advance();
  }

  #advance(): void {
    while (this.#silent.size === 0) {
      this.#cancelTick?.();
      this.#quietTicks = 0;
      for (const resolve of this.#waiting) resolve();
      this.#waiting = this.#next;
      this.#next = [];
      if (this.#waiting.length === 0) return;
      this.#silent = new Set(this.#peers);
      for (const peer of this.#peers) peer.send(['ping']);
      this.#tick();
    }
  }

  #tick(): void {
    this.#cancelTick = this.mesh.after(tickMillis, () => {
      this.#tick();
      if (++this.#quietTicks < quietTicksMax) return;
      for (const resolve of [...this.#waiting.splice(0), ...this.#next.splice(0)]) resolve();
    });
  }
}

/** Waits for the notes that are on their way here (G2). A link keeps its order, so an echo comes after them. */
import type { Note, Peer } from './link.js';
import type { Mesh } from './mesh.js';

/** One round of pings is under way at a time. All who ask meanwhile share the next. */
export class Barrier {
  readonly #peers = new Set<Peer>();
  #silent = new Set<Peer>();
  #waiting: (() => void)[] = [];
  #next: (() => void)[] = [];

  constructor(mesh: Mesh) {
    mesh.listeners.push({
      meet: (peers) => peers.forEach((peer) => this.#peers.add(peer)),
      hear: (peer, note) => this.#hear(peer, note),
      lose: (peer) => {
        this.#peers.delete(peer);
        this.#settle(peer);
      },
    });
  }

  /** Resolves when this gateway has heard all that the others of its view have said by now. */
  pass(): Promise<void> {
    return new Promise((resolve) => {
      this.#next.push(resolve);
      this.#advance();
    });
  }

  #hear(peer: Peer, [kind]: Note): void {
    if (kind === 'ping') peer.send(['echo']);
    if (kind === 'echo') this.#settle(peer);
  }

  #settle(peer: Peer): void {
    this.#silent.delete(peer);
    this.#advance();
  }

  #advance(): void {
    while (this.#silent.size === 0) {
      for (const resolve of this.#waiting) resolve();
      this.#waiting = this.#next;
      this.#next = [];
      if (this.#waiting.length === 0) return;
      this.#silent = new Set(this.#peers);
      for (const peer of this.#peers) peer.send(['ping']);
    }
  }
}

/** Notices that this process has stood still, as it does while a job computes. */
import type { Environment } from '../../index.js';

/** In milliseconds: the time between two beats, and a gap between them that counts as a standstill. */
const beatMillis = 100;
const stallMillis = 400;

/** See the top of this file. */
export class Pulse {
  #beatAt: number | undefined;
  #stalledAt = -Infinity;

  /** The pulse goes on while `isNeeded` says so. */
  constructor(
    private readonly env: Environment,
    private readonly isNeeded: () => boolean,
  ) {}

  /** When the last standstill ended. */
  get stalledAt(): number {
    const now = this.env.now();
    if (this.#beatAt !== undefined && now - this.#beatAt > stallMillis) this.#stalledAt = this.#beatAt = now;
    return this.#stalledAt;
  }

  start(): void {
    if (this.#beatAt === undefined) this.#beat();
  }

  #beat(): void {
    this.#beatAt = this.env.now();
    this.env.after(beatMillis, () => {
      void this.stalledAt;
      if (this.isNeeded()) this.#beat();
      else this.#beatAt = undefined;
    });
  }
}

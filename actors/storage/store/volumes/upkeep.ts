/** The background work of a store: it completes the union, forgets old changes, compacts, and sweeps for damage that no read has met. */
import type { Shelf } from './shelf.js';
import type { StoredVolume } from './stored-volume.js';

/** The part of a node's runtime that a store needs. */
export interface StoreClock {
  wall(): number;
  after(millis: number, run: () => void, kind: 'background'): object;
  cancel(timer: object | undefined): void;
}

const expiryMillis = 60_000;
/** The pause after a step for the union. It is short, since queries are slow until that is complete. */
const unionMillis = 1;
/** So many volumes take such a step together, since each waits in the engine behind those slow queries. */
const unionLanes = 16;
/** The pauses after a step and after a round. */
const compaction = { stepMillis: 100, restMillis: 5000 };
/** A page a second takes about a hundredth of a core. */
const sweep = { firstMillis: 60_000, stepMillis: 1000, restMillis: 3_600_000 };

/** Runs until it is stopped or the store ends. */
export class Upkeep {
  readonly #timers = new Set<object>();
  #unswept: StoredVolume[] = [];

  constructor(
    private readonly shelf: Shelf,
    private readonly volumes: ReadonlyMap<string, StoredVolume>,
    private readonly clock: StoreClock,
  ) {
    if (this.#outsiders.length > 0 || shelf.union.hasStale) this.#repeat(unionMillis, () => this.#mendUnion());
    this.#repeat(expiryMillis, () => this.#expire());
    this.#repeat(compaction.restMillis, () => this.#compact());
    this.#repeat(sweep.firstMillis, () => this.#sweep());
  }

  stop(): void {
    for (const timer of this.#timers) this.clock.cancel(timer);
  }

  /** `step` gives the pause before its next run. */
  #repeat(millis: number, step: () => Promise<number>): void {
    if (!this.shelf.isOpen) return;
    const run = (): void => {
      this.#timers.delete(timer);
      this.shelf.guard(step).then(
        (pause) => this.#repeat(pause, step),
        // the shelf has reported it
        () => this.stop(),
      );
    };
    const timer = this.clock.after(millis, run, 'background');
    this.#timers.add(timer);
  }

  /** The volumes of an old store whose copies are missing or stale. */
  get #outsiders(): StoredVolume[] {
    return [...this.volumes.values()].filter(({ isInUnion }) => !isInUnion);
  }

  async #mendUnion(): Promise<number> {
    const { shelf } = this;
    const volumes = this.#outsiders.slice(0, unionLanes);
    if (volumes.length > 0) await Promise.all(volumes.map((volume) => volume.joinUnion()));
    else if (shelf.union.hasStale) await shelf.union.purge((batch) => shelf.write(batch));
    else return sweep.restMillis;
    return unionMillis;
  }

  async #expire(): Promise<number> {
    for (const volume of this.volumes.values()) await volume.expire();
    return expiryMillis;
  }

  async #compact(): Promise<number> {
    const liveBytes = [...this.volumes.values()].reduce((sum, volume) => sum + volume.liveBytes, 0);
    return (await this.shelf.compaction.step(liveBytes)) ? compaction.stepMillis : compaction.restMillis;
  }

  async #sweep(): Promise<number> {
    if (this.#unswept.length === 0) {
      // a process that often restarts must not always begin with the same volume
      const all = [...this.volumes.values()];
      this.#unswept = [...all.splice(Math.floor(this.clock.wall()) % all.length), ...all];
    }
    if (await this.#unswept[0]?.sweep('cursor')) this.#unswept.shift();
    if (this.#unswept.length > 0) return sweep.stepMillis;
    await this.shelf.verifyFiles();
    return sweep.restMillis;
  }
}

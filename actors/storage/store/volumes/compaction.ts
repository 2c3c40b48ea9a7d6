/**
 * Decides when the engine rewrites all of its files: when garbage is old, or takes too much room. Both the garbage's age
 * and the progress of a round are stored, so restarts delay nothing.
 */
import type { Database, DatabaseReader } from '../../disk/engine.js';
import { RowBatch, type RowReader } from './witnesses.js';

const space = 'store:';
const key = 'compaction';
/** Garbage waits longer in a larger store, so that rounds for its age rewrite about 200 kB a second. */
const wait = { bytesPerMilli: 200, millisMin: 10 * 60_000, millisMax: 6 * 3_600_000 };
/** Less room than this is not worth a round. */
const slackBytes = 8 * 1024 * 1024;

interface Progress {
  /** The time of the oldest garbage that no round has begun to remove. */
  since?: number | undefined;
  /** Where the current round goes on. */
  cursor?: string | undefined;
}

/** The compaction of one store. */
export class Compaction {
  /** The open ones, which keep garbage in the files. */
  readonly snapshots = new Set<DatabaseReader>();
  #progress: Progress = {};
  /** Since the last round began. */
  #garbageBytes = 0;
  /** The garbage that the last round has taken on, and the snapshots that may have kept it in the files. */
  #round = { bytes: 0, keepers: new Set<DatabaseReader>() };

  constructor(
    private readonly database: Database,
    private readonly wall: () => number,
  ) {}

  async load(reader: RowReader): Promise<void> {
    const [stored = '{}'] = await reader.get(space, [key]);
    this.#progress = JSON.parse(stored as string) as Progress;
    if (this.#progress.since !== undefined) this.#garbageBytes = Infinity;
  }

  /** Counts the garbage of a batch that is about to be written. */
  note(batch: RowBatch): void {
    this.#garbageBytes += batch.garbageBytes;
    if (batch.garbageBytes === 0 || this.#progress.since !== undefined) return;
    this.#progress.since = this.wall();
    batch.set(space, key, JSON.stringify(this.#progress));
  }

  async #isDue(liveBytes: number): Promise<boolean> {
    const { since } = this.#progress;
    if (since === undefined) return false;
    const millis = Math.min(Math.max(liveBytes / wait.bytesPerMilli, wait.millisMin), wait.millisMax);
    // the clock may have been set back
    if (Math.abs(this.wall() - since) >= millis) return true;
    // until they close, another round would free no more
    const isKept = [...this.#round.keepers].some((snapshot) => this.snapshots.has(snapshot));
    const bytes = this.#garbageBytes + (isKept ? 0 : this.#leftBytes());
    return bytes > liveBytes / 2 && (await this.database.bytes()) > 2 * liveBytes + slackBytes;
  }

  /** Takes a step if one is due. Gives true if another follows. */
  async step(liveBytes: number): Promise<boolean> {
    const progress = this.#progress;
    if (progress.cursor === undefined) {
      if (!(await this.#isDue(liveBytes))) return false;
      progress.cursor = '';
      progress.since = undefined;
      this.#round = { bytes: this.#garbageBytes + this.#leftBytes(), keepers: new Set() };
      this.#garbageBytes = 0;
    }
    this.#noteKeepers();
    // this also waits for the writes whose garbage the round has taken on
    await this.#save();
    progress.cursor = await this.database.compact(progress.cursor);
    if (progress.cursor !== undefined) return true;
    this.#noteKeepers();
    await this.#save();
    return false;
  }

  #noteKeepers(): void {
    if (this.snapshots.size > 0) this.#progress.since ??= this.wall();
    for (const snapshot of this.snapshots) this.#round.keepers.add(snapshot);
  }

  /** The garbage that the last round may have left. */
  #leftBytes(): number {
    return this.#round.keepers.size > 0 ? this.#round.bytes : 0;
  }

  #save(): Promise<void> {
    const batch = new RowBatch();
    batch.set(space, key, JSON.stringify(this.#progress));
    return this.database.write(batch.entries);
  }
}

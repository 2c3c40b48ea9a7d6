/**
 * Shares LevelDB's one thread for compactions between the steps of a round and the writes.
 *
 * A step pushes new tables into level 1 until there is none, and only LevelDB's own compactions empty that level again.
 * So under steady writes a step would never end, and level 1 would grow to a whole copy.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Level } from './level-chain.js';

/** During a step, writes go on up to so many bytes, which make about one table. */
const writtenBytesMax = 8 * 1024 * 1024;
/** LevelDB aims at five tables in level 1. */
const tablesMax = 10;
/** It may catch up for so many times the last step's time. So a round ends under any load. */
const restFactor = 2;
const pollMillis = 50;

/** The steps of one database, which come one at a time. */
export class Steps {
  #running: { readonly ended: Promise<unknown>; bytes: number } | undefined;
  #restsUntil = 0;

  /** Resolves when LevelDB has caught up with the last step. */
  async rest(level: Level): Promise<void> {
    const isBehind = (): boolean => Number(level.getProperty('leveldb.num-files-at-level1')) > tablesMax;
    while (performance.now() < this.#restsUntil && isBehind()) await sleep(pollMillis);
  }

  async take(level: Level, from: string, to: string): Promise<void> {
    const start = performance.now();
    const step = level.compactRange(from, to);
    this.#running = { ended: Promise.allSettled([step]), bytes: 0 };
    await this.#running.ended;
    this.#running = undefined;
    const end = performance.now();
    this.#restsUntil = end + restFactor * (end - start);
    return step;
  }

  /** Resolves when so many bytes may be written. */
  async admit(bytes: number): Promise<void> {
    if (!this.#running) return;
    this.#running.bytes += bytes;
    if (this.#running.bytes > writtenBytesMax) await this.#running.ended;
  }
}

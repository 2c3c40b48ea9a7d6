/** Reads single keys in the engine's process. */
import type { Level } from './level-chain.js';

/** A snapshot of LevelDB. */
export type Snapshot = ReturnType<Level['snapshot']>;

/** One thread reads so many keys in a row. */
const chunkKeys = 64;
/** The engine's own thread reads so many: the states of a page, with their witnesses. */
const ownKeysMax = 128;
/** So many threads work for one request, while its values are smaller than this. */
const wide = { chunks: 4, valueBytes: 64 * 1024 };
/** After a read from the disk, all reads use threads for so long. */
const coldMillis = 1000;

/** Waking a thread costs more than a few reads from the page cache. But reads that wait for the disk must overlap. */
export class Getter {
  #diskReads = 0;
  #coldUntil = 0;

  #isWarm(): boolean {
    const { majorPageFault, fsRead } = process.resourceUsage();
    if (majorPageFault + fsRead !== this.#diskReads) this.#coldUntil = performance.now() + coldMillis;
    this.#diskReads = majorPageFault + fsRead;
    return performance.now() >= this.#coldUntil;
  }

  async get(level: Level, snapshot: Snapshot, keys: string[], lengthMax?: number): Promise<(string | undefined)[]> {
    const options = { snapshot, keyEncoding: 'utf8', valueEncoding: 'buffer' };
    const textOf = (value: Buffer | undefined): string | undefined => value?.toString('latin1', 0, lengthMax);
    if (keys.length <= ownKeysMax && this.#isWarm()) return keys.map((key) => textOf(level.getSync(key, options)));
    const texts: (string | undefined)[] = [];
    for (let width = 1; texts.length < keys.length;) {
      const starts = Array.from({ length: width }, (_, i) => texts.length + i * chunkKeys);
      const chunks = starts.map((at) => level.getMany(keys.slice(at, at + chunkKeys), options));
      const values = (await Promise.all(chunks)).flat();
      texts.push(...values.map(textOf));
      width = values.some((value) => value && value.length > wide.valueBytes) ? 1 : wide.chunks;
    }
    return texts;
  }
}

/**
 * A tablet as unkind as its interface allows, which no cache can be: each load waits, loads end in any order, nothing
 * outlasts them, and a read that was not loaded ends the process.
 */
import type { Packed } from '../../../../actors/storage/codec/packed.js';
import type { Later } from '../../../../actors/objects/replica/rows/rows.js';
import type { TabletData, TabletRows } from '../../../../actors/storage/store/tablet-types.js';
import type { KeyRange, Page, Row } from '../../../../actors/storage/store/volume.js';

/** What a dry run has asked for, and what it has written. */
interface DryRun {
  readonly wanted: Set<string>;
  readonly writes: Map<string, Packed | null>;
}

/** How a tablet waits, and how it complains of a read that was not loaded. */
export interface Manners {
  readonly wait: () => Promise<void>;
  readonly complain: (error: Error) => void;
  readonly onGet?: (key: string) => unknown;
  readonly onRange?: (range: KeyRange) => unknown;
  /** True if what was fetched once stays at hand. */
  readonly keepsAll?: boolean;
}

/** All its rows are in `changes`. */
export class ColdTablet implements TabletRows {
  /** For each key and each range that is at hand: the number of loads that hold it. */
  readonly #holds = new Map<string, number>();
  /** The keys that were written or found by a range since the last load began. */
  readonly #met = new Set<string>();
  #dryRun: DryRun | undefined;

  constructor(
    private readonly data: TabletData,
    private readonly manners: Manners,
  ) {}

  get isDryRun(): boolean {
    return this.#dryRun !== undefined;
  }

  get(key: string): Packed | undefined {
    this.manners.onGet?.(key);
    return this.#met.has(key) || this.#reach(JSON.stringify(key)) ? this.#valueOf(key) : undefined;
  }

  put(key: string, value: Packed | null): void {
    this.#met.add(key);
    if (this.#dryRun) return void this.#dryRun.writes.set(key, value);
    this.data.version += 1;
    if (value === null) this.data.changes.delete(key);
    else this.data.changes.set(key, [value, this.data.version]);
  }

  delete(key: string): void {
    this.put(key, null);
  }

  *range(range: KeyRange): Iterable<Row> {
    this.manners.onRange?.(range);
    for (const key of this.#reach(JSON.stringify([range.from, range.to])) ? this.#keysIn(range) : []) {
      const value = this.#valueOf(key);
      this.#met.add(key);
      if (value !== undefined) yield [key, value];
    }
  }

  async keys(range: KeyRange, most: number): Promise<Page<string>> {
    await this.manners.wait();
    const all = this.#keysIn(range);
    const items = all.slice(0, Math.min(most, 300));
    return { items, isLast: items.length === all.length };
  }

  /** `held` is what its earlier rounds have fetched. */
  load<T>(dryRun: () => unknown, then: () => Later<T>, held: string[] = []): Later<T> {
    const wanted = this.#try(dryRun);
    const hold = (): void => {
      for (const address of wanted) {
        held.push(address);
        this.#count(address, 1);
      }
    };
    if (wanted.some((address) => !this.#holds.has(address)))
      return this.manners
        .wait()
        .then(hold)
        .then(() => this.load(dryRun, then, held));
    hold();
    const release = (): void => held.forEach((address) => this.#count(address, -1));
    let result: Later<T> | undefined;
    try {
      result = then();
      return result instanceof Promise ? result.finally(release) : result;
    } finally {
      if (!(result instanceof Promise)) release();
    }
  }

  #reach(address: string): boolean {
    this.#dryRun?.wanted.add(address);
    if (this.#holds.has(address)) return true;
    if (this.#dryRun) return false;
    const error = new Error(`a bug: ${address} was not loaded`);
    this.manners.complain(error);
    throw error;
  }

  #valueOf(key: string): Packed | undefined {
    const writes = this.#dryRun?.writes;
    return (writes?.has(key) ? writes.get(key) : this.data.changes.get(key)?.[0]) ?? undefined;
  }

  #keysIn({ from, to, reverse }: KeyRange): string[] {
    const all = [...this.data.changes.keys(), ...(this.#dryRun?.writes.keys() ?? [])];
    const keys = [...new Set(all.filter((key) => key >= from && (to === undefined || key < to)))].sort();
    return reverse ? keys.reverse() : keys;
  }

  #try(dryRun: () => unknown): string[] {
    const wanted = new Set<string>();
    this.#dryRun = { wanted, writes: new Map() };
    this.#met.clear();
    try {
      dryRun();
    } catch {
      // it has missed a row, or the real run will throw too
    }
    this.#met.clear();
    this.#dryRun = undefined;
    return [...wanted];
  }

  #count(address: string, more: number): void {
    const count = (this.#holds.get(address) ?? 0) + more;
    if (count === 0 && !this.manners.keepsAll) this.#holds.delete(address);
    else this.#holds.set(address, count);
  }
}

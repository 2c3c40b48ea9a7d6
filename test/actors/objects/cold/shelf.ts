/** Lists of encoded values that behave as if they lay on a disk behind no cache: each load waits, and nothing outlasts it. */
import type { Packed } from '../../../../actors/common/packing.js';
import type { Later } from '../../../../actors/objects/rows/rows.js';

/** The id of a value in its list. */
export type Id = string | number;

/** What a trial has asked for, and what it has written. */
interface Trial {
  readonly wanted: Set<string>;
  readonly writes: Map<string, Map<Id, Packed | undefined>>;
}

/** How a shelf waits, and how it complains of an access that was not loaded. */
export interface Manners {
  readonly wait: () => Promise<void>;
  readonly complain: (error: Error) => void;
}

/** The lists of one shard. */
export class Shelf {
  /** For each part that is at hand: the number of loads that hold it. */
  readonly #holds = new Map<string, number>();
  #trial: Trial | undefined;

  constructor(
    private readonly lists: Map<string, Map<Id, Packed>>,
    private readonly manners: Manners,
  ) {}

  get isTrying(): boolean {
    return this.#trial !== undefined;
  }

  /** True if this part of a list is at hand, or all of it. If not, it throws, except in a trial. */
  reach(list: string, part = 'all'): boolean {
    const address = `${part} of ${list}`;
    this.#trial?.wanted.add(address);
    if (this.#holds.has(address) || this.#holds.has(`all of ${list}`)) return true;
    if (this.#trial) return false;
    const error = new Error(`a bug: ${address} was not loaded`);
    this.manners.complain(error);
    throw error;
  }

  get(list: string, id: Id): Packed | undefined {
    const writes = this.#trial?.writes.get(list);
    return (writes?.has(id) ? writes : this.lists.get(list))?.get(id);
  }

  /** Without a value, it deletes. */
  set(list: string, id: Id, value: Packed | undefined): void {
    const lists: Trial['writes'] = this.#trial?.writes ?? this.lists;
    const values = lists.get(list) ?? new Map<Id, Packed | undefined>();
    if (value === undefined && !this.#trial) values.delete(id);
    else lists.set(list, values.set(id, value));
    if (values.size === 0) lists.delete(list);
  }

  *ids(list: string): Iterable<Id> {
    const stored = this.lists.get(list);
    for (const id of stored?.keys() ?? []) if (this.get(list, id) !== undefined) yield id;
    for (const [id, value] of this.#trial?.writes.get(list) ?? [])
      if (value !== undefined && !stored?.has(id)) yield id;
  }

  sizeOf(list: string): number {
    const stored = this.lists.get(list);
    let size = stored?.size ?? 0;
    for (const [id, value] of this.#trial?.writes.get(list) ?? [])
      size += (value === undefined ? 0 : 1) - (stored?.has(id) ? 1 : 0);
    return size;
  }

  /** See `Rows.load`. `held` is what its earlier rounds have fetched. */
  load<T>(trial: () => unknown, then: () => Later<T>, held: string[] = []): Later<T> {
    const wanted = this.#try(trial);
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
        .then(() => this.load(trial, then, held));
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

  #try(trial: () => unknown): string[] {
    const wanted = new Set<string>();
    this.#trial = { wanted, writes: new Map() };
    try {
      trial();
    } catch {
      // it has missed a row, or the real run will throw too
    }
    this.#trial = undefined;
    return [...wanted];
  }

  #count(address: string, more: number): void {
    const count = (this.#holds.get(address) ?? 0) + more;
    if (count === 0) this.#holds.delete(address);
    else this.#holds.set(address, count);
  }
}

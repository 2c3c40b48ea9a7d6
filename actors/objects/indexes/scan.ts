/** Reads the states of a shard in the order of their keys, some at a time. Builds, scrubs and the census go by it. */
import { type Packed, sizeOf } from '../../storage/codec/packed.js';
import type { Semaphore } from '../../storage/semaphore.js';
import type { Coordinator } from '../coordinator/coordinator.js';

/** A step takes so many objects at first and at most, and aims at so many bytes of states. */
const step = { first: 8, most: 256, bytes: 1024 * 1024 };

/** An object, as far as the replica has applied it. */
export interface Scanned {
  readonly key: string;
  readonly data: Packed | undefined;
}

/** An object's state, as far as the replica has applied it. It needs a load. */
export function stateOf({ rows, term }: Coordinator, key: string): Packed | undefined {
  return rows.states ? rows.states.get(key) : term.stateOf(key);
}

/** The walks of one job in one term. A walk may miss the objects that are made after its start. */
export class Scan {
  #isStopped = false;
  #endStep: (() => void) | undefined;
  #size = step.first;
  /** For states in memory: the keys that are left. */
  #keys: string[] | undefined;
  /** For stored states: where a walk ends. */
  #lastKey: string | undefined;

  /** `turns` limits the steps that are under way in a process. */
  constructor(
    private readonly coordinator: Coordinator,
    private readonly turns: Semaphore,
  ) {}

  get isStopped(): boolean {
    return this.#isStopped;
  }

  stop(): void {
    this.#isStopped = true;
    this.#endStep?.();
  }

  /** Call it before a further walk. */
  rewind(): void {
    this.#keys = undefined;
  }

  /** Resolves after so many milliseconds. A stop drops the rest. */
  pause(millis: number): Promise<void> {
    return new Promise((resolve) => {
      this.#endStep = this.coordinator.env.after(millis, resolve);
    });
  }

  /** The loads of a replica that has ended may never settle, and must not keep the turn. */
  inTurn(work: () => Promise<void>): Promise<void> {
    return this.turns.run(
      () =>
        new Promise((resolve, reject) => {
          this.#endStep = resolve;
          if (this.#isStopped) resolve();
          else work().then(resolve, reject);
        }),
    );
  }

  /** The keys of the first few objects. `isAll` if there are no others. */
  async sample(): Promise<{ readonly keys: string[]; readonly isAll: boolean }> {
    const { rows, term } = this.coordinator;
    const keys = rows.states ? await this.#storedKeys('', false) : [];
    for (const key of term.keys()) if (keys.push(key) >= step.first) break;
    return { keys, isAll: keys.length < step.first };
  }

  /** The keys of one step. The next begins at `next`, if there is one. */
  async keysFrom(from: string): Promise<{ readonly keys: string[]; readonly next: string | undefined }> {
    const { rows, term } = this.coordinator;
    const size = this.#size;
    if (!rows.states) this.#keys ??= [...term.keys()].filter((key) => key >= from).sort();
    const keys = this.#keys?.splice(0, size) ?? (await this.#storedKeys(from, true));
    return { keys, next: keys.length === size ? `${keys.at(-1) as string}\0` : undefined };
  }

  /** The objects with these keys, each with what `more` reads of it. Their sizes decide that of the next step. */
  async load<More>(keys: readonly string[], more: (key: string) => More): Promise<(Scanned & More)[]> {
    const { coordinator } = this;
    const read = () => keys.map((key) => ({ key, data: stateOf(coordinator, key), ...more(key) }));
    const objects = this.#isStopped ? [] : ((await coordinator.load(read, read)) ?? []);
    const bytes = objects.reduce((sum, { data = '' }) => sum + sizeOf(data), 1);
    this.#size = Math.min(step.most, 4 * this.#size, 1 + Math.floor((objects.length * step.bytes) / bytes));
    return objects;
  }

  async #storedKeys(from: string, isWalk: boolean): Promise<string[]> {
    const { states } = this.coordinator.rows;
    try {
      const keys = (await states?.keys(from, this.#size)) ?? [];
      if (isWalk && keys.length === this.#size) this.#lastKey ??= await states?.lastKey();
      return keys.filter((key) => key <= (this.#lastKey ?? key));
    } catch {
      // a failed read ends the replica, and another goes on
      this.stop();
      return [];
    }
  }
}

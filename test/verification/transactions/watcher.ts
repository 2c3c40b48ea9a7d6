/** The watcher of one process. It follows one object at a time, and tells each state. */
import type { Subscription } from 'rxjs';
import { read } from '../../../actors/index.js';
import { watch } from '../../../actors/objects/index.js';
import { type Home, listIn } from './object.js';

/** See the head of this file. */
export class Watcher {
  #subscription: Subscription | undefined;
  #key = '';
  #length: number | undefined;

  constructor(private readonly home: Home) {}

  /** Turns to this object. */
  follow(key: string): void {
    const { home } = this;
    const watcher = home.fresh();
    this.#subscription?.unsubscribe();
    [this.#key, this.#length] = [key, undefined];
    this.#subscription = watch(home.of(key)).subscribe({
      next: (state) => {
        const seen = listIn(state);
        this.#length = seen.length;
        home.around.tell({ event: 'shown', watcher, list: key, seen });
      },
      // the workload of objects checks when a watcher may end
      error: () => undefined,
    });
  }

  /** Says if it has not shown the last state. Call it while nothing is under way. */
  async lag(): Promise<string[]> {
    if (this.#subscription?.closed !== false) return [];
    const key = this.#key;
    // a call would bring the watcher up to date
    const { length } = await read(this.home.of(key), listIn, { linearizable: true });
    return length === this.#length
      ? []
      : [`LAG: a watcher of ${key} stays at ${this.#length ?? 'none'} of ${length} values`];
  }
}

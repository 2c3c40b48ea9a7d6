/** A lock that the group has granted to this process, and its holders here. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { LateSignal } from '../base/late-signal.js';

/** A claim that the group has granted. */
export interface Grant {
  readonly system: object;
  readonly name: string;
  readonly ticket: number;
  readonly permits: number;
  /** The fence of the latest hold. */
  fence: number;
  readonly uses: Set<Use>;
}

/** One holder's use of a grant. Only readers share a grant at one time. */
export class Use extends LateSignal {
  #ending: { readonly promise: Promise<void>; readonly resolve: () => void } | undefined;

  constructor(readonly grant: Grant) {
    super();
    grant.uses.add(this);
  }

  get isOpen(): boolean {
    return this.grant.uses.has(this);
  }

  /** Aborts the signal. Resolves when the holder has released the lock. */
  finish(why: Error): Promise<void> {
    this.lose(why);
    if (!this.isOpen) return Promise.resolve();
    let resolve!: () => void;
    this.#ending ??= { promise: new Promise((settle) => (resolve = settle)), resolve };
    return this.#ending.promise;
  }

  /** Returns false if the use has ended before. */
  end(): boolean {
    this.#ending?.resolve();
    return this.grant.uses.delete(this);
  }
}

const storage = new AsyncLocalStorage<readonly Use[]>();

/** The uses of this lock within which the running code is through `run`, also after an `await`. */
export function usesAround(system: object, name: string): Use[] {
  const all = storage.getStore() ?? [];
  return all.filter(({ grant, isOpen }) => grant.system === system && grant.name === name && isOpen);
}

/** Runs a function under a lock. */
export async function runWithin<T>(use: Use, f: () => T): Promise<Awaited<T>> {
  return await storage.run([...(storage.getStore() ?? []).filter(({ isOpen }) => isOpen), use], f);
}

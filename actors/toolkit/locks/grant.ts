/** A lock that the group has granted to this process, and its holders here. */
import { LateSignal } from '../base/late-signal.js';

/** A claim that the group has granted. */
export interface Grant {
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

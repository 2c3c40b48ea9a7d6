/**
 * Follows each window once for all its live pages at this gateway, before any user's rules.
 *
 * Invariant: a follower's first window is read after it has come. So a newcomer makes all change to a new subscription.
 * Invariant: the window that is kept counts towards the share of its oldest follower.
 */
import { inspect, isDeepStrictEqual } from 'node:util';
import type { Observable, Subscription } from 'rxjs';
import type { Codec } from '../../../groups/api/index.js';
import { CallFailed } from '../../../objects/index.js';
import { inEmptyContext } from '../../../groups/host/runtime/async-context.js';
import type { Share } from '../budget.js';
import { unavailable } from '../problem.js';
import type { Query, Window } from './query.js';

/** It must not change a window, and gets nothing after an error. */
export interface Follower {
  readonly share: Share;
  next(window: Window): void;
  error(error: unknown): void;
}

/** Unlike JSON, this tells a date from a string, and both infinities apart. */
const inFull = { depth: null, maxArrayLength: null, maxStringLength: null, customInspect: false };

/** Those of one gateway. */
export class Windows {
  readonly #all = new Map<string, Shared>();

  constructor(private readonly codec: Codec) {}

  /** Follows the query's present range, until the result is called. Throws `InvalidOption`. */
  follow({ admitted, range }: Query, follower: Follower): () => void {
    const id = `${admitted.title} ${inspect(range, inFull)}`;
    const forget = (): unknown => this.#all.get(id) === shared && this.#all.delete(id);
    const shared: Shared = this.#all.get(id) ?? new Shared(admitted.index.watch(range), this.codec, forget);
    this.#all.set(id, shared);
    shared.join(follower);
    return () => shared.leave(follower);
  }
}

class Shared {
  /** Each follower, and the number of the first subscription that may serve it. */
  readonly #followers = new Map<Follower, number>();
  #number = 0;
  #subscription: Subscription | undefined;
  /** True until the present subscription has given a window. */
  #isStarting = false;
  #last: Window | undefined;
  /** The encoded size of the last window, and who has taken that from its share. */
  #bytes = 0;
  #payer: Follower | undefined;

  constructor(
    private readonly windows: Observable<Window>,
    private readonly codec: Codec,
    private readonly forget: () => unknown,
  ) {}

  join(follower: Follower): void {
    this.#followers.set(follower, this.#number + 1);
    if (!this.#isStarting) this.#start();
  }

  leave(follower: Follower): void {
    if (!this.#followers.delete(follower)) return;
    if (follower === this.#payer || this.#followers.size === 0) this.#charge(this.#bytes);
  }

  /** Drops followers until one has room for the window. Ends if none is left. */
  #charge(bytes: number): void {
    this.#refund();
    this.#bytes = bytes;
    for (const follower of this.#followers.keys()) {
      try {
        const { share } = follower;
        if (bytes > share.bytes + share.bytesLeftAtBest)
          throw new CallFailed('too-large', `a window of ${bytes} bytes never fits limits.bytesMax`);
        share.take('bytes', bytes);
        this.#payer = follower;
        return;
      } catch (error) {
        this.#followers.delete(follower);
        follower.error(error);
      }
    }
    this.#end();
  }

  #refund(): void {
    this.#payer?.share.take('bytes', -this.#bytes);
    this.#payer = undefined;
  }

  #end(): void {
    this.#refund();
    this.#last = undefined;
    this.#subscription?.unsubscribe();
    this.forget();
  }

  #start(): void {
    this.#subscription?.unsubscribe();
    this.#number += 1;
    this.#isStarting = true;
    this.#subscription = inEmptyContext(() =>
      this.windows.subscribe({
        next: (window) => this.#take(window),
        error: (error: unknown) => this.#fail(error),
        // this process has closed the objects, but another gateway may have them
        complete: () => this.#fail(unavailable()),
      }),
    );
  }

  #take(window: Window): void {
    const isNews = !this.#isStarting || !isDeepStrictEqual(window, this.#last);
    this.#last = window;
    try {
      if (isNews) this.#charge(this.codec.encode(window).length);
    } catch (error) {
      return this.#fail(error);
    }
    let hasNewcomers = false;
    for (const [follower, first] of this.#followers) {
      if (first > this.#number) hasNewcomers = true;
      else if (isNews || first === this.#number) follower.next(window);
    }
    this.#isStarting = false;
    if (hasNewcomers) this.#start();
  }

  #fail(error: unknown): void {
    this.#end();
    for (const follower of this.#followers.keys()) follower.error(error);
  }
}

/**
 * Brings a key's states to all its watchers at this gateway, from one subscription.
 *
 * Invariant: a watcher's first state is read after it has come. So it is no older than any that another gateway has shown.
 * A feed serves many requests, so it runs in the async context of none. Each view is made in that of its watcher's.
 */
import type { AsyncResource } from 'node:async_hooks';
import type { Observer, Subscription } from 'rxjs';
import { ShardLost } from '../../../groups/api/index.js';
import type { User } from '../../../objects/index.js';
import { inEmptyContext } from '../../../groups/host/runtime/async-context.js';
import { isWorthLogging } from '../../../objects/model/failing.js';
import type { Source } from '../exposing.js';
import { unavailable } from '../problem.js';
import { Frame } from './frames.js';
import { isOfClosedShard } from '../../../groups/errors/closed-shards.js';

/** After a failure, a feed tries again in so many milliseconds. */
const retryMillis = 250;

/** What a feed follows. */
export interface Topic {
  readonly source: Omit<Source, 'hasKeys'>;
  readonly key: string;
  /** What a user may see of a state, as JSON. */
  readonly viewOf: (state: unknown, user: User) => string;
}

/** One subscription of a client. */
export interface Watcher {
  readonly user: User;
  /** The async context of its request. */
  readonly context: AsyncResource;
  /** False while its client does not read. It must then {@link Feed.join} again. */
  wants(): boolean;
  show(frame: Frame): void;
  /** Gets what `watch` has thrown, or why the key has no more states. */
  fail(error: unknown): void;
}

/** Who keeps a feed. */
export interface FeedOwner {
  /** Is called when the last watcher has left. */
  readonly onEmpty: () => void;
  /** Gets some of the errors of reads, and the number of those that have failed in a row. The feed reads again. */
  readonly onFailure: (error: unknown, failures: number) => void;
}

/** The watchers of one key. */
export class Feed implements Observer<unknown> {
  /** Those that have had a state, and those that wait for a read. */
  readonly #live = new Set<Watcher>();
  readonly #joining = new Set<Watcher>();
  #following: Subscription | undefined;
  #isReading = false;
  #isStale = false;

  constructor(
    private readonly topic: Topic,
    readonly path: string,
    private readonly owner: FeedOwner,
  ) {
    this.#follow();
  }

  #follow(): void {
    try {
      // operators would take more memory than all else that an idle key has
      this.#following = inEmptyContext(() => this.topic.source.changes(this.topic.key).subscribe(this));
    } catch (error) {
      this.error(error);
    }
  }

  /** Takes a state, or the news of one. */
  next(state: unknown): void {
    if (this.topic.source.pushes) this.#prepare(state, this.#live)();
    else this.#refresh();
  }

  /** A lost or closed shard may come back. Any other error ends the subscriptions. */
  error(error: unknown): void {
    setTimeout(() => {
      if (!(error instanceof ShardLost || isOfClosedShard(error)))
        for (const watcher of [...this.#live, ...this.#joining]) watcher.fail(error);
      if (this.#isWatched) this.#follow();
    }, retryMillis).unref();
  }

  /** This process has closed the source, but another gateway may have it. */
  complete(): void {
    this.error(unavailable());
  }

  get #isWatched(): boolean {
    return this.#live.size + this.#joining.size > 0;
  }

  /** Gives a watcher the present state, and later ones. */
  join(watcher: Watcher): void {
    this.#live.delete(watcher);
    this.#joining.add(watcher);
    this.#refresh();
  }

  leave(watcher: Watcher): void {
    const was = this.#live.delete(watcher) || this.#joining.delete(watcher);
    if (!was || this.#isWatched) return;
    this.#following?.unsubscribe();
    this.owner.onEmpty();
  }

  #refresh(): void {
    this.#isStale = true;
    if (!this.#isReading) void inEmptyContext(() => this.#read());
  }

  async #read(): Promise<void> {
    const { source } = this.topic;
    let failures = 0;
    this.#isReading = true;
    while (this.#isStale && this.#isWatched) {
      this.#isStale = false;
      const joiners = [...this.#joining];
      try {
        const show = await source.read(this.topic.key, (state) => {
          const come = joiners.filter((each) => this.#joining.delete(each) && this.#live.add(each));
          // a pushed state is safe, and the next may come before this read has resolved
          return source.pushes ? this.#prepare(state, come)() : this.#prepare(state, this.#live);
        });
        show?.();
        failures = 0;
      } catch (error) {
        failures += 1;
        if (this.#isWatched && isWorthLogging(failures)) this.owner.onFailure(error, failures);
        this.#isStale = true;
        await new Promise((resolve) => setTimeout(resolve, retryMillis).unref());
      }
    }
    this.#isReading = false;
  }

  /** Makes each watcher's frame. The result shows them. Watchers with equal views share one. */
  #prepare(state: unknown, watchers: Iterable<Watcher>): () => void {
    const frames = new Map<string, Frame>();
    const shown: [Watcher, Frame][] = [];
    for (const watcher of watchers) {
      if (!watcher.wants()) continue;
      try {
        const json = watcher.context.runInAsyncScope(this.topic.viewOf, this.topic, state, watcher.user);
        const frame = frames.get(json) ?? new Frame(this.path, json);
        frames.set(json, frame);
        shown.push([watcher, frame]);
      } catch (error) {
        watcher.fail(error);
      }
    }
    return () => shown.forEach(([watcher, frame]) => this.#live.has(watcher) && watcher.show(frame));
  }
}

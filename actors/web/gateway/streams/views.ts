/** A subscription to the views of one path. */
import type { User } from '../../../objects/index.js';
import type { Scope } from '../../../groups/host/runtime/async-context.js';
import type { Watcher } from './feeds.js';
import type { Base, Bases, Frame } from './frames.js';
import type { Part, Stream } from './stream.js';

/** Where the views of a path come from. */
export interface Views {
  readonly path: string;
  /** Gives a watcher the present view, and later ones. */
  join(watcher: ViewSubscription): void;
  leave(watcher: ViewSubscription): void;
}

/** It leaves out what its client has, and skips views while the client does not read. */
export class ViewSubscription implements Watcher, Part {
  /** The id of the last frame that its client has, and its data if a delta may follow. */
  #id: string | undefined;
  #base: Base | undefined;
  #isBehind = false;

  /** A client may have dropped its view while the subscription `wasDelayed`. */
  constructor(
    private readonly stream: Stream,
    private readonly feed: Views,
    private readonly bases: Bases,
    wasDelayed: boolean,
  ) {
    this.#id = wasDelayed ? '' : undefined;
    feed.join(this);
  }

  get user(): User {
    return this.stream.terms.user;
  }

  get context(): Scope {
    return this.stream.context;
  }

  wants(): boolean {
    return !(this.#isBehind ||= this.stream.isBlocked);
  }

  show(frame: Frame): void {
    if (!this.wants() || frame.id === this.#id) return;
    const { known, isV2 } = this.stream.terms;
    const isKnown = this.#id === undefined && known?.includes(frame.id);
    const base = this.#base;
    this.#id = frame.id;
    if (base) this.bases.release(base);
    if (isV2) this.#base = this.bases.hold(frame);
    if (!isKnown) this.stream.write(frame.bytesAfter(base));
  }

  fail(error: unknown): void {
    this.stream.fail(this.feed.path, error, this);
  }

  /** Tells the client why it waits. The next view ends that, even if it is the same. */
  delay(error: unknown, tries: number): void {
    const problem = this.context.runInAsyncScope(this.stream.terms.problemOf, undefined, error);
    this.#id = '';
    this.stream.tell('delayed', { watch: this.feed.path, tries, ...problem.toJSON() });
  }

  catchUp(): void {
    if (!this.#isBehind) return;
    this.#isBehind = false;
    this.feed.join(this);
  }

  stop(): void {
    this.feed.leave(this);
    if (this.#base) this.bases.release(this.#base);
    this.#base = undefined;
  }
}

/** The client's side of `watch`. All subscribers of one shard in a process share a connection. */
import type { Subscriber } from 'rxjs';
import { Queue } from '../../../lib/queue.js';
import { GroupRefused, NotEncodable } from '../../groups/errors/errors.js';
import type { Connection } from '../layer.js';
import type { LocalShard } from '../node/local-shard.js';
import type { Sharding } from '../node/sharding.js';
import type { Connections } from './connections.js';
import type { ToHolder, ToWatcher } from './watched.js';

/** The subscribers of a key's state, or of one view. One is live from its first state on. */
interface Audience {
  readonly view: string | undefined;
  readonly isLive: Map<Subscriber<Uint8Array>, boolean>;
  last?: Uint8Array;
}

/** Gets the answer to a `want`, which says whether the key may lack a committed transaction. */
type Answered = (lags?: boolean) => void;

/** This process's subscriptions to the keys of one shard. */
export class Watching {
  readonly #audiences = new Map<string, readonly Audience[]>();
  /** The `want`s that no update has answered yet. */
  readonly #wants = new Queue<readonly [key: string, view: string | undefined, then?: Answered | undefined]>();
  /** By key: the tail of the queue of callbacks that wait until it has caught up. */
  readonly #delayed = new Map<string, Promise<void>>();
  readonly #dial: () => void;
  #connection: Connection | undefined;

  constructor(
    private readonly sharding: Sharding,
    private readonly shard: LocalShard,
    connections: Connections,
  ) {
    const onError = (error: Error): void => {
      const isEnd = error === sharding.end && !(error instanceof GroupRefused);
      const subscribers = [...this.#audiences.values()].flat().flatMap(({ isLive }) => [...isLive.keys()]);
      const wants = Array.from({ length: this.#wants.length }, () => this.#wants.shift());
      for (const subscriber of subscribers) subscriber[isEnd ? 'complete' : 'error'](error);
      for (const want of wants) want?.[2]?.();
    };
    this.#dial = connections.dialer({ shard, service: 'watch', onError, onOpen: (each) => this.#open(each) });
  }

  /** Gives a subscriber the encoded states of a key, or a layer's view of it. */
  subscribe(key: string, subscriber: Subscriber<Uint8Array>, view?: string): void {
    const known = this.#find(key, view);
    const audience: Audience = known ?? { view, isLive: new Map() };
    if (!known) this.#audiences.set(key, (this.#audiences.get(key) ?? []).concat(audience));
    audience.isLive.set(subscriber, false);
    subscriber.add(() => {
      audience.isLive.delete(subscriber);
      if (audience.isLive.size > 0) return;
      const others = this.#audiences.get(key)?.filter((each) => each !== audience) ?? [];
      if (others.length > 0) this.#audiences.set(key, others);
      else this.#audiences.delete(key);
      this.#say(['drop', key, view]);
    });
    const begin = (error?: unknown): void => {
      if (error) subscriber.error(error);
      if (subscriber.closed || !audience.last) return;
      audience.isLive.set(subscriber, true);
      subscriber.next(audience.last);
    };
    this.#want(key, view, (lags = false) => this.#inTurn(key, lags, begin));
  }

  /**
   * Calls `then` once a key's watchers have all that is confirmed now. It follows a call, which ran after all earlier
   * transactions of the key, so there is nothing to catch up with.
   */
  whenCurrent(key: string, then: () => void): void {
    const any = this.#audiences.get(key)?.[0];
    if (any) this.#want(key, any.view, () => this.#inTurn(key, false, then));
    else then();
  }

  #find(key: string, view: string | undefined): Audience | undefined {
    return this.#audiences.get(key)?.find((each) => each.view === view);
  }

  /** Calls `then` in order. A key that may lack a committed transaction catches up first, which delays only that key. */
  #inTurn(key: string, lags: boolean, then: (error?: unknown) => void): void {
    const earlier = this.#delayed.get(key);
    if (!lags && !earlier) return then();
    const failure = lags && this.#catchUp(key).catch((error: unknown) => error);
    const own = Promise.all([failure, earlier]).then(([error]) => {
      if (this.#delayed.get(key) === own) this.#delayed.delete(key);
      then(error);
    });
    this.#delayed.set(key, own);
  }

  async #catchUp(key: string): Promise<void> {
    await this.sharding.settings.layer?.catchUp?.(this.shard.number, key);
    const audience = this.#audiences.get(key)?.[0];
    if (audience) await new Promise((resolve) => this.#want(key, audience.view, resolve));
  }

  /** Its answer brings all that is watched of the key up to date. */
  #want(key: string, view: string | undefined, then?: Answered): void {
    this.#wants.push([key, view, then]);
    this.#say(['want', key, view]);
    this.#dial();
  }

  #say(cells: ToHolder): void {
    this.#connection?.send(cells);
  }

  #open(connection: Connection): void {
    let answered = 0;
    const lagging = new Set<string>();
    this.#connection = connection;
    for (const [key, all] of this.#audiences) for (const { view } of all) this.#wants.push([key, view]);
    for (const [key, view] of this.#wants) this.#say(['want', key, view]);
    connection.onMessage = (cells) => {
      const said = cells as ToWatcher;
      if (said.length !== 1) return this.#show(...said);
      if (typeof said[0] === 'string') return void lagging.add(said[0]);
      this.#say(['next']);
      for (; answered < said[0]; answered++) {
        const want = this.#wants.shift();
        want?.[2]?.(lagging.has(want[0]));
      }
      lagging.clear();
    };
  }

  #show(key: string, state: Uint8Array | string, view?: string): void {
    const audience = this.#find(key, view);
    if (!audience) return this.#say(['drop', key, view]);
    if (typeof state === 'string')
      return [...audience.isLive.keys()].forEach((subscriber) => subscriber.error(new NotEncodable('state', state)));
    if (audience.last && Buffer.compare(audience.last, state) === 0) return;
    audience.last = state;
    for (const [subscriber, isLive] of audience.isLive) if (isLive) subscriber.next(state);
  }
}

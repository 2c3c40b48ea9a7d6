/** A watching process's part in `watch` (rule Z13). All its subscribers of one shard share a connection. */
import type { Subscriber } from 'rxjs';
import { entryOf } from '../../../lib/lists.js';
import { Queue } from '../../../lib/queue.js';
import { GroupRefused, NotEncodable } from '../../types/errors.js';
import type { Connection } from '../layer.js';
import type { LocalShard, Sharding } from '../node/sharding.js';
import type { Connections } from './connections.js';
import type { ToHolder, ToWatcher } from './watched.js';

/** The subscribers of a key. One is live from its first state on. */
interface Audience {
  readonly isLive: Map<Subscriber<Uint8Array>, boolean>;
  last?: Uint8Array;
}

/** This process's subscriptions to the keys of one shard. */
export class Watching {
  readonly #audiences = new Map<string, Audience>();
  /** The `want`s that no update has answered yet. */
  readonly #wants = new Queue<readonly [key: string, then?: () => void]>();
  readonly #dial: () => void;
  #connection: Connection | undefined;

  constructor(sharding: Sharding, shard: LocalShard, connections: Connections) {
    const onError = (error: Error): void => {
      const isEnd = error === sharding.end && !(error instanceof GroupRefused);
      const subscribers = [...this.#audiences.values()].flatMap(({ isLive }) => [...isLive.keys()]);
      const wants = Array.from({ length: this.#wants.length }, () => this.#wants.shift());
      for (const subscriber of subscribers) subscriber[isEnd ? 'complete' : 'error'](error);
      for (const want of wants) want?.[1]?.();
    };
    this.#dial = connections.dialer({ shard, service: 'watch', onError, onOpen: (each) => this.#open(each) });
  }

  /** Gives a subscriber the encoded states of a key. */
  subscribe(key: string, subscriber: Subscriber<Uint8Array>): void {
    const audience = entryOf(this.#audiences, key, (): Audience => ({ isLive: new Map() }));
    audience.isLive.set(subscriber, false);
    subscriber.add(() => {
      audience.isLive.delete(subscriber);
      if (audience.isLive.size > 0) return;
      this.#audiences.delete(key);
      this.#say(['drop', key]);
    });
    this.whenCurrent(key, () => {
      if (subscriber.closed || !audience.last) return;
      audience.isLive.set(subscriber, true);
      subscriber.next(audience.last);
    });
  }

  /** See `LayerPort.whenWatched`. */
  whenCurrent(key: string, then: () => void): void {
    if (!this.#audiences.has(key)) return then();
    this.#wants.push([key, then]);
    this.#say(['want', key]);
    this.#dial();
  }

  #say(cells: ToHolder): void {
    this.#connection?.send(cells);
  }

  #open(connection: Connection): void {
    let answered = 0;
    this.#connection = connection;
    for (const key of this.#audiences.keys()) this.#wants.push([key]);
    for (const [key] of this.#wants) this.#say(['want', key]);
    connection.onMessage = (cells) => {
      const said = cells as ToWatcher;
      if (said.length === 2) return this.#show(...said);
      this.#say(['next']);
      for (; answered < said[0]; answered++) this.#wants.shift()?.[1]?.();
    };
  }

  #show(key: string, state: Uint8Array | string): void {
    const audience = this.#audiences.get(key);
    if (!audience) return this.#say(['drop', key]);
    if (typeof state === 'string')
      return [...audience.isLive.keys()].forEach((subscriber) => subscriber.error(new NotEncodable('state', state)));
    if (audience.last && Buffer.compare(audience.last, state) === 0) return;
    audience.last = state;
    for (const [subscriber, isLive] of audience.isLive) if (isLive) subscriber.next(state);
  }
}

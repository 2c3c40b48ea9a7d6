/** A process's subscriptions to events, one for each key. Each resumes at the next coordinator, or learns of a gap. */
import type { Subscriber } from 'rxjs';
import { type Packed, unpack } from '../../storage/codec/packed.js';
import type { Connection } from '../../sharding/layer.js';
import { assertNever } from '../model/assert.js';
import type { ObjectType } from '../model/definition.js';
import type { Listener, Listening } from '../model/event-types.js';
import type { Emitted } from '../model/types.js';
import { Cursors } from './event-cursors.js';
import { encode, type FromFeed, type ToFeed } from './event-wire.js';
import { Listeners } from './listeners.js';

/** Those who follow a key, by `emitted` and by `listen`. The count is -1 from the first request to its answer. */
interface Audience {
  readonly key: string;
  readonly subscribers: Set<Subscriber<Emitted<unknown>>>;
  readonly listeners: Listeners;
  count: number | undefined;
  isLive: boolean;
}

/** A process's end, for the keys of one shard. */
export class Subscriptions {
  readonly #audiences = new Map<string, Audience>();
  #connection: Connection | undefined;
  /** All live keys have come this far. */
  #count = 0;

  constructor(private readonly type: ObjectType) {}

  /** True if nobody subscribes. */
  get isEmpty(): boolean {
    return this.#audiences.size === 0;
  }

  subscribe(key: string, subscriber: Subscriber<Emitted<unknown>>): void {
    const audience = this.#audienceOf(key);
    audience.subscribers.add(subscriber);
    subscriber.add(() => audience.subscribers.delete(subscriber) && this.#dropIfEmpty(audience));
  }

  listen(key: string, listener: Listener<unknown>): Listening {
    return this.#audienceOf(key).listeners.add(listener);
  }

  /** Resumes over a new connection, or waits for one. */
  use(connection: Connection | undefined): void {
    this.#connection = connection;
    for (const audience of this.#audiences.values()) {
      audience.listeners.disconnect();
      if (audience.isLive) audience.count = this.#reachedBy(audience);
      audience.isLive = false;
      if (isEmpty(audience)) this.#audiences.delete(audience.key);
      else this.#request(audience);
    }
    this.#count = 0;
  }

  take(message: FromFeed): void {
    const { kind, key, count } = message;
    const audience = this.#audiences.get(key);
    if (kind === 'all') this.#count = count;
    if (!audience) return;
    switch (kind) {
      case 'all':
        return;
      case 'event':
        return this.#takeEvent(audience, count, message.event);
      case 'gap':
        return this.#takeGap(audience, count);
      case 'live':
        return this.#takeLive(audience, count, message.epoch);
      case 'past':
        return audience.listeners.takePast(count, message.event);
      case 'recalled':
        if (audience.isLive) audience.count = count;
        audience.listeners.takeRecalled(message.floor);
        return this.#dropIfEmpty(audience);
      default:
        return assertNever(message);
    }
  }

  /** Ends all subscriptions. */
  end(error: Error | undefined): void {
    const audiences = [...this.#audiences.values()];
    const all = audiences.flatMap(({ subscribers }) => [...subscribers]);
    for (const { listeners } of audiences) listeners.end(error);
    for (const subscriber of all) subscriber[error ? 'error' : 'complete'](error);
  }

  #takeEvent(audience: Audience, count: number, event: Packed): void {
    // such an event was meant for earlier subscribers
    if (audience.count === -1 || count <= (audience.count ?? 0)) return;
    const subscribers = [...audience.subscribers];
    audience.count = count;
    audience.listeners.takeEvent(count, event);
    for (const each of subscribers) each.next({ kind: 'event', event: unpack(this.type.env.codec, event) });
  }

  #takeGap(audience: Audience, count: number): void {
    audience.listeners.suspend();
    // the connection was full, and the feed may drop more without a word until it is asked again
    if (audience.isLive) this.#send({ kind: 'listen', key: audience.key, count: undefined });
    audience.isLive = false;
    audience.count = count;
    for (const each of [...audience.subscribers]) each.next({ kind: 'gap' });
  }

  #takeLive(audience: Audience, count: number, epoch: string): void {
    const { key } = audience;
    const recall = (lowest: number, highest: number): void => this.#send({ kind: 'recall', key, lowest, highest });
    audience.count = count;
    audience.isLive = true;
    audience.listeners.resume({
      cursors: new Cursors(this.type.name, key, epoch),
      reached: () => this.#reachedBy(audience),
      recall,
    });
    this.#dropIfEmpty(audience);
  }

  #reachedBy({ count = 0 }: Audience): number {
    return Math.max(count, this.#count);
  }

  #audienceOf(key: string): Audience {
    const known = this.#audiences.get(key);
    if (known) return known;
    const listeners = new Listeners(this.type.env.codec, () => this.#dropIfEmpty(audience));
    const audience: Audience = { key, subscribers: new Set(), listeners, count: undefined, isLive: false };
    this.#audiences.set(key, audience);
    this.#request(audience);
    return audience;
  }

  /** An audience awaits the answer to its request, or the next one would take that for its own. */
  #dropIfEmpty(audience: Audience): void {
    const { key, isLive } = audience;
    if (!isEmpty(audience) || (this.#connection && !isLive) || this.#audiences.get(key) !== audience) return;
    this.#audiences.delete(key);
    this.#send({ kind: 'unlisten', key });
  }

  #request(audience: Audience): void {
    this.#send({ kind: 'listen', key: audience.key, count: audience.count });
    if (this.#connection) audience.count ??= -1;
  }

  #send(message: ToFeed): void {
    this.#connection?.send(encode(message));
  }
}

function isEmpty({ subscribers, listeners }: Audience): boolean {
  return subscribers.size === 0 && listeners.isIdle;
}

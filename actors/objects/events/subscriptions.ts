/** A process's subscriptions to events. Each resumes at the next coordinator, or learns of a gap. */
import type { Subscriber } from 'rxjs';
import type { Connection } from '../../sharding/index.js';
import { unpack } from '../../common/packing.js';
import { encode, type FromFeed } from './wire.js';
import type { Kind } from '../definition.js';
import type { Emitted } from '../types.js';

/** The subscribers of a key. Their cursor is -1 from the first request to its answer. */
interface Audience {
  readonly subscribers: Set<Subscriber<Emitted<unknown>>>;
  cursor?: number;
  isLive?: boolean;
}

/** A process's end, for the keys of one shard. */
export class Subscriptions {
  readonly #audiences = new Map<string, Audience>();
  #connection: Connection | undefined;
  #cursor = 0;

  constructor(private readonly kind: Kind) {}

  /** True if nobody subscribes. */
  get isEmpty(): boolean {
    return this.#audiences.size === 0;
  }

  subscribe(key: string, subscriber: Subscriber<Emitted<unknown>>): void {
    const audience = this.#audiences.get(key) ?? { subscribers: new Set() };
    if (!this.#audiences.has(key)) this.#listen(key, audience);
    this.#audiences.set(key, audience);
    audience.subscribers.add(subscriber);
    subscriber.add(() => audience.subscribers.delete(subscriber) && this.#dropIfEmpty(key, audience));
  }

  /** An audience awaits the answer to its request, or the next one would take that for its own. */
  #dropIfEmpty(key: string, { subscribers, isLive }: Audience): void {
    if (subscribers.size > 0 || (this.#connection && !isLive)) return;
    this.#audiences.delete(key);
    this.#connection?.send(encode({ kind: 'unlisten', key }));
  }

  /** Resumes over a new connection, or waits for one. */
  use(connection: Connection | undefined): void {
    this.#connection = connection;
    for (const [key, audience] of this.#audiences) {
      if (audience.isLive) audience.cursor = Math.max(audience.cursor ?? 0, this.#cursor);
      audience.isLive = false;
      if (audience.subscribers.size === 0) this.#audiences.delete(key);
      else this.#listen(key, audience);
    }
    this.#cursor = 0;
  }

  take({ kind, cursor, key, event = '' }: FromFeed): void {
    const audience = this.#audiences.get(key);
    if (kind === 'all') this.#cursor = cursor;
    if (kind === 'all' || !audience) return;
    // such an event was meant for earlier subscribers
    if (kind === 'event' && (audience.cursor === -1 || cursor <= (audience.cursor ?? 0))) return;
    audience.cursor = cursor;
    audience.isLive ||= kind === 'live';
    if (kind === 'live') this.#dropIfEmpty(key, audience);
    else
      for (const each of [...audience.subscribers])
        each.next(kind === 'gap' ? { kind } : { kind, event: unpack(this.kind.env.codec, event) });
  }

  /** Ends all subscriptions. */
  end(error: Error | undefined): void {
    const all = [...this.#audiences.values()].flatMap(({ subscribers }) => [...subscribers]);
    for (const subscriber of all) subscriber[error ? 'error' : 'complete'](error);
  }

  #listen(key: string, audience: Audience): void {
    this.#connection?.send(encode({ kind: 'listen', key, cursor: audience.cursor }));
    if (this.#connection) audience.cursor ??= -1;
  }
}

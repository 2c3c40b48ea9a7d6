/**
 * Brings confirmed events to their subscribers. A shard numbers its events, and its replicas keep the last ones. So a
 * subscriber resumes at the next coordinator, or learns of a gap.
 */
import type { Subscriber } from 'rxjs';
import type { Codec } from '../index.js';
import type { Connection } from '../sharding/index.js';
import { type Packed, unpack } from '../common/packing.js';
import type { Coordinator } from './coordinator.js';
import type { Emitted } from './types.js';

/** What a subscriber says. It has had all events up to `cursor`. */
export type ToFeed = readonly [verb: 'listen' | 'unlisten', key: string, cursor?: number | undefined];

/** What a coordinator says: a key has come this far, with this event or after a gap. `all` speaks of all live keys. */
export type FromFeed = readonly [kind: 'event' | 'gap' | 'live' | 'all', cursor: number, key: string, event?: Packed];

/** The coordinator's end. */
export class Feed {
  /** For each key of a subscriber: whether it is in a gap. */
  readonly #listeners = new Map<Connection, Map<string, boolean>>();
  #count: number;
  #isTelling = false;

  constructor(private readonly coordinator: Coordinator) {
    this.#count = coordinator.term.shared.events.count;
    coordinator.onEvent = (key, event) => this.#publish(key, event);
  }

  take(connection: Connection, [verb, key, cursor]: ToFeed): void {
    const { coordinator } = this;
    const keys = this.#listeners.get(connection) ?? new Map<string, boolean>();
    this.#listeners.set(connection, keys);
    const listen = (): void => {
      const { last, count } = coordinator.term.shared.events;
      const [from, before] = [cursor ?? this.#count, count - last.length];
      if (from < Math.min(before, this.#count) || from > this.#count) connection.send(['gap', this.#count, key]);
      else {
        for (let at = from; at < this.#count; at++) {
          const [source, event] = last[at - before] ?? [];
          if (source === key) connection.send(['event', at + 1, key, event]);
        }
      }
      keys.set(key, false);
      connection.send(['live', this.#count, key]);
    };
    if (verb === 'unlisten') keys.delete(key);
    else if (cursor === undefined) listen();
    // a deposed coordinator would set the cursor back
    else coordinator.whenConfirmed(listen);
  }

  /** Forgets a connection that has closed. */
  drop(connection: Connection): void {
    this.#listeners.delete(connection);
  }

  #publish(key: string, event: Packed): void {
    this.#count += 1;
    for (const [connection, keys] of this.#listeners) {
      if (!keys.has(key)) continue;
      if (!connection.isFull) connection.send(['event', this.#count, key, event]);
      else if (!keys.get(key)) connection.send(['gap', this.#count, key]);
      keys.set(key, connection.isFull);
    }
    if (this.#isTelling) return;
    this.#isTelling = true;
    this.coordinator.env.beforeSend(() => {
      this.#isTelling = false;
      for (const [each, { size }] of this.#listeners) if (size > 0 && !each.isFull) each.send(['all', this.#count, '']);
    });
  }
}

/** The subscribers of a key. Their cursor is -1 from the first request to its answer. */
interface Audience {
  readonly subscribers: Set<Subscriber<Emitted<unknown>>>;
  cursor?: number;
  isLive?: boolean;
}

/** A process's end, for the keys of one shard. */
export class Listening {
  readonly #audiences = new Map<string, Audience>();
  #connection: Connection | undefined;
  #cursor = 0;

  constructor(private readonly codec: Codec) {}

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
    this.#connection?.send(['unlisten', key]);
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

  take([kind, cursor, key, event = '']: FromFeed): void {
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
        each.next(kind === 'gap' ? { kind } : { kind, event: unpack(this.codec, event) });
  }

  /** Ends all subscriptions. */
  end(error: Error | undefined): void {
    const all = [...this.#audiences.values()].flatMap(({ subscribers }) => [...subscribers]);
    for (const subscriber of all) subscriber[error ? 'error' : 'complete'](error);
  }

  #listen(key: string, audience: Audience): void {
    this.#connection?.send(['listen', key, audience.cursor] satisfies ToFeed);
    if (this.#connection) audience.cursor ??= -1;
  }
}

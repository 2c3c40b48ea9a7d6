/**
 * Brings confirmed events to their subscribers. A shard numbers its events, and its replicas keep the last ones. So a
 * subscriber resumes at the next coordinator, or learns of a gap.
 */
import type { Connection } from '../../sharding/index.js';
import type { Packed } from '../../common/packing.js';
import { encode, type ToFeed } from './wire.js';
import type { Coordinator } from '../coordinator.js';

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

  take(connection: Connection, { kind, key, cursor }: ToFeed): void {
    const { coordinator } = this;
    const keys = this.#listeners.get(connection) ?? new Map<string, boolean>();
    this.#listeners.set(connection, keys);
    const listen = (): void => {
      const { last, count } = coordinator.term.shared.events;
      const from = cursor ?? this.#count;
      const before = count - last.length;
      if (from < Math.min(before, this.#count) || from > this.#count)
        connection.send(encode({ kind: 'gap', cursor: this.#count, key }));
      else {
        for (let at = from; at < this.#count; at++) {
          const [source, event] = last[at - before] ?? [];
          if (source === key) connection.send(encode({ kind: 'event', cursor: at + 1, key, event }));
        }
      }
      keys.set(key, false);
      connection.send(encode({ kind: 'live', cursor: this.#count, key }));
    };
    if (kind === 'unlisten') keys.delete(key);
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
      if (!connection.isFull) connection.send(encode({ kind: 'event', cursor: this.#count, key, event }));
      else if (!keys.get(key)) connection.send(encode({ kind: 'gap', cursor: this.#count, key }));
      keys.set(key, connection.isFull);
    }
    if (this.#isTelling) return;
    this.#isTelling = true;
    this.coordinator.env.beforeSend(() => {
      this.#isTelling = false;
      for (const [each, { size }] of this.#listeners)
        if (size > 0 && !each.isFull) each.send(encode({ kind: 'all', cursor: this.#count, key: '' }));
    });
  }
}

/**
 * Brings confirmed events to their subscribers. A shard numbers its events, and its replicas keep the last ones. So a
 * subscriber resumes at the next coordinator, or learns of a gap.
 */
import type { Packed } from '../../storage/codec/packed.js';
import type { Connection } from '../../sharding/layer.js';
import { encode, type Recall, type ToFeed } from '../client/event-wire.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { keptEvents } from '../replica/events.js';
import { RecentEvents } from './recent-events.js';

/** The coordinator's end. */
export class Feed {
  /** For each key of a subscriber: whether it is in a gap. */
  readonly #listeners = new Map<Connection, Map<string, boolean>>();
  readonly #recent: RecentEvents;
  #isTelling = false;

  constructor(private readonly coordinator: Coordinator) {
    const { env, rows } = coordinator;
    this.#recent = new RecentEvents({ last: keptEvents(env.codec, rows), count: rows.counters.eventCount });
    coordinator.onEvent((key, event) => this.#publish(key, event));
  }

  /** A count is judged only after a confirmation, since a deposed coordinator would take it for a future one. */
  take(connection: Connection, message: ToFeed): void {
    const { coordinator } = this;
    const { key } = message;
    const keys = this.#listeners.getOrInsertComputed(connection, () => new Map<string, boolean>());
    if (message.kind === 'unlisten') keys.delete(key);
    else if (message.kind === 'recall') coordinator.whenConfirmed(() => this.#recall(connection, message));
    else if (message.count === undefined) this.#listen(connection, key, undefined);
    else coordinator.whenConfirmed(() => this.#listen(connection, key, message.count));
  }

  /** Forgets a connection that has closed. */
  drop(connection: Connection): void {
    this.#listeners.delete(connection);
  }

  #listen(connection: Connection, key: string, had: number | undefined): void {
    const { count } = this.#recent;
    const from = had ?? count;
    if (from < this.#recent.floorOf(key) || from > count) connection.send(encode({ kind: 'gap', count, key }));
    else for (const each of this.#recent.after(key, from)) connection.send(encode({ kind: 'event', ...each }));
    this.#listeners.get(connection)?.set(key, false);
    connection.send(encode({ kind: 'live', count, key, epoch: this.coordinator.term.epoch }));
  }

  #recall(connection: Connection, { key, lowest, highest }: Recall): void {
    const floor = Math.max(lowest, this.#recent.floorOf(key));
    if (highest >= floor)
      for (const each of this.#recent.after(key, floor)) connection.send(encode({ kind: 'past', ...each }));
    connection.send(encode({ kind: 'recalled', count: this.#recent.count, key, floor }));
  }

  #publish(key: string, event: Packed): void {
    this.#recent.add(key, event);
    const { count } = this.#recent;
    for (const [connection, keys] of this.#listeners) {
      if (!keys.has(key)) continue;
      if (!connection.isFull) connection.send(encode({ kind: 'event', count, key, event }));
      else if (!keys.get(key)) connection.send(encode({ kind: 'gap', count, key }));
      keys.set(key, connection.isFull);
    }
    if (this.#isTelling) return;
    this.#isTelling = true;
    this.coordinator.env.beforeSend(() => {
      this.#isTelling = false;
      for (const [each, { size }] of this.#listeners)
        if (size > 0 && !each.isFull) each.send(encode({ kind: 'all', count: this.#recent.count, key: '' }));
    });
  }
}

/**
 * A holder's part in `watch` (rule Z13). Each process has one *update* under way at most, with the latest states of its
 * changed keys. So a slow one skips states, and costs no memory.
 */
import { messageOf } from '../../../transport/errors.js';
import { encodeValue } from '../../codec/values.js';
import { MessageTooLarge } from '../../types/errors.js';
import type { Connection } from '../layer.js';
import { type Part, partAt } from '../shard/state.js';
import { statesIn, storeOf } from '../shard/store.js';
import { Service } from './servers.js';

/** What a watching process says. `want` asks for a key's present state, and for later ones. */
export type ToHolder = readonly [verb: 'want' | 'drop', key: string] | readonly ['next'];

/** An update has states, and then the number of `want`s that it answers. A text says why a state cannot be sent. */
export type ToWatcher = readonly [key: string, state: Uint8Array | string] | readonly [wants: number];

/** Room for the name of the actors, and the other fields of a frame. */
const frameHeadBytes = 256;

interface Subscriber {
  readonly connection: Connection;
  readonly keys: Set<string>;
  readonly changed: Set<string>;
  wants: number;
  isBusy: boolean;
}

/** The processes that watch keys of one shard here. */
export class Watched extends Service {
  readonly #subscribers = new Set<Subscriber>();

  accept(connection: Connection): void {
    const subscriber: Subscriber = { connection, keys: new Set(), changed: new Set(), wants: 0, isBusy: false };
    this.#subscribers.add(subscriber);
    connection.onClose = () => this.#subscribers.delete(subscriber);
    connection.onMessage = (cells) => {
      const [verb, key] = cells as ToHolder;
      if (verb === 'next') subscriber.isBusy = false;
      else if (verb === 'drop') subscriber.keys.delete(key);
      else {
        subscriber.wants += 1;
        subscriber.keys.add(key);
        subscriber.changed.add(key);
      }
      this.#wake(subscriber);
    };
  }

  /** Notes that a key may change, or without one that all may. */
  touch(key: string | undefined): void {
    for (const subscriber of this.#subscribers) {
      const { keys, changed } = subscriber;
      if (key === undefined) for (const each of keys) changed.add(each);
      else if (keys.has(key)) changed.add(key);
      this.#wake(subscriber);
    }
  }

  #wake(subscriber: Subscriber): void {
    if (subscriber.isBusy || subscriber.changed.size === 0) return;
    subscriber.isBusy = true;
    this.member.host.loop.beforeSend(() => void this.#update(subscriber).catch(() => this.check(false)));
  }

  async #update({ connection, changed, wants }: Subscriber): Promise<void> {
    const keys = [...changed];
    changed.clear();
    const states = await this.readSafely((state) => {
      const part = partAt(state, this.offset);
      if (!part) return [];
      const store = storeOf(this.sharding.settings, part);
      const encode = (actors: Part['actors']): ToWatcher[] => keys.map((key) => [key, this.#encoded(actors, key)]);
      return store ? statesIn(store, keys).then(encode) : encode(part.actors);
    });
    if (this.check()) for (const cells of [...states, [wants]]) connection.send(cells);
  }

  #encoded(actors: Part['actors'], key: string): Uint8Array | string {
    try {
      const state = actors.has(key) ? [actors.get(key), this.membership.version] : [];
      const bytes = encodeValue(state, this.member.host.refs);
      const bytesMax = this.member.host.options.messageBytesMax - Buffer.byteLength(key) - frameHeadBytes;
      if (bytes.length > bytesMax) throw new MessageTooLarge(bytes.length, bytesMax);
      return bytes;
    } catch (error) {
      return Buffer.from(messageOf(error)).toString();
    }
  }
}

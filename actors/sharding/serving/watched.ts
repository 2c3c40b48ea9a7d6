/**
 * The server's side of `watch`. Each client has at most one *update* in flight, with the latest states of its changed
 * keys. So a slow client skips states, and costs no memory.
 */
import { sleep } from '../../groups/host/runtime/sleep.js';
import { hash } from 'node:crypto';
import { encodeValue } from '../../storage/codec/values.js';
import { messageOfThrown, stackOf, summaryOf, thrownOf } from '../../storage/codec/thrown.js';
import { GroupWedged, MessageTooLarge, NotAMember } from '../../groups/errors/errors.js';
import type { Connection } from '../layer.js';
import { labelOf } from '../node/sharding.js';
import { type Part, partAt, type ShardState } from '../shard/state.js';
import { mayLag, statesIn, storeOf } from '../shard/store.js';
import { Service } from './servers.js';

/** What a client sends. `want` subscribes to a key's state or to a layer's view. `next` acknowledges an update. */
export type ToHolder = readonly [verb: 'want' | 'drop', key: string, view?: string | undefined] | readonly ['next'];

/**
 * An update has states, the keys that may lack a committed transaction, and then the number of `want`s that it answers. A
 * text says why a state cannot be sent.
 */
export type ToWatcher =
  | readonly [key: string, state: Uint8Array | string, view?: string]
  | readonly [lagging: string]
  | readonly [wants: number];

/** Stands for a view that is undefined. */
const noView = new Uint8Array();

/** Room for the name of the actors, and the other fields of a frame. */
const frameHeadBytes = 256;

/** An update reads so many views in one turn. */
const viewsMax = 32;

/** What a subscriber has of a view. */
interface Sent {
  digest: string;
  isStale: boolean;
}

interface Viewed {
  readonly key: string;
  readonly view: string;
  readonly sent: Sent;
}

interface Subscriber {
  readonly connection: Connection;
  readonly keys: Set<string>;
  /** By key and view. Most changes of a key leave most views as they are. */
  readonly views: Map<string, Map<string, Sent>>;
  readonly changed: Set<string>;
  /** By key: the prefixes of the views that are stale and not yet marked so. */
  readonly written: Map<string, Set<string>>;
  wants: number;
  isBusy: boolean;
}

function drop({ keys, views, written }: Subscriber, key: string, view: string | undefined): void {
  if (view === undefined) keys.delete(key);
  else views.get(key)?.delete(view);
  if (views.get(key)?.size !== 0) return;
  views.delete(key);
  written.delete(key);
}

function noteWritten({ written }: Subscriber, key: string, starts: Iterable<string> = ['']): void {
  for (const start of starts) written.getOrInsertComputed(key, () => new Set()).add(start);
}

/** Call it inside the read, which may have waited for the very commit that a `want` asks for. */
function takeStale({ views, written }: Subscriber, viewed: readonly Viewed[]): Viewed[] {
  for (const [key, [...starts]] of written)
    for (const [view, sent] of views.get(key) ?? []) sent.isStale ||= starts.some((start) => view.startsWith(start));
  written.clear();
  const stale = viewed.filter(({ sent }) => sent.isStale);
  for (const { sent } of stale) sent.isStale = false;
  return stale;
}

/** The processes that watch keys of one shard here. */
export class Watched extends Service {
  readonly #subscribers = new Set<Subscriber>();

  accept(connection: Connection): void {
    const subscriber: Subscriber = {
      connection,
      keys: new Set(),
      views: new Map(),
      changed: new Set(),
      written: new Map(),
      wants: 0,
      isBusy: false,
    };
    this.#subscribers.add(subscriber);
    connection.onClose = () => this.#subscribers.delete(subscriber);
    connection.onMessage = (cells) => {
      const [verb, key, view] = cells as ToHolder;
      if (verb === 'next') subscriber.isBusy = false;
      else if (verb === 'drop') drop(subscriber, key, view);
      else {
        subscriber.wants += 1;
        if (view === undefined) subscriber.keys.add(key);
        else
          subscriber.views
            .getOrInsertComputed(key, () => new Map())
            .getOrInsertComputed(view, () => ({ digest: '', isStale: true }));
        subscriber.changed.add(key);
      }
      this.#wake(subscriber);
    };
  }

  /** Notes that a key may change, or without one that all may. */
  touch(key: string | undefined, commit?: unknown): void {
    const { layer } = this.sharding.settings;
    for (const subscriber of this.#subscribers) {
      const { keys, views, changed } = subscriber;
      if (key === undefined) for (const each of [...keys, ...views.keys()]) changed.add(each);
      else if (keys.has(key) || views.has(key)) changed.add(key);
      if (key === undefined) for (const each of views.keys()) noteWritten(subscriber, each);
      else if (views.has(key)) noteWritten(subscriber, key, layer?.changedViews?.(commit));
      this.#wake(subscriber);
    }
  }

  #wake(subscriber: Subscriber): void {
    if (subscriber.isBusy || subscriber.changed.size === 0) return;
    subscriber.isBusy = true;
    this.member.host.loop.beforeSend(() => void this.#update(subscriber).catch((error) => this.#fail(error)));
  }

  /** The subscribers connect again. A member that is cut off or has ended says so itself. */
  #fail(error: unknown): void {
    if (this.check() && !(error instanceof GroupWedged || error instanceof NotAMember))
      this.#log('watch', `an update for the watchers of '${this.member.group}' has failed, and begins again`, error);
    this.check(false);
  }

  #log(kind: string, what: string, error: unknown): void {
    const { host, group } = this.member;
    const text = `${what}: ${stackOf(thrownOf(error))}`;
    host.notes.note('error', `${kind} ${this.sharding.settings.name}`, text, { group });
  }

  async #update(subscriber: Subscriber): Promise<void> {
    const { connection, changed, wants } = subscriber;
    const keys = [...changed].filter((key) => subscriber.keys.has(key));
    const viewed = [...changed].flatMap((key) =>
      Array.from(subscriber.views.get(key) ?? [], ([view, sent]) => ({ key, view, sent })),
    );
    const unchecked = [...changed];
    const lagging: ToWatcher[] = [];
    // only the first read checks for lag: a key may catch up later, after its stale views were sent
    const look = (state: ShardState): Part | undefined => {
      const part = partAt(state, this.offset);
      for (const key of unchecked.splice(0)) if (part && mayLag(this.sharding.settings, part, key)) lagging.push([key]);
      return part;
    };
    changed.clear();
    while (viewed.length > viewsMax) {
      const some = await this.readSafely((state) =>
        this.#changedViews(look(state), takeStale(subscriber, viewed.slice(-viewsMax))),
      );
      if (!this.check()) return;
      viewed.length -= viewsMax;
      for (const each of some) connection.send(each);
      await sleep(this.member.host.runtime, 0);
    }
    const states = await this.readSafely((state) => {
      const part = look(state);
      if (!part) return [];
      const store = storeOf(this.sharding.settings, part);
      const encode = (actors: Part['actors']): ToWatcher[] =>
        keys.map((key) => [key, this.#encoded(actors.has(key) ? [actors.get(key), this.replica.version] : [], key)]);
      const found = store ? statesIn(store, keys).then(encode) : encode(part.actors);
      if (viewed.length === 0) return found;
      return Promise.all([found, this.#changedViews(part, takeStale(subscriber, viewed))]).then((all) => all.flat());
    });
    states.push(...lagging);
    if (this.check()) for (const cells of [...states, [wants]]) connection.send(cells);
  }

  async #changedViews(part: Part | undefined, viewed: readonly Viewed[]): Promise<ToWatcher[]> {
    if (!part) return [];
    const reads = viewed.map(async ({ key, view, sent }): Promise<ToWatcher[]> => {
      const bytes = await this.#encodedView(part, key, view);
      const digest = hash('sha256', bytes, 'base64');
      if (digest === sent.digest) return [];
      sent.digest = digest;
      return [[key, bytes, view]];
    });
    return (await Promise.all(reads)).flat();
  }

  /** A view that fails gives a text, which ends only the subscriptions to that view. */
  async #encodedView({ shared, actors }: Part, key: string, view: string): Promise<Uint8Array | string> {
    const { name, layer } = this.sharding.settings;
    try {
      const value: unknown = shared && (await layer?.viewOf?.(shared, key, view, () => actors.get(key)));
      return value === undefined ? noView : this.#encoded(value, key + view);
    } catch (error) {
      // another holder may have better luck than one that has lost its state meanwhile
      if (!this.check()) throw error;
      const what = `a view of '${labelOf(this.sharding, key)}' in '${name}' has failed`;
      this.#log('view', `${what}, and its watchers get an error`, error);
      return `${what}: ${summaryOf(error)}`;
    }
  }

  #encoded(state: unknown, key: string): Uint8Array | string {
    try {
      const bytes = encodeValue(state, this.member.host.refs);
      const bytesMax = this.member.host.options.messageBytesMax - Buffer.byteLength(key) - frameHeadBytes;
      if (bytes.length > bytesMax) throw new MessageTooLarge(bytes.length, bytesMax);
      return bytes;
    } catch (error) {
      return Buffer.from(messageOfThrown(error)).toString();
    }
  }
}

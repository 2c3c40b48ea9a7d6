/**
 * Sessions in a shared map: what the stores for express-session and @fastify/session have in common.
 *
 * A request reads its session first and saves it last, and the session may end in between. So only a new session is
 * simply written. A save of a stored one takes effect only while the map still has it. That needs no record of ended
 * sessions: the map holds each live session as JSON under its id, and nothing else.
 */
import { callbackify } from 'node:util';
import type { Ref } from 'nact';
import { withoutContents } from '../../../lib/contents.js';
import type { GroupsOptions } from '../../groups/api/index.js';
import type { MapEntry, ShardOptions, SharedMapOptions } from '../../toolkit/index.js';
import { StoreMap } from './maps.js';
import { mapOptionNames, shardOptionNames } from './node.js';

/**
 * Options of a store for sessions.
 *
 * @example
 * ```ts
 * const store = new SessionStore(system, { ttl: 3_600_000, maxEntries: 100_000 });
 * ```
 */
export interface SessionStoreOptions
  extends Omit<SharedMapOptions<string>, 'replica' | 'initial'>, Omit<ShardOptions, 'label'> {
  /** The name of the shared map. Default `sessions`, or `fastify-sessions` for Fastify. */
  readonly name?: string | undefined;
  /** At a limit, a write fails (`refuse`, the default) or evicts the sessions written longest ago. */
  readonly whenFull?: 'refuse' | 'evict' | undefined;
  /** A session whose cookie has no end lasts so many milliseconds after its last save or touch. Default: a day. */
  readonly ttl?: number | undefined;
  /**
   * Reads need no message while the node has a lease, which assumes that the nodes' clocks run at about the same rate.
   * With false, each read asks the group. Default true.
   */
  readonly lease?: boolean | undefined;
}

/** A session as far as a store looks at it. */
export interface Session {
  readonly cookie?: Lifetime | undefined;
}

/** When a cookie ends, and how long it lasts after each request. */
interface Lifetime {
  readonly expires?: Date | string | null | undefined;
  readonly originalMaxAge?: number | null | undefined;
}

/** The names of the options that both stores take. */
export const sessionOptionNames = ['name', 'ttl', 'lease', ...mapOptionNames, ...shardOptionNames];

const dayMillis = 24 * 60 * 60 * 1000;
/** A touch is left out if it would put the end off by less than this share of the `ttl`. */
const unwrittenShare = 0.01;
/**
 * The same in milliseconds at most, for a touch that would bring the end nearer: a session must not outlive its cookie.
 * Also for all touches in a map that evicts, since that takes the sessions which were written longest ago.
 */
const slackMillisMax = 1000;
/** Nobody waits for a touch that moves the end by less than this share of the `ttl`. */
const unawaitedShare = 0.1;
/** Stands in the JSON of a session whose cookie has no end. */
const endless = '"originalMaxAge":null';
/** Thrown to call an update off. */
const ended = new Error('the session has ended');

/** The sessions of one store. */
export class Sessions extends StoreMap<string> {
  readonly #ttl: number;
  readonly #evicts: boolean;
  /** The sessions with a touch under way that nobody waits for. */
  readonly #touching = new Set<string>();
  /** The last save under way, by id. */
  readonly #saves = new Map<string, Promise<unknown>>();
  /** The touches that read their session, and that no save has followed. */
  readonly #reading = new Set<{ readonly id: string }>();
  /** The objects that stand for a stored session, with its id. */
  readonly #stored = new WeakMap<object, string>();

  constructor(where: Ref<never> | GroupsOptions, usualName: string, options: SessionStoreOptions) {
    const { name = usualName, ttl = dayMillis, lease = true, ...ofMap } = options;
    super(where, name, lease, { ...ofMap, ttl });
    this.#ttl = ttl;
    this.#evicts = ofMap.whenFull === 'evict';
  }

  /** Notes that an object is a copy of a stored session, so that saving it cannot create one. */
  noteStored(id: string, session: object): void {
    this.#stored.set(session, id);
  }

  /** Notes that an object stands for whatever another one does. */
  noteCopy(original: object, copy: object): void {
    const id = this.#stored.get(original);
    if (id !== undefined) this.noteStored(id, copy);
  }

  async get<Data>(id: string): Promise<Data | null> {
    const entry = await this.read(id);
    return entry ? this.#parse<Data>(id, entry.value) : null;
  }

  /** Writes a session, unless it is the copy of one that has ended. */
  async save(id: string, session: Session): Promise<void> {
    const ttl = timeLeft(session) ?? this.#ttl;
    if (ttl > 0 && this.#stored.get(session) === id) return void (await this.replace(id, session));
    await (ttl <= 0 ? this.destroy(id) : this.#saving(id, this.map.set(id, JSON.stringify(session), { ttl })));
    // a request may save its new session again. A program may use a plain object as the pattern for many
    if (Object.getPrototypeOf(session) !== Object.prototype) this.noteStored(id, session);
  }

  /** Writes a session if the map has one with this id whose JSON `fits`. Says whether it did. */
  async replace(id: string, session: Session, fits: (json: string) => boolean = () => true): Promise<boolean> {
    const json = JSON.stringify(session);
    const ttl = timeLeft(session) ?? this.#ttl;
    // the map has no conditional deletion, so a session whose cookie is over first has to win the write
    const written = this.#change(id, Math.max(1, ttl), (old) => (fits(old) ? json : undefined));
    const isWritten = await this.#saving(id, written);
    if (isWritten && ttl <= 0) await this.destroy(id);
    return isWritten;
  }

  /** Moves the end of a session to that of its cookie. */
  async touch(id: string, session: Session): Promise<void> {
    const left = timeLeft(session);
    const ttl = left ?? this.#ttl;
    if (ttl <= 0) return this.destroy(id);
    const { cookie } = session;
    const age = cookie?.originalMaxAge;
    const entry = this.whole && !this.#saves.has(id) ? this.whole.entry(id) : await this.#readUnlessSaved(id);
    if (entry === null) return;
    const wasEndless = entry?.value.includes(endless);
    // a request may have given a cookie its first end, or have taken the end away
    const isNewKind = left === undefined ? age === null && wasEndless === false : typeof age === 'number' && wasEndless;
    const gain = isNewKind ? Infinity : this.#gainOf(entry, ttl);
    // each touch makes a save under way try again, so a stream of them could hold that up for ever
    const slack = gain >= 0 && !this.#evicts ? unwrittenShare * ttl : Math.min(slackMillisMax, ttl / 1000);
    if (Math.abs(gain) < slack) return;
    const life = left === undefined && !isNewKind ? undefined : cookie;
    if (!(entry && gain > 0 && gain < unawaitedShare * ttl)) return this.#prolong(id, ttl, life);
    if (this.#touching.has(id)) return;
    const json = life ? withLifetime(entry.value, life) : entry.value;
    this.#touching.add(id);
    // if it fails, the session's next request tries again
    const end = () => this.#touching.delete(id);
    // it writes only over the entry that it has seen. A second try could undo what a later request has saved
    this.map.replace(id, json, entry.version, { ttl }).then(end, end);
  }

  async destroy(id: string): Promise<void> {
    await this.map.delete(id);
  }

  async all<Data>(): Promise<Record<string, Data>> {
    const all: [string, Data][] = [];
    if (this.whole && this.#saves.size > 0) await Promise.allSettled(this.#saves.values());
    for await (const [id, json] of this.entries('')) all.push([id, this.#parse(id, json)]);
    return Object.fromEntries(all);
  }

  async count(): Promise<number> {
    if ('count' in this.map) return this.map.count();
    await this.read('');
    return this.map.size;
  }

  /** Null if a save was called meanwhile, which sets the end itself. */
  async #readUnlessSaved(id: string): Promise<MapEntry<string> | undefined | null> {
    const touch = { id };
    this.#reading.add(touch);
    const read = this.read(id).then((entry) => (this.#reading.has(touch) ? entry : null));
    return read.finally(() => this.#reading.delete(touch));
  }

  #saving<T>(id: string, save: Promise<T>): Promise<T> {
    this.#saves.set(id, save);
    for (const touch of this.#reading) if (touch.id === id) this.#reading.delete(touch);
    return save.finally(() => this.#saves.get(id) === save && this.#saves.delete(id));
  }

  /** Changes the JSON of a session, unless there is none or `f` returns nothing. Says whether it did. */
  async #change(id: string, ttl: number, f: (json: string) => string | undefined): Promise<boolean> {
    const next = (old: string | undefined) => {
      const json = old === undefined ? undefined : f(old);
      if (json === undefined) throw ended;
      return json;
    };
    try {
      await this.map.update(id, next, { ttl });
      return true;
    } catch (error) {
      if (error === ended) return false;
      throw error;
    }
  }

  #parse<Data>(id: string, json: string): Data {
    const session = JSON.parse(json) as Data;
    if (typeof session === 'object' && session !== null) this.noteStored(id, session);
    return session;
  }

  async #prolong(id: string, ttl: number, life: Lifetime | undefined): Promise<void> {
    if (life === undefined) await this.map.touch(id, { ttl });
    // the next request gets the stored cookie. If that kept its first end, a save could end a session that is in use
    else await this.#change(id, ttl, (old) => withLifetime(old, life));
  }

  /** By how much a new `ttl` would move the end of a session; infinite if this process cannot tell. */
  #gainOf(entry: MapEntry<string> | undefined, ttl: number): number {
    if (entry === undefined || !this.map.status.isCurrent) return Infinity;
    const left = (entry.expiresAt ?? Infinity) - this.now();
    return left === ttl ? 0 : ttl - left;
  }
}

/** The milliseconds that the cookie of a session has left; undefined if it has no end. */
export function timeLeft({ cookie }: Session): number | undefined {
  const end = cookie?.expires ? new Date(cookie.expires).getTime() : NaN;
  return Number.isNaN(end) ? undefined : end - Date.now();
}

/** The JSON of a session with the lifetime of another cookie. */
function withLifetime(json: string, { expires, originalMaxAge }: Lifetime): string {
  const session = JSON.parse(json) as Session;
  if (!session.cookie || (!session.cookie.expires && typeof originalMaxAge !== 'number')) return json;
  const old = session.cookie.originalMaxAge;
  // express-session computes it anew from the clock in each request, so it would shrink bit by bit
  const isSame =
    old && originalMaxAge && Math.abs(originalMaxAge - old) < Math.min(slackMillisMax, unwrittenShare * old);
  const kept = isSame || originalMaxAge === undefined ? old : originalMaxAge;
  return JSON.stringify({ ...session, cookie: { ...session.cookie, expires, originalMaxAge: kept } });
}

/** Passes the outcome of some work to a callback. Without a callback, a failure becomes a warning. */
export function settle<T>(done: ((error: unknown, result?: T) => void) | undefined, work: Promise<T>): void {
  const warn = (error: Error | null) =>
    error && process.emitWarning(`a session was not changed: ${withoutContents(String(error))}`);
  // what a callback throws is then an uncaught exception, as with every store, and no rejection
  callbackify(() => work)(done ?? warn);
}

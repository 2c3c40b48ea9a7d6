/**
 * A store for express-session.
 *
 * @module nact-groups/express-session
 */
import session, { type SessionData } from 'express-session';
import type { Ref } from 'nact';
import type { GroupsOptions } from '../index.js';
import { sharedMap, type SharedMap, type SharedMapOptions } from '../toolkit/index.js';
import { checkOptions, type Lease, leaseNode, mapOptionNames, openOn } from './node.js';

/**
 * Options of {@link SessionStore}.
 *
 * @example
 * ```ts
 * const store = new SessionStore(system, { ttl: 3_600_000, maxEntries: 100_000 });
 * ```
 */
export interface SessionStoreOptions extends Omit<SharedMapOptions<string>, 'replica' | 'initial'> {
  /** The name of the shared map. Default `sessions`. */
  readonly name?: string | undefined;
  /** At a limit, a write fails (`refuse`, the default) or evicts the sessions written longest ago. */
  readonly whenFull?: 'refuse' | 'evict' | undefined;
  /** A session whose cookie has no end lasts so many milliseconds after its last request. Default: a day. */
  readonly ttl?: number | undefined;
}

const dayMillis = 24 * 60 * 60 * 1000;

/**
 * Keeps sessions in a map that processes share. Each read asks the group, so a login or a logout holds for the very next
 * request, whichever process gets it.
 *
 * @example
 * ```ts
 * import express from 'express';
 * import session from 'express-session';
 * const store = new SessionStore({ domain: 'shop' });
 * express().use(session({ store, secret: 'the same in all processes', resave: false, saveUninitialized: false }));
 * ```
 */
export class SessionStore extends session.Store {
  readonly #lease: Lease;
  /** Sessions as JSON, by id. */
  readonly #map: SharedMap<string>;

  /** `where` is an actor system, or the options of `groups`. */
  constructor(where: Ref<never> | GroupsOptions, options: SessionStoreOptions = {}) {
    super();
    checkOptions('SessionStore', options, ['name', 'ttl', ...mapOptionNames]);
    const { name = 'sessions', ttl = dayMillis, ...ofMap } = options;
    this.#lease = leaseNode(where);
    this.#map = openOn(this.#lease, (system) => sharedMap<string>(system, name, { ...ofMap, ttl }));
  }

  /** Reads a session; null if there is none. */
  get(id: string, done: (error: unknown, data?: SessionData | null) => void): void {
    settle(done, async () => JSON.parse((await this.#map.fetch(id))?.value ?? 'null') as SessionData | null);
  }

  /** Writes a session, which ends with its cookie. */
  set(id: string, data: SessionData, done?: (error?: unknown) => void): void {
    settle(done, () => this.#untilCookieEnds(id, data, (ttl) => this.#map.set(id, JSON.stringify(data), { ttl })));
  }

  /** Prolongs a session. It neither changes the data nor brings a destroyed session back. */
  override touch(id: string, data: SessionData, done?: (error?: unknown) => void): void {
    settle(done, () => this.#untilCookieEnds(id, data, (ttl) => this.#map.touch(id, { ttl })));
  }

  /** Deletes a session. */
  destroy(id: string, done?: (error?: unknown) => void): void {
    settle(done, async () => void (await this.#map.delete(id)));
  }

  /** Reads all sessions, by id. */
  override all(done: (error: unknown, sessions?: Record<string, SessionData>) => void): void {
    const parse = ([id, json]: [string, string]) => [id, JSON.parse(json) as SessionData] as const;
    settle(done, async () => Object.fromEntries(Array.from(await this.#latest(), parse)));
  }

  /** Counts the sessions. */
  override length(done: (error: unknown, length?: number) => void): void {
    settle(done, async () => (await this.#latest()).size);
  }

  /** Deletes all sessions. */
  override clear(done?: (error?: unknown) => void): void {
    settle(done, () => this.#map.clear());
  }

  /** Closes the store. The other processes keep the sessions. */
  close(): Promise<void> {
    return this.#map.close().finally(this.#lease.release);
  }

  /** Calls `write` with the time that the cookie has left, or deletes the session if that is over. */
  async #untilCookieEnds(
    id: string,
    { cookie }: Partial<SessionData>,
    write: (ttl: number | undefined) => Promise<unknown>,
  ): Promise<void> {
    const ttl = cookie?.expires ? new Date(cookie.expires).getTime() - Date.now() : undefined;
    await (ttl !== undefined && ttl <= 0 ? this.#map.delete(id) : write(ttl));
  }

  /** After any read through the group, this replica has all completed writes. */
  async #latest(): Promise<ReadonlyMap<string, string>> {
    await this.#map.fetch('');
    return this.#map;
  }
}

/** Passes the outcome of some work to a callback. Without a callback, a failure becomes a warning. */
function settle<T>(done: ((error: unknown, result?: T) => void) | undefined, work: () => Promise<T>): void {
  work().then(
    (result) => done?.(null, result),
    (error: unknown) => (done ? done(error) : process.emitWarning(`a session was not changed: ${String(error)}`)),
  );
}

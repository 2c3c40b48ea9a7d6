/**
 * A store for express-session.
 *
 * @module nact-groups/express-session
 */
import session, { type SessionData } from 'express-session';
import type { Ref } from 'nact';
import type { GroupsOptions } from '../../groups/api/index.js';
import type { WaitOptions } from '../../toolkit/index.js';
import { checkOptions } from './node.js';
import { sessionOptionNames, Sessions, type SessionStoreOptions, settle } from './sessions.js';

export type { SessionStoreOptions };

/**
 * Keeps sessions in a map that processes share. A read sees every completed write, so a login or a logout holds for the
 * very next request, whichever process gets it. A session that has ended stays so, even if a slow request saves it.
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
  readonly #sessions: Sessions;

  /** `where` is an actor system, or the options of `groups`. */
  constructor(where: Ref<never> | GroupsOptions, options: SessionStoreOptions = {}) {
    super();
    checkOptions('SessionStore', options, sessionOptionNames);
    this.#sessions = new Sessions(where, 'sessions', options);
  }

  /** Resolves when this process has a copy of the sessions, or with shards when each has its replicas. */
  ready(options?: WaitOptions): Promise<void> {
    return this.#sessions.map.ready(options);
  }

  /** Reads a session; null if there is none. */
  get(id: string, done: (error: unknown, data?: SessionData | null) => void): void {
    settle(done, this.#sessions.get<SessionData>(id));
  }

  /** express-session calls this with each session that it has read, to make `req.session` of it. */
  override createSession(...args: Parameters<session.Store['createSession']>): session.Session & SessionData {
    const created = super.createSession(...args);
    this.#sessions.noteCopy(args[1], created);
    return created;
  }

  /** Writes a session, which ends with its cookie. It does nothing if the session was read and has ended since. */
  set(id: string, data: SessionData, done?: (error?: unknown) => void): void {
    settle(done, this.#sessions.save(id, data));
  }

  /** Prolongs a session and its stored cookie. It neither changes other data nor brings a destroyed session back. */
  override touch(id: string, data: SessionData, done?: (error?: unknown) => void): void {
    settle(done, this.#sessions.touch(id, data));
  }

  /** Deletes a session. */
  destroy(id: string, done?: (error?: unknown) => void): void {
    settle(done, this.#sessions.destroy(id));
  }

  /** Reads all sessions, by id. */
  override all(done: (error: unknown, sessions?: Record<string, SessionData>) => void): void {
    settle(done, this.#sessions.all<SessionData>());
  }

  /** Counts the sessions. */
  override length(done: (error: unknown, length?: number) => void): void {
    settle(done, this.#sessions.count());
  }

  /** Deletes all sessions. */
  override clear(done?: (error?: unknown) => void): void {
    settle(done, this.#sessions.map.clear());
  }

  /** Closes the store. The other processes keep the sessions. */
  close(): Promise<void> {
    return this.#sessions.close();
  }
}

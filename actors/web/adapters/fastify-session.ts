/**
 * A store for `@fastify/session`.
 *
 * @module nact-groups/fastify-session
 */
import { inspect } from 'node:util';
import type { Ref } from 'nact';
import { type GroupsOptions, InvalidOption } from '../../groups/api/index.js';
import type { WaitOptions } from '../../toolkit/index.js';
import { checkOptions } from './node.js';
import { type Session, sessionOptionNames, Sessions, type SessionStoreOptions, settle, timeLeft } from './sessions.js';

/**
 * Options of {@link FastifySessionStore}.
 *
 * @example
 * ```ts
 * const store = new FastifySessionStore(system, { ttl: 3_600_000, maxEntries: 100_000 });
 * ```
 */
export interface FastifySessionStoreOptions extends SessionStoreOptions {
  /** A Fastify app. The store closes with it. */
  readonly app?:
    | {
        /** Fastify's own method. */
        addHook(name: 'onClose', hook: () => Promise<void>): unknown;
      }
    | undefined;
}

/** Where @fastify/session keeps the generation of a session, from 11.2 on. */
const metadataKey = '__fastifySessionMetadata';
const originKey = '__nactGroupsOrigin';

interface LoadedSession extends Session {
  readonly [metadataKey]?: { readonly generation?: string };
  [originKey]?: object;
}

/**
 * The marks of sessions that were read, with their ids. Before 11.2, @fastify/session calls `set` for new and stored
 * sessions alike, and keeps nothing of what `get` gave it but the properties. JSON leaves a mark out.
 */
const origins = new WeakMap<object, string>();
const unwritten = { toJSON: () => undefined };

/**
 * Keeps sessions in a map that processes share. A read sees every completed write, so a login or a logout holds for the
 * very next request, whichever process gets it. A session that has ended stays so, even if a slow request saves it.
 *
 * @example
 * ```ts
 * import cookie from '@fastify/cookie';
 * import session from '@fastify/session';
 * import Fastify from 'fastify';
 * const app = Fastify().register(cookie);
 * const store = new FastifySessionStore({ domain: 'shop' }, { app });
 * app.register(session, { store, secret: 'the same 32 characters in all processes' });
 * ```
 */
export class FastifySessionStore {
  readonly #sessions: Sessions;

  /** `where` is an actor system, or the options of `groups`. */
  constructor(where: Ref<never> | GroupsOptions, options: FastifySessionStoreOptions = {}) {
    checkOptions('FastifySessionStore', options, ['app', ...sessionOptionNames]);
    const { app, ...ofMap } = options;
    if (app !== undefined && typeof app?.addHook !== 'function') {
      throw new InvalidOption(`app must be what Fastify() returns, not ${inspect(app, { depth: 0 })}`);
    }
    this.#sessions = new Sessions(where, 'fastify-sessions', ofMap);
    try {
      app?.addHook('onClose', () => this.close());
    } catch (error) {
      void this.close();
      throw error;
    }
  }

  /** Resolves when this process has a copy of the sessions, or with shards when each has its replicas. */
  ready(options?: WaitOptions): Promise<void> {
    return this.#sessions.map.ready(options);
  }

  /** Reads a session; null if there is none. */
  get<Data>(id: string, done: (error: unknown, session?: Data | null) => void): void {
    const mark = (session: LoadedSession | null) => {
      // the entry outlasts its cookie by a moment. The plugin would try to regenerate it then, and fail the request
      if (!session || (timeLeft(session) ?? Infinity) <= 0) return null;
      if (!session[metadataKey]) origins.set((session[originKey] = Object.create(unwritten) as object), id);
      return session as Data;
    };
    settle(done, this.#sessions.get<LoadedSession>(id).then(mark));
  }

  /** Writes a session, which ends with its cookie. It does nothing if the session was read and has ended since. */
  set(id: string, session: object, done?: (error?: unknown) => void): void {
    const origin = (session as LoadedSession | undefined)?.[originKey];
    if (origin && origins.get(origin) === id) this.#sessions.noteStored(id, session);
    settle(done, this.#sessions.save(id, session));
  }

  /** Writes a session if the stored one has this generation. Otherwise it fails with the code `ENOENT`. */
  compareAndSet(id: string, generation: string, session: object, done?: (error?: unknown) => void): void {
    const fits = (json: string) => ((JSON.parse(json) as LoadedSession)[metadataKey]?.generation ?? id) === generation;
    const check = (isWritten: boolean) => {
      if (!isWritten) throw Object.assign(new Error('the session has ended or was regenerated'), { code: 'ENOENT' });
    };
    settle(done, this.#sessions.replace(id, session, fits).then(check));
  }

  /** Deletes a session. */
  destroy(id: string, done?: (error?: unknown) => void): void {
    settle(done, this.#sessions.destroy(id));
  }

  /** Reads all sessions, by id. */
  all<Data>(done: (error: unknown, sessions?: Record<string, Data>) => void): void {
    settle(done, this.#sessions.all<Data>());
  }

  /** Counts the sessions. */
  length(done: (error: unknown, length?: number) => void): void {
    settle(done, this.#sessions.count());
  }

  /** Deletes all sessions. */
  clear(done?: (error?: unknown) => void): void {
    settle(done, this.#sessions.map.clear());
  }

  /** Closes the store. The other processes keep the sessions. */
  close(): Promise<void> {
    return this.#sessions.close();
  }
}

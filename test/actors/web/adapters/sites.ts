/** One small site with sessions, written for Express and for Fastify, and the checks that hold for both. */
import { Readable } from 'node:stream';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import test, { type ExecutionContext } from 'ava';
import express from 'express';
import session from 'express-session';
import type { Ref } from 'nact';
import type { StoreMap } from '../../../../actors/web/adapters/maps.js';
import { environment, type GroupsOptions, memoryHub } from '../../../../actors/index.js';
import { type ShardOptions, sharedMap } from '../../../../actors/toolkit/index.js';
import { stageOf } from '../../../harness/stage.js';
import { patient, system } from '../../../harness/systems.js';
import { eventually } from '../../../harness/waiting.js';

/** What a handler may do with its request's session. */
export interface Visit {
  readonly data: { user?: string; page?: string };
  call(method: 'destroy' | 'regenerate' | 'save' | 'reload'): Promise<void>;
}

/** A server. Each request brings the function that handles it. */
export interface Site {
  /** Resolves with the cookie that a browser would have afterwards. */
  request(cookie: string, handle: (visit: Visit) => unknown): Promise<string>;
  readonly store: {
    ready(): Promise<void>;
    clear(done: (error?: unknown) => void): void;
    length(done: (error: unknown, length?: number) => void): void;
    all(done: (error: unknown, sessions?: Record<string, unknown>) => void): void;
  };
}

/** Starts a site whose store has the map `sessions`. */
export type OpenSite = (
  t: ExecutionContext,
  node: Ref<never>,
  options: ShardOptions & { durable: boolean },
) => Promise<Site>;

/** The functions of the requests under way, by the number in their path. */
export const handlers: ((visit: Visit) => unknown)[] = [];

/** The session of a request of either framework. */
export function visitOf(request: { readonly session: object }, call: Visit['call']): Visit {
  return {
    get data() {
      return request.session;
    },
    call,
  };
}

/** Starts the site with Express. */
export async function expressSite(t: ExecutionContext, store: session.Store & Site['store']): Promise<Site> {
  const app = express().use(session({ store, secret: 'test', resave: false, saveUninitialized: false }));
  app.get('/:handler', async (req, res) => {
    const call: Visit['call'] = (method) =>
      promisify((done: (error: unknown) => void) => void req.session[method](done))();
    await handlers[Number(req.params.handler)]?.(visitOf(req, call));
    res.end();
  });
  const server = app.listen(0, '127.0.0.1');
  t.teardown(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  async function request(cookie: string, handle: (visit: Visit) => unknown): Promise<string> {
    const response = await fetch(`http://127.0.0.1:${port}/${handlers.push(handle) - 1}`, { headers: { cookie } });
    t.is(await response.text(), '');
    return response.headers.get('set-cookie')?.split(';')[0] ?? cookie;
  }
  return { store, request };
}

/** Resolves with the cookie of a new session. */
export const logIn = (site: Site, user = 'ann'): Promise<string> => site.request('', ({ data }) => (data.user = user));

/** Who the site takes a browser for, and its last page. */
export async function seenBy(site: Site, cookie: string): Promise<(string | undefined)[]> {
  let seen: (string | undefined)[] = [];
  await site.request(cookie, ({ data }) => (seen = [data.user, data.page]));
  return seen;
}

/** What {@link seenBy} finds without a session. */
export const nobody = [undefined, undefined];

/** The users of all sessions. Checks that `length` agrees with `all`. */
export async function usersOf(t: ExecutionContext, { store }: Site): Promise<unknown[]> {
  const all = Object.values((await promisify(store.all.bind(store))()) ?? {}) as Visit['data'][];
  t.is(await promisify(store.length.bind(store))(), all.length);
  return all.flatMap(({ user }) => user ?? []);
}

/** Declares the tests that both stores have to pass, under the `name` of a framework. `canRegenerate` is false if the package keeps the old session. */
export function testSessions(name: string, open: OpenSite, canRegenerate = true, spread: ShardOptions = {}): void {
  async function twoSites(t: ExecutionContext, durable: boolean) {
    const hub = memoryHub();
    const options: Partial<GroupsOptions> = durable ? { ...patient, directory: `${stageOf(t).folder}/data` } : patient;
    const node = system(t, hub, 'a', options);
    const here = await open(t, node, { durable, ...spread });
    await here.store.ready();
    const there = await open(t, system(t, hub, 'b', options), { durable, ...spread });
    await there.store.ready();
    const map = sharedMap<string>(node, 'sessions', { durable, ...spread }) as StoreMap<string>['map'];
    return { here, there, node, map, ids: () => Readable.from(map.keys()).toArray() as Promise<string[]> };
  }

  for (const durable of [false, true]) {
    test.serial(
      `${name}: a session that ends during a slow request stays ended${durable ? ', on disk' : ''}`,
      async (t) => {
        const { here, there, map, ids } = await twoSites(t, durable);
        const endings: Record<string, (site: Site, cookie: string) => Promise<unknown>> = {
          destroy: (site, cookie) => site.request(cookie, (visit) => visit.call('destroy')),
          clear: ({ store }) => promisify(store.clear.bind(store))(),
          async expiry() {
            await Promise.all((await ids()).map((id) => map.touch(id, { ttl: 1 })));
            await eventually(async () => (await ids()).length === 0, 'the end of the session');
          },
        };
        if (canRegenerate) endings['regenerate'] = (site, cookie) => site.request(cookie, (v) => v.call('regenerate'));
        const requests: Record<string, (visit: Visit, end: () => Promise<unknown>) => Promise<unknown>> = {
          'changes it': (visit, end) => end().then(() => (visit.data.page = 'slow')),
          'only reads it': (_visit, end) => end(),
          async 'reloads and saves it'(visit, end) {
            await visit.call('reload');
            await end();
            visit.data.page = 'slow';
            await visit.call('save').catch((error: unknown) => t.like(error, { code: 'ENOENT' }));
          },
        };
        for (const [ending, end] of Object.entries(endings)) {
          for (const [doing, slowly] of Object.entries(requests)) {
            for (const site of [here, there]) {
              const cookie = await logIn(here);
              await here.request(cookie, (visit) => slowly(visit, () => end(site, cookie)));
              const title = `${ending} ${site === here ? 'here' : 'there'} while a request ${doing}`;
              t.deepEqual([await seenBy(there, cookie), await usersOf(t, there)], [nobody, []], title);
              if (ending !== 'regenerate') t.deepEqual(await ids(), [], `nothing is kept after ${title}`);
              await map.clear();
            }
          }
        }
      },
    );
  }

  test.serial(`${name}: a request that has saved its new session cannot bring it back either`, async (t) => {
    const { here, there } = await twoSites(t, false);
    await here.request('', async (visit) => {
      visit.data.user = 'ann';
      await visit.call('save');
      t.deepEqual(await usersOf(t, there), ['ann']);
      await promisify(there.store.clear.bind(there.store))();
      visit.data.page = 'slow';
    });
    t.deepEqual(await usersOf(t, there), []);
  });

  test.serial(
    `${name}: a live session takes every save, however many requests compete, and also a new id`,
    async (t) => {
      const { here, there, map, node, ids } = await twoSites(t, false);
      const cookie = await logIn(here);
      let isSaving = true;
      const read = async (site: Site) => {
        while (isSaving) await seenBy(site, cookie);
      };
      const readers = [here, there, there, there].map(read);
      const save = (i: number) => (i % 2 === 0 ? here : there).request(cookie, ({ data }) => (data.page = `page ${i}`));
      await Promise.all(Array.from({ length: 40 }, (_, i) => save(i)));
      isSaving = false;
      await Promise.all(readers);
      await here.request(cookie, async ({ data }) => {
        await save(41);
        data.page = 'last';
      });
      t.deepEqual(await seenBy(there, cookie), ['ann', 'last']);
      const [id = ''] = await ids();
      const entry = await map.latest(id);
      t.is(Math.round(((entry?.expiresAt ?? 0) - environment(node).now()) / 3_600_000), 24);
      t.notRegex(entry?.value ?? '', /nact/i, 'the store adds nothing to a session');

      const renewed = await here.request(cookie, async (visit) => {
        await visit.call('regenerate');
        visit.data.user = 'bob';
      });
      t.deepEqual(await seenBy(there, renewed), ['bob', undefined]);
    },
  );
}

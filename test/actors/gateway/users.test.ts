/** One client while users sign in and out, by tokens and by cookies. */
import { createServer } from 'node:http';
import test, { type ExecutionContext } from 'ava';
import { z } from 'zod';
import { connect } from '../../../actors/client/index.js';
import { expose, gateway } from '../../../actors/gateway/index.js';
import { read } from '../../../actors/index.js';
import { eventually } from '../../harness/waiting.js';
import { listening, startSite } from './site.js';

const means = ['a token', 'a cookie', 'a cookie beside changing headers'] as const;

/** A session is a user's id, a dot and a number. The server adds the cookie, so the client sees it no more than a page's does. */
async function startPage(t: ExecutionContext, by: (typeof means)[number]) {
  const [{ system, lists }] = await startSite(t);
  const page = { session: 'ann.1', expired: '', requests: 0 };
  const api = gateway(system, {
    authenticate({ headers }) {
      const session = headers.authorization ?? headers.cookie ?? '';
      return session === page.expired ? undefined : { id: session.slice(0, 3) };
    },
    expose: { lists: expose(lists, { watch: (_, user) => user.id, methods: { add: { input: [z.string()] } } }) },
  });
  let loss: { what: 'request' | 'answer'; change: Partial<typeof page> } | undefined;
  const server = createServer((request, response) => {
    const { what, change } = loss ?? {};
    const cut = (): void => {
      Object.assign(page, change);
      request.socket.destroy();
    };
    loss = undefined;
    page.requests += 1;
    if (by !== 'a token') request.headers.cookie = page.session;
    if (what === 'request') return cut();
    if (what === 'answer') response.end = cut as never;
    api(request, response);
  });
  const headers = {
    'a token': () => ({ authorization: page.session }),
    'a cookie': undefined,
    'a cookie beside changing headers': () => ({ 'x-request': String(page.requests) }),
  }[by];
  const client = connect<typeof api>(`${await listening(t, server)}/api`, { headers });
  t.teardown(client.close);
  return {
    page,
    client,
    list: client.lists.of('k'),
    lose: (what: 'request' | 'answer', change: Partial<typeof page> = {}) => void (loss = { what, change }),
    authors: () => read(lists.of('k'), ({ items }) => items.map((item) => item.by)),
  };
}

for (const by of means) {
  for (const what of ['request', 'answer'] as const) {
    test(`with ${by}, a call whose ${what} was lost does not run as the next user`, async (t) => {
      const { list, lose, authors } = await startPage(t, by);
      await list.read();
      lose(what, { session: 'bob.1' });
      t.like(await t.throwsAsync(list.add('tea')), { code: 'other-user', mayHaveTakenEffect: true });
      await list.add('milk');
      t.deepEqual(await authors(), what === 'answer' ? ['ann', 'bob'] : ['bob']);
    });

    test(`with ${by}, a call whose ${what} was lost goes on in a renewed session`, async (t) => {
      const { list, lose } = await startPage(t, by);
      lose(what, { session: 'ann.2' });
      t.is(await list.add('tea'), 1);
      lose(what, { session: 'ann.3', expired: 'ann.2' });
      t.is(await list.add('milk'), 2);
    });
  }

  test(`with ${by}, a client's first call does not commit for a second user`, async (t) => {
    for (const idempotencyKey of [undefined, 'chosen']) {
      const { client, lose, authors } = await startPage(t, by);
      lose('answer', { session: 'bob.1' });
      await t.throwsAsync(client.lists.of('k', { idempotencyKey }).add('tea'), { code: 'other-user' });
      t.deepEqual(await authors(), ['ann']);
    }
  });

  test(`with ${by}, a call gets its lost answer although the client cannot name its user`, async (t) => {
    const { page, list, lose } = await startPage(t, by);
    lose('answer', { session: 'ann.2', expired: 'ann.1' });
    t.is(await list.add('tea'), 1);
    page.session = 'bob.1';
    lose('answer');
    t.is(await list.add('milk'), 2);
  });

  for (const old of ['has ended', 'goes on']) {
    test(`with ${by}, a new subscription shows only the new user's view, if the old one ${old}`, async (t) => {
      const { page, list } = await startPage(t, by);
      const live = list.watch();
      const stop = live.subscribe(() => undefined);
      await eventually(() => live.get() === 'ann', "ann's view");
      if (old === 'has ended') stop();
      page.session = 'bob.1';
      const seen: unknown[] = [];
      list.watch((view) => seen.push(view));
      live.subscribe((view) => seen.push(old === 'has ended' ? live.get() : view));
      await eventually(() => seen.length >= 3, 'the views');
      t.deepEqual(seen, [undefined, 'bob', 'bob']);
    });
  }

  test(`with ${by}, a second subscription of one user gets the view, and the first no repetition`, async (t) => {
    const { page, list } = await startPage(t, by);
    const seen: string[] = [];
    await new Promise((resolve) => list.watch((view) => resolve(seen.push(view))));
    t.is(await new Promise((resolve) => list.watch(resolve)), 'ann');
    t.deepEqual([seen, page.requests], [['ann'], by === 'a token' ? 1 : 2]);
  });
}

test("a client's first call does not run with the next user's token, also if it has never arrived", async (t) => {
  for (const expired of ['', 'ann.1']) {
    const { list, lose, authors } = await startPage(t, 'a token');
    lose('request', { session: 'bob.1', expired });
    await t.throwsAsync(list.add('tea'), { code: 'other-user' });
    t.deepEqual(await authors(), []);
  }
});

test("the first call with the next user's token is repeated as that user", async (t) => {
  const { page, list, lose, authors } = await startPage(t, 'a token');
  await list.add('tea');
  page.session = 'bob.1';
  lose('request');
  await list.add('milk');
  t.deepEqual(await authors(), ['ann', 'bob']);
});

test('a component that subscribes anew whenever it renders comes to rest', async (t) => {
  const { page, list } = await startPage(t, 'a cookie');
  const live = list.watch();
  let shown: unknown;
  let stop = (): void => undefined;
  const render = (): void => {
    shown = live.get();
    stop();
    stop = live.subscribe(() => live.get() !== shown && queueMicrotask(render));
  };
  render();
  await eventually(() => shown === 'ann', 'a view that stays');
  t.is(page.requests, 2);
});

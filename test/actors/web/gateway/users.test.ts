/** One client while users sign in and out, by tokens and by cookies. */
import { createServer } from 'node:http';
import test, { type ExecutionContext } from 'ava';
import { z } from 'zod';
import { connect } from '../../../../actors/web/client/index.js';
import { Serials } from '../../../../actors/web/client/serials.js';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { read } from '../../../../actors/index.js';
import { eventually } from '../../../harness/waiting.js';
import { listening, startSite } from './site.js';

const means = ['a token', 'a cookie', 'a cookie beside changing headers'] as const;

/** A session is a user's id, a dot and a number. The server adds the cookie, so the client sees it no more than a page's does. */
async function startPage(t: ExecutionContext, by: (typeof means)[number], gateways = 1) {
  const [{ system, lists }] = await startSite(t);
  const page = { session: 'ann.1', expired: '', requests: 0, beforeHeaders: (): void => undefined };
  const api = gateway(system, {
    authenticate({ headers }) {
      const session = headers.authorization ?? headers.cookie ?? '';
      return session === page.expired ? undefined : { id: session.slice(0, 3) };
    },
    expose: {
      lists: expose(lists, {
        allow: () => true,
        watch: (_, user) => user.id,
        methods: { add: { input: [z.string()] } },
      }),
    },
  });
  let loss: { what: 'request' | 'answer'; change: Partial<typeof page> } | undefined;
  const server = createServer((request, response) => {
    if (by !== 'a token') request.headers.cookie = page.session;
    // a slow answer makes the client probe, at any time
    const isProbe = request.url?.endsWith('?failed');
    if (isProbe || (gateways > 1 && request.method === 'GET')) return api(request, response);
    const { what, change } = loss ?? {};
    const cut = (): void => {
      Object.assign(page, change);
      request.socket.destroy();
    };
    loss = undefined;
    page.requests += 1;
    if (what === 'request') return cut();
    if (what === 'answer') response.end = cut as never;
    api(request, response);
  });
  const headers = {
    'a token': () => {
      page.beforeHeaders();
      return { authorization: page.session };
    },
    'a cookie': undefined,
    'a cookie beside changing headers': () => ({ 'x-request': String(page.requests) }),
  }[by];
  const url = `${await listening(t, server)}/api`;
  const client = connect<typeof api>(Array<string>(gateways).fill(url), { headers });
  t.teardown(client.close);
  return {
    url,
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
      // nothing tells whose cookie a lost first request had
      if (by !== 'a token' && what === 'request') await list.read();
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

  test(`with ${by}, a first call that has never arrived does not run as the next user`, async (t) => {
    for (const expired of ['', 'ann.1']) {
      const { list, lose, authors } = await startPage(t, by);
      lose('request', { session: 'bob.1', expired });
      await t.throwsAsync(list.add('tea'), { code: 'other-user' });
      t.deepEqual(await authors(), []);
    }
  });

  test(`with ${by}, a first call that has never arrived goes on at another gateway`, async (t) => {
    const { list, lose } = await startPage(t, by, 2);
    lose('request', { session: 'ann.2' });
    t.is(await list.add('tea'), 1);
  });

  test(`with ${by}, an answer to the next user takes the last user's view away`, async (t) => {
    const { page, list } = await startPage(t, by);
    const live = list.watch();
    live.subscribe(() => undefined);
    await eventually(() => live.get() === 'ann', "ann's view");
    page.session = 'bob.1';
    await list.read();
    t.not(live.get(), 'ann');
    await eventually(() => live.get() === 'bob', "bob's view");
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
      live.subscribe((view) => seen.push(live.get() ?? view));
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

test('a call whose headers fail at first goes on only for a user whom the client has known', async (t) => {
  const { page, list, authors } = await startPage(t, 'a token');
  const addWhile = (next: string): Promise<number> => {
    page.beforeHeaders = () => {
      page.beforeHeaders = () => undefined;
      page.session = next;
      throw new Error('offline');
    };
    return list.add('tea');
  };
  for (const next of ['bob.1', 'eve.1'])
    t.like(await t.throwsAsync(addWhile(next)), { code: 'other-user', mayHaveTakenEffect: false });
  await addWhile('eve.2');
  t.deepEqual(await authors(), ['eve']);
});

test('a call whose token expires on the way asks for headers once more, and runs for no other user', async (t) => {
  const { page, list, authors } = await startPage(t, 'a token');
  const addBefore = (next: string): Promise<number> => {
    page.expired = page.session;
    const call = list.add('tea');
    page.session = next;
    return call;
  };
  await t.throwsAsync(addBefore('ann.0'), { code: 'unauthenticated' }, 'nobody knows whose token it was');
  await addBefore('ann.2');
  await t.throwsAsync(addBefore('ann.2'), { code: 'unauthenticated' });
  await t.throwsAsync(addBefore('bob.1'), { code: 'unauthenticated' });
  t.deepEqual(await authors(), ['ann']);
});

test('a delayed first try does not commit after its call has committed for another user', async (t) => {
  const { url, authors } = await startPage(t, 'a token');
  const call = { 'content-type': 'application/json', 'idempotency-key': new Serials().open().text };
  const send = (headers: Record<string, string>) =>
    fetch(`${url}/lists/add?key=k`, { method: 'POST', body: '["tea"]', headers: { ...call, ...headers } });
  await send({ authorization: 'bob.1', 'idempotency-repeated': 'true' });
  t.like(await (await send({ authorization: 'ann.1' })).json(), { code: 'other-user' });
  t.deepEqual(await authors(), ['bob']);
});

test('an older subscriber that has found the view hidden is told when it is back', async (t) => {
  const live = (await startPage(t, 'a cookie')).list.watch();
  let shown: unknown;
  live.subscribe(() => (shown = live.get()));
  await eventually(() => shown === 'ann', 'the view');
  live.subscribe(() => undefined)();
  shown = live.get();
  t.is(shown, undefined);
  await eventually(() => shown === 'ann', 'the view again');
});

test("the first call with the next user's token is repeated as that user", async (t) => {
  const { page, list, lose, authors } = await startPage(t, 'a token');
  await list.add('tea');
  page.session = 'bob.1';
  lose('request');
  await list.add('milk');
  t.deepEqual(await authors(), ['ann', 'bob']);
});

test('a subscription with a new token sees no view that has only just come', async (t) => {
  const { page, list } = await startPage(t, 'a token');
  const live = list.watch();
  for (const user of ['ann', 'bob', 'eve']) {
    page.session = `${user}.1`;
    t.is(await new Promise((resolve) => live.subscribe(() => live.get() && resolve(live.get()))), user);
  }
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

test('a double of objects without queries needs only of, as in release 0.4.0', async (t) => {
  const { client } = await startPage(t, 'a token');
  const lists: typeof client.lists = { of: client.lists.of };
  t.is(await lists.of('k').add('tea'), 1);
});

/** Pages at one object see each other. */
import { createServer } from 'node:http';
import test from 'ava';
import { firstValueFrom, from } from 'rxjs';
import { z } from 'zod';
import { connect, presence, type Presence } from '../../../../actors/web/client/index.js';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { peersOf } from '../../../../actors/web/gateway/peers/peers.js';
import { presentMillis } from '../../../../actors/web/gateway/streams/lease.js';
import { lingerMillis } from '../../../../actors/web/gateway/streams/subscriber.js';
import { environment } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';
import { outcomeOf, responsesAt } from './asking.js';
import { startChat } from './chat.js';
import { listening } from './site.js';

/** Listens, and notes each list that differs from the last. */
function follow(others: Presence<string, string>) {
  const lists: string[] = [];
  const stop = others.subscribe((all) => {
    const list = all?.map(({ user, value }) => `${user} ${value}`).join();
    if (list !== undefined && list !== lists.at(-1)) lists.push(list);
  });
  const until = (list: string): Promise<void> => eventually(() => lists.at(-1) === list, `the list '${list}'`);
  return { lists, stop, until, set: others.set };
}

test('a page sees the others come, change and go, and a change of gateway is none of these', async (t) => {
  const { clientOf, servers } = await startChat(t, 3, { streamMillis: 300 });
  const ann = follow(presence(clientOf('ann').rooms.of('hall'), 'idle'));
  follow(presence(clientOf('cy').rooms.of('other'), 'idle'));
  await ann.until('');
  const client = clientOf('bob');
  const bob = follow(presence(client.rooms.of('hall'), 'a/b $& +%é'));
  await ann.until('BOB a/b $& +%é');
  await bob.until('ANN idle');
  await bob.set('typing');
  await ann.until('BOB typing');
  const { server } = client.status.get()!;
  servers[Number(server)]!.api.close();
  await eventually(() => (client.status.get()?.server ?? server) !== server, 'another gateway');
  bob.stop();
  await ann.until('');
  t.deepEqual(ann.lists, ['', 'BOB a/b $& +%é', 'BOB typing', '']);
  // @ts-expect-error -- a wrong value
  void (() => presence(client.rooms.of('hall'), 5));
  // @ts-expect-error -- no presence
  void (() => presence(client.whispers.of('hall'), ''));
});

secondTier.serial('a page whose network has gone leaves the presence, and the others stay', async (t) => {
  const { clientOf, hooks } = await startChat(t);
  const ann = follow(presence(clientOf('ann').rooms.of('hall'), 'idle'));
  const cy = follow(presence(clientOf('cy').rooms.of('hall'), 'idle'));
  await ann.until('CY idle');
  follow(presence(clientOf('bob').rooms.of('hall'), 'typing'));
  await eventually(() => ann.lists.at(-1)!.includes('BOB'), 'Bob');
  // his stream stays open, and nothing more comes from him
  hooks.intercept = ({ headers }) => headers['x-user'] === 'bob';
  await eventually(() => ann.lists.at(-1) === 'CY idle', 'the end of Bob', 25_000);
  t.true(cy.lists.slice(1).every((list) => list.includes('ANN')));
});

test("a presence's stream and its entry's lingering together last less than 15 seconds", (t) => {
  t.true(presentMillis + lingerMillis.renewed < 15_000);
});

secondTier.serial('a gateway that lags shows a new page nothing older than another gateway has shown', async (t) => {
  const { clientOf, servers, system, url, hooks } = await startChat(t, 2);
  const enter = (user: string, at: string) => follow(presence(clientOf(user, {}, [at]).rooms.of('hall'), 'idle'));
  const other = servers[1]!.url;
  const bob = enter('bob', url);
  await enter('ann', other).until('BOB idle');
  hooks.nameOf = (id) => {
    // these take 100 round trips, and Bob's new value waits behind them
    for (let n = 0; id === 'bob' && n < 100; n++)
      peersOf(environment(system)).board.update('other', { id: `${n}`, version: 0, json: 'x'.repeat(50_000) });
    return id;
  };
  await bob.set('typing');
  const { lists } = enter('cy', other);
  await eventually(() => lists.length > 0, 'a list');
  t.regex(lists[0]!, /bob typing/);
});

test('quick changes take few requests, and the last one stays', async (t) => {
  const { clientOf, server } = await startChat(t);
  const [one, two] = [1, 2].map(() => follow(presence(clientOf('ann').rooms.of('hall'), 'idle')));
  await one!.until('ANN idle');
  const responses = responsesAt(server);
  await Promise.all(Array.from({ length: 500 }, (_, i) => two!.set(String(i))));
  await one!.until('ANN 499');
  t.true(responses.length < 5);
});

test('a refused value costs only its request', async (t) => {
  const { clientOf, cut } = await startChat(t);
  const ann = follow(presence(clientOf('ann').rooms.of('hall'), 'idle'));
  const longest = 'x'.repeat(1022);
  await ann.set(longest);
  await t.throwsAsync(ann.set(`${longest}x`), { code: 'too-large' });
  await t.throwsAsync(ann.set(5 as never), { code: 'invalid' });
  cut();
  const bob = follow(presence(clientOf('bob').rooms.of('hall'), 'idle'));
  await Promise.all([ann.until('BOB idle'), bob.until(`ANN ${longest}`)]);
});

test("nobody enters a forbidden key, or writes another user's entry", async (t) => {
  const { clientOf, server, url } = await startChat(t);
  const responses = responsesAt(server);
  await follow(presence(clientOf('ann').rooms.of('hall'), 'idle')).until('');
  const page = /page=(\w+)/.exec(responses[0]!.req.url!)![1];
  const set = (key: string, entry: unknown, user: string | null = 'bob'): Promise<string> =>
    outcomeOf(`${url}/rooms/:presence?key=${key}`, { user, body: JSON.stringify([page, entry]) });
  t.is(await set('hall', '999999.["forged"]'), '204');
  t.is(await set('private', '1.["in"]'), '403 forbidden');
  t.is(await set('hall', '1.["in"]', null), '401 unauthenticated');
  for (const entry of [5, '', '1.[', '1.%ff', '1.[{"__proto__":1}]', '1e9.[""]'])
    t.is(await set('hall', entry), '400 bad-request', String(entry));
  const listAt = (key: string) => firstValueFrom(from(presence(clientOf('bob').rooms.of(key), '')));
  t.like(await listAt('hall'), [{ user: 'ANN', value: 'idle' }]);
  await t.throwsAsync(listAt('private'), { code: 'forbidden' });
});

test('other objects under the same name at another gateway have a presence of their own', async (t) => {
  const { clientOf, system } = await startChat(t);
  await follow(presence(clientOf('ann').rooms.of('hall'), 'idle')).until('');
  const others = spawnObjects(system, defineObject({ state: () => 0, methods: { one: () => 1 } }), 'others', {
    shards: 1,
  });
  const rooms = expose(others, { presence: { input: z.null(), user: () => 'guest' } });
  const api = gateway(system, { authenticate: 'public', expose: { rooms } });
  const client = connect<typeof api>(`${await listening(t, createServer(api))}/api`);
  t.deepEqual(await firstValueFrom(from(presence(client.rooms.of('hall'), null))), []);
  // @ts-expect-error -- no events
  void client.rooms.of('hall')['~events'];
});

test("the others see a page that comes back at once with another value, and its user's new name", async (t) => {
  const { clientOf, hooks, cut } = await startChat(t, 1, { streamMillis: 3_600_000 });
  const hall = clientOf('zoe').rooms.of('hall');
  const [ann, zoe] = [follow(presence(clientOf('ann').rooms.of('hall'), '')), follow(presence(hall, 'typing'))];
  await Promise.all([ann.until('ZOE typing'), zoe.until('ANN ')]);
  zoe.stop();
  follow(presence(hall, 'idle'));
  await ann.until('ZOE idle');
  hooks.nameOf = () => 'A';
  cut();
  await ann.until('A idle');
  t.is(ann.lists.at(-1), 'A idle');
});

/** Clients read and watch the pages of named queries. */
import { AsyncLocalStorage } from 'node:async_hooks';
import test from 'ava';
import { z } from 'zod';
import { readQuery, watchQuery } from '../../../../../actors/web/client/index.js';
import { GatewayGroup } from '../../../../../actors/objects/client/gateway-group.js';
import { expose } from '../../../../../actors/web/gateway/index.js';
import { leaveDomain, memoryHub } from '../../../../../actors/index.js';
import { rememberingLogger, system } from '../../../../harness/systems.js';
import { eventually } from '../../../../harness/waiting.js';
import { ask, watching } from '../asking.js';
import { gives, startShop, textOf, Watched } from './shop.js';

test('each user follows their own newest orders, also through a broken stream', async (t) => {
  const [{ orders, server, clientOf }] = await startShop(t);
  const [ann, anna] = [new Watched(clientOf('ann').orders, 'mine'), new Watched(clientOf('anna').orders, 'mine')];
  await Promise.all([ann.until(''), anna.until('')]);
  for (const at of [1, 2, 3, 4]) await orders.of(`a${at}`).place('ann', at);
  await orders.of('b').place('anna', 9);
  await Promise.all([ann.until('a4 a3 a2 +'), anna.until('b')]);
  await orders.of('a4').cancel();
  await ann.until('a3 a2 a1');
  server.closeAllConnections();
  await orders.of('a2').place('anna', 2);
  await Promise.all([ann.until('a3 a1'), anna.until('b a2')]);
  t.deepEqual(anna.seen, ['', 'b', 'b a2']);
});

test('a cursor leads on at another gateway, after its item and its own gateway have gone', async (t) => {
  const [one, other, third] = await startShop(t, ['a', 'b', 'c']);
  for (const at of [1, 2, 3, 4, 5]) await one.orders.of(`a${at}`).place('ann', at);
  const first = await readQuery(one.clientOf('ann').orders, 'mine', { limit: 2 });
  t.is(textOf(first), 'a5 a4 +');
  t.deepEqual(await readQuery(third!.clientOf('ann').orders, 'mine', { limit: 2 }), first);
  await one.orders.of('a4').cancel();
  await leaveDomain(one.system);
  await gives(t, 'a3 a2 a1', other!.clientOf('ann').orders, 'mine', { cursor: first.cursor });
});

test('a node that may not join the other gateways warns, and keeps a secret of its own', async (t) => {
  const { logger, lines } = rememberingLogger();
  const gateways = GatewayGroup.of(system(t, memoryHub(), 'a', { logger, groups: ['orders'] }));
  gateways.join();
  t.deepEqual(await gateways.secret(), await gateways.secret());
  t.regex(lines.join(), /gateways\+cursors.*does not hear rightsChanged, and others may refuse its cursors/);
});

test('a live page outlasts a failing allow, and says so', async (t) => {
  const [{ orders, hooks, clientOf, log }] = await startShop(t);
  const client = clientOf('ann');
  const page = new Watched(client.orders, 'mine');
  await page.until('');
  hooks.allow = () => Promise.reject(new Error('the directory is down'));
  await orders.of('a').place('ann', 1);
  await eventually(() => client.status.get()?.error?.code === 'failed', 'the delay');
  hooks.allow = (_user, key) => key === 'b';
  await eventually(() => !client.status.get()?.error, 'its end, with the same page');
  await orders.of('b').place('ann', 2);
  await page.until('b');
  t.deepEqual(page.seen, ['', 'b']);
  t.regex(log.lines.join(), /the directory is down/);
});

test('a slow allow holds up only its own user, whose pages keep their order', async (t) => {
  const [{ orders, hooks, clientOf, server, api }] = await startShop(t);
  const requests = new AsyncLocalStorage();
  server.removeAllListeners('request').on('request', (request, response) => {
    requests.run(request.headers['x-user'], () => api(request, response));
  });
  let release: (isAllowed: boolean) => void;
  const slow = new Promise((resolve) => (release = resolve));
  let waiting = 0;
  hooks.allow = ({ id }, key) => (id === 'ann' && key === 'slow' ? (waiting++, slow) : requests.getStore() === id);
  const [ann, bob] = [new Watched(clientOf('ann').orders, 'all'), new Watched(clientOf('bob').orders, 'all')];
  await Promise.all([ann.until(''), bob.until('')]);
  await orders.of('slow').place('ann', 1);
  await eventually(() => waiting > 0, 'the look-up');
  await orders.of('slow').cancel();
  await orders.of('a').place('ann', 2);
  await orders.of('b').place('bob', 3);
  await bob.until('b');
  t.deepEqual(ann.seen, ['']);
  release!(true);
  await ann.until('a');
  t.deepEqual(ann.seen, ['', 'slow', 'a']);
});

test('pages count as calls and subscriptions, over plain HTTP too', async (t) => {
  const [{ orders, url, hooks, api }] = await startShop(t, ['a'], { callsMax: 1, subscriptionsMax: 1 });
  await orders.of('a').place('ann', 0);
  const page = { items: [{ key: 'a', value: { at: new Date(0).toJSON() } }] };
  t.deepEqual(await (await watching(url, ['orders:query:["mine"]'])).untilValues(1), [page]);
  await t.throwsAsync(watching(url, ['orders:query:["all"]']), { message: /too-many/ });
  let release: ((isAllowed: boolean) => void) | undefined;
  hooks.allow = () => new Promise((resolve) => (release = resolve));
  const read = () => ask(`${url}/orders/:query`, { body: '["mine",{"cursor":null}]' });
  const first = read();
  await eventually(() => release !== undefined, 'the look-up');
  t.is((await read()).outcome, '429 too-many');
  release!(true);
  t.deepEqual(JSON.parse((await first).text), page);
  t.regex(JSON.stringify(api.openApi()), /"\/orders\/:query".*"const":"since".*"required":\["input"\]/);
});

test('the types go from the index and the schema to the page', async (t) => {
  const [{ orders, clientOf }] = await startShop(t);
  for (const at of [1, 2]) await orders.of(`a${at}`).place('ann', at);
  const client = clientOf('ann');
  const { items } = await readQuery(client.orders, 'since', { input: 2 });
  t.deepEqual(
    items.map(({ value }): string => value.at),
    [new Date(2).toJSON()],
  );
  t.is(watchQuery(client.orders, 'mine'), watchQuery(client.orders, 'mine'));
  await t.throwsAsync(readQuery(client.orders, 'mine', {}, AbortSignal.abort(new Error('gone'))), { message: 'gone' });
  const [watch, input] = [() => 0, z.number()];
  void (() => [
    // @ts-expect-error -- the rule does not show it
    items[0]?.value.note as unknown,
    // @ts-expect-error -- it is not listed
    watchQuery(client.plain, 'mine'),
    // @ts-expect-error -- it needs input
    watchQuery(client.orders, 'since'),
    // @ts-expect-error -- it needs a number
    readQuery(client.orders, 'since', { input: '2' }),
    // @ts-expect-error -- it takes no input
    readQuery(client.orders, 'mine', { input: 'bob' }),
    // @ts-expect-error -- there is no such index
    expose(orders, { watch, queries: { q: { index: 'byColour', range: () => false } } }),
    // @ts-expect-error -- a buyer is a string
    expose(orders, { watch, queries: { q: { index: 'byBuyer', input, range: (_, n) => ({ prefix: [n] }) } } }),
  ]);
});

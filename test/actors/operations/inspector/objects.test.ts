/** Objects in the inspector: who may see them, and what a browser shows. */
import test from 'ava';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { stageOf } from '../../../harness/stage.js';
import { closeBrowser, openPage, whyNoBrowser } from './browser.js';
import { expectBusyOrder, listIn, orderKey, ordersShop } from './orders.js';
import { press, shows } from './shop.js';

const why = whyNoBrowser();
if (why !== null) console.log(`tests of objects on the page are left out: ${why}`);
const inBrowser = why === null ? test.serial : test.serial.skip;
test.after.always(closeBrowser);

const showObjects = true;
const id = orderKey(7);
const requests = [
  ['objects.list', {}],
  ['objects.list', { index: 'byBuyer' }],
  ['objects.get', { id }],
  ['objects.rows', { id, collection: 'lines' }],
] as const;

test.serial('the token alone shows no object', async (t) => {
  const { ask } = await ordersShop(t, { allowChanges: true });
  for (const [action, args] of requests) {
    const { status, text } = await ask('orders', action, args);
    t.is(status, 403);
    t.regex(text, /showObjects: true/);
  }
  t.regex((await ask('orders', 'browse.type', { key: null })).text, /has no action/);
});

test.serial('objects need the token, and an authorize that refuses the commands refuses the page', async (t) => {
  const { ask } = await ordersShop(
    t,
    { showObjects },
    {
      authorize: (request) =>
        !('operation' in request && request.operation?.action.startsWith('actor.')) || 'no states',
    },
  );
  for (const [action, args] of requests) {
    t.is((await ask('orders', action, args, 'wrong')).status, 401);
    t.regex((await ask('orders', action, args)).text, /refuses actor.*no states/);
  }
});

test.serial('a label hides keys in lists, cursors, searches and journals', async (t) => {
  const { ask } = await ordersShop(t, { showObjects });
  for (const index of ['', 'byBuyer']) {
    const first = listIn(await ask('sessions', 'objects.list', { index }));
    const second = listIn(await ask('sessions', 'objects.list', { index, after: first.next }));
    t.is(new Set([...first.objects, ...second.objects].map((each) => each.id)).size, 60);
    t.notRegex(JSON.stringify([first, second, Buffer.from(first.next!, 'base64url').toString()]), /secret/);
  }
  t.deepEqual(listIn(await ask('sessions', 'objects.list', { prefix: 'secret-' })).objects, []);
  const { objects } = listIn(await ask('sessions', 'objects.list', { prefix: 'secret-1' }));
  t.is(objects.length, 1);
  for (const { text } of [
    await ask('sessions', 'objects.get', objects[0]),
    await ask('orders', 'objects.get', { id }),
  ]) {
    t.regex(text, /sec…/);
    t.notRegex(text, /secret/);
  }
  t.regex((await ask('sessions', 'objects.list', { after: 'secret' })).text, /find the object again/);
});

test.serial('the label String hides no key', async (t) => {
  const { system, ask } = await ordersShop(t, { showObjects });
  const counter = defineObject({ state: () => ({ count: 0 }), methods: { add: (ctx) => ++ctx.state.count } });
  await spawnObjects(system, counter, 'counters', { shards: 1, label: String }).of('visits').add();
  t.like(listIn(await ask('counters', 'objects.list', { prefix: 'vis' })).objects, [{ id: 'visits' }]);
});

inBrowser('the page lists durable objects by key and by index, and shows one while its method hangs', async (t) => {
  const { privateUrl } = await ordersShop(t, { showObjects }, { directory: stageOf(t).folder });
  const page = await openPage(t, privateUrl);
  await page.click('#health [data-contents="orders"]');
  await shows(page, '#data', 'orders: 120 objects');
  t.notRegex(await page.innerText('#health-panel'), /Hosts/);
  await press(page, 'Next');
  await shows(page, '#data .rows', orderKey(99));
  const find = async (label: string, text: string, result: string): Promise<void> => {
    await page.fill(`#data [aria-label="${label}"]`, text);
    await press(page, 'Find');
    await shows(page, '#data', result);
  };
  await find('Beginning of a key', 'order-11', 'order-119');
  await page.selectOption('#data [aria-label=Order]', 'byBuyer');
  await find('From', '["ann", 5', 'is no key');
  await find('From', '["ann", 500]', '1 to 50');
  await find('To', '["ann", 2700]', '1 to 12');
  await page.check('#data [type=checkbox]');
  await shows(page, '#data .rows tbody tr', '["ann",2700]');
  await page.click(`#data .id:text-is("${id}")`);
  await expectBusyOrder(t, page);
  await press(page, 'From the end');
  await shows(page, '#data .row', 'tea-45');
  await press(page, 'Next rows');
  await shows(page, '#data .row', 'tea-25');
  await page.selectOption('#data-tool', 'lamps');
  await page.click('#data .id:text-is("hall")');
  await shows(page, '#data [aria-label=Timers]', '"off"');
});

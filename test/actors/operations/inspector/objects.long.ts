/** Objects in the inspector: large states, and links from outside the domain. */
import test from 'ava';
import { memory } from '../../../../actors/index.js';
import { openInspector } from '../../../../actors/operations/inspector/inspector.js';
import { lookFromOutside } from '../../../../actors/operations/inspector/outside.js';
import { closeBrowser, openPage, whyNoBrowser } from './browser.js';
import { expectBusyOrder, listIn, orderKey, ordersShop } from './orders.js';
import { markup, press, shows } from './shop.js';

const why = whyNoBrowser();
if (why !== null) console.log(`tests of objects on the page are left out: ${why}`);
const inBrowser = why === null ? test.serial : test.serial.skip;
test.after.always(closeBrowser);

const showObjects = true;
const id = orderKey(7);

test.serial('pages have each key once, stay small with large states, and store nothing', async (t) => {
  const { ask, orders } = await ordersShop(t, { showObjects });
  const large = ['x1', 'x2', 'x3', 'x4', 'x5'];
  for (const key of large) await orders.of(key).note('😀'.repeat(300_000));
  t.like(JSON.parse((await ask('orders', 'objects.get', { id: 'absent' })).text), { state: null });
  t.like(JSON.parse((await ask('orders', 'objects.get', { id: 'x1' })).text), { state: { isCut: true } });
  for (const index of ['', 'byBuyer']) {
    const keys: string[] = [];
    let after: string | undefined;
    do {
      const answer = await ask('orders', 'objects.list', { index, after });
      t.true(answer.status === 200 && answer.text.length < 20_000, answer.text.slice(0, 300));
      keys.push(...listIn(answer).objects.map((each) => each.id));
      after = listIn(answer).next;
    } while (after !== undefined);
    t.deepEqual(index ? keys.sort() : keys, [...Array.from({ length: 120 }, (_, n) => orderKey(n)), ...large]);
  }
});

inBrowser('from outside the domain, a link leads to its object once the token is given', async (t) => {
  const { domain, hub, orders } = await ordersShop(t, {});
  const odd = `${markup}#token=&+ü`;
  await orders.of(odd).place(markup, 1);
  const outside = lookFromOutside({ domain, transport: memory(hub) });
  t.teardown(outside.close);
  const look = openInspector({ showObjects });
  t.teardown(look.close);
  look.show(outside.vantage);
  const page = await openPage(t, `${await look.url}#objects=orders&key=${id}`, { width: 360, dark: true });
  await page.fill('#token', await look.privateUrl);
  await press(page, 'Open');
  await expectBusyOrder(t, page);
  await page.click('#data .rows button');
  await shows(page, '#data h3', odd);
  await page.click('#data h3 a');
  await page.reload();
  await shows(page, '#data h3', odd);
});

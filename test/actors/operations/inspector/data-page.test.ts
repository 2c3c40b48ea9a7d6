/** Keys, jobs and locks in a browser: reading, changing, the keyboard, large data, and the pages of other sites. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import anyTest, { type ExecutionContext } from 'ava';
import type { Page } from 'playwright-core';
import { memory } from '../../../../actors/index.js';
import { openInspector } from '../../../../actors/operations/inspector/inspector.js';
import { lookFromOutside } from '../../../../actors/operations/inspector/outside.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';
import { closeBrowser, faultsOf, openPage, scrollsSideways, until, whyNoBrowser } from './browser.js';
import { markup, press, shop, shows } from './shop.js';

const why = whyNoBrowser();
if (why !== null) console.log(`tests of keys, jobs and locks on the page are left out: ${why}`);
const test = why === null ? anyTest.serial : anyTest.serial.skip;
anyTest.after.always(closeBrowser);

const [detail, said] = ['#data .card', '#data-said'];

async function choose(page: Page, group: string): Promise<void> {
  await page.selectOption('#data-tool', group);
  await page.waitForSelector('#data-view .figures p');
}

async function openRow(page: Page, label: string): Promise<void> {
  await page.click(`#data .rows .id:text-is(${JSON.stringify(label)})`);
  await shows(page, `${detail} h3`, label);
}

/** Presses a button, answers its question, and waits for the words that follow and for the new state. */
async function change(page: Page, button: string, answer: string | null, words: string): Promise<void> {
  await press(page, button);
  if (answer !== null) await press(page, answer, '#question[open]');
  await shows(page, said, words);
  await page.waitForSelector('#data[aria-busy=false]');
}

async function isSound(t: ExecutionContext, page: Page): Promise<void> {
  t.deepEqual(await faultsOf(page), []);
  t.false(await scrollsSideways(page));
  t.false(await page.evaluate('"ran" in window || document.querySelector("body img, body script") !== null'));
}

test('the page asks for the token, then says which jobs have failed and why, and how to allow changes', async (t) => {
  const { url, token, fail, mails } = await shop(t);
  await fail(markup, { to: markup });
  await mails.add('later', { delay: 3_600_000 });
  const page = await openPage(t, url, { width: 360, dark: true });
  await shows(page, '#data-note', 'privateUrl');
  await page.click('#health [data-contents="tools.jobs.mails"]');
  await page.keyboard.type('wrong ü\n');
  await shows(page, said, 'not the token');
  await page.fill('#token', token);
  await page.keyboard.press('Enter');
  await shows(page, '#data .rows', `no mail for ${markup}`);
  t.regex(await page.innerText('#data'), /only reads.*allowChanges: true[^]*not paused[^]*1 failed[^]*1 delayed/);
  await page.click('#data .rows button');
  await shows(page, detail, 'Stack');
  const block = (title: string) => page.innerText(`${detail} pre[aria-label=${title}]`);
  t.is(await block('Reason'), `Error: no mail for ${markup}`);
  t.regex(await block('Stack'), /\n +at .*shop\.[jt]s/);
  t.regex(await block('Cause'), /refused by <\/pre>/);
  t.deepEqual(JSON.parse(await block('Data')), { to: markup });
  t.notRegex((await page.locator('#data button').allInnerTexts()).join(), /Retry|Remove|Pause/);
  await isSound(t, page);
});

secondTier('from outside the domain: retry, cancel, remove, pause and release; what destroys asks first', async (t) => {
  const { domain, hub, fail, mail, mails, till } = await shop(t);
  await Promise.all(Array.from({ length: 60 }, (_, i) => fail(`m${i}`)));
  await mails.add('hang', { id: 'slow' });
  const hold = await till.acquire();
  const outside = lookFromOutside({ domain, transport: memory(hub) });
  const look = openInspector({ allowChanges: true });
  t.teardown(() => (look.close(), outside.close()));
  look.show(outside.vantage);
  const page = await openPage(t, await look.privateUrl);
  await choose(page, 'tools.jobs.mails');
  t.is(page.url(), await look.url);
  const ids = await page.locator('#data .rows .id').allInnerTexts();
  const [first = '', second = ''] = ids;

  await openRow(page, first);
  await press(page, 'Remove');
  await page.waitForSelector('#question[open]');
  await page.keyboard.press('Enter');
  await page.waitForSelector('#data[aria-busy=false]');
  t.is((await mails.get(first))?.state, 'failed');
  await change(page, 'Remove', 'Remove', `Removed the job ${first}`);
  t.is(await mails.get(first), undefined);

  await change(page, 'Pause queue', null, 'paused');
  t.true(await mails.isPaused());
  mail.isDown = false;
  await openRow(page, second);
  await change(page, 'Retry', null, `Retried the job ${second}`);
  t.regex(await page.innerText(detail), /State\s+waiting/);
  await change(page, 'Retry all failed', 'Retry', 'Retried 58 jobs');
  await press(page, '1 running');
  await openRow(page, 'slow');
  await change(page, 'Cancel job', 'Cancel job', 'Cancelled the job slow');
  await mails.remove('slow', { force: true });
  await change(page, 'Remove', 'Remove', 'Nothing has changed');
  await change(page, 'Resume queue', null, 'runs again');
  await eventually(async () => (await mails.counts()).done === 59, 'all are done');

  await choose(page, 'tools.locks');
  await openRow(page, "lock 'till'");
  t.regex(await page.innerText(detail), /Holder\s+ada/);
  await hold.release();
  const next = await till.acquire();
  await change(page, 'Release', 'Release', 'has a new holder');
  t.false(next.lost.aborted);
  await change(page, 'Release', 'Release', "Took lock 'till' from ada");
  await eventually(() => next.lost.aborted, 'the holder knows');
  await isSound(t, page);
});

secondTier('a map by keyboard: prefix, pages, and an edit that keeps key, types and expiry', async (t) => {
  const { privateUrl, carts } = await shop(t, { allowChanges: true, token: 'a+b/c=d&e#f%g-0123456789' });
  const key = `k:99\n${markup}`;
  const value = { at: new Date(5), big: 7n, $set: new Set([-0]), text: markup };
  await Promise.all(Array.from({ length: 50 }, (_, i) => carts.set(`k:${i + 10}`, i)));
  await carts.set(key, value, { ttl: 3_600_000 });
  const page = await openPage(t, privateUrl, { width: 360 });
  await page.reload();
  await choose(page, 'tools.map.carts');
  const keys = async (...names: string[]) => {
    for (const name of names) await page.keyboard.press(name);
    await page.waitForSelector('#data[aria-busy=false], #question[open]');
  };
  const focus = () => page.evaluate<string>('document.activeElement.ariaLabel ?? document.activeElement.innerText');
  await page.focus('#data-tool');
  await keys('Tab', 'Tab', 'k', ':', 'Enter', 'Tab', 'Tab');
  await shows(page, '#data .rows tbody tr', 'k:10');
  await keys('Tab', 'ArrowDown', 'Enter');
  t.is(await page.innerText(`${detail} pre`), '1');
  await keys('Escape');
  t.is(await focus(), 'k:11');
  await keys('Tab', 'Enter');
  t.regex(await page.innerText('#data-view'), /52 keys[^]*"k:99\\n<\/pre>[^]*51 to 51\s+Previous$/);
  await keys('Tab', 'Enter');
  t.regex(await page.innerText(detail), /Expires\s+\d+ \w+ 2\d{3}/);
  await isSound(t, page);
  await keys('Tab', 'Tab', 'Enter');
  await isSound(t, page);
  await keys('Tab', 'Enter');
  t.is(await focus(), 'Leave it');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await shows(page, said, 'Saved');
  await page.waitForSelector(`${detail} pre`);
  t.is(await focus(), 'Details');
  t.deepEqual(carts.get(key), value);
  t.is(carts.size, 52);
  t.notRegex(await page.innerText(`${detail} .facts`), /never/);
  await change(page, 'Delete', 'Delete', 'Deleted');
  t.false(carts.has(key));
});

secondTier(
  'a wrong value, a key that exists and a refusal appear in words; a large value is cut, and saved whole',
  async (t) => {
    const authorize = ({ operation }: { operation?: { action: string } }) =>
      operation?.action !== 'map.delete' || 'nobody deletes';
    const { privateUrl, carts, look } = await shop(t, { allowChanges: true }, { authorize });
    const large = { text: 'x'.repeat(3_000_000) };
    await carts.set('large', large);
    const page = await openPage(t, privateUrl);
    await choose(page, 'tools.map.carts');
    await press(page, 'New key');
    await page.getByLabel('Key', { exact: true }).fill('ada');
    await page.fill(`${detail} textarea`, 'coffee');
    await press(page, 'Save');
    await shows(page, '#question[open]', 'ada exists already');
    await press(page, 'Replace', '#question');
    await shows(page, said, 'not JSON');
    await page.getByLabel('Key', { exact: true }).fill('bob');
    await page.fill(`${detail} textarea`, '"coffee"');
    await change(page, 'Save', null, 'Saved the key bob');
    t.deepEqual([carts.get('ada'), carts.get('bob')], ['secret tea', 'coffee']);
    await change(page, 'Delete', 'Delete', 'nobody deletes');

    await openRow(page, 'large');
    t.true((await page.innerText(detail)).length < 101_000);
    const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Download all')]);
    t.is(readFileSync(await download.path(), 'utf8'), JSON.stringify(large));
    await isSound(t, page);
    await press(page, 'Replace');
    t.is(await page.inputValue(`${detail} textarea`), '');
    look.close();
    await press(page, 'Refresh');
    await shows(page, said, 'does not answer');
  },
);

/** Another site. It passes `/ask` on to the inspector unchanged, as if its name had come to point there. */
async function otherSite(t: ExecutionContext, inspectorUrl: string): Promise<number> {
  const site = createServer((asked, answer) => {
    if (asked.url !== '/ask') return void answer.setHeader('content-type', 'text/html').end('<!doctype html><body>');
    const { method, headers } = asked;
    const passed = request(`${inspectorUrl}ask`, { method, headers }, (response) =>
      response.pipe(answer.writeHead(response.statusCode ?? 502, response.headers)),
    );
    asked.pipe(passed.on('error', () => answer.destroy()));
  });
  t.teardown(() => site.close().closeAllConnections());
  await once(site.listen(0, '127.0.0.1'), 'listening');
  return (site.address() as AddressInfo).port;
}

/** Runs in the other site's page, and says how each way to the inspector has ended. */
const attempts = (url: string, token: string) => `(async () => {
  const url = ${JSON.stringify(url)};
  const body = '{"group":"tools.map.carts","action":"map.delete","args":{"key":"ada"},"rest":"="}';
  const post = { method: 'POST', body, credentials: 'include', headers: { 'x-inspector-token': '${token}' } };
  const status = (...args) => fetch(...args).then(({ status }) => status, () => 'failed');
  const add = (tag, fields, parent = document.body) => parent.appendChild(Object.assign(document.createElement(tag), fields));
  const end = (target) => new Promise((resolve) => {
    for (const type of ['load', 'open', 'error']) target.addEventListener(type, () => resolve(type));
  });
  const answer = add('iframe', { name: 'answer' });
  const form = add('form', { action: url + 'ask', method: 'POST', enctype: 'text/plain', target: 'answer' });
  add('input', { name: body.split('=')[0], value: body.split('=')[1] }, form);
  form.submit();
  await Promise.all([end(answer), end(add('iframe', { src: url + '#token=${token}' }))]);
  await status(url + 'ask', { ...post, mode: 'no-cors' });
  const source = new EventSource(url + 'events');
  return {
    events: await end(source).finally(() => source.close()),
    fetch: await status(url + 'ask', post),
    page: await status(url),
    image: await end(add('img', { src: url + 'icon.svg' })),
    script: await end(add('script', { src: url + 'uplot.js' })),
    socket: await end(new WebSocket(url.replace('http', 'ws') + 'events')),
    rebound: location.hostname === 'other.test' && await status('/ask', post),
  };
})()`;

secondTier(
  'another site or port gets nothing and changes nothing, even with the token, while the page is open',
  async (t) => {
    const { url, privateUrl, token, carts, logged } = await shop(t, { allowChanges: true, names: ['look.test'] });
    const port = await otherSite(t, url);
    // the browser tells a named host less about a request than an address on loopback
    const named = url.replace('127.0.0.1', 'look.test');
    const page = await openPage(t, privateUrl);
    await choose(page, 'tools.map.carts');
    await openRow(page, 'ada');
    const before = logged();
    const other = await page.context().newPage();
    t.teardown(() => other.close());
    for (const [host, target] of [
      ['other.test', url],
      ['127.0.0.1', url],
      ['look.test', named],
    ] as const) {
      await other.goto(`http://${host}:${port}/`);
      t.deepEqual(await other.evaluate(attempts(target, token)), {
        ...{ events: 'error', fetch: 'failed', page: 'failed', image: 'error', script: 'error', socket: 'error' },
        rebound: host === 'other.test' && 421,
      });
      for (const frame of other.frames()) t.is(await frame.locator('#data').count(), 0);
      t.is(await other.evaluate('document.cookie + JSON.stringify([sessionStorage, localStorage])'), '[{},{}]');
    }
    const [opened] = await Promise.all([
      other.waitForEvent('popup'),
      other.evaluate(`void (window.opened = open('${url}'))`),
    ]);
    await shows(opened, '#data-note', "need the inspector's token");
    await until(other, 'opened.closed');
    await opened.close();
    t.deepEqual(logged(), before);
    t.true(carts.has('ada'));
    await other.goto(`${named}#token=${token}`);
    await choose(other, 'tools.map.carts');
    await openRow(other, 'ada');
    await change(other, 'Delete', 'Delete', 'Deleted');
    t.false(carts.has('ada'));
  },
);

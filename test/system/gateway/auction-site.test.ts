/** The example of the auction site, as its visitors use it. */
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import test, { type ExecutionContext } from 'ava';
import type { Page } from 'playwright-core';
import {
  closeBrowser,
  faultsOf,
  type Look,
  openPage,
  scrollsSideways,
  until,
  useWholeBrowser,
  whyNoWholeBrowser,
} from '../../actors/operations/inspector/browser.js';
import { type Running, runWith, shows } from '../../harness/examples.js';
import { freePort } from '../../harness/ports.js';
import { eventually, freshDomain, patience } from '../../harness/waiting.js';

const lack = whyNoWholeBrowser();
if (lack) console.log(`the auction site is not tried in a browser: ${lack}`);
useWholeBrowser();
test.after.always(closeBrowser);

/** Starts the site, and waits for its three servers. */
async function startSite(t: ExecutionContext): Promise<{ site: Running; url: string }> {
  const port = await freePort();
  const site = runWith(t, 'auction-site', { DOMAIN: freshDomain(), PORT: String(port) });
  const url = `http://127.0.0.1:${port}/`;
  const isUp = () => site.output.includes(url) && site.output.match(/ is up$/gm)?.length === 3;
  // four processes start at once
  await eventually(isUp, () => `three servers in:\n${site.output}`, 3 * patience);
  return { site, url };
}

/** Opens the page, and takes a name. */
async function visit(t: ExecutionContext, url: string, name: string, look?: Look): Promise<Page> {
  const page = await openPage(t, url, look);
  // the browser itself reports each request that a kill has cut
  page.removeAllListeners('console').setDefaultTimeout(patience);
  await page.getByLabel('You are').fill(name);
  await page.getByRole('button', { name: 'Change' }).click();
  await page.waitForURL(/name=/);
  await page.getByText('$100 free').waitFor();
  return page;
}

/** Bids for the vase. Resolves with the answer that the page shows. */
async function bid(page: Page, amount: number): Promise<string> {
  await page.getByLabel('Your bid for the vase').fill(String(amount));
  await page.keyboard.press('Enter');
  return page.locator('#vase output:not(:empty)').innerText();
}

(lack ? test.serial.skip : test.serial)('two pages bid, kill a server, and end equal; names stay text', async (t) => {
  const { site, url } = await startSite(t);
  const name = '<img src=x onerror=document.title=1>';
  const [one, two] = [await visit(t, url, name), await visit(t, url, 'Zoë/李', { width: 320, dark: true })];
  t.is(await bid(one, 10), 'Your bid is in.');

  const server = /\d+/.exec(await one.locator('#server.live').innerText())?.[0] ?? '';
  await one.getByRole('button', { name: 'Kill this server' }).click();
  await shows(site, `server ${server} has died of SIGKILL`);
  t.is(await bid(two, 10), 'That is too low.');
  t.is(await bid(two, 20), 'Your bid is in.');
  t.is(await bid(one, 101), 'Your wallet has too little.');
  t.is(await bid(one, 30), 'Your bid is in.');
  await one.locator('#server.live').waitFor();
  t.not(await one.locator('#server').innerText(), `Live at server ${server}`);

  await one.getByText('$70 free, $30 in bids').waitFor();
  await two.getByText('$100 free, $0 in bids').waitFor();
  for (const page of [one, two]) {
    await until(page, "document.querySelector('#vase .price').textContent === '$30'");
    t.deepEqual(await page.locator('#vase li').allTextContents(), [`${name}$30`, 'Zoë/李$20', `${name}$10`]);
    t.regex(await page.locator('#vase .time').innerText(), /^\d+ s left$/);
    t.is(await page.locator('img').count(), 0);
    t.is(await page.title(), 'Auction house');
    t.deepEqual(await faultsOf(page), []);
    t.false(await scrollsSideways(page));
  }
  await shows(site, 'server 4 is up');
});

test.serial('the site refuses other sites and other wallets, and its servers end with it', async (t) => {
  const { site, url } = await startSite(t);
  const statusOf = async (path: string, headers: Record<string, string>, body?: string): Promise<number> =>
    (await fetch(url + path, { headers, ...(body !== undefined && { method: 'POST', body }) })).status;
  t.is(await statusOf('kill/1', { origin: 'http://other.test' }, ''), 403);
  t.is(await statusOf('kill/1', {}, ''), 403);
  const [renamed] = (await once(get(url, { headers: { host: 'other.test' } }), 'response')) as [IncomingMessage];
  t.is(renamed.resume().statusCode, 403);

  const ann = { bidder: 'ann', 'content-type': 'application/json' };
  t.is(await statusOf('api/wallets?key=ann', ann), 200);
  t.is(await statusOf('api/wallets?key=bob', ann), 403);
  t.is(await statusOf('api/auctions/bid?key=vase', ann, '["bob",5]'), 404);
  t.is(await statusOf('api/auctions/offer?key=moon', ann, '[5]'), 403);
  t.is(await statusOf('api/auctions/offer?key=vase', {}, '[5]'), 401);
  t.notRegex(site.output, /has died/);

  site.child.kill('SIGTERM');
  await eventually(
    () =>
      fetch(url).then(
        () => false,
        () => true,
      ),
    'the end of all servers',
  );
});

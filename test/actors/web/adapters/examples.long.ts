/** The examples of the toolkit, each in several real processes of which one is killed. */
import test, { type ExecutionContext } from 'ava';
import { run, runWith, shows } from '../../../harness/examples.js';
import { freePort } from '../../../harness/ports.js';
import { eventually, freshDomain } from '../../../harness/waiting.js';
import { closeBrowser, faultsOf, openPage, until, whyNoBrowser } from '../../operations/inspector/browser.js';

test.after.always(closeBrowser);

test.serial('first tools: the count and the lead outlive the first process', async (t) => {
  const one = run(t, 'first-tools', '');
  await shows(one, 'start 1\nI lead\n');
  const two = run(t, 'first-tools', '');
  await shows(two, 'start 2\n');
  t.notRegex(two.output, /I lead/);
  one.child.kill('SIGKILL');
  await shows(two, 'I lead\n');
  await shows(run(t, 'first-tools', ''), 'start 3\n');
});

test.serial('the schedule runs in one process, and then in the next', async (t) => {
  const domain = freshDomain();
  const ann = run(t, 'schedule', domain, 'ann');
  await shows(ann, 'report 1\n');
  const bob = run(t, 'schedule', domain, 'bob');
  await shows(bob, 'ann leads');
  const { length } = ann.output;
  await eventually(() => /^report/m.test(ann.output.slice(length)), 'another report');
  t.notRegex(bob.output, /^report/m);
  ann.child.kill('SIGKILL');
  await shows(bob, /bob leads[^]*^report \d+\n/m);
  const reports = `${ann.output}${bob.output}`.match(/^report \d+/gm) ?? [];
  t.is(new Set(reports).size, reports.length);
  bob.child.kill('SIGTERM');
  await eventually(() => bob.child.exitCode === 0, 'the end');
});

async function startShop(t: ExecutionContext, domain: string) {
  const port = String(await freePort());
  const running = runWith(t, 'shop', { DOMAIN: domain, PORT: port });
  const url = `http://127.0.0.1:${port}/`;
  await shows(running, url);
  return { child: running.child, url, post: (path: string) => fetch(url + path, { method: 'POST' }) };
}

/** The page shows the earlier sales, and then one that another server takes. */
async function shopInBrowser(t: ExecutionContext, url: string, buyElsewhere: () => Promise<unknown>): Promise<void> {
  const page = await openPage(t, url);
  await page.waitForSelector('#cart:text("empty")');
  await page.click('text=Add cake');
  await page.waitForSelector('#cart:text("cake")');
  await buyElsewhere();
  await until(page, 'document.querySelector("li")?.textContent === "ann bought cake"');
  t.deepEqual(await page.locator('li').allInnerTexts(), ['ann bought cake', '<b> bought tea, tea, tea']);
  t.deepEqual(await faultsOf(page), []);
  await page.close();
}

test.serial('the shop keeps a cart, sells it once, tells the browser, and has one limit', async (t) => {
  const domain = freshDomain();
  const a = await startShop(t, domain);
  const [b, c] = await Promise.all([startShop(t, domain), startShop(t, domain)]);
  await Promise.all([a, b, c].map(({ post }) => post('carts/<b>/tea')));
  a.child.kill('SIGKILL');
  const cart = async () => (await fetch(`${c.url}carts/<b>`)).text();
  await eventually(async () => (await cart()).match(/tea/g)?.length === 3, 'the whole cart');
  t.deepEqual(await Promise.all([b, c].map(async ({ post }) => (await post('orders/<b>')).json())), [[], []]);

  const why = whyNoBrowser();
  if (why === null) await shopInBrowser(t, b.url, () => c.post('orders/ann'));
  else t.log(`the page is left out: ${why}`);

  const posts = await Promise.all(Array.from({ length: 40 }, (_, i) => (i % 2 === 0 ? b : c).post('carts/bob/tea')));
  const used = why === null ? 7 : 5;
  t.is(posts.filter(({ ok }) => ok).length, 30 - used);
  b.child.kill('SIGTERM');
  await eventually(() => b.child.exitCode === 0, 'the end');
});

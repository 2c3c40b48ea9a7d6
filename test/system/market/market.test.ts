/** The example of the marketplace, as a seller, a buyer and a guest use it. */
import test, { type ExecutionContext } from 'ava';
import type { Page } from 'playwright-core';
import {
  closeBrowser,
  faultsOf,
  type Look,
  openPage,
  scrollsSideways,
  until,
  whyNoBrowser,
} from '../../actors/inspector/browser.js';
import type { Running } from '../../harness/examples.js';
import { patience } from '../../harness/waiting.js';
import { interrupt, kill, newEnvironment, startSite } from './site.js';

const lack = whyNoBrowser();
if (lack) console.log(`the market is not tried in a browser: ${lack}`);
test.after.always(closeBrowser);

const markup = '<img src=x onerror=alert(1)>';
const offer = 'Private offer to ann: $35';

async function visit(t: ExecutionContext, url: string, look?: Look): Promise<Page> {
  const page = await openPage(t, url, look);
  // the browser itself reports each refusal, and each request that a kill has cut
  page.removeAllListeners('console').setDefaultTimeout(patience);
  return page;
}

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const sees = (page: Page, text: string) => page.getByText(text, { exact: true }).waitFor();

async function submit(page: Page, label: string, text: string): Promise<void> {
  await page.locator('form:not([aria-busy])').getByLabel(label).fill(text);
  await page.keyboard.press('Enter');
}

async function enter(page: Page, button: string, name: string, password = `secret of ${name}`): Promise<void> {
  if (!(await page.getByRole('dialog').isVisible())) await press(page, 'Sign in or join');
  await page.getByLabel('Name').fill(name);
  await page.getByLabel('Password').fill(password);
  await press(page, button);
}

/** Waits for the last of these lines, and compares all. */
async function hasLines(t: ExecutionContext, page: Page, lines: string[]): Promise<void> {
  await sees(page, lines.at(-1) ?? '');
  t.deepEqual(await page.getByRole('log').locator('p').allTextContents(), lines);
}

async function isSound(t: ExecutionContext, page: Page): Promise<void> {
  t.deepEqual(await faultsOf(page), []);
  t.false(await scrollsSideways(page));
  t.is(await page.locator('img').count(), 0);
}

/** Lists a lamp. The process that drafts its description dies halfway. */
async function sell(t: ExecutionContext, site: Running, page: Page): Promise<void> {
  await page.getByRole('link', { name: 'Sell' }).click();
  await page.getByLabel('Title').fill(`Brass lamp ${markup}`);
  await page.getByLabel('Price').fill('40');
  await page.evaluate(`{
    const { get, set } = Object.getOwnPropertyDescriptor(HTMLTextAreaElement.prototype, 'value');
    window.drafts = [];
    Object.defineProperty(document.querySelector('textarea'), 'value', {
      get,
      set(text) {
        drafts.push(text);
        set.call(this, text);
      },
    });
  }`);
  await press(page, 'Draft from the title');
  await until(page, "drafts.includes('Looking for a new home: Brass')");
  const replaced = await kill(site, 'the writer stalls in');
  await page.locator('main form:not([aria-busy])').waitFor();
  const whole = await page.getByLabel('Description').inputValue();
  const drafts = await page.evaluate<string[]>('drafts');
  t.regex(whole, /^Looking for a new home: Brass lamp .* offer\.$/);
  t.true(drafts.includes(''), 'the restart empties the box');
  t.deepEqual(
    drafts.filter((draft) => !whole.startsWith(draft)),
    [],
  );
  await isSound(t, page);
  await press(page, 'Publish');
  await replaced();
}

/** Calls a method past the page's forms. Resolves with the answer's text. */
async function call(url: string, path: string, argument: unknown, cookie: string): Promise<string> {
  const headers = { 'content-type': 'application/json', cookie };
  return (await fetch(`${url}api/${path}`, { method: 'POST', headers, body: JSON.stringify([argument]) })).text();
}

(lack ? test.skip : test)('members sell, chat and bargain through kills, and a restart keeps it all', async (t) => {
  const env = await newEnvironment(t, 'lamp');
  const site = await startSite(t, env);
  const url = `http://127.0.0.1:${env['PORT'] ?? ''}/`;
  const ann = await visit(t, url);
  const bob = await visit(t, url, { width: 320, dark: true });
  const guest = await visit(t, url);

  await enter(ann, 'Create account', 'ann');
  await sell(t, site, ann);
  await enter(bob, 'Create account', 'Ann');
  await sees(bob, 'That name is taken.');
  await enter(bob, 'Sign in', 'ann', 'a wrong guess');
  await sees(bob, 'The name or the password is wrong.');
  await isSound(t, bob);
  await enter(bob, 'Create account', 'bob');
  await sees(bob, 'Sign out');
  const [session] = await bob.context().cookies();
  const cookie = `market=${session?.value ?? ''}`;
  t.true(session?.httpOnly);

  await sees(guest, '$40');
  await submit(ann, 'New price', '38');
  await sees(guest, '$38');
  t.regex(await call(url, 'listings/reprice?key=1', 1, cookie), /Only the seller/);

  await submit(ann, 'Message', markup);
  for (const page of [bob, guest]) await page.getByRole('link', { name: 'Brass lamp' }).click();
  await sees(ann, 'Also here: bob, guests');
  await hasLines(t, guest, [markup]);
  await bob.getByLabel('Message').fill('Does it work?');
  await sees(ann, 'Typing: bob');
  await press(bob, 'Send');
  await ann.getByText('Typing').waitFor({ state: 'hidden' });
  await sees(bob, 'Does it work?');
  await submit(bob, 'Your private offer', '35');
  await sees(ann, offer);

  const server = (await bob.locator('#status.live').innerText()).replace('Live at ', '');
  const replaced = await kill(site, `${server} is up as`);
  await submit(ann, 'Message', 'It does.');
  const lines = [markup, 'Does it work?', offer, 'It does.'];
  const publicLines = lines.filter((line) => line !== offer);
  for (const page of [ann, bob, guest]) {
    await hasLines(t, page, page === guest ? publicLines : lines);
    await isSound(t, page);
  }
  await sees(ann, 'Also here: bob, guests');
  await replaced();

  const tab = await visit(t, bob.url(), { beside: bob });
  await hasLines(t, tab, lines);
  await press(bob, 'Sign out');
  await sees(ann, 'Also here: guests');
  t.regex(await call(url, 'chats/say?key=1', 'Still me', cookie), /Sign in first/);
  await enter(bob, 'Create account', 'cat');
  await sees(ann, 'Also here: cat, guests');
  for (const page of [bob, tab]) {
    await sees(page, 'cat');
    await hasLines(t, page, publicLines);
  }

  t.is(await interrupt(site), 0);
  t.is(site.output.match(/ has ended$/gm)?.length, 3);
  // this page misses a line, and learns only of a gap
  await ann.context().setOffline(true);
  const again = await startSite(t, env);
  await enter(guest, 'Sign in', 'bob');
  await submit(guest, 'Message', 'I am back.');
  await hasLines(t, guest, [...lines, 'I am back.']);
  await ann.context().setOffline(false);
  await hasLines(t, ann, [...lines, 'I am back.']);
  await hasLines(t, bob, [...publicLines, 'I am back.']);
  t.is(await interrupt(again), 0);
});

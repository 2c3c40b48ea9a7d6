/** The example of the marketplace, as a seller, a buyer and a guest use it. */
import { randomUUID } from 'node:crypto';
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

async function enter(
  page: Page,
  button: string,
  name: string,
  { password = `secret of ${name}`, email = `${name}@example.com` } = {},
): Promise<void> {
  if (!(await page.getByRole('dialog').isVisible())) await press(page, 'Sign in or join');
  await page.getByLabel('Name').fill(name);
  await page.getByLabel('Password').fill(password);
  await page.getByLabel('E-mail').fill(button === 'Sign in' ? '' : email);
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

async function cookieOf(page: Page): Promise<string> {
  const [session] = await page.context().cookies();
  return `market=${session?.value ?? ''}`;
}

/** All begin at ann's lamp. Bob buys it while a server dies, and then both others want the same cup. */
async function trade(
  t: ExecutionContext,
  site: Running,
  url: string,
  { ann, bob, cat }: Record<'ann' | 'bob' | 'cat', Page>,
): Promise<void> {
  const open = (page: Page, name: string) => page.getByRole('link', { name, exact: true }).click();
  const titlesAt = (page: Page) => page.locator('.cards h2').allTextContents();
  const list = async (title: string, price: number, key: string = randomUUID()) => {
    t.is(await call(url, `listings/open?key=${key}`, { title, description: 'Fine', price }, await cookieOf(ann)), '');
    return key;
  };
  const buy = async (page: Page, key: string, price: number) =>
    call(url, `orders/place?key=${key}`, price, await cookieOf(page));

  const [cup, piano] = [await list('Cup', 2), await list('Piano', 900)];
  t.regex(await buy(bob, piano, 900), /You have only \$100/);
  t.regex(await buy(bob, piano, 9), /The price has changed/);
  t.regex(await buy(ann, cup, 2), /your own/);
  await Promise.all(Array.from({ length: 24 }, () => list('Spoon', 1)));
  await open(cat, 'Flea market');
  await open(cat, 'Older');
  await sees(cat, '$38');
  t.deepEqual(await titlesAt(cat), ['Piano', 'Cup', `Brass lamp ${markup}`]);

  await open(ann, 'Sales');
  await sees(ann, 'Nothing yet.');
  const server = (await cat.locator('#status.live').innerText()).replace('Live at ', '');
  await press(bob, 'Buy');
  const replaced = await kill(site, `${server} is up as`);
  for (const page of [ann, bob]) await sees(page, 'From ann to bob');
  await sees(bob, '$62 to spend');
  await cat.getByText('$38').waitFor({ state: 'hidden' });
  t.deepEqual(await titlesAt(cat), ['Piano', 'Cup']);
  await open(cat, 'Orders');
  await sees(cat, 'Nothing yet.');
  await replaced();

  const answers = await Promise.all([bob, cat].map((page) => buy(page, cup, 2)));
  t.regex(answers.toSorted().join(), /^,.*not for sale/);
  for (const page of [ann, answers[0] ? cat : bob]) await sees(page, 'Cup');
  t.deepEqual(await titlesAt(ann), ['Cup', `Brass lamp ${markup}`]);
  await sees(ann, '$140 to spend');
  await isSound(t, cat);
}

(lack ? test.skip : test)('members sell, chat and buy through kills, and a restart keeps it all', async (t) => {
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
  await enter(bob, 'Create account', 'bob', { email: 'Ann@Example.com' });
  await sees(bob, 'That address has an account.');
  await enter(bob, 'Sign in', 'ann', { password: 'a wrong guess' });
  await sees(bob, 'The name or the password is wrong.');
  await isSound(t, bob);
  await enter(bob, 'Create account', 'bob');
  await sees(bob, 'Sign out');
  const [session] = await bob.context().cookies();
  const cookie = await cookieOf(bob);
  t.true(session?.httpOnly);

  await sees(guest, '$40');
  await submit(ann, 'New price', '38');
  await sees(guest, '$38');
  const key = ann.url().split('/').at(-1) ?? '';
  t.regex(await call(url, `listings/reprice?key=${key}`, 1, cookie), /Only the seller/);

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
  t.regex(await call(url, `chats/say?key=${key}`, 'Still me', cookie), /Sign in first/);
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
  await trade(t, again, url, { ann, bob: guest, cat: bob });
  t.is(await interrupt(again), 0);
});

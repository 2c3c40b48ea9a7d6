/** The example of the marketplace, as a seller, a buyer and a guest use it. */
import { randomUUID } from 'node:crypto';
import test, { type ExecutionContext } from 'ava';
import type { Page } from 'playwright-core';
import { closeBrowser, until, whyNoBrowser } from '../../actors/operations/inspector/browser.js';
import { type Running, shows } from '../../harness/examples.js';
import { patience } from '../../harness/waiting.js';
import { phrases } from '../../harness/phrases.js';
import { addGifts, copyOfMarket, interrupt, kill, newEnvironment, startSite } from './site.js';
import { call, cookieOf, enter, hasHistory, hasLines, isSound, open, press, sees, submit, visit } from './visitor.js';

const lack = whyNoBrowser();
if (lack) console.log(`the market is not tried in a browser: ${lack}`);
test.after.always(closeBrowser);

const markup = '<img src=x onerror=alert(1)>';
const offer = 'Private offer to ann: $35';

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

/** All begin at ann's lamp. Bob buys it while a server dies, and then both others want the same cup. */
async function trade(
  t: ExecutionContext,
  site: Running,
  url: string,
  { ann, bob, cat }: Record<'ann' | 'bob' | 'cat', Page>,
): Promise<void> {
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

/** Ann lacks money for a bike, and pays by card. The process that waits for the provider dies. */
async function pay(t: ExecutionContext, site: Running, ann: Page, bike: string): Promise<void> {
  await ann.goto(bike);
  await press(ann, 'Buy');
  await open(ann, 'Add $60');
  await press(ann, 'Pay by card');
  const replaced = await kill(site, 'the provider stalls in');
  await sees(ann, '$200 to spend');
  await sees(ann, 'Your last payment has arrived.');
  const requests = site.output.match(/^payment .*$/gm) ?? [];
  t.true(requests.length > 1);
  t.is(new Set(requests).size, 1, 'all have one idempotency key');
  await submit(ann, 'Amount', '501');
  await sees(ann, 'Your card was declined.');
  await isSound(t, ann);
  await replaced();
}

/** Ann chats all through a deploy, and bob reads along. */
async function deploy(t: ExecutionContext, site: Running, ann: Page, bob: Page): Promise<void> {
  site.child.kill('SIGUSR2');
  const lines: string[] = [];
  // the history has more than one page, and a page keeps 500 lines
  while (lines.length < 35 || (lines.length < 400 && !site.output.includes('the deploy is done'))) {
    const line = `Question ${lines.length}`;
    lines.push(line);
    await submit(ann, 'Message', line);
    await sees(bob, line);
  }
  await shows(site, 'the deploy is done');
  t.is(site.output.match(/ has ended$/gm)?.length, 3);
  await sees(ann, '$205 to spend');
  await ann.reload();
  await hasLines(t, ann, lines.slice(-30));
  for (const page of [ann, bob]) await hasHistory(t, page, lines);
}

/** Ann deletes her account. She has 25 things for sale. */
async function leave(t: ExecutionContext, url: string, ann: Page, bob: Page): Promise<void> {
  const phone = await visit(t, url);
  await enter(phone, 'Sign in', 'ann');
  await sees(phone, 'Sign out');
  await open(bob, 'Flea market');
  await bob.getByText('Spoon').first().waitFor();
  await open(ann, 'ann');
  await submit(ann, 'Your password', 'a wrong guess');
  await sees(ann, 'The name or the password is wrong.');
  await submit(ann, 'Your password', 'secret of ann');
  await sees(ann, 'Sign in or join');
  await until(bob, "[...document.querySelectorAll('.cards h2')].map((each) => each.textContent).join() === 'Bike'");
  await phone.reload();
  await enter(phone, 'Create account', 'ann');
  await sees(phone, 'That name is taken.');
  await enter(phone, 'Create account', 'anna', { email: 'ann@example.com' });
  await sees(phone, 'Sign out');
}

(lack ? test.skip : test)('members sell, chat, pay and leave through kills, a restart and a deploy', async (t) => {
  t.timeout(15 * patience);
  const copy = copyOfMarket(t);
  const env = await newEnvironment(t, 'lamp');
  const site = await startSite(t, copy, env);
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
  t.notRegex(site.output, phrases('last copy', 'stays until the calls'));
  // this page misses a line, and learns only of a gap
  await ann.context().setOffline(true);
  const again = await startSite(t, copy, env);
  await enter(guest, 'Sign in', 'bob');
  await submit(guest, 'Message', 'I am back.');
  await hasLines(t, guest, [...lines, 'I am back.']);
  await ann.context().setOffline(false);
  await hasLines(t, ann, [...lines, 'I am back.']);
  await hasLines(t, bob, [...publicLines, 'I am back.']);
  await trade(t, again, url, { ann, bob: guest, cat: bob });

  const bike = randomUUID();
  await call(
    url,
    `listings/open?key=${bike}`,
    { title: 'Bike', description: 'Red', price: 200 },
    await cookieOf(guest),
  );
  await pay(t, again, ann, `${url}#listing/${bike}`);
  for (const page of [ann, guest]) await page.goto(`${url}#listing/${bike}`);
  addGifts(copy);
  await deploy(t, again, ann, guest);
  await leave(t, url, ann, guest);
  t.is(await interrupt(again), 0);
});

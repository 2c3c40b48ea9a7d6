/** The market's business rules, tested as a user would: from their own modules, without a domain. */
// @alone because it loads the bundle
import test from 'ava';
import { callAs, NotUnique } from 'nact-groups/objects';
import { testObject } from 'nact-groups/testkit';
import { Refused, TooLittleMoney } from '../../../examples/market/errors.js';
import { account } from '../../../examples/market/objects/account.js';
import { chat } from '../../../examples/market/objects/chat.js';
import { listing } from '../../../examples/market/objects/listing.js';
import { order } from '../../../examples/market/objects/order.js';
import { wallet } from '../../../examples/market/objects/wallet.js';
import { payments } from '../../../examples/market/payments.js';
import { secondTier } from '../../harness/tiers.js';

const password = { salt: new Uint8Array(), hash: new Uint8Array() };
const by = (name: string) => ({ user: { id: name, account: name } });

/** Ann and bob have $100 each. Ann sells, and bob buys. */
async function twoMembers() {
  const ann = testObject(account, { key: 'ann' });
  await ann.ref.open('ann@example.com', password);
  await ann.other(account, 'bob').ref.open('bob@example.com', password);
  return {
    ann,
    sell: (title: string, price: number) =>
      callAs(ann.other(listing, title).ref, by('ann')).open({ title, description: '', price }),
    buy: (title: string, price: number) => callAs(ann.other(order, title).ref, by('bob')).place(price),
    dollars: () => ['ann', 'bob'].map((name) => ann.other(wallet, name).state.dollars),
  };
}

test('a taken address leaves the name free', async (t) => {
  const { ann } = await twoMembers();
  const cat = ann.other(account, 'cat');
  await t.throwsAsync(cat.ref.open('ANN@example.com', password), { instanceOf: NotUnique });
  await t.notThrowsAsync(cat.ref.open('cat@example.com', password));
});

test('a checkout that fails changes nothing, and a payment lets it pass', async (t) => {
  const { ann, sell, buy, dollars } = await twoMembers();
  await sell('bike', 130);
  const { missing } = await t.throwsAsync(buy('bike', 130), { instanceOf: TooLittleMoney });
  t.deepEqual(dollars(), [100, 100]);
  ann.provide(payments, { charge: () => Promise.resolve('approved') });
  await ann.other(account, 'bob').ref.addMoney(missing);
  await t.throwsAsync(ann.other(account, 'bob').ref.close(), { message: 'A payment is under way.' });
  await ann.deliver();
  await buy('bike', 130);
  t.deepEqual(dollars(), [230, 0]);
});

secondTier('a deleted account trades no more, and all its listings go with their chats', async (t) => {
  const { ann, sell, buy, dollars } = await twoMembers();
  const titles = Array.from({ length: 120 }, (_, n) => `spoon ${n}`);
  for (const title of titles) await sell(title, 1);
  await callAs(ann.other(chat, 'spoon 0').ref, by('bob')).say('Is it silver?');
  await ann.ref.close();
  await t.throwsAsync(buy('spoon 0', 1), { instanceOf: Refused, message: 'ann has left the market.' });
  await t.throwsAsync(sell('fork', 1), { instanceOf: Refused });
  t.deepEqual(dollars(), [0, 100]);
  await ann.deliver();
  t.false(titles.some((title) => ann.other(listing, title).state));
  const fake = { title: 'spoon', description: '', price: 1 };
  await t.throwsAsync(callAs(ann.other(listing, 'spoon 0').ref, by('bob')).open(fake), { message: /exists already/ });
  t.false(ann.other(chat, 'spoon 0').exists);
});

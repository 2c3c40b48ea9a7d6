/** The example of the auctions. */
// @alone because it loads the bundle
import test from 'ava';
import { read } from 'nact-groups';
import { testDomain } from 'nact-groups/testkit';
import { auctionHouse, type SendMail } from '../../../examples/auctions.js';
import { run, shows } from '../../harness/examples.js';
import { secondTier } from '../../harness/tiers.js';
import { freshDomain } from '../../harness/waiting.js';

const named = (stem: string, length: number): string[] => Array.from({ length }, (_, n) => `${stem}${n}`);

secondTier.serial(
  'a deploy of a new rule, under load and crashes, loses no money, and each winner gets one mail',
  async (t) => {
    const mails = new Map<string, string>();
    // the service takes each mail, and then fails once
    const sendMail: SendMail = async ({ id, to, text }) => {
      if (mails.size < mails.set(id, `${to}: ${text}`).size) throw new Error('no answer');
    };
    const domain = await testDomain({ nodes: 4, spawn: (system) => auctionHouse(system, sendMail) });
    t.teardown(() => domain.stop());
    const [lots, bidders] = [named('lot', 5), named('bidder', 7)];
    const accepted: string[] = [];
    let count = 0;
    await domain.deploy((system) => auctionHouse(system, sendMail, 5), {
      crashes: 1,
      async during({ actors }) {
        const [lot = '', bidder = '', amount] = [lots[count % 5], bidders[count % 7], Math.ceil(++count / 5)];
        if ((await actors.auctions.of(lot).bid(bidder, amount)) === 'accepted') accepted.push(`${lot} ${amount}`);
      },
    });
    await domain.advance(130_000);
    const { auctions, wallets } = domain.node('a').actors;
    const sold = await domain.until(
      Promise.all(lots.map((lot) => read(auctions.of(lot), (state) => ({ lot, ...state })))),
    );
    const kept = sold.flatMap(({ lot, bids }) => bids.map(({ amount }) => `${lot} ${amount}`));
    t.true(accepted.length > 20 && accepted.every((bid) => kept.includes(bid)));
    const steps = sold.map(({ bids }) => bids.slice(1).map(({ amount }, i) => amount - Number(bids[i]?.amount)));
    t.true(steps.flat().includes(1));
    const winners = sold.map(({ lot, bids }) => ({ lot, bidder: '', ...bids.at(-1) }));
    t.deepEqual([...mails.values()].sort(), winners.map(({ lot, bidder }) => `${bidder}: The ${lot} is yours.`).sort());
    t.is(await domain.until(auctions.of('lot1').bid('bidder1', 1)), 'closed');
    await domain.advance(200);
    for (const name of bidders) {
      const paid = winners.reduce((sum, { bidder, amount = 0 }) => sum + (bidder === name ? amount : 0), 0);
      t.deepEqual(await domain.until(read(wallets.of(name), (state) => state)), { free: 100 - paid, held: 0 }, name);
    }
    const answers = Promise.all([10, 14, 15, 101].map((amount) => auctions.of('vase').bid('ann', amount)));
    t.deepEqual(await domain.until(answers), ['accepted', 'too low', 'accepted', 'no money']);
  },
);

test.serial('the program takes bids, and shows who leads', async (t) => {
  const one = run(t, 'auctions', freshDomain());
  one.child.stdin?.write('ann 10\nbob 5\nbob much\n');
  await t.notThrowsAsync(shows(one, 'ann leads with 10\naccepted\ntoo low\nno money'));
});

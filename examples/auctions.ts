/**
 * Live auctions with wallets. Each bid holds money, a timer closes the auction, and the winner gets one mail. Start it in
 * several terminals, type bids such as `ann 10`, and kill any of them.
 *
 * The end of an auction and its two sends commit together. `congratulate` may run twice, so the mail service gets `ctx.id`
 * as its idempotency key.
 *
 * `bid` awaits `hold`, which commits by itself. If the bid then exceeds its time limit, or its caller and its coordinator
 * both die, the money stays held. A real wallet would set a timer for each hold, and ask the auction about it.
 */
import { realpathSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { type Ref, start } from 'nact';
import { groups, leaveDomain } from 'nact-groups';
import { defineObject, spawnObjects, watch } from 'nact-groups/objects';

/** The mail service sends one mail for each `id`, however often it is asked. */
export type SendMail = (mail: { id: string; to: string; text: string }) => Promise<void>;

/** An auction closes so long after its last bid. */
export const closingMillis = 60_000;

type Bid = { bidder: string; amount: number; at: Date };

const wallet = defineObject({
  state: () => ({ free: 100, held: 0 }),
  methods: {
    hold({ state }, amount: number) {
      if (!(amount > 0 && amount <= state.free)) return false;
      state.free -= amount;
      state.held += amount;
      return true;
    },
    release({ state }, amount: number) {
      state.held -= amount;
      state.free += amount;
    },
    pay({ state }, amount: number) {
      state.held -= amount;
    },
  },
});

/** Every process calls this. A bid must beat the last one by `step`. */
export function auctionHouse(system: Ref<never>, sendMail: SendMail, step = 1) {
  const auction = defineObject({
    state: () => ({ isOpen: true, bids: [] as Bid[] }),
    emits: {} as Bid,
    methods: {
      async bid(ctx, bidder: string, amount: number) {
        if (!(await wallets.of(bidder).hold(amount))) return 'no money';
        const top = ctx.state.bids.at(-1);
        const leads = ctx.state.isOpen && amount >= (top?.amount ?? 0) + step;
        const loser = leads ? top : { bidder, amount };
        if (loser) ctx.send(wallets.of(loser.bidder)).release(loser.amount);
        if (!leads) return ctx.state.isOpen ? 'too low' : 'closed';
        const bid = { bidder, amount, at: new Date() };
        ctx.state.bids.push(bid);
        ctx.emit(bid);
        ctx.after(closingMillis, this, { name: 'end' }).close(bid);
        return 'accepted';
      },
      /** A bid of the user whom a gateway has let in. */
      async offer(ctx, amount: number): Promise<string> {
        if (!ctx.user) throw new Error('an offer needs a user');
        return this.bid(ctx, ctx.user.id, amount);
      },
      close(ctx, best: Bid) {
        ctx.state.isOpen = false;
        ctx.send(wallets.of(best.bidder)).pay(best.amount);
        ctx.send(this).congratulate(best.bidder);
      },
      async congratulate(ctx, winner: string) {
        await sendMail({ id: ctx.id, to: winner, text: `The ${ctx.key} is yours.` });
      },
    },
  });
  const wallets = spawnObjects(system, wallet, 'wallets');
  const auctions = spawnObjects(system, auction, 'auctions');
  return { wallets, auctions };
}

// a test imports this file, and starts its own nodes
if (realpathSync(process.argv[1] ?? '.') === realpathSync(new URL(import.meta.url))) {
  const system = start(groups({ domain: process.env['DOMAIN'] ?? 'auctions' }));
  process.once('SIGTERM', () => void leaveDomain(system).then(() => process.exit()));
  const vase = auctionHouse(system, async ({ to, text }) => console.log(`mail to ${to}: ${text}`)).auctions.of('vase');
  watch(vase).subscribe(({ isOpen, bids }) => {
    const top = bids.at(-1);
    if (top) console.log(`${top.bidder} ${isOpen ? 'leads' : 'wins'} with ${top.amount}`);
  });
  for await (const line of createInterface({ input: process.stdin })) {
    const [bidder = '', amount] = line.trim().split(/\s+/);
    console.log(await vase.bid(bidder, Number(amount)).catch(String));
  }
}

/** A listing is one thing for sale. */
import { defineObject } from 'nact-groups/objects';
import { z } from 'zod';
import * as errors from '../errors.js';
import { member } from '../users.js';
import { wallet } from './wallet.js';

const described = z.object({ title: z.string(), description: z.string(), price: z.int() });
const listed = described.extend({ seller: z.string(), at: z.number(), isSold: z.boolean() });

/** What a seller says about a thing. Prices are whole dollars. */
export type Goods = z.infer<typeof described>;

/** What everybody may see. */
export type Listing = z.infer<typeof listed>;

/** The seller's page makes up a UUID as the key. The state of any other key is null. */
export const listing = defineObject({
  schema: listed.nullable(),
  state: () => null,
  indexes: {
    forSale: (state) => (state && !state.isSold ? state.at : undefined),
    bySeller: (state) => (state ? [state.seller, state.at] : undefined),
  },
  atomic: ['open'],
  errors,
  methods: {
    /** Atomic, so that no listing appears after its seller has left. */
    async open(ctx, goods: Goods) {
      const seller = member(ctx.user);
      if (ctx.exists) throw new errors.Refused('This listing exists already.');
      await ctx.objects(wallet).of(seller).mustBeOpen();
      ctx.state = { ...goods, seller, at: Date.now(), isSold: false };
    },
    /** Only the checkout calls it: see order.ts. */
    take({ state }, buyer: string, price: number) {
      if (!state || state.isSold) throw new errors.Refused('This is not for sale.');
      if (state.seller === buyer) throw new errors.Refused('This listing is your own.');
      if (state.price !== price) throw new errors.Refused('The price has changed.');
      state.isSold = true;
      return state;
    },
    reprice({ state, user }, price: number) {
      if (state?.seller !== member(user)) throw new errors.Refused('Only the seller can change the price.');
      if (state.isSold) throw new errors.Refused('This is sold already.');
      state.price = price;
    },
    /** The key stays taken, so that old links never lead to another's goods. */
    withdraw(ctx) {
      ctx.state = null;
    },
    seller({ state }) {
      if (!state) throw new errors.Refused('There is no such listing.');
      return state.seller;
    },
  },
});

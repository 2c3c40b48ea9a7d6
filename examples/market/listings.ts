/** A listing is one thing for sale. */
import { defineObject, spawnObjects } from 'nact-groups/objects';
import { Refused } from './refused.js';
import { stored, system } from './system.js';
import { member } from './users.js';

/** What a seller says about a thing. Prices are whole dollars. */
export interface Goods {
  title: string;
  description: string;
  price: number;
}

/** What everybody may see. */
export interface Listing extends Goods {
  seller: string;
  at: number;
  isSold: boolean;
}

const listing = defineObject({
  state: (): Listing | null => null,
  indexes: { forSale: (state) => (state && !state.isSold ? state.at : undefined) },
  methods: {
    open(ctx, goods: Goods) {
      if (ctx.state) throw new Refused('This listing exists already.');
      ctx.state = { ...goods, seller: member(ctx.user), at: Date.now(), isSold: false };
    },
    /** Only the checkout calls it: see orders.ts. */
    take({ state }, buyer: string, price: number) {
      if (!state || state.isSold) throw new Refused('This is not for sale.');
      if (state.seller === buyer) throw new Refused('This listing is your own.');
      if (state.price !== price) throw new Refused('The price has changed.');
      state.isSold = true;
      return state;
    },
    reprice({ state, user }, price: number) {
      if (state?.seller !== member(user)) throw new Refused('Only the seller can change the price.');
      if (state.isSold) throw new Refused('This is sold already.');
      state.price = price;
    },
    seller({ state }) {
      if (!state) throw new Refused('There is no such listing.');
      return state.seller;
    },
  },
});

/** The seller's page makes up a UUID as the key. The state of any other key is null. */
export const listings = spawnObjects(system, listing, 'listings', stored);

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

const listing = defineObject({
  state: (): (Goods & { seller: string }) | null => null,
  methods: {
    open(ctx, seller: string, goods: Goods) {
      ctx.state = { ...goods, seller };
    },
    reprice({ state, user }, price: number) {
      if (state?.seller !== member(user)) throw new Refused('Only the seller can change the price.');
      state.price = price;
    },
    seller({ state }) {
      if (!state) throw new Refused('There is no such listing.');
      return state.seller;
    },
  },
});

/** The catalog gives out the keys. The state of any other key is null. */
export const listings = spawnObjects(system, listing, 'listings', stored);

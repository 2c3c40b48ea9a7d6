/** The checkout. It changes a listing, two wallets and an order: all of them, or after a throw or a crash none. */
import { defineObject, spawnObjects } from 'nact-groups/objects';
import { listings } from './listings.js';
import { stored, system } from './system.js';
import { member } from './users.js';
import { wallets } from './wallets.js';

/** A thing that has been paid for. */
export interface Order {
  title: string;
  price: number;
  buyer: string;
  seller: string;
  at: number;
}

const order = defineObject({
  state: (): Order | null => null,
  atomic: ['place'],
  indexes: {
    byBuyer: (state) => (state ? [state.buyer, state.at] : undefined),
    bySeller: (state) => (state ? [state.seller, state.at] : undefined),
  },
  methods: {
    /** `price` is what the buyer has seen. */
    async place(ctx, price: number) {
      const buyer = member(ctx.user);
      const { title, seller } = await listings.of(ctx.key).take(buyer, price);
      await Promise.all([wallets.of(buyer).pay(price), wallets.of(seller).earn(price)]);
      ctx.state = { title, price, buyer, seller, at: Date.now() };
    },
  },
});

/** A thing is sold once, so an order has the key of its listing. */
export const orders = spawnObjects(system, order, 'orders', stored);

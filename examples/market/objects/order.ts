/** The checkout. It changes a listing, two wallets and an order: all of them, or after a throw or a crash none. */
import { defineObject } from 'nact-groups/objects';
import { z } from 'zod';
import * as errors from '../errors.js';
import { member } from '../users.js';
import { listing } from './listing.js';
import { wallet } from './wallet.js';

const paid = z.object({ title: z.string(), price: z.int(), buyer: z.string(), seller: z.string(), at: z.number() });

/** A thing that has been paid for. */
export type Order = z.infer<typeof paid>;

/** A thing is sold once, so an order has the key of its listing. */
export const order = defineObject({
  schema: paid.nullable(),
  state: () => null,
  atomic: ['place'],
  indexes: {
    byBuyer: (state) => (state ? [state.buyer, state.at] : undefined),
    bySeller: (state) => (state ? [state.seller, state.at] : undefined),
  },
  errors,
  methods: {
    /** `price` is what the buyer has seen. */
    async place(ctx, price: number) {
      const buyer = member(ctx.user);
      const { title, seller } = await ctx.objects(listing).of(ctx.key).take(buyer, price);
      const wallets = ctx.objects(wallet);
      await Promise.all([wallets.of(buyer).pay(price), wallets.of(seller).earn(price)]);
      ctx.state = { title, price, buyer, seller, at: Date.now() };
    },
  },
});

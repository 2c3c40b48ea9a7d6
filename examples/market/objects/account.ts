/** A member's account, from signing up to deleting it. */
import { defineObject } from 'nact-groups/objects';
import { z } from 'zod';
import * as errors from '../errors.js';
import { type Hashed, hashedSchema } from '../passwords.js';
import { payments } from '../payments.js';
import { departure } from './departure.js';
import { wallet } from './wallet.js';

/** The key is the member's name. */
export const account = defineObject({
  schema: z.object({
    email: z.string().optional(),
    password: hashedSchema.optional(),
    /** How the last payment stands. */
    payment: z.enum(['pending', 'approved', 'declined']).optional(),
  }),
  unique: { email: ({ email }) => email?.toLowerCase() },
  atomic: ['open', 'close'],
  errors,
  methods: {
    /** Fails with `NotUnique` if the address has an account. Then no wallet is opened, and the name stays free. */
    async open(ctx, email: string, password: Hashed) {
      await ctx.objects(wallet).of(ctx.key).open();
      ctx.state = { email, password };
    },
    password: ({ state }) => state.password,
    addMoney(ctx, dollars: number) {
      if (!ctx.exists) throw new errors.Refused('This account is deleted.');
      if (ctx.state.payment === 'pending') throw new errors.Refused('A payment is under way.');
      ctx.state.payment = 'pending';
      ctx.send(this).charge(dollars);
    },
    /** A send, so it goes on after a crash or an error, with the same idempotency key. */
    async charge(ctx, dollars: number) {
      const provider = ctx.use(payments);
      ctx.state.payment = await ctx.step(`charge ${dollars}`, (id) => provider.charge(ctx.key, dollars, id));
      if (ctx.state.payment === 'approved') await ctx.objects(wallet).of(ctx.key).earn(dollars);
    },
    /** Erases the address and the password. From this commit on, nobody trades with the member. */
    async close(ctx) {
      if (ctx.state.payment === 'pending') throw new errors.Refused('A payment is under way.');
      await ctx.objects(wallet).of(ctx.key).close();
      ctx.send(ctx.objects(departure).of(ctx.key)).withdrawListings();
      ctx.remove();
    },
  },
});

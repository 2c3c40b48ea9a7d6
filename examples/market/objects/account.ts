/** A member's account, from signing up to deleting it. */
import { defineObject } from 'nact-groups/objects';
import * as errors from '../errors.js';
import type { Hashed } from '../passwords.js';
import { payments } from '../payments.js';
import { departure } from './departure.js';
import { wallet } from './wallet.js';

/** The key is the member's name. */
export const account = defineObject({
  state: (): { email?: string; password?: Hashed } => ({}),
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
    /** If this process dies halfway, another goes on. The account cannot close meanwhile. */
    async addMoney(ctx, dollars: number) {
      if (!ctx.exists) throw new errors.Refused('This account is deleted.');
      const provider = ctx.use(payments);
      await ctx.step(`charge ${dollars}`, (id) => provider.charge(ctx.key, dollars, id));
      await ctx.objects(wallet).of(ctx.key).earn(dollars);
    },
    /** Erases the address and the password. From this commit on, nobody trades with the member. */
    async close(ctx) {
      await ctx.objects(wallet).of(ctx.key).close();
      ctx.send(ctx.objects(departure).of(ctx.key)).withdrawListings();
      ctx.remove();
    },
  },
});

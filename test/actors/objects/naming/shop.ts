/** Definitions that name each other, and know no actor system. */
import { read } from '../../../../actors/index.js';
import { defineObject, service } from '../../../../actors/objects/index.js';

export const courier = service<{ book(order: string): string; cancel(): void }>('courier');

export const wallet = defineObject({
  state: () => ({ cents: 100, email: '', parcels: [] as string[] }),
  unique: { email: ({ email }) => email || undefined },
  atomic: ['handOver'],
  methods: {
    pay(ctx, cents: number) {
      if (cents > ctx.state.cents) throw new RangeError('too poor');
      ctx.state.cents -= cents;
    },
    claim: (ctx, email: string) => void (ctx.state.email = email),
    async handOver(ctx, claims: [key: string, email: string][]) {
      for (const [key, email] of claims) await ctx.objects(wallet).of(key).claim(email);
    },
    expect: (ctx, parcel: string) => ctx.state.parcels.push(parcel),
    async ordered(ctx, cursor?: string) {
      const page = await ctx
        .objects(order)
        .index('byBuyer')
        .list({ prefix: [ctx.key], reverse: true, limit: 2, cursor });
      return { keys: page.items.map(({ key }) => key), cursor: page.cursor };
    },
    async buy(ctx) {
      await ctx.objects(wallet).of(ctx.key).pay(1);
    },
  },
});

export const order = defineObject({
  state: () => ({ buyer: '', left: 0 }),
  indexes: { byBuyer: ({ buyer, left }) => [buyer, left] },
  atomic: ['place'],
  methods: {
    async place(ctx, buyer: string, prices: number[]) {
      const purse = ctx.objects(wallet).of(buyer);
      for (const price of prices) await purse.pay(price);
      ctx.state = { buyer, left: await read(purse, ({ cents }) => cents) };
      ctx.send(this).ship();
    },
    ship(ctx) {
      ctx.send(ctx.objects(wallet).of(ctx.state.buyer)).expect(ctx.use(courier).book(ctx.key));
    },
    census: (ctx) => ctx.objects(wallet).count(),
  },
});

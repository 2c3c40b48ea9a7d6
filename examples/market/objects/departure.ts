/** Clears up after a deleted account. A member may have more listings than one transaction takes, so this uses sends. */
import { defineObject } from 'nact-groups/objects';
import { z } from 'zod';
import { chat } from './chat.js';
import { listing } from './listing.js';

/** The key is the member's name. It stores nothing. */
export const departure = defineObject({
  schema: z.object({}),
  methods: {
    async withdrawListings(ctx, cursor?: string) {
      const listings = ctx.objects(listing);
      const page = await listings.index('bySeller').list({ prefix: [ctx.key], limit: 100, cursor });
      for (const { key } of page.items) ctx.send(this).withdraw(key);
      if (page.cursor) ctx.send(this).withdrawListings(page.cursor);
    },
    async withdraw(ctx, key: string) {
      await ctx.objects(listing).of(key).withdraw();
      await ctx.objects(chat).of(key).erase();
    },
  },
});

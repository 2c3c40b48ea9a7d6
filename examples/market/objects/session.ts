/** A session says who has signed in with a cookie. Every server can look it up, and a timer ends it. */
import { defineObject } from 'nact-groups/objects';
import { z } from 'zod';

/** A session lasts a week. */
export const sessionMillis = 7 * 24 * 3_600_000;

/** The key is a hash of the cookie, so a backup signs nobody in. */
export const session = defineObject({
  schema: z.object({ name: z.string().optional() }),
  methods: {
    begin(ctx, name: string) {
      ctx.state.name = name;
      ctx.after(sessionMillis, this).end();
    },
    owner: ({ state }) => state.name,
    end(ctx) {
      ctx.remove();
    },
  },
});

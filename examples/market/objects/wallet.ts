/** A member's play money. A closed wallet stays, so that no newcomer gets the name, and with it the old orders. */
import { defineObject } from 'nact-groups/objects';
import { z } from 'zod';
import * as errors from '../errors.js';

/** The key is the member's name. */
export const wallet = defineObject({
  schema: z.object({ dollars: z.int().min(0).default(0), isOpen: z.boolean().default(false) }),
  errors,
  methods: {
    open(ctx) {
      if (ctx.exists) throw new errors.Refused('That name is taken.');
      ctx.state = { dollars: 100, isOpen: true };
    },
    mustBeOpen({ state, key }) {
      if (!state.isOpen) throw new errors.Refused(`${key} has left the market.`);
    },
    pay({ state }, price: number) {
      if (state.dollars < price) throw new errors.TooLittleMoney(state.dollars, price);
      state.dollars -= price;
    },
    earn(ctx, price: number) {
      this.mustBeOpen(ctx);
      ctx.state.dollars += price;
    },
    close(ctx) {
      ctx.state = { dollars: 0, isOpen: false };
    },
  },
});

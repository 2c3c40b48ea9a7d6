/** A member's play money. */
import { defineObject, spawnObjects } from 'nact-groups/objects';
import { Refused } from './refused.js';
import { stored, system } from './system.js';

const wallet = defineObject({
  state: () => ({ dollars: 100 }),
  methods: {
    pay({ state }, price: number) {
      if (state.dollars < price) throw new Refused(`You have only $${state.dollars}.`);
      state.dollars -= price;
    },
    earn({ state }, price: number) {
      state.dollars += price;
    },
  },
});

/** The key is the member's name. */
export const wallets = spawnObjects(system, wallet, 'wallets', stored);

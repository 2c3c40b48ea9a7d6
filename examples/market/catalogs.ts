/** The catalog numbers the listings. */
import { defineObject, spawnObjects } from 'nact-groups/objects';
import { type Goods, listings } from './listings.js';
import { stored, system } from './system.js';
import { member } from './users.js';

/** The front page shows so many listings. Older ones keep their links. */
const newestMax = 24;

const catalog = defineObject({
  state: (): { count: number; newest: string[] } => ({ count: 0, newest: [] }),
  methods: {
    /** Returns the key of the new listing. The send commits with the number, so no crash leaves one without the other. */
    sell(ctx, goods: Goods) {
      const key = String(++ctx.state.count);
      ctx.state.newest = [key, ...ctx.state.newest].slice(0, newestMax);
      ctx.send(listings.of(key)).open(member(ctx.user), goods);
      return key;
    },
  },
});

/** There is one, with the key `all`. */
export const catalogs = spawnObjects(system, catalog, 'catalogs', stored);

/**
 * The durable actor of these tests. Its state depends on every message and on the context of each. The kept directory
 * was written with these functions, so they must not change.
 */
import type { Context, View } from '../../../../actors/index.js';

/** The n-th message of the group. */
export interface Sale {
  readonly n: number;
  readonly note: string;
}

/** The state. */
export interface Shop {
  /** Counts the sales as long as they come without a gap. */
  readonly sales: number;
  readonly chain: number;
  readonly notes: ReadonlyMap<string, string>;
  readonly views: readonly string[];
}

/** The state at the beginning. */
export const initialState: Shop = { sales: 0, chain: 0, notes: new Map(), views: [] };

/** The actor's function. */
export function apply(shop: Shop, { n, note }: Sale, ctx: Context): Shop {
  const chain = (31 * shop.chain + ctx.time + ctx.position + Math.floor(1000 * ctx.random())) % 1_000_003;
  return { ...shop, chain, sales: n === shop.sales + 1 ? n : NaN, notes: new Map(shop.notes).set(ctx.from.name, note) };
}

/** Notes who was in each view. */
export function onView(shop: Shop, view: View): Shop {
  return { ...shop, views: [...shop.views, view.members.map(({ name }) => name).join('')] };
}

/** A sale in one process of the benchmark: each order is a transaction that takes from one stock object. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Ref } from 'nact';
import { CallFailed, defineObject, spawnObjects } from '../../actors/objects/index.js';
import { sale } from './work.js';

/** The load of one turn. Without a rate, a few orders are under way at any time. */
export interface Demand {
  readonly perSecond?: number;
  readonly millis: number;
}

/** What a process can do with the sale. */
export interface Sale {
  ready(): Promise<unknown>;
  /** Resolves with the orders that commit in a second. Rejects if a refused order has taken stock, or one that has committed has not. */
  offer(demand: Demand): Promise<number>;
}

/** Spawns the stock and the buyers. */
export function openSale(system: Ref<never>, replica: boolean): Sale {
  const props = { shards: 1, replica, timeout: sale.timeout, timeLimit: sale.timeout / 3 };
  const stock = defineObject({
    state: () => 0,
    methods: { take: (ctx) => sleep(sale.serviceMillis).then(() => ++ctx.state), taken: (ctx) => ctx.state },
  });
  const stocks = spawnObjects(system, stock, 'stocks', props);
  const tickets = stocks.of('tickets');
  const buyer = defineObject({
    state: () => 0,
    atomic: ['order'],
    methods: { order: async (ctx) => void (ctx.state = await tickets.take()) },
  });
  const buyers = spawnObjects(system, buyer, 'buyers', props);
  let orders = 0;

  async function offer({ perSecond, millis }: Demand): Promise<number> {
    const before = await tickets.taken();
    // an overload takes hold once the first callers have run out of time
    const begin = performance.now();
    const from = begin + (perSecond ? 2 * sale.timeout : 0);
    const until = from + millis;
    const doneAt: number[] = [];
    let unknown = 0;
    const order = async (): Promise<void> => {
      try {
        await buyers.of(`${orders++}`).order();
        doneAt.push(performance.now());
      } catch (error) {
        if (!(error instanceof CallFailed)) throw error;
        if (error.mayHaveTakenEffect) unknown += 1;
      }
    };
    const lane = async (): Promise<void> => {
      while (performance.now() < until) await order();
    };
    const open = perSecond ? [] : Array.from({ length: sale.lanes }, lane);
    for (let now = begin; perSecond && now < until; now = performance.now()) {
      while (open.length < (perSecond * (now - begin)) / 1000) open.push(order());
      await sleep(5);
    }
    await Promise.all(open);
    const taken = (await tickets.taken()) - before;
    if (taken < doneAt.length || taken > doneAt.length + unknown)
      throw new Error(`${taken} are taken, but ${doneAt.length} orders have committed and ${unknown} are unknown`);
    return (1000 * doneAt.filter((at) => at >= from && at < until).length) / millis;
  }

  return { ready: () => Promise.all([stocks.ready(), buyers.ready()]), offer };
}

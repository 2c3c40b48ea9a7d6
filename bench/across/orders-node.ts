/** One of three servers with orders. Each buyer has {@link ordersEach} of them. */
import { randomInt } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { filter, firstValueFrom, type Observable, shareReplay, tap } from 'rxjs';
import { defineObject, type IndexPage, spawnObjects } from '../../actors/objects/index.js';
import { joinDomain, untilWhole } from '../app/domain.js';
import { listenWith, plainHandler } from '../app/http.js';
import type { ServerAssignment } from '../app/node.js';
import type { OrdersSetup } from '../app/work.js';
import { assignmentOf } from '../processes.js';
import { serve } from '../remote.js';
import { fill, keyOf, outstanding } from '../shards/work.js';
import { median } from '../statistics.js';
import { pageItems } from './work.js';

interface Order {
  buyer: number;
  at: number;
  edits: number;
}

const ordersEach = 2 * pageItems;
const lifeMillisMax = 3 * 3600 * 1000;

const { setup, ...place } = assignmentOf<ServerAssignment<OrdersSetup>>();
const { keys } = setup;
const buyers = Math.floor(keys / ordersEach);
const indexes = { byBuyer: ({ buyer, at }: Order): [number, number] => [buyer, at], byTime: ({ at }: Order) => at };
const chosen = Object.fromEntries(Object.entries(indexes).slice(0, setup.indexes)) as typeof indexes;
const order = defineObject({
  state: (): Order => ({ buyer: 0, at: -1, edits: 0 }),
  ...(setup.indexes > 0 && { indexes: chosen }),
  methods: {
    place: (ctx, buyer: number, at: number) => void Object.assign(ctx.state, { buyer, at }),
    /** Moves the order in both indexes. */
    edit(ctx): number {
      ctx.state.at = Math.max(Date.now(), ctx.state.at + 1);
      return ++ctx.state.edits;
    },
  },
});
const system = joinDomain(place);
const orders = spawnObjects(system, order, 'orders', { durable: true });
const newestOf = (buyer: number) => ({ prefix: [buyer] as [number], reverse: true, limit: pageItems });
/** By buyer. */
const live = new Map<number, Observable<IndexPage<Order>>>();
let shown = 0;

function expect(what: string, found: unknown, expected: unknown): void {
  if (!isDeepStrictEqual(found, expected)) throw new Error(`${what}: ${String(found)}, not ${String(expected)}`);
}

/** Runs this server's share of so many tasks. */
function share(count: number, task: (n: number) => Promise<unknown>, lanes: number): Promise<void> {
  const { index, seeds } = place;
  return fill(Math.ceil((count - index) / seeds.length), (i) => task(i * seeds.length + index), lanes);
}

const served = {
  /** Serves edits. Resolves with the port. */
  listen: (_: null) => listenWith(plainHandler((key) => orders.of(key).edit())),
  settled: (_: null) => untilWhole(system, place, [orders]),
  layout: (_: null) => firstValueFrom(orders.placement),

  /** Places its share of the orders. */
  fill: (_: null) => share(keys, (n) => orders.of(keyOf(n)).place(Math.floor(n / ordersEach), n), 4 * outstanding),

  /** Lists the newest orders of the first buyer or of any, for so long. Resolves with the median microseconds. */
  async page({ of, millis }: { of: 'first' | 'any'; millis: number }): Promise<number> {
    const micros: number[] = [];
    const end = performance.now() + millis;
    do {
      const [buyer, since] = [of === 'any' ? randomInt(buyers) : 0, performance.now()];
      const { items } = await orders.index('byBuyer').list(newestOf(buyer));
      micros.push(1000 * (performance.now() - since));
      const newest = Array.from({ length: pageItems }, (_, i) => (buyer + 1) * ordersEach - 1 - i);
      const found = items.map(({ state }) => state.at);
      expect(`the page of buyer ${buyer}`, found, newest);
    } while (performance.now() < end);
    return median(micros);
  },

  /** Opens its share of so many live pages. Their buyers have one order each, and lie between those whose orders are edited. */
  watch(pages: number): Promise<void> {
    const open = async (n: number): Promise<void> => {
      const buyer = (n % buyers) + (n + 1) / (pages + 1);
      await orders.of(`quiet-${buyer}`).place(buyer, 0);
      const watched = orders.index('byBuyer').watch(newestOf(buyer));
      const page = watched.pipe(
        tap(() => (shown += 1)),
        shareReplay(1),
      );
      live.set(buyer, page);
      await firstValueFrom(page);
    };
    return share(pages, open, 32);
  },

  /** Rejects unless each live page has been still, and now shows an edit. */
  async checkLive(_: null): Promise<void> {
    expect('the pages that were shown', shown, live.size);
    const edited = [...live].map(async ([buyer, page]) => {
      await orders.of(`quiet-${buyer}`).edit();
      await firstValueFrom(page.pipe(filter(({ items }) => items[0]?.state.edits === 1)));
    });
    await Promise.all(edited);
  },

  /** Rejects unless each index has as many entries as there are orders. */
  async checkEntries(_: null): Promise<void> {
    for (const name of Object.keys(chosen) as (keyof typeof indexes)[])
      expect(`the entries of ${name}`, await orders.index(name).count(), await orders.count());
  },
};

/** The functions that such a process serves. */
export type OrdersNode = typeof served;

serve(served, lifeMillisMax);

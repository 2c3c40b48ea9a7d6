/** Orders with indexes, rows, timers and calls that hang, for tests of the inspector's view of objects. */
import type { ExecutionContext } from 'ava';
import { type GroupsOptions, type InspectorOptions, multicast } from '../../../../actors/index.js';
import { collection, defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { deferred } from '../../../../actors/groups/queues/deferred.js';
import { spawnSharded } from '../../../../actors/sharding/index.js';
import { eventually } from '../../../harness/waiting.js';
import { markup, post, shop, shows } from './shop.js';
import type { Page } from 'playwright-core';
import type { PageRequests } from '../../../../actors/operations/inspector/data.js';
import { faultsOf, scrollsSideways } from './browser.js';

/** The key of the n-th of 120 orders. */
export const orderKey = (n: number): string => `order-${String(n).padStart(3, '0')}`;

/** Order 7 has all that an object can have, and hangs in `pay`. Order 8 hangs in an atomic method. */
export async function ordersShop(t: ExecutionContext, options: InspectorOptions, more: Partial<GroupsOptions> = {}) {
  const made = await shop(t, options, more);
  const [end, paying, locking] = [deferred(), deferred(), deferred()];
  t.teardown(() => end.resolve());
  const order = defineObject({
    state: () => ({ buyer: '', cents: 0, status: 'new' }),
    collections: { lines: collection<number, object>() },
    indexes: { byBuyer: (state) => [state.buyer, state.cents] },
    atomic: ['lock'],
    methods: {
      place: (ctx, buyer: string, cents: number): void => void (ctx.state = { buyer, cents, status: 'placed' }),
      note: (ctx, status: string): void => void (ctx.state.status = status),
      fill(ctx): void {
        for (let n = 1; n <= 45; n++) ctx.collections.lines.set(n, { sku: n === 3 ? markup : `tea-${n}`, count: 2 });
        ctx.after(3_600_000, this, { name: 'reminder', every: 60_000 }).mail('reminder');
        ctx.send(this).mail('receipt');
      },
      mail(_, what: string): void {
        throw new Error(`no ${what} for ${markup}`);
      },
      async pay(ctx, cents: number): Promise<void> {
        await ctx.step('reserve', () => ({ id: 'r-17', cents }));
        await sessions.of('secret-0').place('ann', 0);
        await ctx.step('charge', () => (paying.resolve(), end.promise));
      },
      async lock(): Promise<void> {
        await orders.of(orderKey(9)).place('nobody', 0);
        locking.resolve();
        await end.promise;
      },
    },
  });
  const props = { durable: more.directory !== undefined, shards: 8, attempts: 1, timeLimit: 600_000 };
  const orders = spawnObjects(made.system, order, 'orders', props);
  const sessions = spawnObjects(made.system, order, 'sessions', {
    ...props,
    label: (key) => `${key.slice(0, 3)}…`,
  });
  const lamps = spawnSharded(
    made.system,
    (_: string, what: string, ctx) => (ctx.after(3_600_000, 'off'), what),
    'lamps',
    { initialState: '', shards: 2, durable: false },
  );
  await Promise.all(
    Array.from({ length: 120 }, (_, n) => orders.of(orderKey(n)).place(n % 2 ? 'ann' : 'bob', 100 * n)),
  );
  await Promise.all(Array.from({ length: 60 }, (_, n) => sessions.of(`secret-${n}`).place('ann', n)));
  await multicast(lamps.of('hall'), 'on').delivered;
  await orders.split(0);
  await orders.index('byBuyer').count();
  const busy = orders.of(orderKey(7));
  await busy.fill();
  await eventually(() => made.lines.some((line) => line.includes('for good')), 'the failed send');
  void Promise.allSettled([busy.pay(700), orders.of(orderKey(8)).lock()]);
  await Promise.all([paying.promise, locking.promise]);
  await multicast(busy, ['place', 'ann', 1] as never).delivered;
  const ask = (group: string, action: string, args: object = {}, token = made.token) =>
    post(made.url, { group, action, args }, { 'x-inspector-token': token });
  return { ...made, orders, ask };
}

/** The list in an answer. */
export const listIn = ({ text }: { text: string }) => JSON.parse(text) as PageRequests['objects.list']['answer'];

/** Checks what the page shows of order 7. */
export async function expectBusyOrder(t: ExecutionContext, page: Page): Promise<void> {
  await shows(page, '#data h3', orderKey(7));
  const part = (title: string) => page.innerText(`#data .card [aria-label="${title}"]`);
  t.deepEqual(JSON.parse(await part('State')), { buyer: 'ann', cents: 700, status: 'placed' });
  t.regex(
    await part('Journal'),
    /pay\(700\)\s+unfinished[^]*'reserve': done.*r-17[^]*place: done[^]*'charge': no answer/,
  );
  t.regex(await part('Timers'), /mail\("reminder"\)[^]*due .* every 60,000 ms/);
  t.regex(await part('Inbox'), /place\("ann",1\)/);
  t.true((await part('Failed sends and timers')).includes(`no receipt for ${markup}`));
  t.regex(await part('Collection lines'), /^Key\s+sku\s+count\s+1\s+tea-1\s+2\s[^]*<script>[^]*tea-20\s/);
  t.deepEqual(await faultsOf(page), []);
  t.false(await scrollsSideways(page));
  t.false(await page.evaluate('"ran" in window || document.querySelector("body img, body script") !== null'));
}

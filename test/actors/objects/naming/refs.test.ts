/** A ref may reach a method before its process has spawned the ref's type. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { callAs, collection, defineObject, exists, spawnObjects } from '../../../../actors/objects/index.js';
import { domainOf } from '../scripted.js';

const props = { shards: 1, durable: true };
const wallet = defineObject({ state: () => 0, methods: { pay: (ctx) => ++ctx.state } });
const walletsIn = (system: Ref<never>) => spawnObjects(system, wallet, 'wallets', props);
type Wallet = ReturnType<ReturnType<typeof walletsIn>['of']>;

const order = defineObject({
  state: () => ({ payer: null as Wallet | null }),
  collections: { payers: collection<number, Wallet>() },
  atomic: ['inTransaction'],
  methods: {
    keep(ctx, payer: Wallet) {
      ctx.state.payer = payer;
      ctx.collections.payers.set(0, payer);
    },
    inState: (ctx) => ctx.state.payer!.pay(),
    inTransaction: (ctx) => ctx.state.payer!.pay(),
    inRow: async (ctx) => (await ctx.collections.payers.get(0))!.pay(),
    inArgument: (_, payer: Wallet) => payer.pay(),
    inSend(ctx, payer: Wallet) {
      ctx.send(this).inArgument(payer);
    },
    inTimer(ctx, payer: Wallet) {
      ctx.after(100, this).inArgument(payer);
    },
    forUser: (ctx) => callAs(ctx.state.payer!, { user: { id: 'ann' } }).pay(),
    ifNew: async (ctx) => (await exists(ctx.state.payer!)) || ctx.state.payer!.pay(),
    async catching(ctx) {
      try {
        return await ctx.state.payer!.pay();
      } catch {
        return 0;
      }
    },
    post(ctx) {
      ctx.send(ctx.state.payer!).pay();
      return [typeof Reflect.get(ctx.state.payer!, 'url'), ctx.state.payer!.key];
    },
    payer: (ctx) => ctx.state.payer!,
  },
});

/** A process that has restarted with a stored ref, and spawns the wallets at `finish`. */
async function restarted(t: ExecutionContext) {
  const domain = await domainOf(t, {
    nodes: ['a'],
    groups: { directory: 'data' },
    spawn: (system) => ({
      finish: () => walletsIn(system).of('ann'),
      ref: spawnObjects(system, order, 'orders', props).of('k'),
    }),
  });
  const first = domain.node('a').actors;
  await domain.until(first.ref.keep(first.finish()));
  domain.crash('a');
  domain.start('a');
  await domain.advance(3000);
  const { actors } = domain.node('a');
  return { domain, ...actors, payer: await domain.until(actors.ref.payer()) };
}

const ways = ['inState', 'inTransaction', 'inRow', 'inArgument', 'inSend', 'inTimer', 'forUser', 'ifNew', 'catching'];
for (const way of ways)
  test(`a method waits for the type of a ref, and calls it once: ${way}`, async (t) => {
    const { domain, ref, payer, finish } = await restarted(t);
    const failure = ref[way as 'inArgument'](payer).then(() => undefined, String);
    await domain.advance(2000);
    const ann = finish();
    await domain.advance(500);
    t.deepEqual([await domain.until(failure), await domain.until(ann.pay())], [undefined, 2]);
    t.notRegex(domain.log.join(), /not a function/);
  });

test('a method cannot catch that the type of a ref never comes', async (t) => {
  const { domain, ref } = await restarted(t);
  await t.throwsAsync(domain.until(ref.catching()), { code: 'unavailable', message: /'wallets' is not spawned/ });
});

test('a method looks at such a ref and sends to it without waiting', async (t) => {
  const { domain, ref, finish } = await restarted(t);
  t.deepEqual(await domain.until(ref.post()), ['undefined', 'ann']);
  const ann = finish();
  await domain.advance(10_000);
  t.is(await domain.until(ann.pay()), 2);
});

test('outside of methods, a ref has its methods from the spawn on', async (t) => {
  const { domain, payer, finish } = await restarted(t);
  t.is(typeof payer.pay, 'undefined');
  finish();
  t.is(await domain.until(payer.pay()), 1);
});

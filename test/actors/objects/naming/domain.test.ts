/** `ctx.objects` and `ctx.use` find what the system that runs the method has. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { read } from '../../../../actors/index.js';
import { defineObject, provide, service, spawnObjects } from '../../../../actors/objects/index.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { jobs, type Jobs } from '../../../../actors/toolkit/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { courier, order, wallet } from './shop.js';

const counter = defineObject({ state: () => 0, methods: { add: (ctx) => ++ctx.state } });
const queue = service<Jobs<string, unknown>>('queue');
const caller = defineObject({
  state: () => 'new',
  methods: {
    async call(ctx) {
      try {
        return await ctx.objects(counter).of('x').add();
      } catch {
        return (ctx.state = 'gave up');
      }
    },
    later(ctx) {
      ctx.after(10, this).call();
    },
    enqueue: (ctx) => ctx.send(ctx.use(queue), ctx.key),
  },
});

async function alone(t: ExecutionContext, reload = false) {
  const spawn = (system: Ref<never>) => ({ system, callers: spawnObjects(system, caller, 'callers') });
  const domain = await testDomain({ nodes: ['a'], groups: { reload }, spawn });
  t.teardown(() => domain.stop());
  const { system, callers } = domain.node('a').actors;
  return { domain, system, ann: callers.of('ann') };
}

for (const victim of ['a', 'c'])
  secondTier(`the systems of one process share definitions, also after a crash of ${victim}`, async (t) => {
    const domain = await testDomain({
      spawn(system) {
        provide(system, courier, { book: (id) => `${id} without ${victim}`, cancel() {} });
        return { orders: spawnObjects(system, order, 'orders'), wallets: spawnObjects(system, wallet, 'wallets') };
      },
    });
    t.teardown(() => domain.stop());
    const { orders, wallets } = domain.node('b').actors;
    await domain.until(orders.of('1').place('ann', [5]));
    await domain.expectConverged();
    domain.crash(victim);
    await domain.until(orders.of('2').place('ann', [5]));
    await domain.expectConverged();
    const parcels = [`1 without ${victim}`, `2 without ${victim}`];
    t.deepEqual(await domain.until(read(wallets.of('ann'), (state) => state)), { cents: 90, email: '', parcels });
    t.deepEqual((await domain.until(wallets.of('ann').ordered())).keys, ['1', '2']);
  });

test('a method that names an unspawned type commits nothing, and its timer runs after the spawn', async (t) => {
  const { domain, system, ann } = await alone(t);
  spawnObjects(system, { ...counter }, 'copies');
  await t.throwsAsync(domain.until(ann.call()), { code: 'unavailable', message: /methods add is not spawned/ });
  await domain.until(ann.later());
  await domain.advance(500);
  spawnObjects(system, counter, 'counters');
  await domain.advance(5000);
  t.deepEqual([await domain.until(ann.call()), await domain.until(read(ann, String))], [2, 'new']);
});

test('a definition is found as a previous one, unless it is spawned itself, and never among two', async (t) => {
  const { domain, system, ann } = await alone(t);
  spawnObjects(system, { ...counter, version: 1, previous: counter, upgrade: Number }, 'newer');
  t.is(await domain.until(ann.call()), 1);
  spawnObjects(system, counter, 'one');
  t.is(await domain.until(ann.call()), 1);
  spawnObjects(system, counter, 'two');
  await t.throwsAsync(domain.until(ann.call()), { message: /spawned as 'one' and 'two'/ });
});

test('after a reload, an older module reaches the new code', async (t) => {
  const { domain, system, ann } = await alone(t, true);
  spawnObjects(system, counter, 'counters');
  spawnObjects(system, defineObject({ state: () => 0, methods: { add: () => 7 } }), 'counters');
  t.is(await domain.until(ann.call()), 7);
  for (const value of [1, 2]) provide(system, service('again'), value);
});

test('a tool is a service, which a system gets once', async (t) => {
  const { domain, system, ann } = await alone(t);
  await t.throwsAsync(domain.until(ann.enqueue()), { message: /lacks the service 'queue'/ });
  const done = new Promise<string>((resolve) =>
    provide(
      system,
      queue,
      jobs(system, 'queue', (key: string) => resolve(key)),
    ),
  );
  await domain.until(ann.enqueue());
  t.is(await domain.until(done), 'ann');
  t.throws(() => provide(system, service('queue'), 1), { message: /has a service 'queue' already/ });
});

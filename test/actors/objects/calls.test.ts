/** Calls, sends, timers and watchers of objects, through a crash of each node. */
import test from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { read } from '../../../actors/index.js';
import { followDomain } from '../../../actors/groups/messages/remote.js';
import { defineObject, emitted, spawnObjects, watch } from '../../../actors/objects/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { started, upTo } from './scripted.js';

function spawnBoth(system: Ref<never>, durable: boolean) {
  const till = defineObject({
    state: () => ({ sum: 0, thanks: 0, rung: 0 }),
    emits: 0,
    methods: {
      async sell(ctx, price: number) {
        const total = await books.of('all').enter(ctx.key, price);
        ctx.emit((ctx.state.sum += price));
        ctx.after(100, this).ring(1);
        return total;
      },
      thank: (ctx) => void ctx.state.thanks++,
      ring: (ctx, times: number) => void (ctx.state.rung += times),
      misuse(ctx) {
        // @ts-expect-error -- no such method
        void ctx.send(books.of('all')).entre;
        // @ts-expect-error -- a wrong argument
        ctx.send(books.of('all')).enter(1, 2);
        // @ts-expect-error -- a wrong argument
        ctx.after(1, this).ring('once');
        // @ts-expect-error -- a wrong event
        ctx.emit('text');
      },
    },
  });
  const book = defineObject({
    state: ({ key }) => key.length - 'all'.length,
    methods: {
      enter(ctx, from: string, price: number) {
        ctx.send(tills.of(from)).thank();
        return (ctx.state += price);
      },
    },
  });
  const tills = spawnObjects(system, till, 'tills', { shards: 3, durable });
  const books = spawnObjects(system, book, 'books', { shards: 3, durable });
  return { tills, books };
}

for (const durable of [false, true]) {
  for (const [victim, caller] of ['ab', 'bc', 'ca'] as unknown as [string, string][]) {
    secondTier(`all takes effect once when ${victim} crashes, ${durable ? 'on disk' : 'in memory'}`, async (t) => {
      const groups = durable ? { voters: 3, directory: 'data' } : {};
      const domain = await testDomain({ groups, spawn: (system) => spawnBoth(system, durable) });
      t.teardown(() => domain.stop());
      await domain.expectConverged();
      const { tills, books } = domain.node(caller).actors;
      const [sums, events] = [[] as number[], [] as (number | 'gap')[]];
      watch(tills.of('one')).subscribe(({ sum }) => sums.push(sum));
      emitted(tills.of('one')).subscribe((each) => events.push(each.kind === 'gap' ? 'gap' : each.event));
      const counted = Array.from({ length: 40 }, (_, i) => i + 1);
      const calls: Promise<number[]> = Promise.all(counted.map(() => tills.of('one').sell(1)));
      await domain.until(() => events.length >= 10);
      domain.crash(victim);
      t.deepEqual(await domain.until(calls), counted);
      t.deepEqual(events, counted);
      t.is(sums.at(-1), 40);
      t.deepEqual(
        sums,
        sums.toSorted((one, other) => one - other),
      );
      await domain.advance(1000);
      t.deepEqual(await domain.until(read(tills.of('one'), (state) => state)), { sum: 40, thanks: 40, rung: 40 });
      t.is(await domain.until(read(books.of('all'), (sum) => sum)), 40);
      await domain.expectConverged();
    });
  }
}

test('a node is served that the domain has let in twice, since it had missed the first time', async (t) => {
  const { domain, lists } = await started(t);
  const host = hostOf(domain.node('a').system);
  const config = host.incarnation.domain!;
  followDomain(host, { ...config, nodes: config.nodes.filter(({ id }) => id !== domain.node('z').id) });
  followDomain(host, config);
  t.is(await domain.until(lists.of('k').add(0), 1000), 1);
});

test('a seed gives the same run wherever the files lie that the stacks of errors name', async (t) => {
  const endWith = async (folder: string): Promise<number> => {
    const { domain, act } = await started(t, { durable: true });
    const stack = `Error: no${`\n    at ${folder}/app.js:1:1`.repeat(5)}`;
    const calls = upTo(100).map((n) => act(`k${n}`, () => Promise.reject(Object.assign(new Error('no'), { stack }))));
    await domain.until(Promise.allSettled(calls));
    const shown = (await t.throwsAsync(calls[0]!)).stack!;
    t.is(shown.slice(0, 400), stack.slice(0, 400));
    return domain.now;
  };
  t.is(await endWith('/app'), await endWith('/büro'.repeat(150)));
});

/** `ctx.send` to an actor that is no group reaches it once, wherever it lives. */
import test from 'ava';
import { dispatch, query, type Ref, spawnStateless } from 'nact';
import { groupRef } from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import { type Ctx, messagesOf, recorder, type Recorder, started } from './kit.js';

type Order = { readonly to: Ref<string>; readonly say: string };

function obey({ to, say }: Order, ctx: Pick<Ctx, 'send'>): void {
  ctx.send(to, say);
  if (say === 'thrown') throw new Error('changed its mind');
}

const teller = defineObject({ state: () => 0, methods: { obey: (ctx, order: Order) => obey(order, ctx) } });

for (const home of ['a', 'c', 'z']) {
  test(`replicated actors, keyed actors and objects each reach an actor at ${home} once`, async (t) => {
    const domain = await started(t, {
      nodes: ['a', 'b', 'c', 'z'],
      groups: { directory: 'data' },
      spawn(system, node) {
        const props = { shards: 1, durable: true, replica: node !== 'z' };
        return {
          group: node === 'z' ? groupRef<Order>(system, 'group') : recorder(system, 'group', obey, { durable: true }),
          keyed: spawnSharded(system, (_: unknown, order: Order, ctx) => obey(order, ctx), 'keyed', props),
          objects: spawnObjects(system, teller, 'objects', props),
        };
      },
    });
    const got: string[] = [];
    const { system, actors } = domain.node(home);
    const to = spawnStateless(system, (message: string) => void got.push(message), 'listener');
    for (const say of ['thrown', 'said']) {
      dispatch<Order>(actors.group, { to, say: say === 'said' ? 'group' : say });
      dispatch(actors.keyed.of('k'), { to, say: say === 'said' ? 'keyed' : say });
      await domain.until(Promise.allSettled([actors.objects.of('k').obey({ to, say })]));
    }
    await domain.advance(1000);
    for (const node of ['a', 'b', 'c'].filter((each) => each !== home)) {
      domain.crash(node);
      domain.start(node);
      await domain.advance(3000);
    }
    t.is((await messagesOf(domain, domain.node('b').actors.group as Recorder)).length, 1);
    t.deepEqual(got.sort(), ['group', 'keyed', 'said']);
  });
}

test('the last actor of a chain answers a query, and so does a send to ctx.sender or to a member', async (t) => {
  const direct: string[] = [];
  const domain = await started(t, {
    spawn(system, node) {
      const last = recorder(system, 'last', obey);
      const pass = (order: Order | string, ctx: Ctx): void => {
        if (typeof order === 'object') return ctx.send(last, order);
        ctx.send(ctx.sender, order);
        ctx.send(ctx.from.ref, order);
      };
      const onDirect = (_: unknown, message: unknown) => void direct.push(`${node} ${String(message)}`);
      return recorder(system, 'first', pass, { onDirect });
    },
  });
  const first = domain.node('b').actors;
  const ask = (message: (to: Ref<string>) => unknown) => domain.until(query(first, message, 60_000));
  t.is(await ask((to) => ({ to, say: 'reserved' })), 'reserved');
  t.is(await ask(() => 'echo'), 'echo');
  await domain.expectConverged();
  t.deepEqual(direct, ['b echo']);
  t.is((await messagesOf(domain, domain.node('c').actors)).length, 2);
});

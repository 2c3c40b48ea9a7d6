/** `ctx.send` to an actor that is no group reaches it once, wherever it lives. */
import test from 'ava';
import { dispatch, query, type Ref, spawnStateless, stop } from 'nact';
import { filter, firstValueFrom } from 'rxjs';
import { environment, groupRef, leave, leaveDomain, views } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { spawnSharded } from '../../../../actors/sharding/index.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { type Ctx, messagesOf, recorder, type Recorder, started } from './kit.js';

type Order = { readonly to: Ref<string>; readonly say: string };

function obey({ to, say }: Order, ctx: Pick<Ctx, 'send'>): void {
  ctx.send(to, say);
  if (say === 'thrown') throw new Error('changed its mind');
}

const teller = defineObject({ state: () => 0, methods: { obey: (ctx, order: Order) => obey(order, ctx) } });

for (const home of sweep(['a', 'c', 'z'])) {
  secondTier(`replicated actors, keyed actors and objects each reach an actor at ${home} once`, async (t) => {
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

test('a durable group tells only when it cannot lose the cause', async (t) => {
  const got: string[] = [];
  const domain = await started(t, {
    nodes: ['a'],
    groups: { directory: 'data' },
    spawn(system) {
      const to = spawnStateless(system, (message: string) => void got.push(message), 'listener');
      const act = (say: string, ctx: Ctx) => (say === 'start' ? ctx.after(1000, 'due') : ctx.send(to, say));
      return recorder(system, 'group', act, { durable: true, onView: (_got, _view, ctx) => ctx.send(to, 'view') });
    },
  });
  dispatch(domain.node('a').actors, 'start');
  await domain.advance(500);
  const disk = domain.disk('a');
  const restore = disk.backUp();
  const release = disk.holdSyncs();
  await domain.advance(1000);
  t.deepEqual(got, ['view']);
  domain.losePower();
  release();
  // a power cut may spare the cause, and a replay tells nobody
  restore();
  domain.start('a');
  await domain.advance(5000);
  t.deepEqual(got, ['view', 'view', 'due']);
});

test('a replay of the log sends nothing to an actor', async (t) => {
  const got: string[] = [];
  const domain = await started(t, {
    nodes: ['a'],
    groups: { directory: 'data' },
    spawn(system) {
      const to = spawnStateless(system, (message: string) => void got.push(message), 'listener');
      return recorder(system, 'group', (say: string, ctx) => obey({ to, say }, ctx), { durable: true });
    },
  });
  for (const say of ['before', 'after']) {
    dispatch(domain.node('a').actors, say);
    await domain.advance(1000);
    domain.crash('a');
    domain.start('a');
    await domain.advance(5000);
  }
  t.deepEqual(await messagesOf(domain, domain.node('a').actors), ['before', 'after']);
  t.deepEqual(got, ['before', 'after']);
});

secondTier('a durable replica that leaves under traffic loses no send to an actor', async (t) => {
  const domain = await started(t, {
    nodes: ['a', 'b', 'c', 'z'],
    groups: { directory: 'data' },
    spawn(system, node) {
      const target = recorder(system, 'target');
      const tell = ({ to, say }: Order, ctx: Ctx): void => ctx.send(to, say);
      return { target, source: node === 'z' ? target : recorder(system, 'source', tell, { durable: true }) };
    },
  });
  const got: string[] = [];
  const { system, actors } = domain.node('z');
  dispatch(
    actors.target,
    spawnStateless(system, (message: string) => void got.push(message), 'far'),
  );
  await domain.advance(100);
  const [oldest, , youngest] = (await domain.until(firstValueFrom(views(domain.node('a').actors.source)))).members;
  const sender = domain.node(youngest?.name ?? '').actors;
  const [to] = await messagesOf(domain, sender.target);
  const said = Array.from({ length: 100 }, (_, i) => String(i));
  for (const say of said) {
    if (say === '20') void leave(domain.node(oldest?.name ?? '').actors.source);
    dispatch(sender.source, { to, say });
    await domain.advance(1);
  }
  await domain.advance(3000);
  t.deepEqual([said.filter((say) => !got.includes(say)), got.length], [[], said.length]);
});

for (const [kind, durable] of sweep(
  [
    ['keyed actors', false],
    ['durable keyed actors', true],
    ['objects', true],
  ] as const,
  [['objects', true]],
)) {
  secondTier(`an actor gets each send of ${kind} once while shards move`, async (t) => {
    const domain = await started(t, {
      groups: { directory: 'data' },
      spawn(system) {
        const [target, props] = [recorder(system, 'target'), { shards: 4, durable }];
        if (kind === 'objects') {
          const objects = spawnObjects(system, teller, 'objects', props);
          const give = (key: string, order: Order): void => void objects.of(key).obey(order);
          return { target, give, placement: objects.placement };
        }
        const keyed = spawnSharded(system, (_: unknown, order: Order, ctx) => obey(order, ctx), 'keyed', props);
        const give = (key: string, order: Order): void => dispatch(keyed.of(key), order);
        return { target, give, placement: keyed.placement };
      },
    });
    const [said, got]: [string[], string[]] = [[], []];
    for (const { system, actors } of domain.nodes) {
      const listener = spawnStateless(system, (message: string) => void got.push(message), 'listener');
      dispatch(actors.target, listener);
    }
    await domain.advance(100);
    const { target, give, placement } = domain.node('c').actors;
    const listeners = (await messagesOf(domain, target)) as Ref<string>[];
    const moving = placement.pipe(filter(({ shards }) => shards.some(({ incoming }) => incoming.length > 0)));
    for (const node of 'de') domain.start(node);
    await domain.until(firstValueFrom(moving));
    for (let step = 0; step < 200; step++) {
      for (const [index, to] of listeners.entries()) {
        said.push(`${step} ${index}`);
        give(String(step % 7), { to, say: `${step} ${index}` });
      }
      await domain.advance(0.5);
    }
    const { isSettled, nodes } = await domain.until(firstValueFrom(placement));
    t.deepEqual([isSettled, nodes.length], [true, 5], 'the shards have moved under the load');
    await domain.advance(3000);
    t.deepEqual([said.filter((say) => !got.includes(say)), got.length], [[], said.length]);
  });
}

for (const [how, millis] of [
  ['leaveDomain', 3],
  ['stop', 0],
] as const) {
  for (const durable of [false, true]) {
    secondTier(`a busy holder that ends by ${how} loses no send to an actor (durable: ${durable})`, async (t) => {
      // only the holder that has passed a message on dispatches its sends
      let busy = '';
      const domain = await started(t, {
        nodes: ['a', 'b', 'c', 'd', 'z'],
        groups: { directory: 'data' },
        spawn(system, node) {
          const env = environment(system);
          const work = async (_: unknown, order: Order, ctx: Pick<Ctx, 'send' | 'from'>): Promise<void> => {
            busy ||= ctx.from.name;
            if (node === busy && millis > 0) await new Promise<void>((resolve) => void env.after(millis, resolve));
            obey(order, ctx);
          };
          return spawnSharded(system, work, 'keyed', { shards: 4, durable, replica: node !== 'z' });
        },
      });
      await domain.advance(3000);
      const [said, got]: [string[], string[]] = [[], []];
      const { system, actors } = domain.node('z');
      const to = spawnStateless(system, (message: string) => void got.push(message), 'listener');
      for (let step = 0; step < 600; step++) {
        if (step === 40) void (how === 'stop' ? stop : leaveDomain)(domain.node(busy).system);
        said.push(String(step));
        dispatch(actors.of(String(step % 7)), { to, say: String(step) });
        await domain.advance(0.5);
      }
      await domain.advance(10_000);
      t.deepEqual([said.filter((say) => !got.includes(say)), got.length], [[], said.length]);
    });
  }
}

test('a node reports the last copy of a shard that has sent to an actor, also if its member is leaving', async (t) => {
  const domain = await started(t, {
    nodes: ['a', 'z'],
    spawn: (system, node) =>
      spawnSharded(
        system,
        (_: unknown, order: Order, ctx) => {
          obey(order, ctx);
          return order.say;
        },
        'keyed',
        { shards: 1, replica: node === 'a' },
      ),
  });
  const { system, actors } = domain.node('a');
  dispatch(actors.of('k'), { to: spawnStateless(system, () => {}, 'listener'), say: 'hello' });
  await domain.advance(1000);
  void leave(actors);
  const leftovers = await domain.until(leaveDomain(system, { report: true }));
  t.deepEqual(
    leftovers.map(({ why }) => why),
    ['no-taker'],
  );
});

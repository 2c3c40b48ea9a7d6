/** `ctx.send` as callers see it: the target applies each message once, and in order. */
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import {
  explain,
  flush,
  GroupFull,
  groupRef,
  leave,
  multicast,
  read,
  type ReplicatedProps,
  spawnMember,
} from '../../../../actors/index.js';
import { forEachSeed } from '../../../../actors/testkit/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { drained, type Ctx, type Got, gotBy, messagesOf, recorder, started, upTo } from './kit.js';

/** A source that passes each message on to `target`. */
function source(system: Ref<never>, props?: ReplicatedProps<Got[], unknown>) {
  const target = groupRef(system, 'target');
  return recorder(system, 'source', (message, ctx) => ctx.send(target, message), props);
}

function pair(system: Ref<never>, durable = false) {
  return { source: source(system, { durable }), target: recorder(system, 'target', undefined, { durable }) };
}

secondTier('each send arrives once, in order, at a position of its own', async (t) => {
  const domain = await started(t, { spawn: (system) => pair(system) });
  const { actors } = domain.node('b');
  for (const n of upTo(5000)) dispatch(actors.source, n);
  await drained(domain, actors.source);
  const got = await gotBy(domain, actors.target);
  t.deepEqual(
    got.map(({ message }) => message),
    upTo(5000),
  );
  t.is(new Set(got.map(({ position }) => position)).size, 5000);
  await domain.expectConverged();
});

for (const durable of [false, true]) {
  const where = durable ? 'on disk' : 'in memory';
  const groups = durable ? { directory: 'data' } : {};

  secondTier(`sends ${where} survive the crash of the oldest node and joins, at any moment`, async (t) => {
    await forEachSeed(6, async (seed) => {
      const domain = await started(t, {
        seed,
        groups,
        network: { loss: 0.03 },
        spawn: (system) => pair(system, durable),
      });
      const { actors } = domain.node('c');
      for (const n of upTo(120)) {
        dispatch(actors.source, n);
        await domain.advance(0.7);
        if (n === 10 + seed) domain.crash('a');
        if (n === 40) await domain.join('d');
        if (n === 70 + seed) domain.crash('b');
      }
      await drained(domain, actors.source);
      t.deepEqual(await messagesOf(domain, actors.target), upTo(120));
      await domain.expectConverged();
    });
  });

  secondTier(`sends ${where} wait for a target that does not exist, and joiners take them over`, async (t) => {
    const domain = await started(t, { groups, nodes: 3, spawn: (system) => source(system, { durable }) });
    const large = 'x'.repeat(700_000);
    for (const message of [...upTo(3000), large]) dispatch(domain.node('b').actors, message);
    await domain.until(flush(domain.node('b').actors));
    await domain.advance(11_000);
    const { sends, waiting } = explain(domain.node('c').actors);
    t.like(sends, [{ target: 'target', count: 3001 }]);
    t.regex(waiting.join(), /3001 sends wait for 'target': no node of domain '.*' has a member/);
    t.is(domain.log.filter((line) => line.includes("the sends of 'source' to 'target' wait")).length, 1);
    for (const [old, young] of ['ad', 'be', 'cf']) {
      await domain.join(young as string);
      await domain.expectConverged();
      await domain.leave(old as string);
    }
    const target = recorder(domain.node('f').system, 'target');
    await drained(domain, domain.node('e').actors);
    t.deepEqual(await messagesOf(domain, target), [...upTo(3000), large]);
  });
}

secondTier('after a power loss of all, the target has just the sends whose causes the source has', async (t) => {
  await forEachSeed(8, async (seed) => {
    const spawn = (system: Ref<never>) => ({
      source: source(system, { durable: true, snapshotEvery: 25 }),
      target: recorder(system, 'target', undefined, { durable: true, snapshotEvery: 17 }),
    });
    const domain = await started(t, { seed, groups: { directory: 'data' }, spawn });
    for (let round = 0; round < 3; round++) {
      const { actors } = domain.node('b');
      await domain.until(read(actors.source, () => undefined));
      for (const n of upTo(30 + seed)) {
        dispatch(actors.source, 100 * round + n);
        await domain.advance(0.9);
      }
      domain.losePower();
      for (const name of 'abc') domain.start(name);
    }
    const { actors } = domain.node('c');
    await drained(domain, actors.source);
    const causes = await messagesOf(domain, actors.source);
    t.true(causes.length > 30);
    t.deepEqual(await messagesOf(domain, actors.target), causes);
    await domain.expectConverged();
  });
});

test('a message at which the target throws counts as received; a source that throws sends nothing', async (t) => {
  const domain = await started(t, {
    spawn: (system) => {
      const target = recorder(system, 'target', (n: number) => {
        if (n === 2) throw new Error('no twos');
      });
      const from = recorder(system, 'source', (n: number, ctx) => {
        ctx.send(target, n);
        if (n === 4) throw new Error('no fours');
      });
      return { from, target };
    },
  });
  const { from, target } = domain.node('a').actors;
  for (const n of upTo(5)) dispatch(from, n);
  await drained(domain, from);
  t.deepEqual(await messagesOf(domain, target), [1, 3, 5]);
});

test('a source that begins anew is heard, and so is one whose target has begun anew', async (t) => {
  const domain = await started(t, { nodes: 1, spawn: (system) => pair(system) });
  const { system, actors } = domain.node('a');
  for (const n of [1, 2]) dispatch(actors.source, n);
  await drained(domain, actors.source);
  await domain.until(leave(actors.source));
  const second = source(system);
  dispatch(second, 3);
  await drained(domain, second);
  t.deepEqual(await messagesOf(domain, actors.target), [1, 2, 3]);
  await domain.until(leave(actors.target));
  dispatch(second, 4);
  const target = recorder(system, 'target');
  await drained(domain, second);
  t.deepEqual(await messagesOf(domain, target), [4]);
});

test('groups answer each other by refs in their messages, also asynchronous ones', async (t) => {
  const domain = await started(t, {
    spawn: (system) => {
      type Ball = { readonly n: number; readonly from: Ref<unknown> };
      const play = async ({ n, from }: Ball, { send, self }: Ctx) => {
        await Promise.resolve();
        if (n < 6) send(from, { n: n + 1, from: self });
      };
      return { ping: recorder(system, 'ping', play), pong: recorder(system, 'pong', play) };
    },
  });
  const { ping, pong } = domain.node('b').actors;
  dispatch(ping, { n: 1, from: pong });
  await domain.advance(200);
  t.deepEqual(
    (await messagesOf(domain, pong)).map((ball) => (ball as { n: number }).n),
    [2, 4, 6],
  );
});

test('plain members and groups in FIFO order are targets too', async (t) => {
  const domain = await started(t, {
    spawn: (system) => {
      const plain = spawnMember(system, (sum: number, n: number) => sum + n, 'plain', { initialState: 0 });
      const fifo = recorder(system, 'fifo', undefined, { order: 'fifo' });
      return {
        plain,
        fifo,
        from: recorder(system, 'source', (n: number, ctx) => [plain, fifo].map((to) => ctx.send(to, n))),
      };
    },
  });
  const { from } = domain.node('c').actors;
  dispatch(from, 1);
  await drained(domain, from);
  const { actors } = await domain.join('d');
  await domain.expectConverged();
  dispatch(from, 10);
  domain.crash('a');
  await drained(domain, from);
  t.deepEqual(await messagesOf(domain, actors.fifo), [1, 10]);
  t.is(await domain.until(read(actors.plain, (sum) => sum)), 10);
});

test('accept sees each send: it drops one by a refusal, and holds all up by GroupFull', async (t) => {
  let isFull = true;
  const accept = async ({ message }: { readonly message: unknown }) => {
    await Promise.resolve();
    if (message === 4 && isFull) throw new GroupFull('target', 1, 1);
    return message !== 2 || 'no twos';
  };
  const domain = await started(t, {
    spawn: (system) => ({ from: source(system), target: recorder(system, 'target', undefined, { accept }) }),
  });
  const { from, target } = domain.node('a').actors;
  for (const n of upTo(5)) dispatch(from, n);
  await domain.advance(1000);
  t.deepEqual(await messagesOf(domain, target), [1, 3]);
  t.like(explain(from).sends, [{ count: 2, why: 'it is full' }]);
  isFull = false;
  await drained(domain, from);
  t.deepEqual(await messagesOf(domain, target), [1, 3, 4, 5]);
  t.true(domain.log.some((line) => line.includes("a send of 'source' to 'target' is dropped: no twos")));
});

test('a target with a short queue gets all sends, and its own multicasts still fit', async (t) => {
  const domain = await started(t, {
    spawn: (system) => ({
      from: source(system),
      target: recorder(system, 'target', undefined, { queueLengthMax: 12 }),
    }),
  });
  const { from, target } = domain.node('a').actors;
  for (const n of upTo(200)) dispatch(from, n);
  for (let i = 0; i < 20; i++) await domain.until(multicast(target, 0).delivered);
  await drained(domain, from);
  t.deepEqual((await messagesOf(domain, target)).filter(Boolean), upTo(200));
});

test('the last node of a source waits for its sends before it leaves', async (t) => {
  const domain = await started(t, {
    spawn: (system, name) => (name === 'c' ? source(system) : recorder(system, 'target')),
  });
  const { actors } = domain.node('c');
  for (const n of upTo(50)) dispatch(actors, n);
  await domain.until(read(actors, () => undefined));
  await domain.leave('c');
  t.deepEqual(await messagesOf(domain, domain.node('a').actors), upTo(50));
});

secondTier('a cycle that never ends lets other groups work', async (t) => {
  const domain = await started(t, {
    spawn: (system) => ({
      loop: recorder(system, 'loop', (n: number, ctx) => ctx.send(ctx.self, n + 1)),
      other: recorder(system, 'other'),
    }),
  });
  const { loop, other } = domain.node('b').actors;
  for (const n of upTo(100)) dispatch(loop, n);
  await domain.advance(50);
  await domain.until(multicast(other, 'hello').stable, 50);
  t.true((await gotBy(domain, loop)).length > 300);
});

test('a source serves a thousand targets, of which most do not exist', async (t) => {
  const domain = await started(t, {
    nodes: 1,
    spawn: (system) => ({
      from: recorder(system, 'source', (n: number, ctx) =>
        upTo(1000).map((to) => ctx.send(groupRef(system, `t${to}`), n)),
      ),
      targets: upTo(50).map((to) => recorder(system, `t${to}`)),
    }),
  });
  const { from, targets } = domain.node('a').actors;
  for (const n of [1, 2]) dispatch(from, n);
  await domain.advance(1000);
  t.is(explain(from).sends?.length, 950);
  for (const target of targets) t.deepEqual(await messagesOf(domain, target), [1, 2]);
  await domain.until(leave(from));
  t.regex(
    domain.log.join(),
    /the last member of 'source' leaves with 0 pending timers and 1900 unconfirmed sends \(to t51, /,
  );
});

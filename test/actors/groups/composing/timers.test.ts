/** `ctx.after` and `ctx.cancel` as callers see them: a timer fires once, and never early. */
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { lastValueFrom } from 'rxjs';
import { system } from '../../../harness/systems.js';
import { secondTier } from '../../../harness/tiers.js';
import {
  explain,
  flush,
  memoryHub,
  ready,
  status,
  type ReplicatedProps,
  spawnReplicated,
  read,
} from '../../../../actors/index.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { forEachSeed } from '../../../../actors/testkit/index.js';
import { type Ctx, type Got, gotBy, messagesOf, recorder, started, upTo } from './kit.js';

type Order = { after: number; say: unknown; name?: string } | { cancel: string };

function clock(system: Ref<never>, props?: ReplicatedProps<Got[], unknown>) {
  const act = (order: Order | string, ctx: Ctx): void => {
    if (typeof order !== 'object') return;
    if ('cancel' in order) ctx.cancel(order.cancel);
    else ctx.after(order.after, order.say, { name: order.name });
    if ('say' in order && order.say === 'thrown') throw new Error('changed its mind');
  };
  return recorder(system, 'clock', act, props);
}

const said = (messages: unknown[]) => messages.filter((message) => typeof message !== 'object');

test('timers fire by deadline, then by creation; a name replaces, a cancel removes, a throw discards', async (t) => {
  const domain = await started(t, { spawn: (system) => clock(system) });
  const ref = domain.node('b').actors;
  const orders: Order[] = [
    { after: 300, say: 'third' },
    { after: 100, say: 'first' },
    { after: 100, say: 'second' },
    { after: 50, say: 'replaced', name: 'x' },
    { after: 400, say: 'fourth', name: 'x' },
    { after: 60, say: 'cancelled', name: 'y' },
    { cancel: 'y' },
    { cancel: 'unknown' },
    { after: 10, say: 'thrown' },
    { after: 2 ** 32, say: 'in seven weeks', name: 'far' },
  ];
  for (const order of orders) dispatch(ref, order);
  await domain.advance(1000);
  const got = await gotBy(domain, ref);
  t.deepEqual(said(got.map(({ message }) => message)), ['first', 'second', 'third', 'fourth']);
  const waited = got.slice(-4).map(({ time }) => time - (got[0] as Got).time);
  t.deepEqual(
    waited.map((millis) => Math.floor(millis / 10) * 10),
    [100, 100, 300, 400],
  );
  t.like(explain(ref).timers, { count: 1, nextName: 'far' });
});

for (const durable of [false, true]) {
  secondTier(`each timer ${durable ? 'on disk' : 'in memory'} fires once through crashes and joins`, async (t) => {
    await forEachSeed(5, async (seed) => {
      const groups = durable ? { directory: 'data' } : {};
      const domain = await started(t, {
        seed,
        groups,
        network: { loss: 0.03 },
        spawn: (system) => clock(system, { durable }),
      });
      for (const n of upTo(300)) dispatch(domain.node('c').actors, { after: 10 * n, say: n });
      await domain.advance(100 + seed);
      domain.crash('a');
      await domain.join('d');
      await domain.expectConverged();
      domain.crash('b');
      await domain.advance(5000);
      t.deepEqual(said(await messagesOf(domain, domain.node('d').actors)), upTo(300));
      await domain.expectConverged();
    });
  });
}

secondTier('overdue timers fire after a restart of all, from the log and from a snapshot', async (t) => {
  const domain = await started(t, {
    groups: { directory: 'data' },
    spawn: (system) => clock(system, { durable: true, snapshotEvery: 2000 }),
  });
  const ref = domain.node('b').actors;
  for (const n of upTo(2500)) dispatch(ref, { after: n <= 10 ? 10 : 3000, say: n, name: `n${n}` });
  await domain.advance(500);
  await domain.until(flush(ref));
  domain.losePower();
  await domain.advance(10_000);
  for (const name of 'abc') domain.start(name);
  await domain.advance(10_000);
  t.deepEqual(said(await messagesOf(domain, domain.node('c').actors)), upTo(2500));
  await domain.expectConverged();
});

test('a timer of onView runs from the view on, however long the group was idle', async (t) => {
  const onView: ReplicatedProps<Got[], unknown>['onView'] = (_got, { left }, ctx) => {
    for (const { name } of left) ctx.after(2000, `${name} stays away`);
  };
  const domain = await started(t, { spawn: (system) => clock(system, { onView }) });
  await domain.advance(5000);
  await domain.leave('a');
  await domain.advance(1900);
  t.deepEqual(await messagesOf(domain, domain.node('b').actors), []);
  await domain.advance(200);
  t.deepEqual(await messagesOf(domain, domain.node('b').actors), ['a stays away']);
});

test('the prop deadline brings its message when the time has come, also after a crash', async (t) => {
  const spawn = (system: Ref<never>) =>
    spawnReplicated(
      system,
      (ends: number[], life: number | 'sweep', { time }) =>
        life === 'sweep' ? ends.filter((end) => end > time) : [...ends, time + life],
      'cache',
      {
        initialState: [],
        deadline: (ends) => (ends.length > 0 ? { at: Math.min(...ends), message: 'sweep' as const } : undefined),
      },
    );
  const domain = await started(t, { spawn });
  const ref = domain.node('c').actors;
  const left = () => domain.until(read(ref, (ends) => ends.length));
  for (const life of [5000, 100]) dispatch(ref, life);
  await domain.advance(90);
  t.is(await left(), 2);
  await domain.advance(20);
  t.is(await left(), 1);
  domain.crash('a');
  await domain.advance(4900);
  t.is(await left(), 0);
});

test('shutdownAfter waits for pending timers', async (t) => {
  const seen: unknown[] = [];
  const node = system(t, memoryHub(), 'a');
  await ready(node);
  const ref = recorder(
    node,
    'idle',
    (message, ctx) => (message === 'begin' ? ctx.after(600, 'end') : seen.push(message)),
    { shutdownAfter: 200 },
  );
  dispatch(ref, 'begin');
  await lastValueFrom(status(ref));
  t.deepEqual(seen, ['end']);
});

test('a pending timer counts as a write, whatever isEmpty says', async (t) => {
  const domain = await started(t, { nodes: 1, spawn: (system) => clock(system, { isEmpty: () => true }) });
  const { actors, system: node } = domain.node('a');
  const isWritten = async (order: Order) => {
    dispatch(actors, order);
    await domain.advance(10);
    return hostOf(node).incarnation.core?.membership.isWritten;
  };
  t.deepEqual([await isWritten({ cancel: 'none' }), await isWritten({ after: 60_000, say: 'now' })], [false, true]);
});

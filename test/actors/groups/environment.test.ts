/** `environment`: the clock, the timers and the end of an actor, for code on top of groups. */
import test from 'ava';
import { dispatch, spawnStateless, stop } from 'nact';
import { environment, type GroupRef, read, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { append } from '../../harness/systems.js';

test.serial('timers follow the simulated clock, and a member can still send when it learns of the end', async (t) => {
  const shop = await testDomain({ spawn: (system) => spawnReplicated(system, append, 'list', { initialState: [] }) });
  t.teardown(() => shop.stop());
  const { system, actors } = shop.node('a');
  const { now, after, onStop, isStopped } = environment(system);
  const since = now();
  after(500, () => dispatch(actors, now() - since));
  after(100, () => dispatch(actors, -1))();
  onStop(() => dispatch(actors, 0));
  await shop.advance(600);
  t.false(isStopped());
  await shop.leave('a');
  await shop.expectConverged();
  t.true(isStopped());
  t.deepEqual(await read(shop.node('b').actors, (list) => list), [500, 0]);
});

test.serial('the stop of an actor above is told once', async (t) => {
  const shop = await testDomain({ nodes: 1, spawn: (system) => spawnStateless(system, () => undefined, 'parent') });
  const parent = shop.node('a').actors;
  const { onStop, isStopped } = environment(spawnStateless(parent, () => undefined, 'child'));
  let calls = 0;
  onStop(() => (calls += 1));
  onStop(() => (calls += 10))();
  stop(parent);
  t.deepEqual([calls, isStopped()], [1, true]);
  shop.stop();
  t.is(calls, 1);
});

test.serial(
  'beforeSend puts the changes of one turn into one message, and outlasts a function that throws',
  async (t) => {
    const shop = await testDomain({ spawn: (system) => spawnReplicated(system, append, 'list', { initialState: [] }) });
    t.teardown(() => shop.stop());
    const { system, actors } = shop.node('a');
    const { beforeSend } = environment(system);
    const pending: number[] = [];
    const add = (n: number) => {
      if (pending.push(n) === 1) beforeSend(() => dispatch(actors, Number(pending.splice(0).join(''))));
    };
    beforeSend(() => {
      throw new Error('on purpose');
    });
    for (const n of [1, 2, 3]) add(n);
    beforeSend(() => add(4));
    await shop.expectConverged();
    t.deepEqual(await read(shop.node('b').actors, (list) => list), [123, 4]);
  },
);

test.serial("beforeSend runs outside the member's function, when that has applied its messages", async (t) => {
  const seen: Promise<number>[] = [];
  const shop = await testDomain({
    nodes: 1,
    spawn: (system) => {
      const count = (state: number) => {
        environment(system).beforeSend(() => seen.push(read(counter, (now) => now)));
        return state + 1;
      };
      const counter: GroupRef<null, number> = spawnReplicated(system, count, 'counter', { initialState: 0 });
      return counter;
    },
  });
  t.teardown(() => shop.stop());
  dispatch(shop.node('a').actors, null);
  dispatch(shop.node('a').actors, null);
  await shop.advance(10);
  t.deepEqual(await Promise.all(seen), [2, 2]);
});

test.serial('stall tells when the last one ended, also after an exclusion', async (t) => {
  const shop = await testDomain({ spawn: (system) => spawnReplicated(system, append, 'list', { initialState: [] }) });
  t.teardown(() => shop.stop());
  const { standstill: stall, now } = environment(shop.node('c').system);
  t.is(stall(), 0);
  shop.pause('c');
  await shop.advance(10_000);
  shop.resume('c');
  const resumedAt = now();
  await shop.advance(5000);
  await shop.expectConverged();
  t.true(Math.abs(stall() - resumedAt) < 100);
  t.is(environment(shop.node('a').system).standstill(), 0);
});

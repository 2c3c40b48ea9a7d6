/** `environment`: the clock, the timers and the end of an actor, for code on top of groups. */
import test from 'ava';
import { dispatch, spawnStateless, stop } from 'nact';
import { environment, read, spawnReplicated } from '../../actors/index.js';
import { testDomain } from '../../actors/testkit/index.js';
import { append } from '../harness/systems.js';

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

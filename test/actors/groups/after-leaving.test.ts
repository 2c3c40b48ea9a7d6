/** What a program sees of a group after its own member has left. */
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { firstValueFrom } from 'rxjs';
import { domain, explain, leave, spawnMember, views } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';

const spawnOne = (system: Ref<never>) => spawnMember(system, (state: null) => state, 'g', { initialState: null });

test('messages to the other members are dead letters, which do not flood the log', async (t) => {
  const all = await testDomain({ nodes: 2, spawn: spawnOne });
  t.teardown(() => all.stop());
  const { actors: ref, system } = all.node('b');
  const { coordinator } = await firstValueFrom(views(ref));
  await all.until(leave(ref));
  for (let i = 0; i < 100; i++) dispatch(coordinator.ref, i);
  t.is(domain(system).statistics()['deadLetters'], 100);
  t.is(all.log.filter((line) => line.includes("only members of 'g' reach each other")).length, 7);
});

test('explain speaks of the member that has left, not of its successor', async (t) => {
  const all = await testDomain({ nodes: 2, spawn: spawnOne });
  t.teardown(() => all.stop());
  const { actors: ref, system } = all.node('b');
  await all.until(leave(ref));
  spawnOne(system);
  await all.advance(0);
  t.deepEqual(explain(ref).waiting, ['left: left the group']);
});

/** Members share functions and empty parts to save memory. No member may see another's through them. */
import test from 'ava';
import { spawnStateless, stop, type Ref } from 'nact';
import { lastValueFrom, toArray } from 'rxjs';
import { events, leave, multicast, read, spawnMember, spawnReplicated, views } from '../../../actors/index.js';
import { inside } from '../../../actors/groups/host/nact/nact-internals.js';
import { testDomain } from '../../../actors/testkit/index.js';
import type { Context, GroupRef } from '../../../actors/index.js';

const namesOfChildren = (_state: string[], _message: null, { children }: Context<null>): string[] => [
  ...children.keys(),
];

function spawnTwo(system: Ref<never>): readonly [GroupRef<null, string[]>, GroupRef<null, string[]>] {
  const one = (name: string) => spawnMember(system, namesOfChildren, name, { initialState: [] });
  return [one('g'), one('h')];
}

test('a child belongs to its own member alone', async (t) => {
  const all = await testDomain({ nodes: 1, spawn: spawnTwo });
  t.teardown(() => all.stop());
  const [g, h] = all.node('a').actors;
  const childrenOf = (ref: typeof g) => (multicast(ref, null), all.until(read(ref, (names) => names)));
  const first = spawnStateless(g, () => undefined, 'first');
  spawnStateless(g, () => undefined, 'second');
  t.deepEqual([await childrenOf(g), await childrenOf(h)], [['first', 'second'], []]);
  spawnStateless(h, () => undefined, 'first');
  stop(first);
  t.deepEqual([await childrenOf(g), await childrenOf(h)], [['second'], ['first']]);
});

test('groups that are spawned in a row keep their own initial states', async (t) => {
  const same = (state: number): number => state;
  const all = await testDomain({
    spawn: (system) => [0, 0, -0, 1].map((initialState, i) => spawnReplicated(system, same, `g${i}`, { initialState })),
  });
  t.teardown(() => all.stop());
  const states = all.node('b').actors.map((ref) => read(ref, (state) => state));
  t.deepEqual(await all.until(Promise.all(states)), [0, 0, -0, 1]);
});

test("a view member's ref has a path of its own, also in a copy of a proxy", async (t) => {
  const all = await testDomain({ nodes: 2, spawn: spawnTwo });
  t.teardown(() => all.stop());
  const paths: string[][] = [];
  for (const ref of all.node('a').actors) {
    views(ref).subscribe(({ group, members }) => {
      for (const { id, ref: to } of members)
        paths.push([...{ ...new Proxy(inside(to), {}) }.path.parts, `${group} ${id}`]);
    });
  }
  t.is(paths.length, 4);
  for (const [group, id, expected] of paths) t.is([group, id].join(' '), expected ?? '');
});

test('the events of a member that has left complete, also for its first subscriber', async (t) => {
  const all = await testDomain({ nodes: 1, spawn: spawnTwo });
  t.teardown(() => all.stop());
  const [g] = all.node('a').actors;
  await all.until(leave(g));
  t.deepEqual(await lastValueFrom(events(g).pipe(toArray())), []);
});

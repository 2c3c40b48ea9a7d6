/** New durable objects begin in the stored form, and those of an old log get it at one position. */
import test from 'ava';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { callAs } from '../../../../actors/objects/index.js';
import { isStored } from '../../../../actors/objects/replica/stored/data.js';
import { partsOf, type ShardState } from '../../../../actors/sharding/shard/state.js';
import type { TestDomain } from '../../../../actors/testkit/index.js';
import { needing } from '../../../system/processes/release.js';
import { type Program, ranUnswitched, resume } from '../../groups/deploying/last-release.js';
import { domainOf, type Lists, nodes, script, spawnLists, started, upTo } from '../scripted.js';

/** The forms that any replica of any shard has. */
function formsIn(domain: TestDomain<Lists>): string[] {
  const members = domain.nodes.flatMap(({ system }) => [...hostOf(system).members.values()]);
  const states = members.filter(({ group }) => group.startsWith('lists+')).map(({ replica }) => replica.state);
  const parts = (states as ShardState[]).flatMap(partsOf);
  return [
    ...new Set(parts.map(({ shared, actors }) => (isStored(shared!) && actors.size === 0 ? 'stored' : 'memory'))),
  ];
}

test('a new durable type is stored before its first call, and one in memory never', async (t) => {
  const domain = await domainOf(t, {
    groups: { directory: 'data' },
    spawn: (system, node) => spawnLists(system, node, { shards: 4 }),
  });
  await domain.expectConverged();
  t.deepEqual(formsIn(domain), ['stored']);
  t.deepEqual(formsIn((await started(t)).domain), ['memory']);
});

needing(test.serial, '0.5.0')(
  'states, timers and receipts go through the conversion, under calls and in a replay',
  async (t) => {
    const props = { durable: true, shards: 2 };
    const program: Program<Lists> = {
      nodes,
      spawn: (system, node, library) => spawnLists(system, node, props, 'lists', library),
    };
    const once = { idempotencyKey: 'once' };
    const stopped = await ranUnswitched(program, async (old, library) => {
      const lists = old.node('z').actors;
      await old.until(library.callAs(lists.of('keyed'), once).add(1));
      await old.until(Promise.all(upTo(700).map((n) => lists.of(`k${n}`).add(n))));
      await old.until(lists.of('timed').act(script((ctx, { self }) => ctx.after(60_000, self).add('rung'))));
    });
    const domain = await resume(stopped, program);
    t.teardown(() => domain.stop());
    const lists = domain.node('z').actors;
    const list = (key: string) => domain.until(lists.of(key).list());
    const calls: Promise<unknown>[] = [];
    for (const n of upTo(100)) {
      calls.push(lists.of('busy').add(n));
      await domain.advance(n);
    }
    await domain.until(Promise.all(calls));
    await domain.expectConverged();
    t.deepEqual(formsIn(domain), ['stored']);
    for (const node of 'abc') domain.crash(node);
    for (const node of 'abc') domain.start(node);
    await domain.advance(60_000);
    await domain.until(lists.of('k1').act(script((ctx) => ctx.remove())));
    t.deepEqual(await domain.until(Promise.all([callAs(lists.of('keyed'), once).add(1), lists.count()])), [1, 702]);
    t.deepEqual([await list('busy'), await list('timed'), await list('k700')], [upTo(100), ['rung'], [700]]);
    await domain.expectConverged();
  },
);

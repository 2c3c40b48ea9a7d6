/** A blank shard has no coordinator and no open rows. Any other goes on by itself in each term: rule Z12. */
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { environment } from '../../../actors/index.js';
import { tabletsOf } from '../../../actors/groups/api/tablets.js';
import type { ObjectProps } from '../../../actors/objects/index.js';
import { rowStore } from '../../../actors/objects/replica/rows/rows.js';
import { TabletStore } from '../../../actors/objects/replica/stored/store.js';
import { spawnLayered } from '../../../actors/sharding/spawn.js';
import type { ShardLayer } from '../../../actors/sharding/layer.js';
import { secondTier, sweep } from '../../harness/tiers.js';
import { domainOf, never, nodes, script, spawnLists, started, upTo } from './scripted.js';

const groups = { directory: 'data' };

test('only a shard in use has its rows opened, in a start, a failover and a restart', async (t) => {
  const opened = new Map<string, number>();
  const spawn = (system: Ref<never>, node: string) => {
    opened.set(node, 0);
    const store = new TabletStore(environment(system).codec, {
      open(data) {
        opened.set(node, opened.get(node)! + 1);
        return tabletsOf(system).open(data);
      },
    });
    return spawnLists(system, node, { durable: true, shards: 64, [rowStore]: () => store } as ObjectProps);
  };
  const domain = await domainOf(t, { nodes, spawn, groups });
  const list = domain.node('z').actors.of('k');
  await domain.untilAtRest();
  t.deepEqual([...opened.values()], [0, 0, 0, 0]);
  await domain.until(list.add(1));
  domain.crash((await domain.until(list.act(script((_, { node }) => node)))) as string);
  await domain.until(list.add(2));
  t.deepEqual([...opened.values()], [1, 1, 1, 0]);
  for (const { name } of domain.nodes) if (name !== 'z') domain.crash(name);
  for (const node of 'abc') domain.start(node);
  t.is(await domain.until(list.add(3)), 3);
  // a node may replay its log, and then get another's state
  t.true(Math.max(...opened.values()) <= 2);
});

test('a message begins the term of its own shard, and of no other', async (t) => {
  const terms: unknown[] = [];
  const layer: ShardLayer<number> = {
    shared: () => ({}),
    commit: (n) => n,
    isBlank: () => true,
    coordinate: ({ shard, wasBlank }) => terms.push({ shard, wasBlank }),
  };
  const props = { initialState: 0, packed: true, immutable: true, compare: false };
  const spawn = (system: Ref<never>) => spawnLayered<number, number>(system, (n) => n, 'counts', props, layer);
  const domain = await domainOf(t, { nodes: 3, spawn });
  const { actors } = domain.node('a');
  await domain.untilAtRest();
  t.deepEqual(terms, []);
  for (const n of upTo(3)) dispatch(actors.of('k'), n);
  await domain.untilAtRest();
  t.deepEqual(terms, [{ shard: actors.shardOf('k'), wasBlank: true }]);
});

for (const [fault, durable] of sweep(
  [
    ['failover', false],
    ['failover', true],
    ['restart', true],
  ] as const,
  [['restart', true]],
)) {
  secondTier(`timers, inboxes and journals wake without a call after a ${fault}, durable: ${durable}`, async (t) => {
    const { domain, act, lists, coordinator } = await started(t, { durable, shards: 64 }, { nodes: [...nodes, 'y'] });
    const keys = ['k', 'timer', 'inbox', 'journal', 'blank'];
    t.is(new Set(keys.map((key) => lists.shardOf(key))).size, keys.length);
    const woken = new Set<string>();
    let isAfter = false;
    const note = script((ctx) => (isAfter ? void woken.add(ctx.key) : never));
    const ring = script((ctx, here) => void ctx.send(here.lists.of('blank')).act(note));
    await domain.until(act('timer', (ctx, { self }) => void ctx.after(5000, self).act(ring)));
    await domain.until(act('k', (ctx, here) => void ctx.send(here.lists.of('inbox')).act(note)));
    void act('journal', async (ctx, here) => {
      await here.lists.of('k').add(1);
      await here.self.act(ctx, note);
    }).catch(() => undefined);
    await domain.advance(500);
    // the caller's connections would wake its shards
    domain.crash('z');
    await domain.advance(1000);
    isAfter = true;
    const victims = fault === 'restart' ? ['a', 'b', 'c', 'y'] : [coordinator];
    for (const node of victims) domain.crash(node);
    if (fault === 'restart') for (const node of victims) domain.start(node);
    await domain.until(() => woken.size === 3);
    t.deepEqual([...woken].sort(), ['blank', 'inbox', 'journal']);
  });
}

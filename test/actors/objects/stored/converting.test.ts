/** Durable objects become stored at one position, after the switch. */
import test from 'ava';
import { hostOf } from '../../../../actors/host/registry.js';
import { switchRelease } from '../../../../actors/index.js';
import { callAs } from '../../../../actors/objects/index.js';
import { isStored } from '../../../../actors/objects/rows/stored/data.js';
import { partsOf, type ShardState } from '../../../../actors/sharding/shard/state.js';
import type { TestDomain } from '../../../../actors/testkit/index.js';
import { type Lists, nodes, started, upTo } from '../scripted.js';

const held = { nodes, groups: { directory: 'data', switchWhen: 'told' } } as const;

/** The forms that any replica of any shard has. */
function formsIn(domain: TestDomain<Lists>): string[] {
  const members = domain.nodes.flatMap(({ system }) => [...hostOf(system).members.values()]);
  const states = members.filter(({ group }) => group.startsWith('lists+')).map(({ membership }) => membership.state);
  const parts = (states as ShardState[]).flatMap(partsOf);
  return [
    ...new Set(parts.map(({ shared, actors }) => (isStored(shared!) && actors.size === 0 ? 'stored' : 'memory'))),
  ];
}

test('a new durable type is stored from its first term on, and one in memory never', async (t) => {
  const { domain, replica } = await started(t, { durable: true });
  t.deepEqual([formsIn(domain), replica().term?.id], [['stored'], 1]);
  t.deepEqual(formsIn((await started(t)).domain), ['memory']);
});

test('states, timers and receipts go through the conversion, under calls and in a replay', async (t) => {
  const { domain, lists, act, list } = await started(t, { durable: true, shards: 2 }, held);
  const once = () => callAs(lists.of('keyed'), { idempotencyKey: 'once' }).add(1);
  await domain.until(Promise.all([once(), ...upTo(700).map((n) => lists.of(`k${n}`).add(n))]));
  await domain.until(act('timed', (ctx, { self }) => ctx.after(60_000, self).add('rung')));
  t.deepEqual(formsIn(domain), ['memory']);
  const calls: Promise<unknown>[] = [switchRelease(domain.node('a').system)];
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
  await domain.until(act('k1', (ctx) => ctx.remove()));
  t.deepEqual(await domain.until(Promise.all([once(), lists.count()])), [1, 702]);
  t.deepEqual([await list('busy'), await list('timed'), await list('k700')], [upTo(100), ['rung'], [700]]);
  await domain.expectConverged();
});

test('a run from before the switch ends before the conversion', async (t) => {
  const { domain, act } = await started(t, { durable: true }, held);
  let runs = 0;
  const slow = act('k', async (_, { sleep }) => {
    runs += 1;
    await sleep(5000);
  });
  await domain.advance(100);
  await domain.until(Promise.all([slow, switchRelease(domain.node('a').system)]));
  await domain.advance(1000);
  t.deepEqual([runs, formsIn(domain)], [1, ['stored']]);
});

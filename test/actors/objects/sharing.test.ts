/** Shards that share a group keep their own addresses, and meet its limits no sooner than they must. */
import test from 'ava';
import { dispatch } from 'nact';
import { ask, groupRef } from '../../../actors/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import { keysUpTo, placementOf } from '../sharding/kit.js';
import { phrases } from '../../harness/phrases.js';
import { secondTier } from '../../harness/tiers.js';
import { domainOf, started } from './scripted.js';

test('a target that is away may owe a type more than it may owe one shard', async (t) => {
  const { domain, act } = await started(t, { shards: 8 });
  const letter = 'x'.repeat(1_000_000);
  for (const key of keysUpTo(12))
    await t.notThrowsAsync(domain.until(act(key, (ctx, { system }) => ctx.send(groupRef(system, 'mailer'), letter))));
});

secondTier('a flood of messages ends no term', async (t) => {
  const options = { nodes: ['a', 'b', 'c', 'd', 'z'], groups: { limits: { queueLengthMax: 32 } } };
  const { domain, lists, coordinator } = await started(t, { shards: 4, replicas: 2 }, options);
  const item = 'x'.repeat(100_000);
  // flow control then lets nothing out of the coordinator's queue
  const slow = placementOf(lists)?.shards[0]?.holders.find((name) => name !== coordinator) as string;
  domain.pause(slow);
  for (const { actors } of domain.nodes.filter(({ name }) => name !== slow))
    for (const key of keysUpTo(30)) dispatch(actors.of(key), ['add', item] as never);
  await domain.advance(200);
  const call = lists.of('k').add(1);
  await domain.advance(50);
  domain.resume(slow);
  await domain.until(call);
  t.notRegex(domain.log.join('\n'), phrases('begins anew'));
});

test("ctx.self has the address of the key's shard", async (t) => {
  const props = { packed: true, immutable: true, compare: false } as const;
  const domain = await domainOf(t, {
    nodes: 1,
    spawn: (system) => spawnSharded(system, (_, __, ctx) => ctx.reply(ctx.self), 'selves', props),
  });
  for (const key of keysUpTo(4)) {
    const ref = domain.node('a').actors.of(key);
    const [reply] = await domain.until(ask(ref, 'who', { replies: 'one' }));
    t.deepEqual(reply?.value, ref);
  }
});

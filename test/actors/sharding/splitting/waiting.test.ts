/** What each step of a hand-over waits for: rules Z14 to Z16. */
import test from 'ava';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { Stage } from './stage.js';

test.serial('no child begins while a backup holds the nodes', async (t) => {
  const stage = await Stage.open(t, 'a', { durable: true });
  const release = hostOf(stage.domain.node('a').system).members.relayPauses.begin();
  await stage.splitUntil('the child has a member');
  await stage.domain.advance(500);
  t.is(stage.sight.child, undefined);
  release();
  await stage.expectSplit();
});

test.serial('a child serves nothing as it gathers, and its parent keeps the parting', async (t) => {
  const stage = await Stage.open(t, 'abc', { durable: true });
  const { domain } = stage;
  await stage.splitUntil('the child has a slot');
  // without its blank log this node cannot join the child
  const release = domain.disk('c').holdSyncs();
  await domain.until(() => stage.holdersOf(1).length === 2);
  const call = stage.add(1);
  await domain.advance(300);
  t.is(await Promise.race([call, Promise.resolve('waits')]), 'waits');
  t.truthy(stage.sight.parent?.parting);
  release();
  t.is(await domain.until(call), ++stage.counts[1]!);
  await stage.expectSplit();
});

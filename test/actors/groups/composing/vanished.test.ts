/** Rule M9 of docs/internals/protocol.md: a target forgets the counters of a source only if that can never repeat a send. */
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { hostOf, memberOf } from '../../../../actors/groups/host/registry.js';
import { groupRef, leave } from '../../../../actors/index.js';
import { sweepMillis, vanishedSources } from '../../../../actors/groups/member/composing/counter-expiry.js';
import { haveLagged } from '../../../harness/simulated-faults.js';
import { drained, recorder, started } from './kit.js';

const day = 24 * 60 * 60_000;

/** The last node has a source, which has sent to the target on the first. */
async function afterOneSend(t: ExecutionContext, nodes: number, durable = false) {
  const domain = await started(t, {
    nodes,
    groups: { voters: nodes, ...(durable && { directory: 'data' }) },
    spawn: (system, name) => (name === 'a' ? recorder(system, 'target') : undefined),
  });
  const { system } = domain.nodes.at(-1)!;
  const to = groupRef(system, 'target');
  const source = recorder(system, 'source', (message, ctx) => ctx.send(to, message), { durable });
  dispatch(source, 1);
  await drained(domain, source);
  const target = memberOf(domain.node('a').actors!);
  const systemState = target.replica.systemState!;
  const vanishedAfter = async (millis: number): Promise<string[]> => {
    haveLagged(domain, 'a', -millis);
    await domain.advance(10);
    return vanishedSources(target, systemState);
  };
  return { domain, source, systemState, target, vanishedAfter };
}

test('M9: a target forgets a source that is gone, after a day', async (t) => {
  const { domain, source, systemState, vanishedAfter } = await afterOneSend(t, 1);
  await domain.until(leave(source));
  t.deepEqual(await vanishedAfter(day - 60_000), []);
  t.deepEqual(await vanishedAfter(60_000), ['source']);
  t.is(systemState.counters.size, 1);
  await domain.advance(sweepMillis);
  t.deepEqual([systemState.counters.size, systemState.cursors.size], [0, 0]);
});

test('M9: a target remembers a source that comes back while the word of its end is under way', async (t) => {
  const { domain, source, systemState, target, vanishedAfter } = await afterOneSend(t, 1);
  await domain.until(leave(source));
  const vanished = await vanishedAfter(2 * day);
  const { system } = domain.node('a');
  const again = recorder(system, 'source', (message, ctx) => ctx.send(groupRef(system, 'target'), message));
  dispatch(again, 2);
  await drained(domain, again);
  // as if the relay's queue had been full until now
  target.replica.composing.relay!.vanished = vanished;
  dispatch(domain.node('a').actors!, 3);
  await domain.advance(100);
  t.deepEqual([vanished, target.replica.composing.relay!.vanished], [['source'], []]);
  t.is(systemState.counters.get('source')?.at(-1)?.last, 1);
});

test('M9: a target remembers a silent source that has a member', async (t) => {
  const { vanishedAfter } = await afterOneSend(t, 1);
  t.deepEqual(await vanishedAfter(2 * day), []);
});

test('M9: a target remembers a durable source that has no member', async (t) => {
  const { domain, source, vanishedAfter } = await afterOneSend(t, 1, true);
  await domain.until(leave(source));
  t.deepEqual(await vanishedAfter(2 * day), []);
});

test('M9: a target remembers a source whose state an excluded node holds', async (t) => {
  const { domain, vanishedAfter } = await afterOneSend(t, 3);
  domain.partition(['c']);
  await domain.until(() => hostOf(domain.node('a').system).domain.value?.groups.has('source') === false);
  t.deepEqual(await vanishedAfter(2 * day), []);
});

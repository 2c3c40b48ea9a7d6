/** A node that leaves passes on its last sends, and applies messages like the others. */
import test from 'ava';
import { dispatch, stop } from 'nact';
import { leaveDomain } from '../../../actors/index.js';
import { topic } from '../../../actors/toolkit/index.js';
import { playDeparture } from '../../verification/composing/departure.js';
import { messagesOf, recorder, started, upTo } from './kit.js';

for (const [hosts, leavers, target] of [
  ['a', 'a', 'actor'],
  ['ab', 'a', 'topic'],
  ['ab', 'ab', 'jobs'],
] as const) {
  test(`M6: of ${hosts}, ${leavers} leaves under load, and the ${target} gets all sends`, async (t) => {
    t.is(await playDeparture(1, { hosts, leavers, target, own: 3, foreign: 300, hasSweep: false }), undefined);
  });
}

test('M6: a member that has just been spawned passes on its sends', async (t) => {
  const domain = await started(t, { nodes: 2, spawn: (system) => recorder(system, 'target') });
  const { system, actors } = domain.node('b');
  dispatch(
    recorder(system, 'source', (n, ctx) => ctx.send(actors, n)),
    1,
  );
  await domain.until(leaveDomain(system));
  t.deepEqual(await messagesOf(domain, domain.node('a').actors), [1]);
});

test('M2: a function names a topic after its system has stopped', async (t) => {
  const domain = await started(t, {
    spawn: (system) =>
      recorder(system, 'source', (n: number, ctx) => ctx.send(topic(n % 2 ? system : ctx.self, `t.${n}`), n)),
  });
  const { system, actors } = domain.node('a');
  for (const n of upTo(4)) dispatch(actors, n);
  stop(system);
  await domain.advance(1000);
  t.deepEqual(await messagesOf(domain, domain.node('b').actors), upTo(4));
  t.notRegex(domain.log.join('\n'), /left out/);
  t.throws(() => topic(system, 'outside'), { name: 'NotAMember' });
});

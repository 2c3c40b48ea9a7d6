/** A node that leaves passes on its last sends, and applies messages like the others. */
import test from 'ava';
import { dispatch, stop } from 'nact';
import { environment, groupRef, leaveDomain } from '../../../../actors/index.js';
import { topic } from '../../../../actors/toolkit/index.js';
import { playDeparture } from '../../../verification/composing/departure.js';
import { phrases } from '../../../harness/phrases.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { messagesOf, recorder, started, upTo } from './kit.js';

for (const [hosts, leavers, target] of sweep(
  [
    ['a', 'a', 'actor'],
    ['ab', 'a', 'topic'],
    ['ab', 'ab', 'jobs'],
  ] as const,
  [['ab', 'a', 'topic']],
)) {
  secondTier(`M6: of ${hosts}, ${leavers} leaves under load, and the ${target} gets all sends`, async (t) => {
    t.is(await playDeparture(1, { hosts, leavers, target, own: 3, foreign: 3000, hasSweep: false }), undefined);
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
  t.notRegex(domain.log.join('\n'), phrases('is left out', 'leaves out'));
  t.throws(() => topic(system, 'outside'), { name: 'NotAMember' });
});

for (const hosts of ['a', 'ab']) {
  secondTier(
    `M6: a chain at ${hosts} passes on its held calls to a target that takes longer than the grace`,
    async (t) => {
      const got: number[] = [];
      const body = new Uint8Array(1_000_000);
      const domain = await started(t, {
        spawn(system, node) {
          const store = ([n]: [number]) =>
            new Promise((done) => environment(system).after(1000, () => done(got.push(n))));
          if (node === 'c') recorder(system, 'end', store);
          if (!hosts.includes(node)) return undefined;
          const second = recorder(system, 'second', (n, ctx) => ctx.send(groupRef(system, 'end'), [n, body]));
          return recorder(system, 'first', (n, ctx) => ctx.send(second, n));
        },
      });
      for (const n of upTo(20)) {
        dispatch(domain.node(hosts.at(-1)!).actors!, n);
        await domain.advance(20);
      }
      await domain.until(Promise.all([...hosts].map((node) => leaveDomain(domain.node(node).system))));
      await domain.advance(20_000);
      t.deepEqual(got, upTo(20));
    },
  );
}

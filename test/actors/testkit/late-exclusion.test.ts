/** An excluded node hears of a later configuration, and the node that shows it falls silent before it has said more. */
import test from 'ava';
import { dispatch } from 'nact';
import { read, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { cutOnly, holdBack } from '../../harness/simulated-faults.js';
import { play } from './programs/play.js';

test('D13: a node that wakes from a stall keeps its dispatch, although the node that has excluded it stalls in turn', async (t) => {
  const { problems, excused, log } = await play({
    seed: 1,
    begin: 1,
    quorum: 'verified-deaths',
    steps: [
      { when: 0, do: 'start again' },
      { when: 'in view', who: 'newcomers', do: 'stall', millis: 1000, says: true },
      { when: 'receiving', who: 'second', do: 'leave' },
      { when: 14, who: 'oldest', do: 'stall', millis: 1319, says: false },
      { when: 1221, who: 'second', do: 'read' },
    ],
  });
  t.deepEqual({ problems, excused }, { problems: [], excused: [] });
  t.regex(log.join('\n'), /b warn not in touch with a quorum[^]*a warn suspected[^]*b#2 starts anew/);
});

for (const isLate of [false, true]) {
  test(`D13: a node that is cut off keeps its dispatch, although it hears the node that has excluded it for a moment${isLate ? ', after old packets' : ''}`, async (t) => {
    const domain = await testDomain({
      nodes: ['a'],
      groups: { quorum: 'majority' },
      spawn: (system) => spawnReplicated(system, (sum: number, n: number) => sum + n, 'till', { initialState: 0 }),
    });
    t.teardown(() => domain.stop());
    const { actors } = domain.start('b');
    await domain.expectConverged();
    const old = isLate ? holdBack(domain, { from: 'a', to: 'b' }) : undefined;
    await domain.advance(200);
    domain.partition(['a'], ['b']);
    await domain.advance(3000);
    dispatch(actors, 1);
    cutOnly(domain, [['b', 'a']]);
    old?.release();
    await domain.advance(500);
    domain.partition(['a'], ['b']);
    await domain.advance(4000);
    domain.heal();
    await domain.expectConverged();
    t.is(await domain.until(read(actors, (sum) => sum)), 1);
  });
}

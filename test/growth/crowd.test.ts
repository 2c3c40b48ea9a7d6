/** Faults in a domain that is large enough for its nodes to pace their rows, heartbeats and repetitions. */
import test from 'ava';
import { dispatch } from 'nact';
import { read, spawnReplicated } from '../../actors/index.js';
import { testDomain } from '../../actors/testkit/index.js';

test('twenty nodes that start at once agree through loss, the crash of the oldest and a cut', async (t) => {
  const domain = await testDomain({
    nodes: [],
    network: { loss: 0.05 },
    spawn: (system) => spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', { initialState: 0 }),
  });
  for (let i = 0; i < 20; i++) domain.start(`n${i}`);
  await domain.expectConverged();
  for (const { actors } of domain.nodes.slice(1, 15)) dispatch(actors, 1);
  domain.crash('n0');
  domain.partition(domain.nodes.slice(-2));
  await domain.advance(2000);
  domain.heal();
  await domain.expectConverged();
  t.is(await domain.until(read(domain.node('n19').actors, (sum) => sum)), 14);
});

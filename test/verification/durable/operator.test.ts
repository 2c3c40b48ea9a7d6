/** An operator's order from outside ends each wait for lost disks. */
import test from 'ava';
import { lossesIn, waitsIn } from '../../../actors/operations/cli/force-text.js';
import { nameOf, nodeId } from '../../../lib/ids.js';
import { adviceToForce } from '../../../lib/membership/force-advice.js';
import { forceFromOutside } from '../../harness/operator.js';
import { reach, scenario } from './scenario.js';

scenario('an order from outside ends the wait of a wedged node with a disk', { nodes: 'a b c' }, async (t, cluster) => {
  cluster.crash('a', 'b');
  await cluster.within(5000, () => false);
  t.like(await forceFromOutside(cluster.domain), { place: 'wedged', nodes: ['c'] });
  await cluster.bringUp();
});

scenario('an order from outside ends the wait of a restart for folders', { nodes: 'a b c d e' }, async (t, cluster) => {
  cluster.crash(...cluster.names);
  cluster.start('d', 'e');
  await cluster.within(3000, () => false);
  const plan = await forceFromOutside(cluster.domain);
  t.like(plan, { place: 'outside', nodes: ['d', 'e'] });
  t.deepEqual(plan.missing.map(nameOf), ['a', 'b', 'c']);
  t.regex(waitsIn(plan).join(), /^the folders of a majority .*; force would give up every message .*\('g'\)$/);
  await cluster.bringUp();
});

scenario('an order from outside ends the wait of a group for a lost log', { nodes: 'a b' }, async (t, cluster) => {
  await cluster.domain.leave('b');
  await cluster.put('a');
  const release = cluster.domain.disk('a').holdSyncs();
  cluster.start('b', 'c');
  await reach(cluster, 'a state is awaited', 'b', 'c');
  cluster.crash('a');
  release();
  await reach(cluster, 'a group waits for logs', 'b');
  const plan = await forceFromOutside(cluster.domain);
  t.deepEqual([plan.place, ...plan.nodes.toSorted()], ['logs', 'b', 'c']);
  t.regex(waitsIn(plan)[0] ?? '', /force would give up every message after position \d+/);
  t.regex(lossesIn(plan).join(), /only the logs of a#\d+ hold/);
  cluster.oracles.get('g')!.forget();
  await cluster.bringUp();
});

test('the command, which finds the node itself, does not say at which node to force', (t) => {
  const waits = [
    { what: `votes${adviceToForce(['b', 'c'], 'all', 'c')}; missing`, who: [nodeId('a', 1)], millis: 0, groups: [] },
  ];
  t.deepEqual(waitsIn({ waits }), ['votes; force would give up all; missing: a#1']);
});

/** The disks of the test kit, as a user's test reaches them. */
import test from 'ava';
import { multicast, read, spawnReplicated } from '../../../../actors/index.js';
import { Misused, testDomain } from '../../../../actors/testkit/index.js';
import { append } from '../../../harness/systems.js';

function durableDomain(nodes: number, machine?: () => string) {
  return testDomain({
    nodes,
    machine,
    groups: { directory: './data/' },
    spawn: (system) => spawnReplicated(system, append, 'list', { initialState: [], durable: true }),
  });
}

test('a power loss ends all nodes of a machine, and any node there finds the state', async (t) => {
  const domain = await durableDomain(3, () => 'one');
  await domain.until(multicast(domain.node('a').actors, 1).durable);
  domain.losePower('b');
  t.is(domain.nodes.length, 0);
  t.deepEqual(await domain.until(read(domain.start('z').actors, (list) => list)), [1]);
  domain.stop();
});

test('each node has its own disk, whose syncs a test can hold', async (t) => {
  const domain = await durableDomain(2);
  const release = domain.disk('b').holdSyncs();
  const { durable } = multicast(domain.node('a').actors, 1);
  await t.throwsAsync(domain.until(durable, 200), { name: 'NotInTime' });
  release();
  await domain.until(durable);
  domain.losePower('b');
  t.is(domain.nodes.length, 1);
  t.throws(() => domain.disk('a').read('data/b/1.votes'), { instanceOf: Misused, message: /it has data\/a\/1\.votes/ });
  t.throws(() => domain.disk('a').cut('data/a/1.votes', -1), { instanceOf: Misused, message: /has 131072 bytes/ });
  t.throws(() => domain.losePower('x'), { instanceOf: Misused, message: /there were a, b/ });
  domain.stop();
});

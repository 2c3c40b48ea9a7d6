/** A process that is held up while it closes its files and sockets stays until it continues or crashes. */
import test from 'ava';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { leaveDomain, multicast, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';

for (const [how, durable] of [
  ['resume', true],
  ['resume', false],
  ['crash', true],
  ['crash', false],
] as const)
  test(`a node ${durable ? 'with' : 'without'} a log that is paused at the very end of its leave ends with its ${how}`, async (t) => {
    const domain = await testDomain({
      nodes: ['a'],
      groups: { directory: 'data' },
      // the sockets close after twice this delay, and so after the next call of the disk has ended
      network: { delay: [20, 20] },
      spawn: (system) =>
        spawnReplicated(system, (sum: number, n: number) => sum + n, 'till', { initialState: 0, durable }),
    });
    t.teardown(() => domain.stop());
    const { system, actors } = domain.node('a');
    const host = hostOf(system);
    await domain.until(multicast(actors, 1).stable);
    const left = leaveDomain(system);
    await domain.until(() => host.life.phase === 'left');
    domain.pause('a');
    await domain.advance(1000);
    domain[how]('a');
    await t.notThrowsAsync(domain.until(left, 5000));
  });

test('a crash resolves a leave that waits for a sync', async (t) => {
  const domain = await testDomain({
    nodes: ['a'],
    groups: { directory: 'data' },
    spawn: (system) =>
      spawnReplicated(system, (sum: number, n: number) => sum + n, 'till', { initialState: 0, durable: true }),
  });
  t.teardown(() => domain.stop());
  const { system, actors } = domain.node('a');
  const host = hostOf(system);
  await domain.until(multicast(actors, 1).stable);
  domain.disk('a').holdSyncs();
  const left = leaveDomain(system);
  await domain.until(() => host.life.phase === 'left');
  await domain.advance(1000);
  domain.crash('a');
  await t.notThrowsAsync(domain.until(left, 5000));
});

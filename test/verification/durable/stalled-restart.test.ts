/** Which stalls decide whether a death counts (D15). */
import test from 'ava';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { multicast, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { append } from '../../harness/systems.js';

// a recovery round can let a restarted node in before its first offer, so every stall of such a node matters
for (const [stall, counts] of [
  [0, true],
  [600, false],
] as const) {
  test(`after a restart and a stall of ${stall} ms, a death ${counts ? 'counts' : 'does not count'}`, async (t) => {
    const domain = await testDomain({
      nodes: 2,
      groups: { directory: './data', quorum: 'verified-deaths' },
      spawn: (system) => spawnReplicated(system, append, 'list', { initialState: [], durable: true }),
    });
    await domain.until(multicast(domain.node('a').actors, 1).durable);
    domain.crash('b');
    await domain.advance(2000);

    const host = hostOf(domain.start('b').system);
    await domain.until(() => host.incarnation.core !== undefined);
    domain.pause('b');
    await domain.advance(stall);
    domain.resume('b');
    await domain.until(() => host.members.get('list')?.phase.replica === 'usable');
    domain.crash('a');
    await domain.advance(500);

    t.is(host.incarnation.domain?.nodes.length, counts ? 1 : 2);
    domain.stop();
  });
}

for (const fate of ['stalled', 'cut off']) {
  const counts = fate === 'stalled';
  test(`beside a stalled bystander, the death of a node that was ${fate} ${counts ? 'counts' : 'does not'}`, async (t) => {
    const domain = await testDomain({
      groups: { directory: './data', quorum: 'verified-deaths' },
      spawn: (system) => spawnReplicated(system, append, 'list', { initialState: [], durable: true }),
    });
    const namesAt = (name: string) =>
      hostOf(domain.node(name).system).incarnation.domain!.nodes.map((node) => node.name);
    const [older = '', younger = '', bystander = ''] = namesAt('a');
    domain.pause(bystander);
    await domain.advance(4000);
    if (counts) domain.pause(older);
    else domain.partition([older]);
    await domain.advance(2500);
    domain.crash(older);
    await domain.advance(1000);

    t.deepEqual(namesAt(younger), counts ? [younger] : [older, younger]);
    domain.stop();
  });
}

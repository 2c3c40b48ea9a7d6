/** V5 and V7 with whole nodes: neither an outdated node nor full metadata costs a state. */
import test, { type ExecutionContext } from 'ava';
import { hostOf } from '../../../actors/host/registry.js';
import { multicast, read, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { nodeId } from '../../../lib/ids.js';
import { metadataBytesMax } from '../../../lib/limits.js';
import type { Change } from '../../../lib/membership/configuration.js';
import { receive } from '../../../lib/membership/membership.js';
import { capabilitiesOf } from '../../../lib/wire/capabilities.js';

/** Three voters whose sum is 7. */
async function written(t: ExecutionContext, durable: boolean, metadata = {}) {
  const domain = await testDomain({
    groups: { voters: 3, directory: 'data', metadata },
    spawn: (system) =>
      spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', { initialState: 0, durable }),
  });
  t.teardown(() => domain.losePower());
  const receipt = multicast(domain.node('a').actors, 7, { uniform: true });
  await domain.until<unknown>(durable ? receipt.durable : receipt.delivered);
  const sums = () => domain.until(Promise.all(domain.nodes.map(({ actors }) => read(actors, (sum) => sum))));
  return { domain, sums };
}

for (const durable of [false, true]) {
  test(`V5: nodes that step out come back with their state ${durable ? 'on disk' : 'in memory'}`, async (t) => {
    const { domain, sums } = await written(t, durable);
    const old = { name: 'old', incarnation: 999, address: 'at-old', metadata: '', capabilities: capabilitiesOf('') };
    const changes: Change[] = [
      { kind: 'join', ...old, weight: 1, process: '', publicKey: '', version: 1 },
      {
        kind: 'group-join',
        group: 'g',
        node: nodeId('old', 999),
        settings: { kind: 'plain', order: 'fifo', codec: '' },
      },
    ];
    for (const { system } of domain.nodes) {
      const { membership, now } = hostOf(system).incarnation.core!;
      const { id, number } = membership.config!;
      receive(membership, old, { kind: 'decided', domain: id, configChange: { number: number + 1, changes } }, now);
    }
    await domain.advance(10_000);
    t.is(domain.log.filter((line) => /error this node waits outside.*release 0\.4\.0/.test(line)).length, 3);
    t.is(domain.missing(), undefined);
    t.deepEqual(await sums(), [7, 7, 7]);
  });
}

test('V7: voters with full metadata form a domain, and restart from their directories', async (t) => {
  const { domain, sums } = await written(t, true, { a: 'x'.repeat(metadataBytesMax - '{"a":""}'.length) });
  domain.losePower();
  for (const name of 'abc') domain.start(name);
  t.deepEqual(await sums(), [7, 7, 7]);
});

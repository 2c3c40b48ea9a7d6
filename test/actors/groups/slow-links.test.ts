/** A state crosses a slow link once: retransmissions do not crowd it out (rule W4). */
import test from 'ava';
import type { Ref } from 'nact';
import { leaveDomain, multicast, read, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { throttle } from '../../harness/throttle.js';

const stateBytes = 4e6;
const spawnLast = (system: Ref<never>) =>
  spawnReplicated(system, (_: string, message: string) => message, 'last', { initialState: '' });

for (const rate of [60, 200, 800]) {
  test(`W4: the last replica hands its state over at ${rate} kB a second`, async (t) => {
    const domain = await testDomain({ nodes: 2, spawn: () => undefined });
    t.teardown(() => domain.stop());
    const [a, b] = [domain.node('a').system, domain.node('b').system];
    await domain.until(multicast(spawnLast(a), 'x'.repeat(stateBytes)).delivered);
    let sent = 0;
    domain.simulation.network.rules.add(({ bytes }) => void (sent += bytes.length));
    throttle(domain, rate);
    const joiner = spawnLast(b);
    t.deepEqual(await domain.until(leaveDomain(a, { report: true }), 200_000), []);
    t.is(await domain.until(read(joiner, (text) => text.length)), stateBytes);
    t.true(sent < 1.2 * stateBytes, `${sent} bytes`);
  });
}

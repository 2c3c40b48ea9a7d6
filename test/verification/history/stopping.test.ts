/** Q4: the last replica of a group in memory leaves while its domain has no quorum. */
import test from 'ava';
import { leaveDomain, multicast, read, ready, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';

for (const last of 'abc') {
  test(`Q4: a voter that stops hands its state over if the quorum returns in time: ${last}`, async (t) => {
    const domain = await testDomain({
      groups: { voters: 3, directory: 'data' },
      spawn: () => undefined,
    });
    t.teardown(() => domain.losePower());
    const spawn = (name: string) =>
      spawnReplicated(domain.node(name).system, (sum: number, n: number) => sum + n, 'sum', {
        initialState: 0,
        durable: false,
      });
    await domain.until(multicast(spawn(last), 7).stable);
    const others = [...'abc'].filter((name) => name !== last);
    for (const name of others) {
      domain.crash(name);
      await domain.advance(3000);
    }
    const left = leaveDomain(domain.node(last).system, { report: true });
    await domain.advance(50);
    await domain.until(Promise.all(others.map((name) => ready(domain.start(name).system))));
    // the last member gives newcomers a moment to ask for its group (J4)
    await domain.advance(100);
    const sums = others.map((name) => read(spawn(name), (sum) => sum));
    t.deepEqual(await domain.until(Promise.all(sums)), [7, 7]);
    t.deepEqual(await domain.until(left), []);
  });
}

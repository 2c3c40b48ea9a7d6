/** Nodes with different heartbeats and timeouts are safe together, so a rolling restart can change both. */
import test, { type ExecutionContext } from 'ava';
import { type GroupsOptions, multicast, read, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { phrases } from '../../harness/phrases.js';

const quick = { heartbeat: 100, timeout: 1000 };
const slow = { heartbeat: 2000, timeout: 20_000 };

async function cluster(
  t: ExecutionContext,
  nodes: number,
  groups: { -readonly [K in keyof GroupsOptions]?: GroupsOptions[K] },
) {
  const durable = groups.directory !== undefined;
  const domain = await testDomain({
    nodes,
    groups,
    spawn: (system) =>
      spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', { initialState: 0, durable }),
  });
  t.teardown(() => domain.losePower());
  const write = (name: string) => domain.until(multicast(domain.node(name).actors, 1)[durable ? 'durable' : 'stable']);
  const sumAt = (name: string) => domain.until(read(domain.node(name).actors, (sum) => sum));
  return { domain, groups, write, sumAt };
}

for (const quorum of ['verified-deaths', 'majority'] as const) {
  for (const [from, to] of [
    [quick, slow],
    [slow, quick],
  ] as const) {
    test(`a rolling restart changes the timeout from ${from.timeout} to ${to.timeout} ms: ${quorum}`, async (t) => {
      const { domain, groups, write, sumAt } = await cluster(t, 3, { quorum, detector: from });
      groups.detector = to;
      for (const name of ['a', 'b', 'c']) {
        await domain.leave(name);
        await domain.join(name);
        await write(name);
        await domain.advance(8000);
      }
      t.is(await sumAt('a'), 3);
      t.notRegex(domain.log.join('\n'), phrases('suspected'));
      const since = domain.now;
      domain.pause('c');
      await write('a');
      t.true(Math.abs(domain.now - since - to.timeout) < 2 * to.heartbeat, 'the new timeout holds');
    });
  }
}

test('no node is excluded for a stall that is too short for itself to notice', async (t) => {
  const { domain, groups, write, sumAt } = await cluster(t, 1, { quorum: 'verified-deaths', detector: quick });
  groups.detector = slow;
  await domain.join('b');
  await write('b');
  domain.pause('b');
  await domain.advance(5000);
  t.notRegex(domain.log.join('\n'), phrases('suspected'));
  domain.crash('a');
  domain.resume('b');
  await write('b');
  t.is(await sumAt('b'), 2);
  domain.check();
});

test('after a rolling change of the times, a restart from disk brings the same lineage back', async (t) => {
  const options = { quorum: 'verified-deaths', directory: 'data', detector: quick } as const;
  const { domain, groups, write, sumAt } = await cluster(t, 2, { ...options });
  groups.detector = { heartbeat: 200, timeout: 3000 };
  for (const name of ['a', 'b']) {
    await domain.leave(name);
    await domain.join(name);
    await write(name);
  }
  domain.losePower();
  for (const name of ['a', 'b']) domain.start(name);
  t.is(await sumAt('b'), 2);
  t.notRegex(domain.log.join('\n'), phrases('founded anew'));
});

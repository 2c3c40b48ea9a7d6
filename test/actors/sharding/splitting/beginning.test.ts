/** With how many groups a new type begins while one of three voters is absent (rule Z14). */
import test, { type ExecutionContext } from 'ava';
import { spawnObjects } from '../../../../actors/objects/index.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { placementOf } from '../kit.js';
import { counter } from './stage.js';

/** Starts a node for each letter. A node z has no vote. */
async function started(t: ExecutionContext, names: string) {
  const domain = await testDomain({
    nodes: [],
    groups: { voters: 3, directory: 'data', weights: { a: 1, b: 1, c: 1, z: 0 } },
    spawn: () => undefined,
  });
  t.teardown(() => domain.stop());
  for (const name of names) domain.start(name);
  const spawnAt = (node: string, name = 'counters') =>
    spawnObjects(domain.node(node).system, counter, name, { shards: 4, durable: false });
  const groupsOf = async (counters: ReturnType<typeof spawnAt>): Promise<number | undefined> => {
    await domain.until(counters.of('k').add());
    return placementOf(counters)?.groups.length;
  };
  const loseVoter = async (): Promise<void> => {
    await domain.advance(5000);
    domain.crash('c');
    await domain.advance(5000);
  };
  return { domain, spawnAt, groupsOf, loseVoter };
}

for (const millis of [0, 20_000]) {
  test(`the voters of a new domain give one group, if they start ${millis} ms apart`, async (t) => {
    const { domain, spawnAt, groupsOf } = await started(t, 'a');
    const counters = spawnAt('a');
    await domain.advance(millis);
    for (const name of 'bc') {
      domain.start(name);
      spawnAt(name);
    }
    t.is(await groupsOf(counters), 1);
  });
}

test('a voter of this release that has gone holds nothing up, also after restarts', async (t) => {
  for (const restarted of ['', 'a', 'ab']) {
    const { domain, spawnAt, groupsOf, loseVoter } = await started(t, 'abc');
    await loseVoter();
    for (const name of restarted) domain.crash(name);
    for (const name of restarted) domain.start(name);
    t.is(await groupsOf(spawnAt('a')), 1, restarted);
  }
});

test('a node that has never seen the absent voter does not wait for it', async (t) => {
  const { domain, spawnAt, groupsOf, loseVoter } = await started(t, 'abc');
  await loseVoter();
  domain.start('z');
  t.is(await groupsOf(spawnAt('z')), 1);
});

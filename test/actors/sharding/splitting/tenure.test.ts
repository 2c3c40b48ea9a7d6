/** The terms of a group's shards share their rounds, and a split ends only some of them: rules Z12 and Z15. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { read } from '../../../../actors/index.js';
import { send } from '../../../../actors/groups/messages/sending.js';
import { spawnLayered } from '../../../../actors/sharding/spawn.js';
import type { ShardLayer, Term } from '../../../../actors/sharding/layer.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { keysUpTo } from '../kit.js';

const queueBytesMax = 4 * 1024 * 1024;

/** One node with a durable group of three shards, whose keys count their commits. */
async function started(t: ExecutionContext) {
  const terms: Term<number, unknown, unknown>[] = [];
  const layer: ShardLayer<number> = {
    shared: () => ({}),
    commit: (n) => n + 1,
    coordinate: (term) => terms.push(term),
  };
  const props = { initialState: 0, shards: 3, durable: true, packed: true, immutable: true, compare: false };
  const spawn = (system: Ref<never>) => spawnLayered(system, (n: number) => n, 'counts', props, layer);
  const domain = await testDomain({ nodes: 1, spawn, groups: { directory: '/data', limits: { queueBytesMax } } });
  t.teardown(() => domain.stop());
  await domain.until(() => terms.length === 3);
  const { system, actors } = domain.node('a');
  const keyOf = (shard: number): string => keysUpTo(20).find((key) => actors.shardOf(key) === shard)!;
  const commit = (shard: number, what: unknown = null): Promise<boolean> => {
    terms[shard]!.commit(keyOf(shard), what);
    return terms[shard]!.confirmed();
  };
  const counts = () => domain.until(Promise.all([0, 1, 2].map((shard) => read(actors.of(keyOf(shard)), (n) => n))));
  return { domain, member: hostOf(system).members.get('counts+0of3')!, commit, counts };
}

test('a commit behind a split is void if its shard has left, and the other terms go on', async (t) => {
  const { domain, member, commit, counts } = await started(t);
  await domain.until(commit(2));
  send(member, [null, 'split', 2], 'total', true);
  t.deepEqual(await domain.until(Promise.all([commit(2), commit(1), commit(0)])), [false, true, true]);
  t.deepEqual(await counts(), [1, 1, 1]);
});

test('a group does not split while it keeps a parting', async (t) => {
  const { domain, member, commit, counts } = await started(t);
  await domain.until(commit(2));
  for (const at of [2, 1]) send(member, [null, 'split', at], 'total', true);
  t.true(await domain.until(commit(1)));
  t.deepEqual(await counts(), [0, 1, 1]);
});

test('commits wait for the last round, unless they are many', async (t) => {
  const { domain, member, commit } = await started(t);
  const release = domain.disk('a').holdSyncs();
  const sentOf = async (count: number): Promise<number> => {
    const before = member.multicasts.last;
    for (let i = 0; i < count; i++) void commit(i % 3);
    await domain.advance(5);
    return member.multicasts.last - before;
  };
  t.deepEqual([await sentOf(3), await sentOf(255), await sentOf(1)], [3, 0, 256]);
  release();
  t.true(await domain.until(commit(0)));
});

test('a round may be larger than the queue of its member', async (t) => {
  const { domain, commit, counts } = await started(t);
  const commits = Array.from({ length: 48 }, (_, i) => commit(i % 3, new Uint8Array(queueBytesMax / 32)));
  t.true((await domain.until(Promise.all(commits))).every(Boolean));
  t.deepEqual(await counts(), [16, 16, 16]);
});

/** A short form of `npm run verify -- shards`, and a test of its oracle. */
import test from 'ava';
import { dispatch } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { multicast } from '../../../actors/index.js';
import type { ShardState } from '../../../actors/sharding/shard/state.js';
import { cutOnly } from '../../harness/simulated-faults.js';
import { secondTier } from '../../harness/tiers.js';
import type { Books } from './actor.js';
import { excuses } from './excuses.js';
import { faultInSends, KeyOracle } from './oracle.js';
import { isExcluded } from './outages.js';
import { repair } from './repair.js';
import { play } from './run.js';
import type { World } from './world.js';

/** Until the next repair, faults may strike any node, and cost the quorum. */
function beginRoughFaults(world: World): void {
  world.isRough = true;
  world.excuse(world.running);
}

/** The test's own messages that a node's replica of a key has applied. */
function appliedAt({ domain }: World, node: string, key: string): string[] {
  return [...hostOf(domain.node(node).system).members.values()].flatMap(({ replica }) => {
    const books = (replica.state as Partial<ShardState> | undefined)?.actors?.get(key) as Books | undefined;
    return books?.got.filter((id) => id.startsWith('test:')) ?? [];
  });
}

test('npm run verify -- shards --seed 1', async (t) => {
  const { world, violation } = await play(1);
  t.is(violation, undefined);
  t.true(world.counts.get('KEY-HISTORY')! > 0 && world.counts.get('KEY-KEPT')! > 0);
});

test('H3: a shard that resumes from a copy leaves out an undelivered message that throws, and loses no other', async (t) => {
  // the plan of this seed has one shard on a, b and c, metronomes, and no disks: so the domain is founded anew
  const { world, violation } = await play(921, true, async (world) => {
    const { domain } = world;
    beginRoughFaults(world);
    const sender = domain.node('b');
    const order = { ...world.conductor!.draw('k0', sender), verb: 'throw' } as const;
    // c gets the messages but not their order, which the oldest member gives
    cutOnly(domain, [['a', 'c']]);
    for (const message of [{ id: 'test:1' }, { id: order.id, order }, { id: 'test:2' }])
      dispatch(sender.actors.keyed!.of('k0'), { ...message, hops: 0 });
    await domain.advance(50);
    t.deepEqual(appliedAt(world, 'c', 'k0'), []);
    for (const node of 'ab') world.kill(node, 'crash');
    await domain.advance(5000);
    domain.heal();
    await repair(world);
    t.deepEqual(appliedAt(world, 'c', 'k0'), ['test:1', 'test:2']);
  });
  t.is(violation, undefined);
  t.regex(world.domain.log.join('\n'), /'keyed\+0of1' leaves out a message of its last life/);
  t.false(world.broken.has(0));
});

secondTier(
  'a process that has left the actors keeps no copy when the holders crash just after its leave',
  async (t) => {
    // the plan of this seed has three shards in memory, each on a, b and c
    const { world, violation } = await play(760_589_843, true, async (world) => {
      const { domain, traffic } = world;
      const keyed = domain.node('b').actors.keyed!;
      await domain.until(multicast(keyed.of('k3'), { id: 'test:1', hops: 0 }).delivered);
      traffic.oracleOf(keyed.shardOf('k3'), 'k3').confirmed.push('test:1');
      beginRoughFaults(world);
      await domain.until(world.leave('a', 'actors'));
      // a has applied the message, and its member of the shard has not stopped yet
      t.deepEqual(appliedAt(world, 'a', 'k3'), ['test:1']);
      for (const node of 'bc') world.kill(node, 'crash');
      await repair(world);
    });
    t.is(violation, undefined);
    t.regex(world.story.join('\n'), /a leaves the actors\n[^]*crash: c\n[^]*last copy of keyed\+1of3 is gone/);
    t.true(world.excused.some(({ name, covers }) => name === excuses.allGone && covers.includes('test:1 of k3')));
  },
);

secondTier('a process that has left the actors keeps no copy, even if its member installs a last view', async (t) => {
  const { world, violation } = await play(123_631_616);
  t.is(violation, undefined);
  t.regex(world.story.join('\n'), /c leaves the actors\n.*losePower: a\n.*losePower: b\n[^]*gives up shard 0/);
  t.regex(world.domain.log.join('\n'), /c warn the last member of 'keyed\+0of8' leaves/);
});

secondTier('a call that ends with the exclusion of its node may name a durable shard that has just gone', async (t) => {
  const { world, violation } = await play(1_293_679_761);
  t.is(violation, undefined);
  t.true(world.counts.has('call: fails with ShardLost'));
  t.true(
    world.excused.some(({ name, covers }) => name === excuses.noQuorum && covers.includes('the multicast z#12:211')),
  );
});

test('a holder that the others have excluded is not in the quorum, even before it notices', (t) => {
  const config = (number: number, names: string, id = 'test') => ({
    id,
    number,
    nodes: names.split(' ').map((name) => ({ id: name })),
  });
  const own = config(33, 'b c d');
  t.true(isExcluded('d', own, [own, config(34, 'a b c')]));
  t.false(isExcluded('d', own, [own, config(34, 'a b c d')]));
  t.false(isExcluded('d', own, [own, config(32, 'b c')]));
  t.false(isExcluded('d', own, [own, config(34, 'a b c', 'other')]));
});

test('the oracle sees a loss, a repetition, another order, and a second history', (t) => {
  const oracle = new KeyOracle();
  t.is(oracle.faultInSafe(['a#1:1', 'b#2:2'], ['a#1:1']), undefined);
  t.is(oracle.faultIn(['a#1:1'], oracle.owed), 'b#2:2 is lost');
  t.is(oracle.faultIn(['a#1:1', 'a#1:1'], []), 'a#1:1 has taken effect twice');
  t.is(oracle.faultIn(['a#1:10', 'a#1:9'], []), 'a#1:9 comes after a#1:10');
  t.is(oracle.faultInSafe(['b#2:2', 'a#1:1'], []), 'message 0 is both b#2:2 and a#1:1');
});

test('the oracle compares what was sent with what has come', (t) => {
  const books = (got: string[], sent: Books['sent']): Books => ({ got, sent, pending: [], ballast: '' });
  const source = books(
    [],
    [
      ['t', 's:1'],
      ['t', 's:2'],
    ],
  );
  const faultWith = (...got: string[]) => faultInSends(new Map(Object.entries({ s: source, t: books(got, []) })));
  t.is(faultWith('s:1', 'other:1', 's:2'), undefined);
  t.is(faultWith('s:2', 's:1'), 's has sent [s:1 s:2] to t, which has got [s:2 s:1]');
  t.not(faultWith('s:1'), undefined);
});

/** The situation behind each of the rules P1 to P10 in docs/internals/protocol.md. */
import { leaveDomain } from '../../../actors/index.js';
import { beginRefetch } from '../../../actors/groups/member/lifecycle/lifecycle.js';
import { phrases } from '../../harness/phrases.js';
import { confirms, lose, reach, scenario } from './scenario.js';

scenario('P1: a vote counts after a restart', { nodes: 'a b c' }, async (t, cluster) => {
  cluster.crash('c');
  await reach(cluster, 'a member votes', 'b');
  cluster.domain.pause('b');
  await cluster.domain.until(() => cluster.host('a').incarnation.domain?.nodes.length === 2);
  cluster.domain.losePower();
  // only b's vote tells that c is out, and that a may have gone on
  cluster.start('b', 'c');
  t.false(await confirms(cluster, 'b'));
  await cluster.bringUp('a');
});

scenario('P2: nothing is durable until a joiner has its state on disk', { nodes: 'a' }, async (t, cluster) => {
  cluster.start('b');
  await reach(cluster, 'a state is awaited', 'b');
  const release = cluster.domain.disk('b').holdSyncs();
  t.false(await confirms(cluster, 'a', 500));
  release();
  await cluster.bringUp();
});

scenario('P3: a log says nothing of a later membership of its life', { nodes: 'b a' }, async (t, cluster) => {
  const release = cluster.domain.disk('b').holdSyncs();
  cluster.host('b').members.values().forEach(beginRefetch);
  await cluster.put('a');
  await cluster.put('a');
  release();
  await reach(cluster, 'a state is awaited', 'b');
  cluster.domain.losePower();
  cluster.start('b');
  t.false(await confirms(cluster, 'b'));
  t.regex(cluster.waits('b'), /logs of the group's last members.*missing: a#2/);
  await cluster.bringUp('a');
});

scenario('P4: a majority with old logs waits for the last member', { nodes: 'b x a c' }, async (t, cluster) => {
  // b and c get the ledger from x, which is no member and so has not forgotten them
  for (const name of ['b', 'c']) await cluster.domain.leave(name);
  await cluster.put('a');
  const release = cluster.domain.disk('a').holdSyncs();
  cluster.start('b', 'c');
  await reach(cluster, 'a state is awaited', 'b', 'c');
  cluster.crash('a');
  release();
  await reach(cluster, 'a group waits for logs', 'b', 'c');
  // the last view now has only members without a state, so the one before it counts
  cluster.domain.losePower();
  cluster.start('b', 'c');
  t.false(await confirms(cluster, 'b'));
  t.regex(cluster.waits('b'), /logs of the group's last members.*missing: a#3/);
  t.regex(cluster.domain.log.join('\n'), /c warn 'g' waits for .*forceOn.*missing: a#3.*podManagementPolicy/);
  await cluster.bringUp('a');
});

scenario('P4: the longest log of the last view is taken', { nodes: 'a b' }, async (_, cluster) => {
  const rollBack = cluster.domain.disk('a').backUp();
  await cluster.put('a');
  cluster.domain.losePower();
  rollBack();
  await cluster.bringUp('a', 'b');
});

scenario('P5: a majority restarts beside a survivor', { nodes: 'a b c', ballast: 70_000 }, async (t, cluster) => {
  const { id } = cluster.domain.node('c');
  cluster.crash('a', 'b');
  cluster.transfers.length = 0;
  await cluster.bringUp('a');
  await cluster.bringUp('b');
  t.is(cluster.domain.node('c').id, id);
  t.true(cluster.transfers.length > 0 && cluster.transfers.every((bytes) => bytes < 1000), 'they fetch what they lack');
});

scenario('P5: a log with another order is not continued', { nodes: 'a b c', ballast: 70_000 }, async (t, cluster) => {
  cluster.domain.partition(['a']);
  void cluster.send('a');
  await cluster.put('b');
  cluster.crash('a');
  cluster.domain.heal();
  await cluster.bringUp('a');
  t.is(cluster.domain.check().contaminated.length, 1);
  // the checksum of the state would repair it, but only after the wrong log was on disk
  t.notRegex(cluster.domain.log.join('\n'), phrases('fetches the whole state'));
});

scenario('P6: a process of any name takes over all folders', { nodes: 'a1 a2 a3' }, async (t, cluster) => {
  cluster.domain.losePower();
  await cluster.bringUp('a4');
  t.deepEqual(
    cluster.domain
      .disk('a')
      .files()
      .filter((file) => !file.endsWith('.lock')),
    ['data/a4/1.votes', 'data/a4/g.4.log'],
  );
  await cluster.bringUp('a1');
});

scenario('P6: nobody founds a domain beside a neighbour with votes', { nodes: 'a1' }, async (t, cluster) => {
  cluster.domain.partition(['a1']);
  cluster.start('a2');
  t.false(await cluster.within(4000, () => cluster.host('a2').incarnation.domain !== undefined));
  cluster.domain.heal();
  await cluster.bringUp();
});

scenario(
  'P7: with verified deaths a majority waits',
  { nodes: 'a b c', quorum: 'verified-deaths' },
  async (t, cluster) => {
    cluster.crash('a', 'b');
    await cluster.put('c');
    cluster.crash('c');
    cluster.start('a', 'b');
    t.false(await confirms(cluster, 'a'));
    await cluster.bringUp('c');
  },
);

scenario('P8: a node that has left waits for those that stayed', { nodes: 'a b' }, async (t, cluster) => {
  await cluster.domain.leave('a');
  await cluster.put('b');
  await cluster.domain.leave('b');
  cluster.start('a');
  t.false(await confirms(cluster, 'a'));
  t.is(cluster.host('a').incarnation.domain, undefined);
  t.regex(cluster.domain.log.join('\n'), /missing: b#2.*podManagementPolicy: Parallel/);
  await cluster.bringUp('b');
});

scenario('P8: a member leaves only when its multicasts are durable', { nodes: 'a b' }, async (t, cluster) => {
  cluster.domain.disk('a').syncDelay = [300, 300];
  const sent = cluster.send('b');
  await cluster.domain.until(leaveDomain(cluster.domain.node('b').system));
  t.true(await sent);
});

scenario('P9: a log of another lineage needs all members of its view', { nodes: 'a b' }, async (t, cluster) => {
  cluster.crash('b');
  await cluster.put('a');
  cluster.crash('a');
  lose(cluster, 'b', '.votes');
  cluster.start('b');
  t.false(await confirms(cluster, 'b'));
  await cluster.bringUp('a');
});

scenario('P9: a state leaves only when the disk of its donor names the joiner', { nodes: 'a' }, async (t, cluster) => {
  const release = cluster.domain.disk('a').holdSyncs();
  cluster.start('b');
  await reach(cluster, 'a state is awaited', 'b');
  t.false(await cluster.within(500, () => cluster.host('b').members.get('g')!.phase.replica === 'usable'));
  release();
  await cluster.bringUp();
});

scenario('P9: all folders found the domain anew without the other nodes', { nodes: 'a x y' }, async (_, cluster) => {
  await cluster.put('x');
  cluster.domain.losePower();
  await cluster.bringUp('a');
});

scenario('P10: the older history wins over a larger domain', { nodes: 'a' }, async (t, cluster) => {
  cluster.crash('a');
  cluster.start('b', 'c');
  await cluster.domain.expectConverged();
  await cluster.bringUp('a');
  t.regex(cluster.domain.log.join('\n'), /b warn 'g' has set a log of another history aside as .* still durable/);
});

scenario('P10: no state replaces the log of an older history', { nodes: 'a' }, async (t, cluster) => {
  cluster.crash('a');
  lose(cluster, 'a', '.votes');
  const disk = cluster.domain.disk('a');
  const before = disk.read('data/a/g.1.log');
  cluster.start('b');
  await cluster.domain.expectConverged();
  cluster.start('a');
  t.true(await cluster.within(10_000, () => !cluster.names.includes('a')));
  t.is(Buffer.compare(disk.read('data/a/g.1.log'), before), 0);
});

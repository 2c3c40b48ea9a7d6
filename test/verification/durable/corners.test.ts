/** Restarts in which several rare things come together. */
import test from 'ava';
import { spawnReplicated } from '../../../actors/index.js';
import { nodeId } from '../../../lib/ids.js';
import { addUnknown, createLedger } from '../../../lib/membership/restart/ledger.js';
import { phrases } from '../../harness/phrases.js';
import { sweep } from '../../harness/tiers.js';
import { confirms, lose, reach, scenario } from './scenario.js';

scenario(
  'P6: a joiner with half a state takes over the log of its dead donor',
  { nodes: 'a1', quorum: 'verified-deaths', ballast: 600_000 },
  async (_, cluster) => {
    cluster.start('a2');
    await reach(cluster, 'a first log is drafted', 'a2');
    cluster.crash('a1');
    await cluster.bringUp();
  },
);

scenario('P4: a log that an operator has given up never wins again', { nodes: 'a b' }, async (t, cluster) => {
  await cluster.domain.leave('b');
  for (let restarts = 0; restarts < 2; restarts++) {
    cluster.crash('a');
    await cluster.bringUp('a');
  }
  const release = cluster.domain.disk('a').holdSyncs();
  cluster.start('b', 'c');
  await reach(cluster, 'a state is awaited', 'b', 'c');
  cluster.crash('a');
  release();
  await reach(cluster, 'a group waits for logs', 'b');
  await cluster.force('b');
  cluster.oracles.get('g')!.forget();
  await cluster.bringUp();
  cluster.domain.losePower();
  cluster.domain.disk('c').syncDelay = [50, 50];
  await cluster.bringUp('a', 'b', 'c');
  t.regex(cluster.domain.log.join('\n'), /a warn 'g' has set a log of another history aside as .* only copy/);
});

for (const [stranger, what] of [
  ['x', 'has no state'],
  ['d', 'has begun anew'],
] as const) {
  scenario(`P10: a survivor keeps its votes beside a domain that ${what}`, { nodes: 'a b c' }, async (_, cluster) => {
    cluster.domain.partition(['c']);
    cluster.crash('a', 'b');
    await cluster.domain.advance(1500);
    cluster.start(stranger);
    await cluster.domain.until(() => cluster.host(stranger).incarnation.domain !== undefined);
    cluster.domain.heal();
    await cluster.domain.advance(3000);
    await cluster.bringUp('b');
  });
}

scenario(
  'P6: a joiner that holds the votes of its dead sponsor calls the roll',
  { nodes: 'a1' },
  async (_, cluster) => {
    cluster.start('a2');
    await cluster.domain.until(() => cluster.host('a2').incarnation.core?.membership.phase.kind === 'joining');
    cluster.domain.network.loss = 1;
    await cluster.domain.until(() => cluster.host('a1').incarnation.domain?.nodes.length === 2);
    cluster.crash('a1');
    cluster.domain.network.loss = 0;
    await cluster.bringUp();
  },
);

scenario('P10: a restart of a younger lineage gives way to the older one', { nodes: 'a' }, async (_, cluster) => {
  cluster.crash('a');
  cluster.start('b', 'c', 'd');
  await cluster.domain.expectConverged();
  cluster.domain.losePower();
  await cluster.bringUp('a', 'd');
});

scenario(
  'P10: a survivor without a quorum follows nodes that were forced on',
  { nodes: 'a b c' },
  async (_, cluster) => {
    cluster.domain.partition(['c']);
    cluster.crash('a', 'b');
    cluster.start('b');
    await cluster.domain.advance(2000);
    await cluster.force('b');
    await cluster.put('b');
    cluster.domain.heal();
    await cluster.bringUp();
  },
);

scenario('P5: a recovery round does not keep a node that died a moment ago', { nodes: 'a b' }, async (_, cluster) => {
  void cluster.send('b');
  await cluster.domain.advance(0);
  // the message is still under way, and reaches the next incarnation of a
  cluster.domain.losePower();
  await cluster.bringUp('a');
});

scenario('P4: with damaged votes, no group begins from nothing', { nodes: 'a' }, async (t, cluster) => {
  cluster.crash('a');
  for (const offset of [0, 65_536]) cluster.domain.disk('a').damage('data/a/1.votes', offset);
  lose(cluster, 'a', '.log');
  for (let starts = 0; starts < 2; starts++) {
    cluster.crash('a');
    cluster.start('a');
    t.false(await confirms(cluster, 'a'));
  }
  cluster.oracles.get('g')!.forget();
  await cluster.force('a');
  await cluster.domain.until(() => cluster.waits('a').includes('brings a longer log'));
  await cluster.bringUp();
});

scenario(
  'P4: a node learns of durable groups from the votes of a living neighbour',
  { nodes: 'a' },
  async (t, cluster) => {
    cluster.domain.pause('a');
    cluster.start('a2');
    await cluster.domain.advance(500);
    t.true(cluster.host('a2').incarnation.core?.membership.ledger.groupRecords.has('g'));
    cluster.domain.resume('a');
    await cluster.bringUp();
  },
);

scenario(
  'P10: newcomers that give way do not end a lineage in which they have no vote',
  { nodes: 'b d' },
  async (t, cluster) => {
    const lineage = () => cluster.host('b').incarnation.domain?.id;
    const before = lineage();
    cluster.domain.losePower();
    cluster.start('a');
    await cluster.domain.advance(1000);
    await cluster.bringUp('b', 'c', 'd', 'e');
    t.is(lineage(), before);
  },
);

test('P4: a force does not cover members that went after it, in whichever ledger', (t) => {
  const forcedAtAfter = (last: number) => {
    const [ledger, other] = [createLedger(), createLedger()];
    other.groupRecords.set('g', { former: [{ node: nodeId('a', 1), joined: 2, last }], isWhole: false, forcedAt: 5 });
    addUnknown(ledger, other);
    return ledger.groupRecords.get('g')?.forcedAt;
  };
  t.deepEqual([4, 5].map(forcedAtAfter), [1, 0]);
});

for (const [seed, millis] of sweep([
  [1, 300],
  [3, 400],
  [4, 400],
] as const)) {
  scenario(
    `P6: a late look does not disturb a group that has resumed, seed ${seed}`,
    { nodes: 'b x a c', seed },
    async (t, cluster) => {
      const { domain } = cluster;
      for (const name of ['b', 'c']) await domain.leave(name);
      await cluster.put('a');
      const release = domain.disk('a').holdSyncs();
      cluster.start('b', 'c');
      await reach(cluster, 'a state is awaited', 'b', 'c');
      cluster.crash('a');
      release();
      await reach(cluster, 'a group waits for logs', 'b', 'c');
      let groups = 0;
      let wasLate = false;
      const isLate = (name: string): boolean =>
        cluster.host(name).disk!.scans.some(({ wal }) => wal.group === 'g' && (wal.draft ?? wal.current));
      // their blank logs hold up each look
      const spawnOthers = async (rounds: number): Promise<void> => {
        for (let round = 0; round < rounds; round++) {
          for (const name of ['b', 'c'])
            spawnReplicated(domain.node(name).system, (n: number) => n, `h${name}${groups++}`, {
              initialState: 0,
              durable: true,
            });
          await cluster.within(100, () => {
            wasLate ||= ['b', 'c'].some(isLate);
            return false;
          });
        }
      };
      for (const name of ['b', 'c']) domain.disk(name).syncDelay = [millis, millis];
      await spawnOthers(5 + 3 * seed);
      await cluster.force('b');
      await spawnOthers(40);
      t.true(wasLate, 'the group has resumed during a look for its logs');
      await domain.advance(30_000);
      t.notRegex(domain.log.join('\n'), phrases('gives up its log', 'stops, because'));
    },
  );
}

/** Restarts in which several rare things come together. */
import { reach, scenario } from './scenario.js';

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
  t.regex(cluster.domain.log.join('\n'), /a warn 'g' goes on without a log, which is now/);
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
    await cluster.domain.until(() => cluster.host(stranger).life.domain !== undefined);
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
    await cluster.domain.until(() => cluster.host('a2').life.core?.membership.phase.kind === 'joining');
    cluster.domain.network.loss = 1;
    await cluster.domain.until(() => cluster.host('a1').life.domain?.nodes.length === 2);
    cluster.crash('a1');
    cluster.domain.network.loss = 0;
    await cluster.bringUp();
  },
);

scenario('P10: a restart of a younger founding gives way to the older one', { nodes: 'a' }, async (_, cluster) => {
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

scenario('P5: a roll call does not keep a node that died a moment ago', { nodes: 'a b' }, async (_, cluster) => {
  void cluster.send('b');
  await cluster.domain.advance(0);
  // the message is still under way, and reaches the next life of a
  cluster.domain.losePower();
  await cluster.bringUp('a');
});

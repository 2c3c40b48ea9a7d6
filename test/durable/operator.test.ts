/** An operator's order from outside ends each wait for lost disks. */
import { tell } from '../../actors/host/host.js';
import { lossesIn, waitsIn } from '../../actors/tools/force-text.js';
import { nameOf } from '../../lib/ids.js';
import { ask, createOnlooker, overhearPacket } from '../../lib/looking/onlooker.js';
import { giveOrder, planOf, progressOf } from '../../lib/looking/operator.js';
import type { Standing } from '../../lib/looking/orders.js';
import { versions } from '../../lib/membership/protocol.js';
import type { Cluster } from './cluster.js';
import { reach, scenario } from './scenario.js';

const address = 'operator';

/** Does what the command does, at the nodes that run. Returns the plan. */
async function forceFromOutside(cluster: Cluster): Promise<Standing> {
  const { domain } = cluster;
  const hosts = cluster.names.map((name) => cluster.host(name));
  const name = hosts[0]!.options.domain;
  const operator = createOnlooker(
    { domain: name, name: 'op', incarnation: 7e6, metadata: '', versions, isOperator: true },
    0,
  );
  for (const { transport } of hosts) {
    const unicast = transport!.unicast.bind(transport);
    transport!.unicast = (to, bytes) =>
      to === address ? void overhearPacket(operator, bytes, transport!.address, domain.now) : unicast(to, bytes);
  }
  const talk = async (millis: number, isOver = () => false): Promise<void> => {
    for (const end = domain.now + millis; domain.now < end && !isOver(); await cluster.within(100, isOver)) {
      for (const { bytes } of ask(operator, domain.now))
        for (const host of hosts) tell(host, { kind: 'datagram', bytes, from: address });
    }
  };
  await talk(1500);
  const plan = planOf(operator, [], domain.now);
  if (!plan.ok) throw new Error(plan.why);
  giveOrder(operator, plan.target, domain.now);
  const progress = () => progressOf(operator, plan.target, domain.now);
  await talk(20_000, () => progress().kind === 'going');
  if (progress().kind !== 'going') throw new Error(JSON.stringify(progress()));
  return plan.target;
}

scenario('an order from outside ends the wait of a wedged node with a disk', { nodes: 'a b c' }, async (t, cluster) => {
  cluster.crash('a', 'b');
  await cluster.within(5000, () => false);
  t.like(await forceFromOutside(cluster), { place: 'wedged', nodes: ['c'] });
  await cluster.bringUp();
});

scenario('an order from outside ends the wait of a restart for folders', { nodes: 'a b c d e' }, async (t, cluster) => {
  cluster.crash(...cluster.names);
  cluster.start('d', 'e');
  await cluster.within(3000, () => false);
  const plan = await forceFromOutside(cluster);
  t.like(plan, { place: 'outside', nodes: ['d', 'e'] });
  t.deepEqual(plan.missing.map(nameOf), ['a', 'b', 'c']);
  t.regex(waitsIn(plan).join(), /^the folders of a majority .*; force would give up every message .*\('g'\)$/);
  await cluster.bringUp();
});

scenario('an order from outside ends the wait of a group for a lost log', { nodes: 'a b' }, async (t, cluster) => {
  await cluster.domain.leave('b');
  await cluster.put('a');
  const release = cluster.domain.disk('a').holdSyncs();
  cluster.start('b', 'c');
  await reach(cluster, 'a state is awaited', 'b', 'c');
  cluster.crash('a');
  release();
  await reach(cluster, 'a group waits for logs', 'b');
  const plan = await forceFromOutside(cluster);
  t.deepEqual([plan.place, ...plan.nodes.toSorted()], ['logs', 'b', 'c']);
  t.regex(waitsIn(plan)[0] ?? '', /force would give up every message after position \d+/);
  t.regex(lossesIn(plan).join(), /only the logs of a#\d+ hold/);
  cluster.oracles.get('g')!.forget();
  await cluster.bringUp();
});

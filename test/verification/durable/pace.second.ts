/** What makes confirmations quick must not make them early, nor leave a member without them. */
import { flush } from '../../../actors/index.js';
import type { Cluster } from './cluster.js';
import { scenario } from './scenario.js';

/** Has a node confirm so many messages, one after the other. */
async function sendInTurn(cluster: Cluster, name: string, count: number): Promise<void> {
  for (let i = 0; i < count; i++) if (!(await cluster.send(name))) throw new Error(`${name} cannot confirm`);
}

/** Makes syncs and packets so quick that members are busy. */
function speedUp({ domain, names }: Cluster): void {
  for (const name of names) domain.disk(name).syncDelay = [0.2, 0.3];
}

scenario(
  'a busy sender alone hears of each sync, and the others a moment later',
  { nodes: 'a b c d e' },
  async (t, cluster) => {
    const { domain } = cluster;
    speedUp(cluster);
    const core = cluster.host('c').incarnation.core!;
    const [from, before] = [domain.now, core.packetsIn];
    await domain.until(sendInTurn(cluster, 'a', 100));
    t.true(core.packetsIn - before < 250, `${core.packetsIn - before} packets`);
    t.true(domain.now - from < 250, `${domain.now - from} ms: the sender waits for no delayed acknowledgement`);
    await domain.until(flush(cluster.ref('c')), 15);
    domain.losePower();
    await cluster.bringUp('c', 'd', 'e');
  },
);

scenario(
  'a flush beside a busy sender waits for no delayed acknowledgement',
  { nodes: 'a b c' },
  async (t, cluster) => {
    const { domain } = cluster;
    speedUp(cluster);
    const sending = sendInTurn(cluster, 'a', 300);
    for (const pause of [10, 1, 1, 3, 110, 7]) {
      await domain.advance(pause);
      await t.notThrowsAsync(domain.until(flush(cluster.ref('c')), 3));
    }
    await domain.until(sending);
  },
);

scenario('several busy senders wait for no delayed acknowledgement', { nodes: 'a b c d' }, async (t, cluster) => {
  const { domain } = cluster;
  speedUp(cluster);
  const from = domain.now;
  await domain.until(Promise.all(['a', 'b', 'c'].map((name) => sendInTurn(cluster, name, 50))));
  t.true(domain.now - from < 150, `${domain.now - from} ms`);
});

for (const [disk, millis] of [
  ['quick', 0.2],
  ['slow', 2],
] as const) {
  scenario(`a burst takes one of a ${disk} disk's syncs, and keeps its order`, { nodes: 'a' }, async (t, cluster) => {
    const { domain } = cluster;
    domain.disk('a').syncDelay = [millis, millis];
    await domain.until(sendInTurn(cluster, 'a', 40));
    await domain.advance(10);
    const confirmedAt = new Map<number, number>();
    const numbers = Array.from({ length: 100 }, (_, i) => i);
    await domain.until(
      Promise.all(numbers.map(async (number) => (await cluster.send('a')) && confirmedAt.set(number, domain.now))),
    );
    t.deepEqual([...confirmedAt.keys()], numbers);
    t.is(new Set(confirmedAt.values()).size, 1);
    domain.losePower();
    await cluster.bringUp('a');
  });
}

const many = Array.from({ length: 300 }, (_, i) => `g${i}`);

scenario(
  'groups that start together share their looks at the directory',
  { nodes: 'a', groups: many },
  async (t, cluster) => {
    cluster.domain.losePower();
    cluster.start('a2');
    const { files } = cluster.host('a2').runtime;
    const list = files.list.bind(files);
    let listings = 0;
    files.list = (path) => {
      const names = list(path);
      listings += 1;
      return names;
    };
    await cluster.bringUp();
    t.true(listings > 0 && listings < many.length / 4, `${listings} listings`);
    t.is(cluster.logs('a2').length, many.length);
  },
);

/** Rule Z3: a shard in memory moves under load, and its new holders fail just as an old one has begun to leave it. */
import test from 'ava';
import type { Ref } from 'nact';
import { multicast } from '../../../actors/index.js';
import { type TestDomain, testDomain } from '../../../actors/testkit/index.js';
import { fail, upTo } from '../objects/scripted.js';
import { first, keysUpTo, type Lists, lists, readAll, settled, writeAll } from './kit.js';

type Fault = (domain: TestDomain<Lists>, leaver: string, successors: string[]) => Promise<void>;

/** The leaver is cut off for a moment, so the others learn of the deaths before they hear of the leave. */
const die: Fault = async (domain, leaver, successors) => {
  domain.partition([leaver]);
  for (const node of successors) domain.crash(node);
  await domain.advance(100);
};

const faults: Record<string, Fault> = {
  die,
  'are cut off': async (domain, _, successors) => {
    domain.partition(successors);
    await domain.advance(5000);
  },
};

/** Waits until a node writes a record of this kind about a shard, and returns it. */
async function untilRecord(domain: TestDomain<Lists>, kind: 'state-out' | 'leave'): Promise<{ p: string; g: string }> {
  const from = domain.trace.length;
  const found = () => domain.trace.slice(from).find((each) => each.e === kind && each.g?.startsWith('lists+'));
  await domain.until(() => found() !== undefined);
  return found() as { p: string; g: string };
}

/** Sends 1, 2, 3 and so on to a key, until the load ends or a call fails. */
async function write(actors: Lists, key: string, load: { isOn: boolean }) {
  const counts = { key, sent: 0, confirmed: 0 };
  while (load.isOn && counts.confirmed === counts.sent) {
    counts.sent += 1;
    const [{ status }] = await Promise.allSettled([multicast(actors.of(key), counts.sent).delivered]);
    if (status === 'fulfilled') counts.confirmed += 1;
  }
  return counts;
}

for (const [what, fault] of Object.entries(faults))
  for (const replicas of [1, 2])
    test(`a shard stays whole if its successors ${what}, with ${replicas} replicas`, async (t) => {
      const shards = replicas + 1;
      // the first five only call, and are a quorum
      const spawn = (system: Ref<never>, node: string): Lists =>
        lists(system, { shards, replicas, rebalanceAfter: 0, replica: node > 'e' });
      const domain = await testDomain({ nodes: 5 + replicas, spawn });
      t.teardown(() => domain.stop());
      await settled(domain, replicas);
      domain.start('z');
      await untilRecord(domain, 'state-out');
      const load = { isOn: true };
      const writers = keysUpTo(18).map((key, i) => write(domain.node('abc'[i % 3]!).actors, key, load));
      const { p, g } = await untilRecord(domain, 'leave');
      load.isOn = false;
      const leaver = p.split('#')[0]!;
      const successors = domain.nodes.map(({ name }) => name).filter((name) => name > 'e' && name !== leaver);
      await fault(domain, leaver, successors);
      domain.heal();
      await domain.advance(3000);
      const all = await domain.until(Promise.all(writers));
      const own = all.filter(({ key }) => `lists+${first(domain).shardOf(key)}of${shards}` === g);
      t.true(own.some(({ confirmed }) => confirmed > 0));
      for (const { key, confirmed, sent } of own) {
        const [state = []] = await readAll(domain, [key]);
        t.deepEqual(state, upTo(state.length === sent ? sent : confirmed), key);
      }
      t.notThrows(() => domain.check());
    });

test('a member that stays goes on sending, although its function has thrown while it was leaving', async (t) => {
  const spawn = (system: Ref<never>, node: string): Lists => {
    const props = { shards: 2, replicas: 1, rebalanceAfter: 0, replica: node > 'c' };
    const actors = lists(system, props, (message: string, ctx) => {
      if (message === 'bad') fail();
      if (message === 'send') ctx.send(actors.of(ctx.key), 'sent');
    });
    return actors;
  };
  const domain = await testDomain({ nodes: 4, spawn });
  t.teardown(() => domain.stop());
  await settled(domain, 1);
  domain.start('z');
  await untilRecord(domain, 'state-out');
  const load = { isOn: true };
  const annoy = async (node: string, key: string): Promise<void> => {
    while (load.isOn) await Promise.allSettled([multicast(domain.node(node).actors.of(key), 'bad').delivered]);
  };
  const keys = keysUpTo(8);
  for (const key of keys) for (const node of 'abc') void annoy(node, key);
  await untilRecord(domain, 'leave');
  load.isOn = false;
  await die(domain, 'd', ['z']);
  domain.heal();
  await domain.advance(3000);
  await writeAll(domain, keys, 'send');
  await domain.advance(1000);
  t.deepEqual(
    await readAll(domain, keys),
    keys.map(() => ['send', 'sent']),
  );
});

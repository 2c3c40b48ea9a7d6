/** The log, `explain` and timeouts name the key that holds a shard up. */
import test, { type ExecutionContext } from 'ava';
import { dispatch, start } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { ask, explain, groups, leaveDomain, read } from '../../../actors/index.js';
import { type KeyedFunc, spawnSharded } from '../../../actors/sharding/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { patient, rememberingLogger } from '../../harness/systems.js';
import { eventually, freshDomain } from '../../harness/waiting.js';
import { phrases } from '../../harness/phrases.js';
import { secondTier } from '../../harness/tiers.js';
import { lists } from './kit.js';

/** Actors that wait for as long as a message says, and never reply. Only `a` and `b` hold their shard. */
async function sleepers(t: ExecutionContext, label: (key: string) => string = String) {
  const domain = await testDomain({
    spawn(system, name) {
      const sleep: KeyedFunc<void, number> = (_state, millis) =>
        new Promise((resolve) => hostOf(system).runtime.after(millis, resolve));
      return spawnSharded(system, sleep, 'sleepers', { shards: 1, replicas: 2, replica: name < 'c', label });
    },
  });
  t.teardown(() => domain.stop());
  const whyLate = (node: string, key: string, timeout = 1000): Promise<string> =>
    domain.until(ask(domain.node(node).actors.of(key), 0, { replies: 'one', timeout }).then(String, String));
  return { domain, whyLate, caller: domain.node('c').actors };
}

test('a timeout says slow, blocked or never answered, with and without a replica', async (t) => {
  const { domain, whyLate, caller } = await sleepers(t);
  dispatch(caller.of('ann'), 6000);
  for (const node of ['c', 'a']) {
    t.regex(await whyLate(node, 'ann'), /AskTimedOut.*actor is slow: the function of key 'ann' has been running for/);
    const blocked = await whyLate(node, 'bob');
    t.regex(blocked, /shard is blocked: the function of key 'ann' has been running for \d{3,4} ms at [ab]/);
    t.notRegex(blocked, /ctx\.reply/);
  }
  await domain.advance(4000);
  for (const node of ['c', 'a']) t.regex(await whyLate(node, 'bob'), /key 'bob' has never answered.*ctx\.reply/);
});

test('a read that times out does not say that it may have taken effect', async (t) => {
  const { domain, caller } = await sleepers(t);
  dispatch(caller.of('ann'), 600_000);
  const error: unknown = await domain.until(
    read(caller.of('ann'), String).catch((thrown: unknown) => thrown),
    600_000,
  );
  t.like(error, { name: 'AskTimedOut', mayHaveTakenEffect: false });
  t.regex(String(error), /has taken no effect$/);
});

secondTier('a key that hangs is named by its label, also to a latecomer; afterwards nothing is sent', async (t) => {
  const { domain, whyLate, caller } = await sleepers(t, () => 'hidden');
  dispatch(caller.of('secret'), 5000);
  t.regex(await whyLate('c', 'secret too'), /shard is blocked: the function of key 'hidden'/);
  await domain.join('d');
  await domain.advance(3000);
  for (const { actors } of domain.nodes)
    for (const ref of [actors, actors.of('bob')]) t.regex(explain(ref).waiting.join(), /'hidden' has been running/);
  t.regex(domain.log.join('\n'), /warn shard 0 of 'sleepers' is slow: the function of key 'hidden' has been running/);
  await domain.advance(3000);
  t.regex(explain(caller).waiting.join(), /'hidden' took 5000 ms/);
  t.notRegex(domain.log.join(), /secret/);
  const before = domain.trace.length;
  await domain.advance(61_000);
  t.deepEqual(explain(caller).waiting, []);
  t.false(domain.trace.slice(before).some(({ e }) => e === 'deliver'));
});

test('a key with many short waits is named, but not in the log', async (t) => {
  const { domain, whyLate, caller } = await sleepers(t);
  for (let i = 0; i < 100; i++) dispatch(caller.of('ann'), 47);
  t.regex(await whyLate('c', 'bob', 2000), /shard is blocked: the function of key 'ann'/);
  t.notRegex(domain.log.join(), phrases('is slow'));
});

test('a holder names the key at a very short timeout too', async (t) => {
  const { domain, whyLate } = await sleepers(t);
  dispatch(domain.node('a').actors.of('ann'), 100);
  t.regex(await whyLate('a', 'bob', 50), /shard is blocked: the function of key 'ann'/);
});

test('the slow call of a holder that has died is forgotten', async (t) => {
  const { domain, caller } = await sleepers(t);
  dispatch(caller.of('ann'), 2000);
  await domain.advance(1000);
  domain.crash('a');
  await domain.advance(5000);
  t.regex(explain(caller).waiting.join(), /'ann' took 2000 ms at b/);
});

test.serial('a function that blocks the process is named, even if it throws', async (t) => {
  const { logger, lines } = rememberingLogger();
  const system = start(groups({ ...patient, domain: freshDomain(), logger }));
  t.teardown(async () => void (await leaveDomain(system)));
  const actors = lists(system, { shards: 1 }, () => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
    throw new Error('no tea');
  });
  dispatch(actors.of('ann'), 'tea');
  await eventually(() => JSON.stringify(lines).includes("key 'ann' took"), 'the warning', 60_000);
  t.regex(explain(actors).waiting.join(), /key 'ann' took \d+ ms/);
});

/** What a `directory` keeps when no spawn says `durable`. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import {
  ask,
  type Context,
  groupRef,
  multicast,
  read,
  readiness,
  ready,
  spawnMember,
  spawnReplicated,
} from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { storedGroups } from '../../../../actors/groups/admin/deleting.js';
import { spawnSharded } from '../../../../actors/sharding/index.js';
import { TestDomain } from '../../../../actors/testkit/domain.js';
import { jobs, lock, rateLimit, sharedMap, topic } from '../../../../actors/toolkit/index.js';
import { MulticastFailed } from '../../../../actors/groups/errors/errors.js';
import type { GroupsOptions } from '../../../../actors/groups/types/options.js';
import { ownerOfGroup } from '../../../../lib/shard-names.js';

const add = (sum: number, n: number, ctx: Pick<Context, 'reply'>): number => (ctx.reply(sum + n), sum + n);
const wallet = defineObject({ state: () => 0, methods: { add: (ctx, n: number) => (ctx.state += n) } });

type Given = { readonly durable?: boolean; readonly replica?: boolean };

function spawnShards(system: Ref<never>, given: Given = {}) {
  return {
    keyed: spawnSharded(system, add, 'keyed', { initialState: 0, shards: 1, ...given }).of('k'),
    wallet: spawnObjects(system, wallet, 'wallets', { shards: 1, ...given }).of('ann'),
    parts: sharedMap<number>(system, 'parts', { shards: 1, ...given }),
  };
}

function spawnAll(system: Ref<never>, given: Given = {}) {
  return {
    ...spawnShards(system, given),
    sum: spawnReplicated(system, add, 'sum', { initialState: 0, ...given }),
    map: sharedMap<number>(system, 'map', given),
    queue: jobs(system, 'mails', given),
  };
}

/** Adds one to each, and gives the sums. */
async function raiseShards(all: ReturnType<typeof spawnShards>): Promise<number[]> {
  await multicast(all.keyed, 1).delivered;
  return [await read(all.keyed, Number), await all.wallet.add(1), await all.parts.increment('n')];
}

async function raiseAll(all: ReturnType<typeof spawnAll>): Promise<number[]> {
  const [reply] = await ask(all.sum, 1, { replies: 'one' });
  await all.queue.add('mail');
  const sums = [Number(reply?.value), await all.map.increment('n'), (await all.queue.counts()).waiting];
  return [...sums, ...(await raiseShards(all))];
}

/** A machine on which each process starts with options of its own, and has spawned nothing. */
function machine(t: ExecutionContext) {
  const groups: { -readonly [Key in keyof GroupsOptions]?: GroupsOptions[Key] } = {};
  const domain = new TestDomain({ groups, machine: () => 'one', spawn: () => undefined });
  t.teardown(() => domain.losePower());
  const launch = (name: string, options: Partial<GroupsOptions>) => {
    Object.assign(groups, { directory: undefined, script: undefined, reload: undefined }, options);
    return domain.start(name).system;
  };
  const start = async (name: string, options: Partial<GroupsOptions> = { directory: 'data' }) => {
    const system = launch(name, options);
    await domain.until(ready(system));
    return system;
  };
  return { domain, launch, start };
}

test('actors, objects, maps and jobs outlast a power cut', async (t) => {
  const { domain, start } = machine(t);
  for (const round of [1, 2]) {
    t.deepEqual(await domain.until(raiseAll(spawnAll(await start('a')))), Array(6).fill(round));
    domain.losePower();
  }
});

test('with durable: false they do not', async (t) => {
  const { domain, start } = machine(t);
  const system = await start('a');
  await domain.until(raiseAll(spawnAll(system, { durable: false })));
  t.deepEqual(storedGroups(hostOf(system)), []);
});

test('rate limits, and what no log can hold, work in memory', async (t) => {
  const { domain, start } = machine(t);
  const system = await start('a');
  const refs = [
    spawnReplicated(system, add, 'fifo', { initialState: 0, order: 'fifo' }),
    spawnReplicated(system, add, 'causal', { initialState: 0, order: 'causal' }),
    spawnReplicated(system, add, 'both', { initialState: 0, whenCut: 'both', merge: (one, other) => one + other }),
    spawnMember(system, add, 'plain', { initialState: 0 }),
    spawnSharded(system, add, 'cache', { initialState: 0, shards: 1, waitForHolders: false }).of('k'),
  ];
  await domain.until(
    Promise.all([
      ...refs.map((ref) => multicast(ref, 1).delivered),
      sharedMap(system, 'merged', { whenCut: 'both' }).set('k', 1),
      sharedMap(system, 'cached', { shards: 1, waitForHolders: false }).set('k', 1),
      rateLimit(system, 'api', { limit: 1 }).take('ann'),
      lock(system, 'door').run(() => undefined),
      topic(system, 'news').publish('hello'),
      spawnObjects(system, wallet, 'wallets', { shards: 1 }).of('ann').add(1),
    ]),
  );
  t.deepEqual(storedGroups(hostOf(system)).map(ownerOfGroup), ['wallets']);
});

test('a script calls what its servers keep on disk', async (t) => {
  const { domain, start } = machine(t);
  await domain.until(raiseAll(spawnAll(await start('a'))));
  const script = await start('s', { directory: 'data', script: true });
  t.deepEqual(await domain.until(raiseAll(spawnAll(script))), Array(6).fill(2));
});

for (const durable of [true, false]) {
  test(`a process without replicas takes tools and objects as the others keep them: ${durable}`, async (t) => {
    const { domain, start } = machine(t);
    await domain.until(raiseAll(spawnAll(await start('a'), { durable })));
    const system = await start('b', durable ? {} : { directory: 'data' });
    const replica = false;
    const calls = [
      sharedMap<number>(system, 'map', { replica }).increment('n'),
      sharedMap<number>(system, 'parts', { shards: 1, replica }).increment('n'),
      spawnObjects(system, wallet, 'wallets', { shards: 1, replica }).of('ann').add(1),
    ];
    t.deepEqual(await domain.until(Promise.all(calls)), [2, 2, 2]);
  });
}

for (const isRunning of [true, false]) {
  const when = isRunning ? 'beside their holders' : 'while their holders are away';
  test(`a process without a directory is refused durable shards with the remedy, ${when}`, async (t) => {
    const { domain, start } = machine(t);
    const server = spawnShards(await start('a'));
    await domain.until(raiseShards(server));
    const system = await start('b', {});
    if (!isRunning) await domain.leave('a');
    const { keyed, wallet, parts } = spawnShards(system);
    const outcomes = await domain.until(Promise.allSettled([read(keyed, Number), wallet.add(1), parts.increment('n')]));
    for (const outcome of outcomes)
      t.regex(
        String((outcome as PromiseRejectedResult).reason),
        /give this process .*directory.*replica: false.*script: true/,
      );
    // a call may reach the holders before the refusal, and its error must then say so
    const error: unknown = (outcomes[2] as PromiseRejectedResult).reason;
    const mayBeDone = error instanceof MulticastFailed && error.mayHaveBeenDelivered;
    const sums = await domain.until(raiseShards(isRunning ? server : spawnShards(await start('a'))));
    t.deepEqual(sums, [2, 2, mayBeDone ? 3 : 2]);
  });
}

const callers: Record<string, [Partial<GroupsOptions>, Given]> = {
  'replica: false': [{}, { replica: false }],
  'script: true': [{ script: true }, {}],
};

for (const [title, [options, given]] of Object.entries(callers)) {
  test(`a process with ${title} that starts first waits for its servers, and lets them in`, async (t) => {
    const { domain, launch, start } = machine(t);
    await domain.until(raiseAll(spawnAll(await start('a'))));
    await domain.leave('a');
    const system = launch('b', options);
    const { keyed, wallet, parts } = spawnShards(system, given);
    const [map, queue] = [sharedMap<number>(system, 'map', given), jobs(system, 'mails', given)];
    const waiting = queue.counts().then((counts) => counts.waiting);
    const calls = [read(keyed, Number), wallet.add(0), parts.increment('n', 0), map.increment('n', 0), waiting];
    let hasAnswer = false;
    void Promise.allSettled([Promise.race(calls)]).then(() => (hasAnswer = true));
    await domain.advance(3000);
    t.false(hasAnswer);
    const late = await start('a');
    // the caller is back in the domain before the server spawns anything
    await domain.advance(2000);
    const server = spawnAll(late);
    t.deepEqual(await domain.until(Promise.all(calls)), Array(5).fill(1));
    t.deepEqual(await domain.until(raiseAll(server)), Array(6).fill(2));
    t.deepEqual(
      domain.log.filter((line) => line.includes(' error ')),
      [],
    );
  });
}

test('the rate limits, topics and locks of a process that starts first keep no server out', async (t) => {
  const { domain, start } = machine(t);
  await domain.until(raiseAll(spawnAll(await start('a'))));
  await domain.leave('a');
  const front = await start('b', {});
  const limiter = rateLimit(front, 'api', { limit: 5, window: 600_000 });
  const door = lock(front, 'door');
  await domain.until(Promise.all([limiter.take('ann'), topic(front, 'news').publish('hello'), door.run(() => 1)]));
  await domain.advance(3000);

  const server = await start('a');
  t.deepEqual(await domain.until(raiseAll(spawnAll(server))), Array(6).fill(2));
  t.is(await domain.until(spawnShards(front, { replica: false }).wallet.add(1)), 3);
  t.like(await domain.until(limiter.take('ann')), { left: 3 });
  t.is(await domain.until(door.run(() => 2)), 2);
  t.deepEqual(
    domain.log.filter((line) => line.includes(' error ')),
    [],
  );
});

test('the only copy of a rate limit still keeps its process from stopping', async (t) => {
  const { domain, start } = machine(t);
  const system = await start('a');
  await start('b');
  await domain.until(rateLimit(system, 'logins', { limit: 1 }).take('ann'));
  t.like(readiness(system), { canStop: false });
});

test('a replica without a directory is refused with the remedy, and can still call', async (t) => {
  const { domain, start } = machine(t);
  await domain.until(raiseAll(spawnAll(await start('a'))));
  const system = await start('b', {});
  const { sum, map } = spawnAll(system);
  const refusal = { name: 'GroupRefused', message: /it is on disk, so give this process a directory/ };
  await t.throwsAsync(domain.until(read(sum, Number)), refusal);
  await t.throwsAsync(domain.until(map.increment('n')), refusal);
  await t.notThrowsAsync(domain.until(multicast(groupRef<number>(system, 'sum'), 1).durable));
});

test('durable: false does not hide what is stored', async (t) => {
  const { domain, start } = machine(t);
  await domain.until(raiseAll(spawnAll(await start('a'))));
  domain.losePower();
  const all = spawnAll(await start('a'), { durable: false });
  const calls = [read(all.sum, Number), read(all.keyed, Number), all.wallet.add(1)];
  const ofTools = [all.map.increment('n'), all.parts.increment('n'), all.queue.add('mail')];
  const outcomes = await domain.until(Promise.allSettled([...calls, ...ofTools]));
  for (const outcome of outcomes)
    t.regex(String((outcome as PromiseRejectedResult).reason), /leave out durable: false/);
  domain.losePower();
  t.deepEqual(await domain.until(raiseAll(spawnAll(await start('a')))), Array(6).fill(2));
});

test('a replica with a directory is told that the others keep the group in memory', async (t) => {
  const { domain, start } = machine(t);
  await domain.until(raiseAll(spawnAll(await start('a'), { durable: false })));
  const all = spawnAll(await start('b'));
  const outcomes = await domain.until(Promise.allSettled([read(all.sum, Number), all.wallet.add(1)]));
  for (const outcome of outcomes) t.regex(String((outcome as PromiseRejectedResult).reason), /say durable: false here/);
});

test('a reload may drop durable: true, but not turn to memory', async (t) => {
  const { domain, start } = machine(t);
  const system = await start('a', { directory: 'data', reload: true });
  await domain.until(raiseAll(spawnAll(system, { durable: true })));
  t.deepEqual(await domain.until(raiseAll(spawnAll(system))), Array(6).fill(2));
  t.throws(() => spawnAll(system, { durable: false }), { message: /cannot change durable .* from true to false/ });
});

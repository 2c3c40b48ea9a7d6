/** What a caller and a keyed actor can do. */
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import {
  ask,
  EffectRefused,
  explain,
  flush,
  GroupRefused,
  InvalidOption,
  multicast,
  read,
  type ReplicatedContext,
  spawnReplicated,
} from '../../../actors/index.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { type KeyedContext, spawnSharded } from '../../../actors/sharding/index.js';
import { shardOf } from '../../../actors/sharding/keys.js';
import { secondTier } from '../../harness/tiers.js';
import { first, keysUpTo, lists, loadsOf, readAll, settled, started, writeAll } from './kit.js';

test('each key has a state of its own, which every process reads, holder or not', async (t) => {
  const domain = await started(t, { nodes: 5, spawn: (system) => lists(system) });
  const keys = keysUpTo(20);
  for (const key of keys) dispatch(first(domain).of(key), key);
  t.deepEqual(
    await readAll(domain, keys),
    keys.map((key) => [key]),
  );
  for (const { actors } of domain.nodes) {
    const [reply] = await domain.until(ask(actors.of('ann'), 'tea', { replies: 'one' }));
    // a read sees the process's own calls, open or ended
    t.is(await domain.until(read(actors.of('ann'), (got) => got.length)), reply?.value ?? 0);
  }
  t.deepEqual(await readAll(domain, ['nobody']), [[]]);
  t.is(await domain.until(first(domain).count()), 21);
  t.deepEqual(loadsOf(await settled(domain)).sort(), [4, 5, 5, 5, 5]);
  t.deepEqual(
    domain.log.filter((line) => / (warn|error) /.test(line)),
    [],
  );
});

test('a holder reads without a message', async (t) => {
  const domain = await started(t, { spawn: (system) => lists(system) });
  await writeAll(domain, ['ann'], 1);
  await readAll(domain, ['ann']);
  const before = domain.now;
  t.deepEqual(await read(first(domain).of('ann'), (got) => [...got]), [1]);
  t.is(domain.now, before);
});

test('a process with replica: false calls and holds nothing', async (t) => {
  let spawned = 0;
  const domain = await started(t, { spawn: (system) => lists(system, { replica: ++spawned <= 3 }) });
  const client = await domain.join('client');
  await domain.until(multicast(client.actors.of('ann'), 1).delivered);
  t.deepEqual(await readAll(domain, ['ann'], client.actors), [[1]]);
  t.deepEqual((await settled(domain, 3)).nodes, ['a', 'b', 'c']);
});

type Command = { after?: number; name?: string; cancel?: string; remove?: boolean; fail?: boolean };

function obey({ after, name, cancel, remove, fail }: Command, ctx: KeyedContext<unknown>): void {
  if (after !== undefined) ctx.after(after, `${ctx.key} ${name ?? 'rang'}`, { name });
  if (cancel !== undefined) ctx.cancel(cancel);
  if (remove) ctx.remove();
  if (fail) throw new Error('as asked');
}

test("timers and their names are each key's own, and end with the actor", async (t) => {
  const domain = await started(t, { spawn: (system) => lists(system, { shards: 1 }, obey) });
  const long = 'x'.repeat(4096);
  const send = (key: string, command: Command): void => dispatch(first(domain).of(key), command);
  for (const key of ['kept', 'cancelled', 'removed', 'failed', long]) {
    send(key, { after: 100, name: 'idle' });
    send(key, { after: 200 });
  }
  send('cancelled', { cancel: 'idle' });
  send('removed', { after: 50, remove: true });
  send('failed', { cancel: 'idle', remove: true, fail: true });
  send('never', { fail: true });
  await domain.advance(1000);
  const states = await readAll(domain, ['kept', 'cancelled', 'removed', 'failed', long]);
  t.deepEqual(
    states.map((got) => got.filter((message) => typeof message === 'string')),
    [
      ['kept idle', 'kept rang'],
      ['cancelled rang'],
      [],
      ['failed idle', 'failed rang'],
      [`${long} idle`, `${long} rang`],
    ],
  );
  t.is(await domain.until(first(domain).count()), 4);
});

secondTier('keyed refs travel in messages, and take ctx.send from keyed and other actors', async (t) => {
  type Hop = { readonly to?: Ref<unknown> };
  const pass = ({ to }: Hop, ctx: KeyedContext<unknown>): unknown => to && ctx.send(to, { from: ctx.self });
  const domain = await started(t, { nodes: 4, spawn: (system) => lists(system, {}, pass) });
  const echo = (n: number, { from }: { from: Ref<unknown> }, ctx: ReplicatedContext): number => (
    ctx.send(from, 'echo'),
    n + 1
  );
  const mirror = spawnReplicated(domain.node('d').system, echo as never, 'mirror', { initialState: 0 });
  const keys = keysUpTo(10);
  for (const key of keys) {
    dispatch(first(domain).of(key), { to: mirror });
    dispatch(first(domain).of(key), { to: first(domain).of('sink') });
  }
  await domain.advance(1000);
  t.true((await readAll(domain, keys)).every((got) => got.length === 3 && got.includes('echo')));
  const [sunk] = await readAll(domain, ['sink']);
  for (const { from } of sunk as { from: Ref<unknown> }[]) dispatch(from, 'back');
  t.true((await readAll(domain, keys)).every((got) => got.length === 4 && got[3] === 'back'));
});

test('keys lists each actor once, in pages, and clear removes all with their timers', async (t) => {
  const domain = await started(t, { nodes: 1, spawn: (system) => lists(system, { shards: 2 }, obey) });
  const keys = keysUpTo(100).map((key) => key.padEnd(4000));
  await writeAll(domain, keys, { after: 1000 });
  const listed: string[] = [];
  await domain.until(
    (async () => {
      for await (const key of first(domain).keys()) listed.push(key);
    })(),
  );
  t.deepEqual(listed.sort(), keys.sort());
  await domain.until(first(domain).clear());
  await domain.advance(2000);
  t.is(await domain.until(first(domain).count()), 0);
});

test('an asynchronous function works, and its context ends with its call', async (t) => {
  const domain = await started(t, { nodes: 1, spawn: (system) => lists(system) });
  let kept: KeyedContext | undefined;
  const add = async (sum: number, n: number, ctx: KeyedContext): Promise<number> => {
    kept = ctx;
    return sum + (await Promise.resolve(n));
  };
  const sums = spawnSharded(domain.node('a').system, add, 'sums', { initialStateFunc: ({ key }) => key.length });
  dispatch(sums.of('ann'), 10);
  t.is(await domain.until(read(sums.of('ann'), (sum) => sum)), 13);
  t.throws(() => kept?.remove(), { instanceOf: EffectRefused });
});

test('the shard of a key never changes', (t) => {
  t.deepEqual(
    ['', 'ann', 'bob', 'order/4711', 'Grüße 😀'].map((key) => shardOf(key, 4096)),
    [3083, 741, 2134, 1631, 3455],
  );
});

test('a process with another number of shards is refused, and its calls fail', async (t) => {
  let spawned = 0;
  const domain = await started(t, { spawn: (system) => lists(system, { shards: ++spawned <= 3 ? 8 : 16 }) });
  const { actors } = domain.start('odd');
  const early = multicast(actors.of('ann'), 1).delivered;
  const refusal = { instanceOf: GroupRefused, message: /it has 8 shards, and this process says 16/ };
  await t.throwsAsync(domain.until(early), refusal);
  await t.throwsAsync(domain.until(actors.ready()), refusal);
  t.throws(() => dispatch(actors.of('ann'), 1), refusal);
  t.deepEqual(await readAll(domain, ['ann']), [[]]);
});

test('mistakes get an error with the remedy', async (t) => {
  const domain = await started(t, { nodes: 1, spawn: (system) => lists(system) });
  const { system, actors } = domain.node('a');
  const refuses = (run: () => unknown, message: RegExp): unknown =>
    t.throws(run, { instanceOf: InvalidOption, message });
  refuses(() => actors.of(7 as never), /not ‹7›; write String\(id\)/);
  refuses(() => actors.of('\ud800'), /well-formed/);
  refuses(() => dispatch(actors, 'tea' as never), /send ‹'tea'› to one of them, with \.of\(key\)/);
  const spawn = (props: object) => () => spawnSharded(system, (n) => n, 'other', props);
  refuses(spawn({ shards: 0 }), /shards must be a whole number from 1 to 4096, not 0/);
  refuses(spawn({ replicas: '3' }), /replicas must be/);
  refuses(spawn({ spreadBy: 'zone' }), /metadata: \{ zone/);
  refuses(spawn({ durable: true }), /needs a directory/);
  refuses(spawn({ shard: 3 }), /shard/);
  refuses(spawn({ initialState: { f: spawn } }), /initialState of 'other' cannot be sent/);
  refuses(() => flush(actors.of('ann')), /await multicast/);
  const nobody = spawnSharded(system, (n) => n, 'nobody', { replica: false });
  await t.throwsAsync(domain.until(ask(nobody.of('ann'), 1, { replies: 'one' })), {
    message: /no process holds shard \d+ of 'nobody'/,
  });
  await t.throwsAsync(domain.until(actors.giveUp(3)), { message: /shard 3 of 'lists' is not lost: it is on a/ });
  t.truthy(explain(actors).summary);
});

test("the option groups and authorize know the shards by their actors' name", async (t) => {
  const asked = new Set<string>();
  const authorize = (request: object): true => ('group' in request && asked.add(String(request.group)), true);
  const domain = await started(t, {
    nodes: 4,
    groups: { groups: ['lists'], authorize },
    spawn: (system) => lists(system),
  });
  await writeAll(domain, keysUpTo(20), 1);
  t.deepEqual([...asked], ['lists']);
});

test('a holder reads what another process has just confirmed, although it has not delivered that yet', async (t) => {
  const domain = await started(t, {
    nodes: 4,
    network: { delay: [1, 9] },
    spawn: (system) => lists(system, { shards: 1 }),
  });
  const { holders = [] } = (await settled(domain)).shards[0] ?? {};
  const caller = domain.nodes.find(({ name }) => !holders.includes(name)) ?? t.fail();
  for (let n = 1; n <= 30; n++) {
    const counts = multicast(caller.actors.of('ann'), n).delivered.then(() =>
      Promise.all(holders.map((name) => read(domain.node(name).actors.of('ann'), (got) => got.length))),
    );
    t.deepEqual(await domain.until(counts), [n, n, n]);
  }
});

secondTier('no node hears of the past of a shard that it does not hold', async (t) => {
  const domain = await started(t, { nodes: 6, spawn: (system) => lists(system) });
  for (const { actors } of domain.nodes) await readAll(domain, keysUpTo(20), actors);
  t.deepEqual(
    domain.nodes.flatMap(({ system }) => [...(hostOf(system).incarnation.core?.pasts.keys() ?? t.fail())]),
    [],
  );
});

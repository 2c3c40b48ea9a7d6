/** Rule Z17: a request reaches the group that holds its shard, once and in its caller's order. */
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import { firstValueFrom, map } from 'rxjs';
import { outside } from '../../../actors/groups/host/nact/nact-internals.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { groupHolding } from '../../../actors/groups/host/node-parts/shard-route.js';
import { ask, environment, groupRef, multicast, spawnReplicated } from '../../../actors/index.js';
import { keyedRef } from '../../../actors/groups/messages/references.js';
import { type KeyedContext, type ShardedProps, spawnSharded } from '../../../actors/sharding/index.js';
import { shardOf } from '../../../actors/sharding/keys.js';
import { testDomain, type TestDomainOptions } from '../../../actors/testkit/index.js';
import { secondTier, sweep } from '../../harness/tiers.js';
import { keysUpTo, listed, type Lists, placementOf, readAll } from './kit.js';

const shards = 4;
/** So many sends of 3 MB make a group of all shards hold its callers back. */
const backlog = 3 * shards;
/** One key of each shard. */
const keys = [0, 1, 2, 3].map((shard) => keysUpTo(50).find((key) => shardOf(key, shards) === shard) as string);
const last = keys[3] as string;
const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i + 1);

function packed(system: Ref<never>, props: ShardedProps<unknown[]>): Lists {
  const keep = (got: unknown[], message: unknown, ctx: KeyedContext<unknown, number>) => {
    if (message === 'throw') throw new Error('as ordered');
    if (message === 'sleep') return new Promise<unknown[]>((wake) => environment(system).after(300, () => wake(got)));
    if (message === 'fill') for (const _ of upTo(backlog)) ctx.send(groupRef(system, 'end'), new Uint8Array(3_000_000));
    if (message !== 'mute') ctx.reply(got.length + 1);
    return [...got, message];
  };
  const own = { initialState: [], shards, packed: true, immutable: true, compare: false };
  return spawnSharded(system, keep, 'lists', { durable: false, ...own, ...props });
}

/** Refs as a message brings them to a node that has not spawned the actors. */
function stranger(system: Ref<never>): Lists {
  const of: Lists['of'] = (key) => outside(keyedRef(hostOf(system), `lists+${shardOf(key, shards)}of${shards}`, key));
  return { of } as Lists;
}

/** Nodes a and b hold the shards, c only calls, and all others are strangers. */
async function started(
  t: ExecutionContext,
  props: ShardedProps<unknown[]> = {},
  more?: Partial<TestDomainOptions<Lists>>,
) {
  const spawn = (system: Ref<never>, name: string) =>
    name > 'c' ? stranger(system) : packed(system, { ...props, replica: name !== 'c' });
  const domain = await testDomain({ nodes: 4, spawn, groups: { directory: '/data' }, ...more });
  t.teardown(() => domain.stop());
  const at = (name: string): Lists => domain.node(name).actors;
  await domain.until(() => placementOf(at('c'))?.isSettled === true && placementOf(at('c'))?.nodes.length === 2);
  /** Begins a split that the holders apply only after 300 ms. Later requests are behind it. */
  const splitSlowly = async (): Promise<void> => {
    dispatch(at('c').of(last), 'sleep');
    at('c')
      .split(0)
      .catch(() => undefined);
    await domain.advance(50);
  };
  return { domain, at, splitSlowly };
}

/** Calls in each of the ways in turn. */
function call(ref: ReturnType<Lists['of']>, message: unknown, turn: number): unknown {
  if (turn % 4 === 0) return dispatch(ref, message);
  if (turn % 4 === 1) return multicast(ref, message).delivered;
  return ask(ref, message, { replies: turn % 4 === 2 ? 'one' : 'all', timeout: 30_000 });
}

for (const durable of sweep([false, true])) {
  for (const crashAt of [0, 3, 12]) {
    const how = `${durable ? 'on disk' : 'in memory'}${crashAt > 0 ? `, with a crash in turn ${crashAt}` : ''}`;
    secondTier(`Z17: calls go through splits once and in order, ${how}`, async (t) => {
      const { domain, at } = await started(t, { durable }, { seed: 1 + crashAt });
      const callers = ['b', 'c', 'd'];
      const splits = at('c')
        .split(0)
        .then(() => at('c').split(3));
      const calls: unknown[] = [splits];
      for (const turn of upTo(30)) {
        for (const name of callers) calls.push(...keys.map((key) => call(at(name).of(key), [name, turn], turn)));
        if (turn === crashAt) domain.crash('a');
        await domain.advance(turn / 4);
      }
      await domain.until(Promise.all(calls));
      for (const got of (await readAll(domain, keys, at('c'))) as [string, number][][]) {
        const turns = callers.map((name) => got.filter(([from]) => from === name).map(([, turn]) => turn));
        t.deepEqual(turns, [upTo(30), upTo(30), upTo(30)]);
      }
      await domain.expectConverged();
    });
  }
}

test('Z17: a caller sees nothing of the group that has split its shard off', async (t) => {
  const { domain, at, splitSlowly } = await started(t, { durable: true });
  await splitSlowly();
  const receipt = multicast(at('c').of(last), 1);
  const { id } = receipt;
  const asked = ask(at('c').of(last), 2, { replies: 'all' });
  const thrown = multicast(at('c').of(last), 'throw').delivered;
  const [replies, count] = await domain.until(Promise.all([asked, at('c').count(), receipt.durable, thrown]));
  t.deepEqual([replies.map(({ value }) => value), replies.missing, count, receipt.id], [[2, 2], [], 1, id]);
  t.deepEqual(await domain.until(listed(at('c').keys())), [last]);
  await domain.until(at('c').clear());
  t.is(await domain.until(at('c').count()), 0);
});

test('Z17: a question that gets no reply holds up no later call', async (t) => {
  const { domain, at } = await started(t);
  const mute = ask(at('c').of(last), 'mute', { replies: 'one', timeout: 8000 });
  await domain.until(at('c').split(0));
  t.like(await domain.until(ask(at('c').of(last), 2, { replies: 'one', timeout: 1000 })), [{ value: 2 }]);
  t.like(await t.throwsAsync(domain.until(mute)), { name: 'AskTimedOut', mayHaveTakenEffect: true });
});

test('Z17: calls from before the table keep their order', async (t) => {
  const calls: unknown[] = [];
  const spawn = (system: Ref<never>, name: string): Lists => {
    const lists = name === 'd' ? stranger(system) : packed(system, { replica: name !== 'c' });
    const key = keys['abcd'.indexOf(name)] as string;
    calls.push(...upTo(10).map((turn) => call(lists.of(key), turn, turn)));
    return lists;
  };
  const { domain } = await started(t, {}, { spawn });
  await domain.until(Promise.all(calls));
  t.deepEqual(
    await readAll(domain, keys),
    keys.map(() => upTo(10)),
  );
});

test('Z17: calls that wait for a group have their limits and their time', async (t) => {
  const domain = await testDomain({ nodes: 1, spawn: stranger, groups: { limits: { queueLengthMax: 20 } } });
  t.teardown(() => domain.stop());
  const ref = domain.node('a').actors.of(last);
  const since = domain.now;
  for (const turn of upTo(19)) dispatch(ref, turn);
  const asked = ask(ref, 0, { replies: 'one', timeout: 700 });
  t.throws(() => multicast(ref, 0), { name: 'GroupFull' });
  const error = await t.throwsAsync(domain.until(asked), { message: /no process holds shard 3 of 'lists'/ });
  t.like(error, { name: 'AskTimedOut', mayHaveTakenEffect: false });
  t.is(Math.round((domain.now - since) / 100), 7);
  t.deepEqual(await readAll(domain, [last], packed(domain.node('a').system, {})), [upTo(19)]);
});

test('Z17: a later call does not overtake one whose verdict is late', async (t) => {
  const { domain, at, splitSlowly } = await started(t);
  await splitSlowly();
  // the old group falls further behind in each turn, and has said nothing of the shard when the new one begins
  for (const turn of upTo(12)) {
    dispatch(at('c').of(keys[0] as string), 'sleep');
    if (turn > 2) dispatch(at('c').of(last), turn - 2);
    await domain.advance(160);
  }
  t.deepEqual(await readAll(domain, [last], at('c')), [upTo(10)]);
});

test('Z17: a call at the moment when the table comes stays behind those that wait for it', async (t) => {
  const { domain } = await started(t);
  const lists = packed(domain.node('d').system, { replica: false });
  dispatch(lists.of(last), 1);
  await domain.until(firstValueFrom(lists.placement.pipe(map(() => multicast(lists.of(last), 2).delivered))));
  t.deepEqual(await readAll(domain, [last], lists), [[1, 2]]);
});

test('Z17: the calls of one turn are one batch', async (t) => {
  const { domain, at } = await started(t);
  const { inbox } = hostOf(domain.node('c').system);
  for (const key of [...keys, ...keys]) dispatch(at('c').of(key), 1);
  const requests = inbox.events.flatMap((event) => (event.kind === 'request' ? [event] : []));
  const heads = requests.map(({ group, number, replies }, i) => `${group} ${number - i} ${replies}`);
  t.deepEqual([heads.length, new Set(heads).size], [8, 1]);
});

for (const hasMoved of [false, true]) {
  test(`Z17: a restart of all holders loses the verdict on a call that ${hasMoved ? 'had moved' : 'took effect'}`, async (t) => {
    const { domain, at, splitSlowly } = await started(t, { durable: true }, { nodes: 5 });
    if (hasMoved) await splitSlowly();
    else dispatch(at('c').of(last), 'sleep');
    const outcome = multicast(at('c').of(last), 1).durable.catch((error: unknown) => error);
    await domain.advance(50);
    domain.losePower('a', 'b');
    for (const name of 'ab') domain.start(name);
    if (hasMoved) t.like(await domain.until(outcome), { name: 'MulticastFailed', mayHaveBeenDelivered: true });
    else t.is(await domain.until(outcome), undefined);
    t.deepEqual(await readAll(domain, [last], at('c')), [hasMoved ? [] : [1]]);
  });
}

test('Z17: calls to a lost group fail, whether they are under way or wait', async (t) => {
  const { domain, at } = await started(t, {}, { nodes: 5 });
  const failure = () => multicast(at('c').of(last), 1).delivered.catch((error: unknown) => error);
  for (const name of 'ab') domain.crash(name);
  const underway = failure();
  await domain.until(() => !hostOf(domain.node('c').system).domain.value?.groups.has('lists+0of4'));
  const since = domain.now;
  t.like(await domain.until(Promise.all([underway, failure()])), [
    { name: 'ShardLost', shard: 3, maybeDone: true },
    { name: 'ShardLost', shard: 3, maybeDone: false },
  ]);
  t.true(domain.now - since < 5000);
});

test('Z17: a node that comes back with an outdated table finds the new groups', async (t) => {
  const { domain, at } = await started(t, { waitForHolders: false }, { nodes: 7 });
  const host = hostOf(domain.node('c').system);
  await domain.until(at('c').split(0));
  domain.partition(['c']);
  for (const name of 'ab') domain.crash(name);
  await domain.until(() => !hostOf(domain.node('d').system).domain.value?.groups.has('lists'));
  await domain.until(domain.start('a').actors.ready());
  const { incarnation } = host;
  domain.heal();
  await domain.until(() => host.incarnation !== incarnation);
  await domain.until(Promise.all(upTo(5).flatMap((turn) => keys.map((key) => call(at('c').of(key), turn, turn)))));
  t.deepEqual(
    await readAll(domain, keys, at('c')),
    keys.map(() => upTo(5)),
  );
});

test('Z17: calls that wait go on in the next incarnation of their node', async (t) => {
  const domain = await testDomain({ spawn: stranger });
  t.teardown(() => domain.stop());
  const { id, actors } = domain.node('c');
  const calls = upTo(5).map((turn) => call(actors.of(last), turn, turn));
  domain.partition(['c']);
  await domain.until(() => hostOf(domain.node('a').system).domain.value?.nodes.length === 2);
  const lists = packed(domain.node('a').system, { waitForHolders: false });
  domain.heal();
  await domain.until(Promise.all(calls));
  t.not(domain.node('c').id, id);
  t.deepEqual(await readAll(domain, [last], lists), [upTo(5)]);
});

test('Z17: outside a domain neither a table nor a guess leads to another group', async (t) => {
  const { domain } = await started(t);
  for (const name of 'cd') {
    const { incarnation, shards } = hostOf(domain.node(name).system);
    const configs = [incarnation.domain, undefined];
    const groups = configs.map((each) => groupHolding({ shards, incarnation: { domain: each } }, 'lists+3of4'));
    t.deepEqual(groups, ['lists+0of4', undefined]);
  }
});

secondTier('Z17: a slow target can ask the shard whose sends wait for it', async (t) => {
  const { domain, at } = await started(t);
  const answers: unknown[] = [];
  const askBack = async (state: number): Promise<number> => {
    answers.push((await ask(at('c').of(last), 'back', { replies: 'one' }))[0]?.value);
    return state;
  };
  spawnReplicated(domain.node('c').system, askBack, 'end', { initialState: 0 });
  dispatch(at('a').of(last), 'fill');
  await domain.until(() => answers.length === backlog, 4000);
  t.deepEqual(answers, upTo(backlog + 1).slice(1));
});

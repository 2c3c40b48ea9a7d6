/** Rule Z17: a request reaches the group that holds its shard, once and in its caller's order. */
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import { outside } from '../../../actors/host/nact/nact-internals.js';
import { hostOf } from '../../../actors/host/registry.js';
import { ask, environment, multicast } from '../../../actors/index.js';
import { keyedRef } from '../../../actors/messages/references.js';
import { type KeyedContext, type ShardedProps, spawnSharded } from '../../../actors/sharding/index.js';
import { shardOf } from '../../../actors/sharding/keys.js';
import { testDomain, type TestDomainOptions } from '../../../actors/testkit/index.js';
import { keysUpTo, listed, type Lists, placementOf, readAll } from './kit.js';

const shards = 4;
/** One key of each shard. */
const keys = [0, 1, 2, 3].map((shard) => keysUpTo(50).find((key) => shardOf(key, shards) === shard) as string);
const last = keys[3] as string;
const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i + 1);

function packed(system: Ref<never>, props: ShardedProps<unknown[]>): Lists {
  const keep = (got: unknown[], message: unknown, ctx: KeyedContext<unknown, number>) => {
    if (message === 'throw') throw new Error('as ordered');
    if (message === 'sleep') return new Promise<unknown[]>((wake) => environment(system).after(300, () => wake(got)));
    if (message !== 'mute') ctx.reply(got.length + 1);
    return [...got, message];
  };
  const own = { initialState: [], shards, packed: true, immutable: true, compare: false };
  return spawnSharded(system, keep, 'lists', { ...own, ...props });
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

for (const durable of [false, true]) {
  for (const crashAt of [0, 3, 6, 12]) {
    const how = `${durable ? 'on disk' : 'in memory'}${crashAt > 0 ? `, with a crash in turn ${crashAt}` : ''}`;
    test(`Z17: calls go through splits once and in order, ${how}`, async (t) => {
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

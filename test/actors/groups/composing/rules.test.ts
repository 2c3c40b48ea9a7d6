/** One scenario for each part of the rules M1 to M9 in docs/internals/protocol.md. */
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import {
  BacklogFull,
  domain as domainOf,
  explain,
  flush,
  groupRef,
  leave,
  multicast,
  type ReplicatedProps,
  spawnReplicated,
} from '../../../../actors/index.js';
import { memberOf } from '../../../../actors/groups/host/registry.js';
import type { TestDomain, TestDomainOptions } from '../../../../actors/testkit/index.js';
import { effectBytesMax, sendsBytesMax } from '../../../../lib/limits.js';
import { haveLagged } from '../../../harness/simulated-faults.js';
import { type Ctx, drained, type Got, gotBy, messagesOf, recorder, type Recorder, started, upTo } from './kit.js';

type Props = ReplicatedProps<Got[], unknown>;

/** What a {@link doer} is told. It ignores all other messages. */
interface Order {
  readonly send?: unknown;
  readonly after?: readonly [millis: number, message: unknown, name?: string];
  readonly cancel?: string;
  readonly throws?: true;
}

/** The group `source`, which does as it is told. It sends to the group `target`. */
function doer(system: Ref<never>, props?: Props): Recorder {
  const target = groupRef(system, 'target');
  const act = ({ send, after, cancel, throws }: Order, ctx: Ctx): void => {
    if (send !== undefined) ctx.send(target, send);
    if (after) ctx.after(after[0], after[1], { name: after[2] });
    if (cancel !== undefined) ctx.cancel(cancel);
    if (throws) throw new Error('as told');
  };
  return recorder(system, 'source', act, props);
}

/** A domain in which these nodes have the source, and those the target. */
async function stage(
  t: ExecutionContext,
  homes: { readonly source: string; readonly target?: string },
  props: { readonly source?: Props; readonly target?: Props } = {},
  options: Partial<TestDomainOptions<unknown>> = {},
) {
  const isDurable = props.source?.durable ?? props.target?.durable;
  const domain = await started(t, {
    ...options,
    groups: { ...options.groups, ...(isDurable && { directory: 'data' }) },
    spawn: (system, name) => ({
      source: homes.source.includes(name) ? doer(system, props.source) : undefined,
      target: homes.target?.includes(name) ? recorder(system, 'target', undefined, props.target) : undefined,
    }),
  });
  const source = (node: string) => domain.node(node).actors.source as Recorder;
  const target = (node: string) => domain.node(node).actors.target as Recorder;
  return {
    domain,
    source,
    target,
    order: (node: string, ...orders: Order[]) => orders.forEach((order) => dispatch(source(node), order)),
    /** The messages of the timers that have fired. */
    fired: async (node: string) => (await messagesOf(domain, source(node))).filter((each) => typeof each !== 'object'),
    got: (node: string) => messagesOf(domain, target(node)),
  };
}

function takenIn({ trace }: TestDomain<unknown>): number {
  return trace.filter(({ e }) => e === 'taken').length;
}

/** Moves the wall clocks of these nodes ahead. */
function skip(domain: TestDomain<unknown>, nodes: string, millis: number): void {
  for (const node of nodes) haveLagged(domain, node, -millis);
}

test('M1: a joiner gets the timers and the outbox, and goes on alone', async (t) => {
  const homes = { source: 'ad', target: 'e' };
  const { domain, source, order, fired, got } = await stage(t, homes);
  order('a', { send: 1, after: [3000, 'ring'] });
  await domain.until(flush(source('a')));
  await domain.join('d');
  await gotBy(domain, source('d'));
  await domain.until(leave(source('a')));
  await domain.join('e');
  await domain.advance(3000);
  t.deepEqual([await fired('d'), await got('e')], [['ring'], [1]]);
});

test('M1: a snapshot has the counters, so a repetition after a restart is dropped', async (t) => {
  const props = { source: { durable: true }, target: { durable: true, snapshotEvery: 1 } };
  const { domain, source, order, got } = await stage(t, { source: 'a', target: 'b' }, props);
  order('a', { send: 1 });
  await domain.until(() => takenIn(domain) > 0);
  // the source never hears of it
  domain.crash('a');
  await domain.advance(100);
  domain.losePower();
  for (const node of 'abc') domain.start(node);
  await drained(domain, source('a'));
  t.deepEqual(await got('b'), [1]);
});

test('M1: digests find a replica that differs only in a timer', async (t) => {
  const spawn = (system: Ref<never>, name: string) =>
    spawnReplicated(system, (n: number, _: string, ctx) => (ctx.after(name === 'c' ? 8e6 : 9e6, 'ring'), n), 'odd', {
      initialState: 0,
      digests: 1,
    });
  const domain = await started(t, { spawn });
  dispatch(domain.node('a').actors, 'go');
  await domain.advance(1000);
  t.true(explain(domain.node('c').actors).timers!.nextIn > 8.5e6);
});

test('M2: a throw discards the sends, timers and cancels of its call', async (t) => {
  const { domain, order, fired, got } = await stage(t, { source: 'ab', target: 'c' });
  order('b', { after: [50, 'kept', 'x'] }, { send: 1, after: [9, 'void'], cancel: 'x', throws: true }, { send: 2 });
  await domain.advance(200);
  t.deepEqual([await fired('a'), await got('c')], [['kept'], [2]]);
});

test('M2: onView sends and sets timers, so a group reacts to a death once', async (t) => {
  const spawn = (system: Ref<never>) => {
    const target = recorder(system, 'target');
    const onView: Props['onView'] = (_got, { left }, ctx) => {
      for (const { name } of left) ctx.send(target, name);
      for (const { name } of left) ctx.after(100, name);
    };
    return { target, source: recorder(system, 'source', undefined, { onView }) };
  };
  const domain = await started(t, { spawn });
  domain.crash('a');
  await domain.advance(3000);
  const { source, target } = domain.node('c').actors;
  t.deepEqual([await messagesOf(domain, source), await messagesOf(domain, target)], [['a'], ['a']]);
});

test('M3: timers fire once, by deadline, then by creation, and a name replaces', async (t) => {
  const { domain, order, fired } = await stage(t, { source: 'abc' });
  order(
    'a',
    { after: [5, 'replaced', 'x'] },
    { after: [90, 6, 'x'] },
    ...upTo(5).map((n): Order => ({ after: [40, n] })),
  );
  await domain.advance(500);
  t.deepEqual(await fired('c'), upTo(6));
});

test('M3: a cancel that is ordered first wins, and its fire takes no other timer early', async (t) => {
  const { domain, source, order, fired } = await stage(t, { source: 'abc' }, {}, { network: { delay: [5, 5] } });
  order('a', { after: [100, 'cancelled', 'x'] }, { after: [1000, 'later'] });
  await domain.advance(98);
  // the relay applies this only after it has multicast the fire
  multicast(source('a'), { cancel: 'x' }, { uniform: true });
  await domain.advance(500);
  t.deepEqual(await fired('c'), []);
  await domain.advance(500);
  t.deepEqual(await fired('c'), ['later']);
});

test('M3: the next oldest member fires what the last has left', async (t) => {
  const { domain, order, fired } = await stage(t, { source: 'abc' });
  order('b', { after: [100, 'ring'] });
  await domain.advance(99);
  domain.crash('a');
  await domain.advance(3000);
  t.deepEqual(await fired('c'), ['ring']);
});

test('M3: a delay above 2^31 ms outlasts a restart, and fires when it is overdue', async (t) => {
  const { domain, source, order, fired } = await stage(t, { source: 'a' }, { source: { durable: true } }, { nodes: 1 });
  order('a', { after: [2 ** 32 + 5, 'ring'] });
  await domain.advance(1000);
  await domain.until(flush(source('a')));
  t.deepEqual(await fired('a'), []);
  domain.losePower();
  await domain.join('a');
  skip(domain, 'a', 2 ** 32);
  await domain.advance(2000);
  t.deepEqual(await fired('a'), ['ring']);
});

test('M3: the delay of a timer of onView begins after the view', async (t) => {
  const onView: Props['onView'] = (_got, { left }, ctx) => void (left.length > 0 && ctx.after(500, 'ring'));
  const { domain, source, fired } = await stage(t, { source: 'ab' }, { source: { onView } });
  await domain.advance(1000);
  await domain.until(leave(source('a')));
  await domain.advance(400);
  t.deepEqual(await fired('b'), []);
  await domain.advance(200);
  t.deepEqual(await fired('b'), ['ring']);
});

test('M4: a burst of timers fires in steps', async (t) => {
  const act = (count: number, ctx: Ctx) => upTo(count).forEach(() => ctx.after(10, 0));
  const domain = await started(t, { nodes: 2, spawn: (system) => recorder(system, 'burst', act) });
  dispatch(domain.node('a').actors, 1500);
  await domain.advance(500);
  t.is((await gotBy(domain, domain.node('b').actors)).length, 1501);
  let underway = 0;
  let most = 0;
  for (const record of domain.trace.filter(({ p }) => p === domain.node('a').id)) {
    if (record.e === 'send' || record.e === 'deliver') underway += record.e === 'send' ? 1 : -1;
    most = Math.max(most, underway);
  }
  t.is(most, 1000);
});

test('M5: an epoch outlasts joins and crashes, and the views of other groups', async (t) => {
  const { domain, source, order, got } = await stage(t, { source: 'abd', target: 'ce' });
  for (const [send, change] of ['d', 'e', 'a', 'f'].entries()) {
    order('b', { send });
    if (change === 'a') domain.crash(change);
    else await domain.join(change);
    await domain.expectConverged();
  }
  await drained(domain, source('b'));
  t.deepEqual(await got('c'), [0, 1, 2, 3]);
  t.is(new Set(domain.trace.flatMap((record) => (record.e === 'posted' ? record.f : []))).size, 1);
});

test('M5: after forceOn a source that has gone back uses no number twice', async (t) => {
  const props = { source: { durable: true }, target: { durable: true } };
  const { domain, source, order, got } = await stage(t, { source: 'bc', target: 'a' }, props, { nodes: 5 });
  order('b', { send: 1 });
  await drained(domain, source('b'));
  domain.crash('c');
  order('b', { send: 2 }, { send: 3 });
  await drained(domain, source('b'));
  // the target keeps its counter, and only the older log of the source is left
  domain.losePower();
  for (const node of 'ac') domain.start(node);
  await domain.advance(4000);
  await domain.until(domainOf(domain.node('a').system).forceOn(['a', 'c']));
  t.deepEqual(await messagesOf(domain, source('c')), [{ send: 1 }]);
  order('c', { send: 4 });
  await drained(domain, source('c'));
  t.deepEqual(await got('a'), [1, 2, 3, 4]);
});

for (const when of ['without members', 'during a join']) {
  test(`M5: ${when}, a source goes on from an excluded replica and uses no number twice`, async (t) => {
    const { domain, source, order, got } = await stage(t, { source: 'bc', target: 'a' }, {}, { groups: { voters: 3 } });
    order('b', { send: 1 });
    await drained(domain, source('b'));
    domain.partition(['c']);
    await domain.advance(3000);
    order('b', { send: 2 });
    await drained(domain, source('b'));
    if (when === 'without members') await domain.until(leave(source('b')));
    domain.heal();
    if (when === 'during a join') {
      await domain.until(() => memberOf(source('b')).replica.view?.members.length === 2);
      domain.partition(['b']);
      domain.crash('b');
      domain.heal();
    }
    await domain.expectConverged();
    t.deepEqual(await messagesOf(domain, source('c')), [{ send: 1 }]);
    order('c', { send: 3 });
    await drained(domain, source('c'));
    t.deepEqual(await got('a'), [1, 2, 3]);
  });
}

test('M6: a send does not leave while only the relay has its cause', async (t) => {
  const { domain, order, got } = await stage(t, { source: 'abc', target: 'a' });
  domain.partition(['a']);
  order('a', { send: 'lost' });
  await domain.advance(300);
  t.true(domain.trace.some(({ e }) => e === 'posted'));
  t.false(domain.trace.some(({ e }) => e === 'ask'));
  domain.heal();
  await domain.advance(1000);
  t.deepEqual(await got('a'), ['lost']);
});

test('M6: a send of a durable source does not leave before its cause is on all disks', async (t) => {
  const { domain, source, order, got } = await stage(t, { source: 'ab', target: 'c' }, { source: { durable: true } });
  await domain.expectConverged();
  const release = domain.disk('b').holdSyncs();
  order('a', { send: 1 });
  await domain.advance(300);
  t.deepEqual(await got('c'), []);
  release();
  await drained(domain, source('a'));
  t.deepEqual(await got('c'), [1]);
});

test('M7: a source keeps a send until a durable target has it on all disks', async (t) => {
  const { domain, source, order, got } = await stage(t, { source: 'a', target: 'bc' }, { target: { durable: true } });
  await domain.expectConverged();
  const release = domain.disk('c').holdSyncs();
  order('a', { send: 1 });
  await domain.advance(500);
  t.like(explain(source('a')).sends, [{ count: 1 }]);
  release();
  await drained(domain, source('a'));
  t.deepEqual(await got('b'), [1]);
});

for (const moment of ['before', 'after'] as const) {
  test(`M7: the relay dies ${moment} the target has a send, and its successor repeats it`, async (t) => {
    const { domain, source, order, got } = await stage(t, { source: 'ab', target: 'c' });
    order('b', { send: 1 });
    await domain.until(() => domain.trace.some(({ e }) => e === (moment === 'before' ? 'posted' : 'taken')));
    domain.crash('a');
    order('b', { send: 2 });
    await drained(domain, source('b'));
    t.deepEqual(await got('c'), [1, 2]);
  });
}

test('M7: a batch that the target has taken only in part is not overtaken by the next', async (t) => {
  const { domain, source, order, got } = await stage(
    t,
    { source: 'a', target: 'bc' },
    { target: { queueLengthMax: 8 } },
  );
  const messages = upTo(12).map((n) => String(n).padEnd(10_000));
  order('a', ...messages.map((send) => ({ send })));
  await drained(domain, source('a'));
  t.deepEqual((await got('c')).map(Number), upTo(12));
});

test('M7: a message at which the target throws counts as received', async (t) => {
  const seen: number[] = [];
  const refuse = (n: number): void => {
    seen.push(n);
    if (n === 1) throw new Error('no ones');
  };
  const spawn = (system: Ref<never>) => ({ source: doer(system), target: recorder(system, 'target', refuse) });
  const domain = await started(t, { nodes: 1, spawn });
  for (const send of [1, 2]) dispatch(domain.node('a').actors.source, { send });
  await domain.advance(1000);
  t.deepEqual(seen, [1, 2]);
});

test('M7: no group awaits another, so a cycle goes on and drains', async (t) => {
  const spawn = (system: Ref<never>, name: string) => {
    const next = groupRef<number>(system, { a: 'b', b: 'c' }[name] ?? 'a');
    return recorder(system, name, (n: number, ctx) => n < 9 && ctx.send(next, n + 1));
  };
  const domain = await started(t, { spawn });
  for (const { actors } of domain.nodes) dispatch(actors, 1);
  await domain.advance(1000);
  for (const { actors } of domain.nodes) {
    t.deepEqual(await messagesOf(domain, actors), upTo(9));
    t.is(explain(actors).sends, undefined);
  }
});

test('M8: a target that has begun anew counts from the first unconfirmed send', async (t) => {
  const { domain, source, order, got } = await stage(t, { source: 'a', target: 'c' });
  order('a', { send: 1 });
  await drained(domain, source('a'));
  domain.crash('c');
  order('a', { send: 2 });
  await domain.join('c');
  await domain.advance(6000);
  t.deepEqual(await got('c'), [2]);
});

test('M8: the outbox for an absent target is full at the same send in all replicas, and explain names it', async (t) => {
  const large = new Uint8Array(effectBytesMax - 100);
  const spawn = (system: Ref<never>) => {
    const target = groupRef(system, 'target');
    const fill = (count: number, ctx: Ctx) => upTo(count).forEach(() => ctx.send(target, large));
    const errors: unknown[] = [];
    const onCrash: Props['onCrash'] = (_message, error, ctx) => (errors.push(error), ctx.resume);
    return { errors, source: recorder(system, 'source', fill, { onCrash }) };
  };
  const domain = await started(t, { nodes: 2, spawn });
  const count = sendsBytesMax / effectBytesMax;
  for (const message of [2, count - 1, 1]) dispatch(domain.node('b').actors.source, message);
  await domain.advance(100);
  for (const { actors } of domain.nodes) {
    t.true(actors.errors.length === 1 && actors.errors[0] instanceof BacklogFull);
    t.regex(String(actors.errors[0]), /'target'/);
    t.like(explain(actors.source).sends, [{ target: 'target', count: 3 }]);
  }
});

test('M9: the sends of an earlier epoch come first', async (t) => {
  const homes = { source: 'a', target: 'b' };
  const { domain, source, order, got } = await stage(t, homes, { source: { durable: true } }, { nodes: 1 });
  for (const send of upTo(3)) {
    await gotBy(domain, source('a'));
    order('a', { send });
    await domain.until(flush(source('a')));
    domain.losePower('a');
    await domain.join('a');
  }
  await domain.join('b');
  await drained(domain, source('a'));
  t.deepEqual(await got('b'), upTo(3));
});

test('M3: a deadline at which the function throws comes again ever more slowly, until it works', async (t) => {
  const times: number[] = [];
  const sweep = (_message: unknown, ctx: Ctx): void => {
    if (times.push(ctx.time) <= 12) throw new Error('a bug');
  };
  const deadline = (got: Got[]) => (got.length < 2 ? { at: 0, message: 'sweep' } : undefined);
  const domain = await started(t, { nodes: 1, spawn: (system) => recorder(system, 'it', sweep, { deadline }) });
  await domain.advance(60_000);
  const pauses = times.slice(1).map((time, i) => Math.round((time - times[i]!) / 1000));
  t.deepEqual(pauses, [0, 0, 0, 0, 0, 1, 1, 3, 5, 10, 10, 10, 0]);
});

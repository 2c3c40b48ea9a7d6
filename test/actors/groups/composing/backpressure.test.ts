/** Rule M11: a slow target holds back the outside callers of its sources. */
import test, { type ExecutionContext } from 'ava';
import { dispatch, stop } from 'nact';
import {
  ask,
  environment,
  explain,
  flush,
  groupRef,
  leave,
  leaveDomain,
  multicast,
  read,
} from '../../../../actors/index.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { spawnSharded } from '../../../../actors/sharding/index.js';
import type { TestDomainOptions } from '../../../../actors/testkit/index.js';
import { requestsMax } from '../../../../lib/limits.js';
import { type Ctx, drained, messagesOf, type Recorder, recorder, started, upTo } from './kit.js';
import { rangeOf } from '../../../../actors/groups/queues/requests.js';
import { secondTier, sweep } from '../../../harness/tiers.js';

const large = new Uint8Array(3_000_000);

/** A chain from `first` over `second` to an end that stands still, and has filled the outbox of `second`. */
async function jammed(t: ExecutionContext, groups?: TestDomainOptions<unknown>['groups']) {
  const end = { isSlow: true };
  const domain = await started(t, {
    groups,
    spawn(system, node) {
      const stand = async () => {
        while (end.isSlow) await new Promise<void>((resolve) => environment(system).after(200, resolve));
      };
      if (node === 'c') recorder(system, 'end', stand);
      const stage = (name: string, act: (message: unknown, ctx: Ctx) => void) =>
        node === 'c' ? groupRef<unknown, never>(system, name) : recorder(system, name, act);
      const second = stage('second', (message, ctx) => {
        if (message === 'round') ctx.send(groupRef(system, 'first'), 'back');
        if (message === 'fill') for (const _ of upTo(3)) ctx.send(groupRef(system, 'end'), large);
        if (message === 'fill') ctx.after(2000, 'round');
      });
      return { second, first: stage('first', (message, ctx) => (ctx.reply('ok'), ctx.send(second, message))) };
    },
  });
  const first = (node: string) => domain.node(node).actors.first;
  dispatch(first('a'), 'fill');
  await domain.advance(500);
  const numbers = async (node: string) => (await messagesOf(domain, first(node))).filter(Number.isInteger);
  return { domain, end, first, numbers };
}

test('M11: all kinds of calls wait through a chain, and then go on in their order', async (t) => {
  const { domain, end, first, numbers } = await jammed(t);
  let ended = 0;
  const calls = (node: string, n: number) => {
    dispatch(first(node), n);
    return [multicast(first(node), n + 1).delivered, ask(first(node), n + 2, { replies: 'one' })];
  };
  const all = [...calls('b', 1), ...calls('c', 11), multicast(first('b'), 4).accepted, flush(first('b'))];
  const own = read(first('b'), (got) => got.map(({ message }) => message).filter((n) => Number(n) < 10));
  for (const call of [...all, own]) void call.then(() => ended++);
  await domain.advance(1000);
  t.deepEqual([ended, await numbers('a')], [0, []]);
  t.regex(explain(first('b')).waiting.join(), /calls are held back: the sends of 'second'/);
  end.isSlow = false;
  await domain.until(Promise.all(all));
  t.deepEqual(await domain.until(own), upTo(4));
  await domain.expectConverged();
  t.deepEqual(
    (await numbers('a')).filter((n) => Number(n) > 10),
    [11, 12, 13],
  );
});

test('M11: a caller that cannot wait is told, and its message has no effect', async (t) => {
  const { domain, end, first, numbers } = await jammed(t, { limits: { queueLengthMax: 20 } });
  const error = await t.throwsAsync(domain.until(ask(first('b'), 0, { replies: 'one', timeout: 100 })));
  t.like(error, { name: 'AskTimedOut', mayHaveTakenEffect: false });
  for (const n of upTo(19)) multicast(first('b'), n);
  t.throws(() => multicast(first('b'), 20), { name: 'GroupFull' });
  end.isSlow = false;
  t.deepEqual(await numbers('b'), upTo(19));
});

test('M11: timers and sends pass the held requests of their own node', async (t) => {
  const { domain, end, first } = await jammed(t, { limits: { queueLengthMax: 20 } });
  for (const n of upTo(19)) dispatch(groupRef(domain.node('a').system, 'first'), n);
  await domain.advance(3000);
  t.deepEqual(await messagesOf(domain, first('b')), ['fill', 'back']);
  end.isSlow = false;
});

secondTier('M11: a held request that would stop the sends of a busy node fails', async (t) => {
  const { domain, end, first } = await jammed(t);
  const { system } = domain.node('a');
  const { delivered } = multicast(groupRef(system, 'first', { timeout: 600_000 }), 1);
  rangeOf(hostOf(system).incarnation.requests, 'first').next += requestsMax;
  await t.throwsAsync(domain.until(delivered), { message: /wait ahead of the sends of 'second'/ });
  await domain.advance(1000);
  t.deepEqual(await messagesOf(domain, first('b')), ['fill', 'back']);
  end.isSlow = false;
});

for (const node of ['a', 'b']) {
  for (const how of ['leaves', 'is excluded']) {
    secondTier(`M11: held calls arrive once and in order if ${node} ${how}`, async (t) => {
      const { domain, end, first, numbers } = await jammed(t);
      const receipts = upTo(5).flatMap((n) => [multicast(first('c'), n), multicast(first(node), -n)]);
      await domain.advance(100);
      if (how === 'leaves') await domain.until(leave(first(node)));
      else domain.partition([node]);
      await domain.advance(4000);
      domain.heal();
      end.isSlow = false;
      await domain.until(Promise.all(receipts.map(({ stable }) => stable)));
      await domain.expectConverged();
      const got = (await numbers(node === 'a' ? 'b' : 'a')) as number[];
      t.deepEqual([got.filter((n) => n > 0), got.filter((n) => n < 0).map(Math.abs)], [upTo(5), upTo(5)]);
    });
  }
}

secondTier('M11: keyed calls wait for a target that has gone, and reads do not', async (t) => {
  const domain = await started(t, {
    spawn: (system, node) =>
      spawnSharded<number, number>(
        system,
        (sum, count, ctx) => (upTo(count).forEach(() => ctx.send(groupRef(system, 'end'), large)), sum + count),
        'keyed',
        { initialState: 0, shards: 1, replica: node === 'a' },
      ).of('key'),
  });
  const { system, actors } = domain.node('b');
  const end = recorder(system, 'end');
  await domain.until(multicast(actors, 1).delivered);
  await drained(domain, domain.node('a').actors as never);
  await domain.until(leave(end));
  await domain.until(multicast(actors, 3).delivered);
  const { delivered } = multicast(actors, 1);
  await domain.advance(1000);
  t.is(await domain.until(read(domain.node('c').actors, (sum) => sum)), 4);
  recorder(system, 'end');
  await domain.until(delivered);
});

const callbacks = {
  reads: (source: Recorder) => read(source, () => 0),
  flushes: flush,
  'multicasts to': (source: Recorder) => multicast(source, 'ack').delivered,
  asks: (source: Recorder) => ask(source, 'ack', { replies: 'one' }),
};

for (const [how, home] of sweep([
  ['reads', 'a'],
  ['flushes', 'a'],
  ['multicasts to', 'a'],
  ['asks', 'a'],
  ['multicasts to', 'b'],
  ['asks', 'b'],
] as const)) {
  test(`M11: a target at ${home} ${how} its source at a`, async (t) => {
    let got = 0;
    const domain = await started(t, {
      nodes: 2,
      spawn(system, node) {
        const pass = (n: unknown, ctx: Ctx) => (n === 'ack' ? ctx.reply(0) : ctx.send(groupRef(system, 'end'), large));
        const source: Recorder = node === 'a' ? recorder(system, 'source', pass) : groupRef(system, 'source');
        const callBack = async () => {
          await new Promise<void>((resolve) => environment(system).after(200, resolve));
          await callbacks[how](source);
          got += 1;
        };
        if (node === home) recorder(system, 'end', callBack);
        return source;
      },
    });
    for (const n of upTo(5)) {
      dispatch(domain.node('a').actors, n);
      await domain.advance(20);
    }
    t.regex(explain(domain.node('a').actors).waiting.join(), /2 calls are held back/);
    await domain.advance(4000);
    t.is(got, 5);
  });
}

secondTier('M11: nobody waits for ever behind a target that stands still, and no message is dropped', async (t) => {
  const { domain, end, first, numbers } = await jammed(t);
  dispatch(first('b'), 1);
  const receipt = multicast(first('b'), 2);
  const calls = [receipt.delivered, read(first('b'), () => t.fail()), flush(first('b'))];
  const errors: unknown[] = [];
  for (const call of calls) call.catch((error: unknown) => errors.push(error));
  await domain.advance(61_000);
  await t.throwsAsync(domain.until(receipt.accepted, 100), { name: 'MulticastFailed' });
  end.isSlow = false;
  t.like(errors, [{ mayHaveBeenDelivered: true }, { name: 'GroupFull' }, { name: 'GroupFull' }]);
  t.deepEqual(await numbers('b'), [1, 2]);
});

for (const [how, end] of Object.entries({ leave, stop, leaveDomain })) {
  test(`M11: the last member applies its held dispatches at ${how}`, async (t) => {
    let applied = 0;
    const domain = await started(t, { nodes: 1, spawn: (system) => recorder(system, 'end') });
    const { system, actors } = domain.node('a');
    const source = recorder(system, 'source', (_, ctx) => ctx.send(actors, ++applied));
    await domain.until(multicast(source, 0).delivered);
    for (const _ of upTo(6)) dispatch(source, large);
    void end(source);
    await domain.advance(2000);
    t.is(applied, 7);
  });
}

test('M11: a chain goes on while its end has not been spawned', async (t) => {
  const domain = await started(t, {
    nodes: 1,
    spawn(system) {
      const second = recorder(system, 'second', (_, ctx) => ctx.send(groupRef(system, 'end'), large));
      return recorder(system, 'first', (n, ctx) => ctx.send(second, n));
    },
  });
  const { system, actors } = domain.node('a');
  for (const n of upTo(6)) {
    await domain.until(multicast(actors, n).delivered);
    await domain.advance(100);
  }
  const end = recorder(system, 'end');
  await domain.advance(2000);
  t.is((await messagesOf(domain, end)).length, 6);
});

/** Runs `act` in the function of a group that gets sends. */
function inTarget(system: Parameters<typeof recorder>[0], act: () => unknown): void {
  const target = recorder(system, 'target', act);
  dispatch(
    recorder(system, 'trigger', (n, ctx) => ctx.send(target, n)),
    0,
  );
}

secondTier('M11: a probe does not fail the held requests of a wedged contact', async (t) => {
  const { domain, end, first } = await jammed(t);
  const { system } = domain.node('a');
  const ref = groupRef(system, 'first', { timeout: 60_000 });
  const receipts = [multicast(ref, 1)];
  inTarget(system, async () => {
    while (explain(first('a')).status !== 'wedged') await new Promise<void>((go) => environment(system).after(100, go));
    receipts.push(multicast(ref, 2));
  });
  await domain.advance(300);
  domain.partition(['a'], ['b'], ['c']);
  await domain.until(() => receipts.length === 2);
  await domain.advance(5000);
  domain.heal();
  end.isSlow = false;
  await t.notThrowsAsync(domain.until(Promise.all(receipts.map(({ delivered }) => delivered))));
});

for (const [what, millis] of [
  ['writes back to its source', 200],
  ['takes seconds for a message', 2500],
] as const) {
  secondTier(`M11: the backlog stays small if the target ${what}`, async (t) => {
    let [sent, taken, backlogMax] = [0, 0, 0];
    const domain = await started(t, {
      nodes: 1,
      spawn(system) {
        const source = recorder(system, 'source', (n, ctx) => {
          if (n === 'ack') return;
          ctx.send(groupRef(system, 'end'), large);
          backlogMax = Math.max(backlogMax, ++sent - taken);
        });
        recorder(system, 'end', async () => {
          await new Promise<void>((resolve) => environment(system).after(millis, resolve));
          if (what.startsWith('writes')) await multicast(source, 'ack').delivered;
          taken += 1;
        });
        return source;
      },
    });
    for (const n of upTo(12)) {
      dispatch(domain.node('a').actors, n);
      await domain.advance(20);
    }
    await domain.until(() => taken === 12, 60_000);
    t.true(backlogMax <= 6, `${backlogMax} sends waited`);
  });
}

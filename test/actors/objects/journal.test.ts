/** After a takeover, a method's inner calls and steps take effect as in one run. verification/methods tries many more. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { read } from '../../../actors/index.js';
import { callAs, type ObjectProps, watch } from '../../../actors/objects/index.js';
import { secondTier } from '../../harness/tiers.js';
import { askingAt } from '../groups/admin/asking.js';
import { fail, type Lists, never, nodes, outcomes, script, seen, spawnLists, started, upTo } from './scripted.js';

type Script = Parameters<typeof script>[0];
type Twice = (ctx: Parameters<Script>[0], here: Parameters<Script>[1] & Stage) => unknown;

/** The first run ends its coordinator by `crash`. */
interface Stage {
  readonly isFirst: boolean;
  readonly crash: () => Promise<void>;
}

const ann = { user: { id: 'ann' }, idempotencyKey: 'one' };

/** Begins a call of the key `k`, and resolves when its coordinator has crashed. */
async function interrupted(t: ExecutionContext, f: Twice, props: ObjectProps = {}, callerDies = false) {
  const all = await started(t, props, { nodes });
  const { domain, coordinator, lists } = all;
  let isDue = false;
  const job = script((ctx, here) => {
    const isFirst = here.node === coordinator;
    return f(ctx, { ...here, isFirst, crash: () => (isFirst ? ((isDue = true), never) : Promise.resolve()) });
  });
  const call = (callerDies ? callAs(domain.node(coordinator).actors.of('k'), ann) : lists.of('k')).act(job);
  void outcomes([call]);
  await domain.until(() => isDue);
  domain.crash(coordinator);
  return { ...all, call, job, shared: () => all.replica(all.cohorts[0]).shared };
}

test('parallel calls are known by their arguments, in whichever order they come', async (t) => {
  const { domain, call, list } = await interrupted(t, (_, { lists, sleep, isFirst, crash }) =>
    Promise.all(
      ['tea', 'cake', 'tea'].map(async (item, at) => {
        await sleep(100 * (isFirst ? at : 2 - at) + (!isFirst && item === 'tea' ? 200 : 0));
        if (at === 1) await crash();
        await lists.of('to').add(item);
      }),
    ),
  );
  await domain.until(call);
  t.deepEqual((await list('to')).toSorted(), ['cake', 'tea', 'tea']);
});

test('a later run does not read its own write', async (t) => {
  const { domain, call } = await interrupted(t, async (_, { lists, crash }) => {
    const before = [await read(lists.of('to'), (items) => items.length), await lists.of('to').list()];
    await lists.of('to').add(1);
    await crash();
    return before;
  });
  t.deepEqual(await domain.until(call), [0, []]);
});

test('the watchers of a later run have the effect of a call that it gets from the journal', async (t) => {
  const { domain, call, lists } = await interrupted(t, async (_, { lists, sleep, crash }) => {
    await sleep(20);
    const states = seen(watch(lists.of('to')));
    await lists.of('to').add(1);
    const shown = states.at(-1);
    // this call commits the answer of the first
    await lists.of('other').add(1).then(crash);
    return shown;
  });
  // in a busy shard, a watcher's first state takes a round
  const keepBusy = (key: string): Promise<unknown> =>
    lists
      .of(key)
      .add(0)
      .then(() => keepBusy(key));
  void outcomes(['x', 'y'].map(keepBusy));
  t.deepEqual(await domain.until(call), [1]);
});

for (const timeout of [30_000, 1000])
  secondTier(
    `a later run keeps its time and its order while its watchers wait, with a timeout of ${timeout}`,
    async (t) => {
      const others = new Map<string, Lists>();
      const spawn = (system: Ref<never>, node: string): Lists => {
        others.set(node, spawnLists(system, node, { replica: node === 'h', timeout }, 'others'));
        return spawnLists(system, node, { replica: node < 'h', timeLimit: 500 });
      };
      const { domain, coordinator, act } = await started(t, {}, { nodes: [...nodes, 'h'], spawn });
      for (const node of nodes) seen(watch(others.get(node)!.of('to')));
      const slow = script((_, { sleep }) => sleep(100).then(() => 'slow'));
      let isDue = false;
      const call = act('k', async (_, { lists, node }) => {
        const both = [others.get(node)!.of('to').add(1), lists.of('slow').act(slow)];
        const winner = await Promise.race(both);
        await Promise.all(both);
        await lists.of('other').add(winner);
        isDue = true;
        return node === coordinator ? never : winner;
      });
      await domain.until(() => isDue);
      domain.crash(coordinator);
      domain.pause('h');
      await domain.advance(2500);
      domain.resume('h');
      t.deepEqual(await domain.until(outcomes([call])), [1]);
    },
  );

secondTier('each recorded answer waits for its watchers up to its own timeout', async (t) => {
  const types = new Map<string, { hasty: Lists; patient: Lists }>();
  const spawn = (system: Ref<never>, node: string): Lists => {
    const typeOf = (timeout: number) => spawnLists(system, node, { replica: node === 'h', timeout }, `in-${timeout}`);
    types.set(node, { hasty: typeOf(300), patient: typeOf(30_000) });
    return spawnLists(system, node, { replica: node < 'h', timeLimit: 500 });
  };
  const { domain, coordinator, act } = await started(t, {}, { nodes: [...nodes, 'h'], spawn });
  for (const both of types.values()) for (const each of Object.values(both)) seen(watch(each.of('to')));
  await domain.advance(100);
  const answered: string[] = [];
  // a later run gets its answers in the order of the first
  const addAfter = (millis: number) => script((ctx, { sleep }) => sleep(millis).then(() => ctx.state.push(1)));
  const jobs = { hasty: addAfter(1), patient: addAfter(100) };
  let isDue = false;
  const call = act('k', async (_, { lists, node }) => {
    const add = async (name: 'hasty' | 'patient'): Promise<void> => {
      await types.get(node)![name].of('to').act(jobs[name]);
      if (node !== coordinator) answered.push(name);
    };
    await Promise.all([add('hasty'), add('patient')]);
    await lists.of('other').add(1);
    isDue = true;
    return node === coordinator ? never : 'done';
  });
  await domain.until(() => isDue);
  domain.crash(coordinator);
  domain.pause('h');
  await domain.advance(2500);
  t.deepEqual(answered, ['hasty']);
  domain.resume('h');
  t.deepEqual(await domain.until(outcomes([call])), ['done']);
});

test('a later run that fails while its answers wait for watchers holds its key only up to its time limit', async (t) => {
  const others = new Map<string, Lists>();
  const spawn = (system: Ref<never>, node: string): Lists => {
    others.set(node, spawnLists(system, node, { replica: node === 'h' }, 'others'));
    return spawnLists(system, node, { replica: node < 'h', timeLimit: 500 });
  };
  const { domain, coordinator, act } = await started(t, {}, { nodes: [...nodes, 'h'], spawn });
  for (const node of nodes) seen(watch(others.get(node)!.of('to')));
  await domain.advance(100);
  let [isDue, laterRuns] = [false, 0];
  const letter = script(async (ctx, { lists, node, sleep }) => {
    const added = Promise.all(upTo(3).map((n) => others.get(node)!.of('to').add(n)));
    if (node !== coordinator && ++laterRuns === 1) {
      void lists.of('other').add(1);
      ctx.step('hang', () => never).catch(() => undefined);
      await sleep(100);
      throw new Error('no');
    }
    await added;
    await lists.of('other').add(1);
    isDue = true;
    return node === coordinator ? never : undefined;
  });
  await domain.until(act('k', (ctx, { self }) => void ctx.send(self).act(letter)));
  await domain.until(() => isDue);
  domain.crash(coordinator);
  domain.pause('h');
  await domain.until(() => laterRuns > 0);
  const [from, next] = [domain.now, act('k', () => 1)];
  await domain.advance(300);
  domain.resume('h');
  await domain.until(next);
  t.true(domain.now - from < 1500, `${domain.now - from} ms`);
});

test('a race has the same winner', async (t) => {
  const slow = script((ctx, { sleep }) => sleep(ctx.key === 'slow' ? 50 : 1).then(() => ctx.key));
  const { domain, call, list } = await interrupted(t, async (_, { lists, crash, sleep }) => {
    await Promise.all(['slow', 'quick'].map((key) => lists.of(key).act(slow)));
    await sleep(4000);
    const both = ['slow', 'quick'].map((key) => lists.of(key).act(slow));
    const winner = await Promise.race(both);
    await Promise.all(both);
    await lists.of('to').add(winner);
    await crash();
  });
  await domain.until(call);
  t.deepEqual(await list('to'), ['quick']);
});

for (const cache of ['cold', 'warm']) {
  test(`a later run goes on if its cache is ${cache}`, async (t) => {
    const { domain, call, list } = await interrupted(t, async (_, { lists, isFirst, crash, sleep }) => {
      if (isFirst === (cache === 'warm')) await lists.of('prices').list();
      await lists.of('to').add(1);
      await crash();
      await sleep(9000);
    });
    await domain.until(call);
    t.deepEqual(await list('to'), [1]);
  });
}

test('a run that goes another way has no new effect, and names the old ones', async (t) => {
  const charged: string[] = [];
  const charge = script((ctx) => charged.push(ctx.id));
  const forward = script((_, { lists }) => lists.of('card').add(1));
  const { call, list, fails } = await interrupted(t, async (ctx, { lists, isFirst, crash }) => {
    if (isFirst) return lists.of('voucher').add(1).then(crash);
    const step = ctx.step('charge', (id) => charged.push(id));
    return Promise.all([lists.of('card').add(1), lists.of('psp').act(charge), lists.of('middle').act(forward), step]);
  });
  const { tookEffect } = await fails(call, 'conflict', /not repeated lists.of\('voucher'\).add.*ctx.step/, true);
  t.deepEqual([tookEffect, await list('card'), charged], [["lists.of('voucher').add"], [], []]);
});

test('a run that leaves an effect out does not commit', async (t) => {
  const { call, list, fails } = await interrupted(t, async (ctx, { lists, isFirst, crash }) => {
    if (isFirst) await lists.of('to').add(1).then(crash);
    ctx.state.push('free');
  });
  await fails(call, 'conflict', /took effect: lists.of\('to'\).add/, true);
  t.deepEqual(await list('k'), []);
});

test('a call that has not taken effect is fenced, and binds no later run', async (t) => {
  const hang = script(() => never);
  const { domain, call } = await interrupted(t, (_, { lists, isFirst, crash, sleep }) =>
    isFirst ? Promise.all([lists.of('to').act(hang), sleep(50).then(crash)]) : lists.of('to').add('other'),
  );
  t.is(await domain.until(call), 1);
});

test('a step that has ended is not repeated, and an interrupted one keeps its id', async (t) => {
  const ids: string[] = [];
  const { domain, call } = await interrupted(t, async (ctx, { isFirst, crash }) => [
    await ctx.step('clock', () => Number(isFirst)),
    await ctx.step('look', () => isFirst && fail('down')).catch(({ message }: Error) => message),
    await ctx.step('charge', (id) => (ids.push(id), crash())),
  ]);
  t.deepEqual(
    [await domain.until(call), ids],
    [
      [1, 'down', undefined],
      [ids[0], ids[0]],
    ],
  );
});

test('a step may read the state, and may change nothing', async (t) => {
  const { domain, act, list } = await started(t);
  t.is(await domain.until(act('k', (ctx) => (ctx.state.push(1), ctx.step('look', () => ctx.state.length)))), 1);
  for (const [use, message] of [
    [(ctx) => ctx.step('x', () => ctx.state.push(2)), /inside ctx.step.*return a value/],
    [(ctx) => ctx.step('x', () => ctx.emit(2)), /inside ctx.step/],
    [(ctx, { lists }) => ctx.step('x', () => lists.of('to').add(2)), /step 'x'.*may not call.*outside of the step/],
    [(ctx) => ctx.step('x', () => ctx.step('y', Date.now)), /step 'y' inside the step 'x'/],
    [
      (ctx, { sleep }) => Promise.all([1, 99].map((n) => sleep(n).then(() => ctx.step('x', Date.now)))),
      /steps named 'x'.*its own name/,
    ],
    [(ctx) => ctx.step('x', () => fail), /function/],
    [(ctx) => ctx.step('', Date.now), /step's name/],
    [(ctx) => ctx.step('x', never as never), /action of the step 'x' must be a function/],
  ] satisfies [Script, RegExp][])
    await t.throwsAsync(domain.until(act('k', use)), { message });
  t.deepEqual(await list('k'), [1]);
});

test('a run goes on without its caller, as its user and before other calls', async (t) => {
  const transfer: Twice = async (ctx, { lists, crash }) => {
    await lists.of('from').add(-1).then(crash);
    return ctx.state.push(ctx.user?.id, await lists.of('to').add(1));
  };
  const { domain, lists, list, job } = await interrupted(t, transfer, {}, true);
  t.deepEqual([await list('k'), await list('from'), await list('to')], [['ann', 1], [-1], [1]]);
  t.is(await domain.until(callAs(lists.of('k'), ann).act(job)), 2);
});

for (const who of ['an operator', 'its caller']) {
  secondTier(`a failed run without a caller is kept until ${who} comes`, async (t) => {
    let isDown = true;
    const transfer: Twice = async (ctx, { lists, crash }) => {
      await lists.of('from').add(-1).then(crash);
      return isDown ? fail('down') : ctx.state.push(ctx.user?.id);
    };
    const { domain, lists, list, job, shared } = await interrupted(t, transfer, {}, true);
    await domain.advance(3_600_000);
    const ask = askingAt(domain, 'z');
    const { rows } = await ask('lists+0of1', 'failed.list', { offset: 0 });
    t.like(rows, [
      { why: "Error: down. These took effect: lists.of('from').add\n    in lists.of('k').act for the user 'ann'" },
    ]);
    isDown = false;
    if (who === 'an operator') await ask('lists+0of1', 'failed.retry', { id: rows[0]!.id });
    await domain.advance(100);
    const [answer] = await domain.until(outcomes([callAs(lists.of('k'), { ...ann, isRepetition: true }).act(job)]));
    t.deepEqual([answer, await list('k')], who === 'an operator' ? [1, ['ann']] : ['down', []]);
    await domain.advance(3_600_000);
    t.deepEqual(
      [await list('from'), shared().failed.size, shared().journals?.size, shared().memos.size],
      [[-1], 0, 0, 0],
    );
  });
}

test('a call that its method has not awaited outlasts a crash', async (t) => {
  const slow = script((ctx, { sleep }) => sleep(500).then(() => ctx.state.push(1)));
  const { domain, act, list, coordinator, cohorts, replica } = await started(t, {}, { nodes });
  await domain.until(
    act('k', (_, { lists }) => void lists.of('to').act(slow)),
    100,
  );
  domain.crash(coordinator);
  await domain.advance(5000);
  t.deepEqual([await list('to'), replica(cohorts[0]).shared.stragglers?.size], [[1], 0]);
});

test('a method that keeps ending its process is given up', async (t) => {
  const { domain, act } = await started(t, { durable: true, attempts: 4 });
  let runs = 0;
  void outcomes([
    act('k', (_, { lists }) =>
      lists
        .of('to')
        .add(1)
        .then(() => (runs++, never)),
    ),
  ]);
  for (const n of upTo(5)) {
    await domain.until(() => runs === n);
    domain.losePower();
    for (const node of ['a', 'z']) domain.start(node);
  }
  t.deepEqual([await domain.until(domain.node('z').actors.of('k').list()), runs], [[], 5]);
  t.regex(domain.log.join('\n'), /its caller has gone.*lost its coordinator 5 times.*lists.of\('to'\).add/);
});

test('a journal is bounded, and a method that only reads has none', async (t) => {
  const { domain, lists, act, replica, fails } = await started(t, { journalBytesMax: 10_000 });
  await domain.until(lists.of('large').add('x'.repeat(5000)));
  await domain.until(act('k', (_, here) => Promise.all(upTo(50).map(() => read(here.lists.of('large'), Boolean)))));
  t.is(replica().shared.journals, undefined);
  const endless = act('k', async (_, here) => {
    for (;;) await here.lists.of('to').add(0);
  });
  await fails(
    endless,
    'too-large',
    /journal of lists.of\('k'\).act: 10\d{3} bytes.*10000.*journalBytesMax.*took effect/,
    true,
  );
  t.is(replica().shared.journals?.size, 0);
});

test('tries with one idempotency key share a run, also one that changes nothing', async (t) => {
  const { domain, lists } = await started(t);
  let mails = 0;
  const mail = script((_, { sleep }) => sleep(2000).then(() => ++mails));
  const tried = (idempotencyKey: string, isRepetition = false) =>
    callAs(lists.of('k'), { idempotencyKey, isRepetition }).act(mail);
  const first = [tried('runs'), tried('waits'), tried('ends')];
  await domain.advance(1000);
  t.deepEqual(await domain.until(Promise.all([...first, tried('runs'), tried('waits')])), [1, 2, 3, 1, 2]);
  t.is(await domain.until(tried('ends', true)), 3);
});

test('a read does not see a write that was made beside it', async (t) => {
  const { domain, call } = await interrupted(t, (_, { lists, crash }) =>
    Promise.all([read(lists.of('to'), ({ length }) => length), lists.of('to').add(1).then(crash)]),
  );
  t.deepEqual(await domain.until(call), [0, undefined]);
});

test('a passing error before the old effects does not come back in the retry', async (t) => {
  let looks = 0;
  const look = script(() => ++looks === 1 && fail('passing'));
  const transfer: Twice = async (_, { lists, isFirst, crash }) => {
    if (!isFirst) await lists.of('settings').act(look);
    await lists.of('from').add(-1).then(crash);
    await lists.of('to').add(1);
  };
  const { domain, list } = await interrupted(t, transfer, {}, true);
  await domain.advance(5000);
  const ask = askingAt(domain, 'z');
  const { rows } = await ask('lists+0of1', 'failed.list', { offset: 0 });
  t.regex(rows[0]!.why, /has not repeated.*ended with Error: passing/);
  await ask('lists+0of1', 'failed.retry', { id: rows[0]!.id });
  await domain.advance(5000);
  t.deepEqual([await list('from'), await list('to')], [[-1], [1]]);
});

test('a change of the state beside a step is reported, and fails no later run', async (t) => {
  const { domain, call, list } = await interrupted(t, async ({ state, step }, { crash, sleep }) => {
    await Promise.all([step('charge', () => sleep(50)), sleep(25).then(() => state.push('beside'))]);
    await sleep(50).then(crash);
  });
  await domain.until(call);
  t.deepEqual(await list('k'), ['beside']);
  t.regex(domain.log.join('\n'), /has changed its state during the step 'charge'/);
});

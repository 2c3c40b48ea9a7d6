/** The retry of a method that has thrown never mixes two runs. */
import { once } from 'node:events';
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { callAs, defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { askingAt } from '../groups/admin/asking.js';
import { fail, outcomes, script, started } from './scripted.js';

const group = 'lists+0of1';
const refund = script((ctx) => ctx.state.push('refund'));
const pop = script((ctx) => ctx.state.pop());

/** A transfer whose first deposit fails. */
function transfer(undo: number, how: 'afresh' | 'rethrow' | 'step'): number {
  let deposits = 0;
  const deposit = script((ctx) => (++deposits === 1 ? fail('closed') : ctx.state.push('deposit')));
  return script(async (ctx, { lists }) => {
    if (how === 'step') await ctx.step('clock', Date.now);
    await lists.of('from').add('withdraw');
    try {
      await lists.of('to').act(deposit);
    } catch (error) {
      await lists.of('from').act(undo);
      throw how === 'afresh' ? ctx.afresh(error) : error;
    }
  });
}

async function sent(t: ExecutionContext, job: number) {
  const all = await started(t);
  dispatch(all.lists.of('k'), ['act', job]);
  await all.domain.advance(1000);
  const ask = askingAt(all.domain, 'z');
  const retry = async (action: 'failed.retry' | 'failed.afresh'): Promise<void> => {
    const { rows } = await ask(group, 'failed.list', { offset: 0 });
    t.is(rows.length, 1);
    await ask(group, action, { id: rows[0]!.id });
    await all.domain.advance(1000);
  };
  return { ...all, retry, books: async () => [...(await all.list('from')), ...(await all.list('to'))].join(' ') };
}

test('after ctx.afresh a retry makes all calls anew, also in the middle of a chain', async (t) => {
  const inner = transfer(refund, 'afresh');
  for (const job of [transfer(refund, 'afresh'), script((_, { lists }) => lists.of('middle').act(inner))])
    t.is(await (await sent(t, job)).books(), 'withdraw refund withdraw deposit');
});

test('so does the next use of an idempotency key, however late', async (t) => {
  const { domain, lists, list } = await started(t);
  for (const minutes of [0, 5, 7.5, 9, 20]) {
    const job = transfer(refund, 'afresh');
    const tried = () => domain.until(outcomes([callAs(lists.of('k'), { idempotencyKey: `${minutes}` }).act(job)]));
    t.deepEqual(await tried(), ['closed']);
    await domain.advance(minutes * 60_000);
    t.deepEqual(await tried(), [undefined]);
    t.deepEqual((await list('from')).slice(-2), ['refund', 'withdraw'], `after ${minutes} minutes`);
  }
});

test('ctx.afresh does not forget a call that has taken effect behind its back', async (t) => {
  let runs = 0;
  const job = script(async (ctx, { lists }) => {
    const unawaited = lists.of('to').add('deposit');
    if (++runs === 1) throw ctx.afresh(new Error('no'));
    await unawaited;
  });
  const { domain, books } = await sent(t, job);
  t.deepEqual([await books(), runs], ['deposit', 2]);
  t.regex(domain.log.join('\n'), /has not had the result of lists.of\('to'\).add.*allSettled/);
});

for (const how of ['rethrow', 'step'] as const) {
  test(`a retry that gets its old error fails at once, until an operator says afresh: ${how}`, async (t) => {
    const { books, retry } = await sent(t, transfer(refund, how));
    await retry('failed.retry');
    t.is(await books(), 'withdraw refund');
    await retry('failed.afresh');
    t.is(await books(), 'withdraw refund withdraw deposit');
  });
}

test('a timer that is cancelled, replaced or removed takes its journal along', async (t) => {
  const { domain, act, replica } = await started(t);
  const failing = script((_, { lists }) =>
    lists
      .of('to')
      .add(1)
      .then(() => fail()),
  );
  for (const key of 'xyz')
    await domain.until(act(key, (ctx, { self }) => ctx.after(0, self, { name: 't' }).act(failing)));
  await domain.advance(50);
  t.is(replica().shared.journals?.size, 3);
  await domain.until(act('x', (ctx) => ctx.cancel('t')));
  await domain.until(act('y', (ctx, { self }) => ctx.after(0, self, { name: 't' }).list()));
  await domain.until(act('z', (ctx) => ctx.remove()));
  t.is(replica().shared.journals?.size, 0);
});

test('a retry gets the recorded answers of calls that have undone each other', async (t) => {
  let runs = 0;
  const take = script((ctx) => (ctx.state.push(0), `worker ${runs}`));
  const job = script(async (_, { lists }) => {
    const worker = await lists.of('pool').act(take);
    await lists.of('pool').act(pop);
    await lists.of(String(worker)).add('paid');
    if (++runs === 1) fail();
  });
  const { list } = await sent(t, job);
  t.deepEqual([await list('worker 0'), await list('worker 1'), runs], [['paid'], [], 2]);
});

test('what a failed step or a synchronous send leaves behind does not write in each attempt', async (t) => {
  const direct = script((_, { lists, sleep }) => (void sleep(20).then(() => lists.of('to').add(1)), fail()));
  const inStep = script((ctx, { self }) => ctx.step('x', () => self.act(ctx, direct)));
  for (const job of [direct, inStep]) t.is(await (await sent(t, job)).books(), '');
});

for (const isChanged of [false, true]) {
  test(`a loop of equal steps goes on in a retry only over the same state: ${isChanged}`, async (t) => {
    const { domain, lists, act } = await started(t);
    const shipped: unknown[] = [];
    let tries = 0;
    const ship = script(async (ctx, { sleep }) => {
      for (const item of ctx.state) {
        await sleep(5);
        await ctx.step('ship', () => (++tries === 2 ? fail() : shipped.push(item)));
      }
    });
    const tried = () => domain.until(outcomes([callAs(lists.of('k'), { idempotencyKey: 'one' }).act(ship)]));
    await domain.until(act('k', ({ state }) => state.push('tea', 'cake')));
    t.deepEqual(await tried(), ['no']);
    if (isChanged) await domain.until(act('k', ({ state }) => state.unshift('milk')));
    t.deepEqual([await tried(), shipped], isChanged ? [['conflict'], ['tea']] : [[undefined], ['tea', 'cake']]);
  });
}

test("another call with a failed call's key does not get the results of its steps", async (t) => {
  const { domain, lists, fails } = await started(t);
  const buy = (item: string) => script((ctx) => ctx.step('charge', () => item).then(() => item === 'tea' && fail()));
  const ref = callAs(lists.of('k'), { idempotencyKey: 'one' });
  await t.throwsAsync(domain.until(ref.act(buy('tea'))), { message: 'no' });
  await fails(ref.act(buy('car')), 'conflict', /idempotency key/);
});

test('a step that has acted and then breaks a rule is not taken for one that has done nothing', async (t) => {
  for (const how of ['returns a function', 'calls an object']) {
    const ids: string[] = [];
    const job = script((ctx, { lists }) => {
      const charge = (id: string): unknown => (ids.push(id), how === 'calls an object' ? lists.of('to').add(1) : fail);
      return ctx.step('charge', charge).catch((error: Error) => Promise.reject(ctx.afresh(error)));
    });
    await (await sent(t, job)).retry('failed.retry');
    t.deepEqual(ids, [ids[0], ids[0]], how);
  }
});

test('a retry gets the result of a step only if the fields that it has read are the same', async (t) => {
  const { domain } = await started(t);
  const cart = defineObject({
    state: () => ({ total: 5, visits: 0, due: 0 }),
    methods: {
      raise: (ctx, field: 'total' | 'visits') => ++ctx.state[field],
      async pay(ctx) {
        ctx.state.due = ctx.state.total;
        const paid = await ctx.step('charge', () => ctx.state.due);
        return ctx.state.total + ctx.state.visits === 5 ? fail() : paid;
      },
    },
  });
  const carts = spawnObjects(domain.node('a').system, cart, 'carts', { shards: 1 });
  for (const field of ['total', 'visits'] as const) {
    const tried = () => domain.until(outcomes([callAs(carts.of(field), { idempotencyKey: 'one' }).pay()]));
    t.deepEqual(await tried(), ['no']);
    await domain.until(carts.of(field).raise(field));
    t.deepEqual(await tried(), [field === 'total' ? 'conflict' : 5]);
  }
});

test('the retry of a send does not run a step beside its first run', async (t) => {
  let [runs, mails] = [0, 0];
  const job = script((ctx, { sleep }) =>
    Promise.all([ctx.step('mail', () => (mails++, sleep(500))), sleep(20).then(() => ++runs < 3 && fail())]),
  );
  await sent(t, job);
  t.deepEqual([runs, mails], [3, 1]);
});

test('the failed calls of a client that acknowledges them take no room, and do not run again', async (t) => {
  const { domain, lists, list, replica } = await started(t, { rememberBytesMax: 20_000 });
  const declined = script((_, here) =>
    here.lists
      .of('to')
      .add(0)
      .then(() => fail('declined')),
  );
  for (let n = 1; n <= 40; n++) {
    const serial = `serial:${'a'.repeat(28)}:${n}:0`;
    for (let tries = 0; tries < 2; tries++)
      await t.throwsAsync(domain.until(callAs(lists.of('k'), { idempotencyKey: serial, serial }).act(declined)), {
        message: 'declined',
      });
    await domain.advance(200);
  }
  t.deepEqual([(await list('to')).length, replica().shared.journals?.size, replica().shared.memos.size], [40, 0, 0]);
});

test('a step that the signal has cut short keeps its id, even after ctx.afresh', async (t) => {
  const ids: string[] = [];
  const job = script(async (ctx, { sleep }) => {
    const charge = ctx.step('charge', (id) => ids.push(id) > 1 || once(ctx.signal, 'abort').then(() => fail()));
    await sleep(20);
    if (ids.length === 1) throw ctx.afresh(new Error('no'));
    await charge;
  });
  await sent(t, job);
  t.deepEqual(ids, [ids[0], ids[0]]);
});

test('of two equal calls that are made together, the one that has thrown runs anew', async (t) => {
  let runs = 0;
  const tea = script((ctx) => (++runs === 1 ? fail() : ctx.state.push('tea')));
  const job = script((_, { lists }) => Promise.all([lists.of('to').act(tea), lists.of('to').act(tea)]));
  t.is(await (await sent(t, job)).books(), 'tea tea');
});

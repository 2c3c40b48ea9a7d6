/** The removal of a durable object takes its events and results out of what a backup copies, and retries work as before. */
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { ask, type GroupRef } from '../../../../actors/index.js';
import { areas } from '../../../../actors/objects/replica/rows/areas.js';
import { callAs, listen, type ObjectProps } from '../../../../actors/objects/index.js';
import type { Control } from '../../../../actors/objects/replica/records/shard.js';
import { coldProps } from '../cold/rows.js';
import { fail, upTo } from '../scripted.js';
import { phrases } from '../../../harness/phrases.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { type Script, script, started } from './shelves.js';

/** A caller's own idempotency keys last a day, and a sweep removes them within the next hours. */
const keysExpireMillis = 30 * 3_600_000;

const remove: Script = (ctx) => ctx.remove();
const tell: Script = (ctx) => `secret ${++ctx.state}`;
const count: Script = (ctx) => ++ctx.state;

/** Searches bytes too: a large value is packed as such, and so is an error with a long stack. */
function contains(value: unknown, text: string): boolean {
  if (value instanceof Uint8Array) return Buffer.from(value).includes(text);
  if (typeof value !== 'object' || value === null) return String(value).includes(text);
  const parts: unknown[] = value instanceof Map || value instanceof Set ? [...value] : Object.entries(value).flat();
  return parts.some((part) => contains(part, text));
}

async function durable(t: ExecutionContext, props: ObjectProps = coldProps([0])) {
  const kit = await started(t, { durable: true, ...props });
  const holds = (text = 'secret'): boolean => {
    const { items = [], ...rest } = kit.shared();
    const copied = items.flatMap(({ keys, values }) =>
      keys.map((key, i) => key[0] !== areas.withheld && [key, values[i]]),
    );
    return contains([rest, copied], text);
  };
  const erase = async (): Promise<void> => {
    t.true(holds());
    await kit.run(remove);
    await kit.domain.advance(300);
    t.false(holds());
  };
  const retryFailed = async (): Promise<void> => {
    const [id = -1] = kit.shared().failed.keys();
    const shelf = kit.shelves.of('k') as unknown as GroupRef<Control>;
    t.like(await kit.domain.until(ask(shelf, { $object: 'retry', id }, { replies: 'one' })), [{ value: true }]);
  };
  const hear = async (key: string, after?: string) => {
    const heard: unknown[] = [];
    const listening = listen(kit.shelves.of(key), { after, next: (item) => heard.push(item.kind), end() {} });
    await kit.domain.advance(100);
    listening.stop();
    return { heard, cursor: listening.cursor };
  };
  return { ...kit, holds, erase, retryFailed, hear };
}

secondTier('events go, and only a listener that has missed one gets a gap', async (t) => {
  const { domain, hear, run, erase, holds, coordinator } = await durable(t, {});
  const before = [await hear('k'), await hear('k2')];
  await run((ctx) => ctx.emit('secret'));
  await run((ctx) => ctx.emit('public'), 'k2');
  const since = await hear('k');
  await erase();
  await domain.advance(31_000);
  t.true(holds('public'));
  domain.crash(await coordinator());
  await run((ctx) => ctx.emit('anew'));
  t.deepEqual((await hear('k', before[0]?.cursor)).heard, ['gap']);
  t.deepEqual((await hear('k2', before[1]?.cursor)).heard, ['event']);
  t.deepEqual((await hear('k', since.cursor)).heard, ['event']);
});

for (const [where, props] of Object.entries({ 'in the cache': {}, 'on disk': coldProps([0]) })) {
  test(`a listener gets a removed object's last events from the next coordinator, with rows ${where}`, async (t) => {
    const { domain, hear, run, erase, coordinator, itemKeys } = await durable(t, props);
    const { cursor } = await hear('k');
    await run((ctx) => [ctx.emit('secret'), ctx.emit('closed')].length);
    await erase();
    domain.crash(await coordinator());
    await run(count, 'k2');
    t.deepEqual((await hear('k', cursor)).heard, ['event', 'event']);
    await domain.advance(31_000);
    t.deepEqual(itemKeys(), []);
  });
}

test('a withheld event goes when newer ones take its room', async (t) => {
  const { run, erase, itemKeys } = await durable(t);
  await run((ctx) => ctx.emit('secret'.repeat(5000)));
  await erase();
  t.deepEqual(itemKeys(), ['wv1']);
  for (const _ of upTo(8)) await run((ctx) => ctx.emit('public'.repeat(5000)), 'k2');
  t.deepEqual(itemKeys(), []);
});

secondTier(
  'receipts become marks, but not those of other objects or of later calls, and all answer retries',
  async (t) => {
    const { domain, shelves, run, keyed, holds, itemKeys } = await durable(t);
    const first = keyed(tell);
    const kept = [
      keyed((ctx) => `other ${++ctx.state}`, {}, 'k2'),
      keyed((ctx) => (ctx.remove(), 'secret bye')),
      keyed((ctx) => `new ${++ctx.state}`),
    ];
    await first();
    await domain.until(
      Promise.all(upTo(2100).map((n) => callAs(shelves.of('k'), { idempotencyKey: `${n}` }).act(script(tell)))),
    );
    for (const _ of upTo(2)) {
      for (const [place, each] of kept.entries()) t.is(await each(), ['other 1', 'secret bye', 'new 1'][place]);
      await domain.advance(300);
    }
    t.false(holds());
    t.true(holds('other 1') && holds('new 1'));
    t.is(await first(), 'secret 1');
    t.is(await run(count), 2);
    await domain.advance(keysExpireMillis);
    t.deepEqual(itemKeys(), []);
  },
);

test('objects in memory keep their receipts', async (t) => {
  const { run, keyed } = await started(t);
  const call = keyed(tell);
  await call();
  await run(remove);
  t.is(await call(), 'secret 1');
});

test('answers go, of processes that are idle or have left', async (t) => {
  const { domain, erase, coordinator } = await durable(t);
  for (const name of ['a', 'b', 'c']) await domain.until(domain.node(name).actors.of('k').act(script(tell)));
  await domain.leave((await coordinator()) === 'a' ? 'b' : 'a');
  await erase();
});

secondTier('a call that removes its object gets its result through a crash', async (t) => {
  const { domain, act, run, holds, coordinator } = await durable(t);
  for (const millis of [1, 3, 5, 7]) {
    const victim = await coordinator();
    await run(count);
    const call = act((ctx) => (ctx.remove(), `secret ${ctx.state}`));
    await domain.advance(millis);
    domain.crash(victim);
    t.is(await domain.until(call), 'secret 1');
    await domain.join(victim);
    await domain.expectConverged();
    await domain.advance(300);
    t.false(holds());
  }
});

test('a retry of the removal, or of the call before it, gets its result from the next coordinator', async (t) => {
  const { domain, keyed, run, coordinator } = await durable(t);
  const client = 'c'.repeat(28);
  // as from a gateway's client, which has both under way
  const calls = [
    keyed(tell, { idempotencyKey: `serial:${client}:1:0`, isRepetition: true }),
    keyed((ctx) => (ctx.remove(), 'bye'), { idempotencyKey: `serial:${client}:2:1`, isRepetition: true }),
  ];
  for (const call of calls) await call();
  await domain.advance(1000);
  domain.crash(await coordinator());
  for (const [place, call] of calls.entries()) t.is(await call(), ['secret 1', 'bye'][place]);
  t.is(await run(count), 1);
});

test('a memo stays for a caller that may need it, and goes when that has ended', async (t) => {
  const { domain, act, run, holds, coordinator } = await durable(t);
  const victim = await coordinator();
  const outer = act(async (_, { call, sleep }) => {
    const said = await call('k', tell);
    await sleep(1000);
    return said === 'secret 1';
  }, 'caller');
  await domain.advance(100);
  await run(remove);
  await domain.advance(500);
  domain.crash(victim);
  t.is(await domain.until(outer), true);
  await domain.advance(2000);
  t.false(holds());
});

test('a failed journal becomes a mark, and a retry goes on from its steps', async (t) => {
  const { keyed, erase } = await durable(t);
  const ids: string[] = [];
  const charging =
    (isUndone: boolean): Script =>
    async (ctx) => {
      await ctx.step('charge', (id) => `secret ${ids.push(id)}`);
      throw isUndone ? ctx.afresh(new Error('no')) : new Error('no');
    };
  const halfDone = keyed(charging(false));
  const undone = keyed(charging(true));
  for (const each of [halfDone, undone]) await t.throwsAsync(each(), { message: 'no' });
  await erase();
  await t.throwsAsync(halfDone(), { message: 'no' });
  await t.throwsAsync(undone(), { message: 'no' });
  t.deepEqual([ids.length, new Set(ids).size], [3, 3]);
});

secondTier('failed sends and orphans go, and the caller of an orphan repeats no step', async (t) => {
  const { domain, shelves, keyed, erase, holds, shared } = await durable(t, {
    ...coldProps([0]),
    attempts: 1,
    timeout: 500,
  });
  let charges = 0;
  const failing: Script = async (ctx, { sleep }) => {
    await ctx.step('charge', () => `secret ${++charges}`);
    await sleep(600);
    throw new Error('secret error');
  };
  const orphan = keyed(failing);
  await t.throwsAsync(orphan(), { code: 'timeout' });
  dispatch(shelves.of('k'), ['act', script(failing), 'secret']);
  dispatch(shelves.of('k2'), ['act', script(() => fail())]);
  await domain.until(() => shared().failed.size === 3);
  await erase();
  t.is(shared().failed.size, 1);
  await t.throwsAsync(orphan(), { message: 'secret error' });
  await domain.advance(300);
  t.false(holds());
  // a caller who has had the error asks for a retry, which becomes an orphan too
  await t.throwsAsync(orphan(), { code: 'timeout' });
  await domain.advance(1000);
  t.false(holds());
  await t.throwsAsync(orphan(), { message: 'secret error' });
  t.is(charges, 2);
});

for (const ahead of sweep([0, 1600]))
  secondTier(
    `retries and repetitions right behind a removal bring nothing back, with ${ahead} results to erase first`,
    async (t) => {
      const { domain, shelves, act, holds, itemKeys } = await durable(t);
      const call = (idempotencyKey: string, number: number, isRepetition = false) =>
        callAs(shelves.of('k'), { idempotencyKey, isRepetition }).act(number).catch(String);
      let charges = 0;
      const paying = (failures: number): number =>
        script(async (ctx) => {
          const charge = await ctx.step('charge', () => `secret ${++charges}`);
          if (failures-- > 0) throw new Error(charge);
          return charge;
        });
      const [repeated, failing, passing] = [paying(1), paying(Infinity), paying(1)];
      const pay = (isAgain: boolean) =>
        domain.until(Promise.all([call('r', repeated, isAgain), call('f', failing), call('p', passing)]));
      await domain.until(Promise.all(upTo(ahead).map((n) => call(`${n}`, script(tell)))));
      await pay(false);
      void act(remove);
      for (const _ of upTo(2)) {
        t.deepEqual(await pay(true), ['Error: secret 1', 'Error: secret 2', 'secret 3']);
        await domain.advance(300);
        t.false(holds());
      }
      await domain.advance(keysExpireMillis);
      t.deepEqual(itemKeys(), []);
    },
  );

secondTier('a retry stays withheld while it runs, and the next coordinator repeats none of its steps', async (t) => {
  const { domain, shelves, erase, holds, coordinator, itemKeys } = await durable(t);
  const victim = await coordinator();
  let runs = 0;
  let steps = 0;
  const job = script(async (ctx, { sleep }) => {
    const old = await ctx.step('old', () => `secret ${++steps}`);
    if (++runs === 1) fail();
    const later = await ctx.step('later', () => `${old} ${++steps}`);
    await ctx.step('last', () => sleep(1000));
    return later;
  });
  const call = () => callAs(shelves.of('k'), { idempotencyKey: 'once' }).act(job);
  await t.throwsAsync(domain.until(call()));
  await erase();
  const retry = call();
  await domain.advance(500);
  t.false(holds());
  domain.crash(victim);
  t.deepEqual([await domain.until(retry), runs], ['secret 1 2', 3]);
  await domain.advance(300);
  t.false(holds());
  await domain.advance(keysExpireMillis);
  t.deepEqual(itemKeys(), []);
});

secondTier('an operator cannot retry a failed send that the erasing has yet to come to', async (t) => {
  const { domain, shelves, run, shared } = await durable(t, { attempts: 1 });
  const shelf = shelves.of('k');
  await domain.until(Promise.all(upTo(2600).map((n) => callAs(shelf, { idempotencyKey: `${n}` }).act(script(tell)))));
  dispatch(shelf, ['act', script(() => fail())]);
  await domain.advance(100);
  await run(remove);
  const [id] = shared().failed.keys();
  t.not(id, undefined);
  const retry = ask(shelf as unknown as GroupRef<Control>, { $object: 'retry', id: id! }, { replies: 'one' });
  t.like(await domain.until(retry), [{ value: false }]);
});

test('a send that waits for its retry keeps its journal, which is withheld while it is failed', async (t) => {
  const { domain, shelves, run, holds, shared, retryFailed, itemKeys } = await durable(t, {
    ...coldProps([0]),
    attempts: 2,
  });
  const results: string[] = [];
  const once: Script = async (ctx) =>
    results.push(await ctx.step('charge', () => `secret ${results.length}`)) && fail();
  dispatch(shelves.of('k'), ['act', script(once)]);
  await domain.until(() => results.length === 1);
  await run(remove);
  await domain.advance(20);
  t.true(holds());
  await domain.advance(500);
  t.deepEqual([results, holds()], [['secret 0', 'secret 0'], false]);
  await retryFailed();
  await domain.advance(1000);
  t.deepEqual([results, holds(), shared().failed.size], [upTo(4).map(() => 'secret 0'), false, 1]);
  await run(remove);
  await domain.advance(300);
  t.deepEqual([shared().failed.size, itemKeys().filter((key) => key[0] === areas.withheld)], [0, []]);
});

for (const who of ['its caller', 'an operator'])
  secondTier(`the log says that an orphan is erased, after a retry by ${who}`, async (t) => {
    const { domain, keyed, act, shared, retryFailed } = await durable(t, {
      ...coldProps([0]),
      attempts: 2,
      timeout: 500,
    });
    const call = keyed(async (ctx, { sleep }) => {
      await ctx.step('charge', () => 'secret');
      await sleep(600);
      fail();
    });
    await t.throwsAsync(call(), { code: 'timeout' });
    await domain.advance(61_000);
    const logged = domain.log.length;
    if (who === 'an operator') await retryFailed().then(() => domain.advance(400));
    else await t.throwsAsync(call(), { message: 'no' });
    void act(remove);
    if (who === 'its caller') await t.throwsAsync(call(), { code: 'timeout' });
    await domain.advance(2000);
    const log = domain.log.slice(logged).join();
    t.regex(log, /it is not kept/);
    t.notRegex(log, phrases('failed list'));
    t.is(shared().failed.size, 0);
  });

test('a slow retry that ends its journal without a receipt brings nothing back when it is repeated', async (t) => {
  const { domain, shelves, run, holds, shared } = await durable(t, { timeout: 1500 });
  let runs = 0;
  const job = script(async (_, { call, sleep }) => {
    // only the retry learns that this call has had no effect
    if (++runs === 1) await call('k2', () => sleep(5000)).catch(String);
    else await sleep(1100);
    fail(`secret ${runs}`);
  });
  const call = (isRepetition: boolean) =>
    domain.until(callAs(shelves.of('k'), { idempotencyKey: 'once', isRepetition }).act(job));
  await t.throwsAsync(call(false), { code: 'timeout' });
  await domain.advance(6000);
  await t.throwsAsync(call(false), { message: 'secret 1' });
  await run(remove);
  await t.throwsAsync(call(false), { message: 'secret 2' });
  t.falsy(shared().journals?.size);
  await t.throwsAsync(call(true), { message: 'secret 2' });
  await domain.advance(300);
  t.false(holds());
});

test('the repetition of a slow call gets its error, and brings nothing back', async (t) => {
  const { domain, shelves, run, holds } = await durable(t);
  let runs = 0;
  const job = script((_, { sleep }) => sleep(1100).then(() => fail(`secret ${++runs}`)));
  const call = (isRepetition: boolean) => callAs(shelves.of('k'), { idempotencyKey: 'once', isRepetition }).act(job);
  await t.throwsAsync(domain.until(call(false)));
  await run(remove);
  await t.throwsAsync(domain.until(call(true)), { message: 'secret 1' });
  await domain.advance(300);
  t.false(holds());
});

test('a row that is set after the removal fails the call', async (t) => {
  const { run } = await started(t, {});
  const refill: Script = (ctx) => {
    ctx.remove();
    ctx.collections.a.set(1, 'new');
  };
  await run(count);
  await t.throwsAsync(run(refill), { message: /sets a row after ctx\.remove\(\)/ });
  t.is(await run(count), 2);
});

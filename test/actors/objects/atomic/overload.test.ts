/** Overload slows a hot object, and never stops it. All limits have their defaults. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { type CallFailed, callAs } from '../../../../actors/objects/index.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { fail, upTo } from '../scripted.js';
import { script, type Script, spawnBank, started } from './bank.js';

type Bank = Awaited<ReturnType<typeof started>>;

/** One call of the hot object takes so many milliseconds. The default `timeout` is 30 seconds. */
const serviceMillis = 500;
const timeout = 30_000;

const take = script((ctx, { sleep }) => sleep(serviceMillis).then(() => ++ctx.state));
const order: Script = (_, { of }) => of('yhot').plain(take);
const takeHalf = script((ctx, { sleep }) => sleep(serviceMillis / 2).then(() => ++ctx.state));
const orderThrough = script((_, { of }) => of('yhot').plain(take));

/** Each way in which calls can queue for one object. `n` numbers the calls. */
const ways: Record<string, (bank: Bank, n: number) => Promise<unknown>> = {
  transactions: ({ atomic }, n) => atomic(`x${n}`, order),
  calls: ({ of }) => of('yhot').plain(take),
  'inner calls': ({ plain }, n) => plain(`x${n}`, order),
  'calls with idempotency keys': ({ of }, n) => callAs(of('yhot'), { idempotencyKey: `${n}` }).plain(take),
  'transactions of one root': ({ of }) => of('yhot').atomic(take),
  'nested transactions': ({ atomic }, n) => atomic(`x${n}`, (_, { of }) => of(`y${n}`).plain(orderThrough)),
  'transactions and calls': (bank, n) => (n % 2 ? bank.atomic(`x${n}`, order) : bank.of('yhot').plain(take)),
};

const bankOf = (t: ExecutionContext): Promise<Bank> => started(t, { shards: 1 }, { nodes: ['a', 'z'] });

/** Makes calls in the background, and notes how and when each ends. */
function caller(bank: Bank, way: string) {
  const ends: { readonly end: string; readonly at: number; readonly millis: number }[] = [];
  const open: Promise<unknown>[] = [];
  const call = (): void => {
    const since = bank.domain.now;
    const note = (end: string) => ends.push({ end, at: bank.domain.now, millis: bank.domain.now - since });
    const failed = (error: CallFailed) => note(error.mayHaveTakenEffect ? `${error.code}, unknown` : error.code);
    open.push(ways[way]!(bank, open.length).then(() => note('done'), failed));
  };
  return {
    ends,
    call,
    settled: () => bank.domain.until(Promise.all(open), 2 * timeout),
    /** Offers a multiple of the object's capacity for a time. */
    offer: async (load: number, millis: number) => {
      for (let calls = (load * millis) / serviceMillis; calls > 0; calls--) {
        call();
        await bank.domain.advance(serviceMillis / load);
      }
    },
  };
}

for (const way of Object.keys(ways)) {
  const declare = ['transactions', 'calls', 'inner calls'].includes(way) ? test : secondTier;
  for (const load of sweep([2, 10, 1.35])) {
    declare(`${way} at ${load} times the capacity go on, and the surplus is refused without effect`, async (t) => {
      const bank = await bankOf(t);
      const { ends, offer, settled } = caller(bank, way);
      const from = bank.domain.now;
      const millis = load < 2 ? 150_000 : 80_000;
      await offer(load, millis);
      for (let at = from; at < from + millis; at += 20_000) {
        const span = Math.min(20_000, from + millis - at);
        const done = ends.filter((each) => each.end === 'done' && each.at >= at && each.at < at + span);
        t.true(done.length >= (0.8 * span) / serviceMillis, `${done.length} done after ${at - from} ms`);
      }
      await offer(0.5, timeout);
      await settled();
      t.deepEqual([...new Set(ends.map(({ end }) => end))], ['done', 'busy']);
      t.like(ends.at(-1), { end: 'done' });
      t.true(ends.at(-1)!.millis < 2 * serviceMillis);
      t.deepEqual(await bank.balances('yhot'), [100 + ends.filter(({ end }) => end === 'done').length]);
      t.regex(bank.domain.log.join('\n'), /ys\.of\('yhot'\) is overloaded/);
      await bank.expectRest();
    });
  }

  declare(`a burst of ${way} succeeds if it can be worked off in time`, async (t) => {
    const bank = await bankOf(t);
    const { ends, call, settled } = caller(bank, way);
    // the time limit of an ordinary method covers its inner calls
    const calls = (0.9 * (way === 'inner calls' ? 10_000 : timeout)) / serviceMillis;
    upTo(calls).forEach(call);
    await settled();
    t.deepEqual([...new Set(ends.map(({ end }) => end))], ['done']);
  });
}

/** Transactions that need two hot objects, each for half of the time, and take them in both orders. */
const pairs: Record<string, (bank: Bank, n: number, one: string, other: string) => Promise<unknown>> = {
  participants: ({ atomic }, n, one, other) =>
    atomic(`x${n}`, async (_, { of }) => [await of(one).plain(takeHalf), await of(other).plain(takeHalf)]),
  'root and participant': ({ atomic }, _n, one, other) =>
    atomic(one, (_, { of, sleep }) => sleep(serviceMillis / 2).then(() => of(other).plain(takeHalf))),
};

for (const [way, call] of Object.entries(pairs))
  for (const load of sweep([2.5, 10], []))
    test(`transactions with two hot objects as ${way} go on at ${load} times the capacity`, async (t) => {
      const bank = await bankOf(t);
      const { domain } = bank;
      const doneAt: number[] = [];
      for (const n of upTo((load * 90_000) / serviceMillis)) {
        const ending = n % 2 ? call(bank, n, 'y1', 'y2') : call(bank, n, 'y2', 'y1');
        ending.then(
          () => doneAt.push(domain.now),
          () => undefined,
        );
        await domain.advance(serviceMillis / load);
      }
      for (const from of [domain.now - 60_000, domain.now - 30_000]) {
        const done = doneAt.filter((at) => at > from && at <= from + 30_000).length;
        t.true(done >= (0.8 * 30_000) / serviceMillis, `${done} done`);
      }
    });

test('methods that each make two calls at once go on at twice the capacity', async (t) => {
  const { domain, plain } = await bankOf(t);
  const both: Script = (_, { of }) => Promise.all([of('yhot').plain(take), of('yhot').plain(take)]);
  const doneAt: number[] = [];
  for (const n of upTo(120)) {
    plain(`x${n}`, both).then(
      () => doneAt.push(domain.now),
      () => undefined,
    );
    await domain.advance(serviceMillis);
  }
  const lately = doneAt.filter((at) => at > domain.now - 30_000).length;
  t.true(lately >= (0.8 * 30_000) / (2 * serviceMillis), `${lately} done`);
});

test('a few slow calls do not get a quick one behind them refused', async (t) => {
  const { domain, plain } = await bankOf(t);
  const calls = [9000, 9000, 9000, 1].map((millis) => plain('x', (_, { sleep }) => sleep(millis)));
  await t.notThrowsAsync(domain.until(Promise.all(calls), timeout));
});

test('calls that no method awaits are not refused, however long they queue', async (t) => {
  const { domain, plain, balances } = await bankOf(t);
  const forgetful: Script = (_, { of, sleep }) => {
    void of('yhot').plain(take);
    return sleep(100);
  };
  await domain.until(Promise.all(upTo(40).map((n) => plain(`x${n}`, forgetful))));
  await domain.advance(25_000);
  t.deepEqual(await balances('yhot'), [140]);
});

test('a call that a method has left behind keeps its effect and its place in a long queue', async (t) => {
  const { domain, of, plain, balances } = await bankOf(t);
  upTo(26).forEach(() => void of('yhot').plain(take));
  const times = (factor: number) => script((ctx) => void (ctx.state *= factor));
  const [double, triple] = [times(2), times(3)];
  const forgetful: Script = async (_, { of: refOf, sleep }) => {
    void refOf('yhot').plain(double);
    await sleep(50);
    void refOf('yhot').add(1);
    await sleep(50);
  };
  await domain.until(plain('x', forgetful));
  await domain.advance(5000);
  await domain.until(plain('x', (_, { of: refOf }) => refOf('yhot').plain(triple)));
  t.deepEqual(await balances('yhot'), [3 * (2 * 126 + 1)]);
});

test('a transaction that a method has left behind waits for its locks beyond the time limit of that method', async (t) => {
  const { domain, plain, balances } = await bankOf(t);
  const pay = script((_, { of }) => of('yhot').add(1000));
  const forgetful = plain('x', async (_, { of, sleep }) => {
    await sleep(9000);
    void of('y').atomic(pay);
    await sleep(50);
  });
  await domain.advance(8900);
  await domain.until(Promise.all([forgetful, plain('yhot', (_, { sleep }) => sleep(2000))]));
  await domain.advance(5000);
  t.deepEqual(await balances('yhot'), [1100]);
});

test('inner calls that run out of time do not get a burst of more patient calls refused', async (t) => {
  const bank = await bankOf(t);
  const [patient, hasty] = [caller(bank, 'calls'), caller(bank, 'inner calls')];
  for (const calls of [22, 20]) {
    upTo(calls).forEach(patient.call);
    await bank.domain.advance(20);
    hasty.call();
    await bank.domain.advance(20);
  }
  await patient.settled();
  t.deepEqual([...new Set(patient.ends.map(({ end }) => end))], ['done']);
});

test('under overload, the retry of a call that has committed gets its result', async (t) => {
  const bank = await bankOf(t);
  const add = (n: number) => callAs(bank.of('yhot'), { idempotencyKey: `${n}` }).add(1000);
  const results = await bank.domain.until(Promise.all(upTo(10).map(add)));
  const { offer, settled } = caller(bank, 'calls');
  await offer(5, 35_000);
  const retries = Promise.all(upTo(10).map(add));
  await offer(5, 5000);
  await settled();
  t.deepEqual(await bank.domain.until(retries), results);
});

secondTier('transactions that sends begin wait for a hot object, and none fails', async (t) => {
  const { domain, plain, balances } = await bankOf(t);
  await domain.until(plain('x', (ctx, { of }) => upTo(200).forEach((n) => ctx.send(of(`x${n}`)).atomic(orderThrough))));
  await domain.advance(1.2 * 200 * serviceMillis);
  t.deepEqual(await balances('yhot'), [300]);
  t.notRegex(domain.log.join('\n'), /has failed/);
});

test('an object that repeats its refused calls gets them served once the load has gone', async (t) => {
  const { domain, plain } = await bankOf(t);
  const takes =
    (calls: number): Script =>
    (_, { of }) =>
      Promise.allSettled(upTo(calls).map(() => of('yhot').plain(take))).then((ends) =>
        ends.map(({ status }) => status),
      );
  for (const n of upTo(30)) plain(`x${n}`, order).catch(() => undefined);
  await domain.advance(5000);
  const refused = plain('x', takes(8));
  await domain.advance(100);
  // a send keeps the queue from ending, and is never judged
  await domain.until(plain('xsender', (ctx, { of }) => ctx.send(of('yhot')).plain(take)));
  t.deepEqual(new Set((await domain.until(refused)) as string[]), new Set(['rejected']));
  t.deepEqual(await domain.until(plain('x', takes(2))), ['fulfilled', 'fulfilled']);
});

/** Lets the caller of a method crash while `yhot` is busy. Gives the method's end, and the state of `yhot`. */
async function crashBesideSlowTarget(
  t: ExecutionContext,
  call: (bank: Bank) => Promise<unknown>,
  { during, after, atMillis = 200, busyMillis = 20_000 }: Crashes,
) {
  const holders = { caller: ['a', 'b', 'c'], target: ['d', 'e'] };
  const spawn = (system: Ref<never>, node: string) => {
    const holding = (nodes: string[]) => ({ shards: 1, replica: nodes.includes(node) });
    return spawnBank(system, node, holding(holders.caller), { ...holding(holders.target), timeLimit: 40_000, timeout });
  };
  const bank = await started(t, {}, { nodes: [...holders.caller, ...holders.target, 'w', 'y', 'z'], spawn });
  const { domain, plain, balances, coordinatorOf } = bank;
  const coordinators = { caller: await coordinatorOf('x'), target: await coordinatorOf('yhot') };
  // a method with a journal is the first that a new coordinator runs
  const slow = plain('yhot', (_, { of, sleep }) =>
    of('y')
      .add(0)
      .then(() => sleep(busyMillis)),
  );
  await domain.advance(100);
  const ending = call(bank).then(
    () => 'returned',
    () => 'failed',
  );
  await domain.advance(atMillis);
  for (const each of during) domain.crash(coordinators[each]);
  const end = await domain.until(ending, timeout);
  if (after) domain.crash(await coordinatorOf('x'));
  await domain.until(Promise.allSettled([slow]), timeout);
  await domain.advance(5000);
  t.notRegex(domain.log.join('\n'), /has not awaited/);
  return [end, ...(await balances('yhot'))];
}

/** Who crashes while the method runs, and whether the caller's next coordinator does after its end. */
interface Crashes {
  readonly during: readonly ('caller' | 'target')[];
  readonly after?: boolean;
  /** When the crash comes, and for how long the target is busy. */
  readonly atMillis?: number;
  readonly busyMillis?: number;
}

/** Its target's crash takes the first copy of a call out of the queue. */
const ofBoth: Crashes = { during: ['caller', 'target'] };
const doubling = script((ctx) => void (ctx.state *= 2));
const addLater: Script = (_, { of, sleep }) => {
  void of('yhot').add(1000);
  return sleep(500);
};

for (const crashes of sweep<Crashes>([ofBoth, { during: ['caller'] }, { ...ofBoth, after: true }]))
  test(`calls that a method has left in a long queue keep effect and order through ${JSON.stringify(crashes)}`, async (t) => {
    const forgetful: Script = async (ctx, here) => {
      await addLater(ctx, here);
      void here.of('yhot').plain(doubling);
    };
    t.deepEqual(await crashBesideSlowTarget(t, ({ plain }) => plain('x', forgetful), crashes), ['returned', 2200]);
  });

test('a call that a failed method has left in a long queue survives a crash, although nobody retries', async (t) => {
  const failing = script(async (ctx, here) => {
    await addLater(ctx, here);
    fail('on purpose');
  });
  const call = ({ of }: Bank) => callAs(of('x'), { idempotencyKey: 'once' }).plain(failing);
  t.deepEqual(await crashBesideSlowTarget(t, call, ofBoth), ['failed', 1100]);
});

test('a call that has thrown after an effect does not run again, however late its outcome is known', async (t) => {
  let runs = 0;
  const failing = script(async (_, { of }) => {
    runs += 1;
    await of('y').add(1);
    fail('on purpose');
  });
  const forgetful: Script = (_, { of, sleep }) => {
    of('yhot')
      .plain(failing)
      .catch(() => undefined);
    return sleep(500);
  };
  await crashBesideSlowTarget(t, ({ plain }) => plain('x', forgetful), { during: ['caller'] });
  t.is(runs, 1);
});

secondTier('the calls of a crashed method keep their order although the first has expired in its queue', async (t) => {
  const forgetful: Script = async (_, { of, sleep }) => {
    void of('yhot').add(1000);
    await sleep(4000);
    void of('yhot').plain(doubling);
    await sleep(500);
  };
  const crashes = { during: ['caller'], atMillis: 4200, busyMillis: 32_000 } as const;
  t.deepEqual(await crashBesideSlowTarget(t, ({ plain }) => plain('x', forgetful), crashes), ['returned', 2200]);
});

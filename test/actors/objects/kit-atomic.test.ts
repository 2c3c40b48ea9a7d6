/** `testObject` runs atomic methods as a domain does. */
import { setImmediate as tick } from 'node:timers/promises';
import test from 'ava';
import { collection, defineObject, type ObjectContext } from '../../../actors/objects/index.js';
import { type ObjectUnderTest, testObject } from '../../../actors/testkit/index.js';
import { started } from './atomic/bank.js';
import { fail, never, outcomes, upTo } from './scripted.js';

const collections = { lines: collection<number, string>() };
type Context = ObjectContext<number, string, typeof collections>;
type Script = (ctx: Context) => unknown;

const scripts: Script[] = [];
const script = (f: Script): number => scripts.push(f) - 1;
const act = (ctx: Context, number: number): unknown => scripts[number]?.(ctx);
const methods = {
  add: (ctx: Context, amount: number): number => (ctx.state + amount < 0 ? fail('too little') : (ctx.state += amount)),
  plain: act,
  atomic: act,
};
const account = defineObject({ state: () => 100, emits: '', collections, atomic: ['atomic'], methods });
type Account = ObjectUnderTest<number, typeof methods, string, typeof collections>;

/** All have the same key. */
const accounts = (): [Account, Account, Account] => [testObject(account), testObject(account), testObject(account)];
const atomic = ({ ref }: Account, f: Script): Promise<unknown> => ref.atomic(script(f));
const plain = ({ ref }: Account, f: Script): Promise<unknown> => ref.plain(script(f));
const states = (...all: Account[]): number[] => all.map(({ state }) => state);

function transfer(to: Account, amount: number): Script {
  return async (ctx) => {
    await to.ref.add(amount);
    return methods.add(ctx, -amount);
  };
}

test('states, rows, sends, timers and events follow the decision, at any depth', async (t) => {
  const [a, b, c] = accounts();
  const kept = () => [c.state - 100, ...[c.collections.lines, c.sends, c.timers, c.events].map(({ length }) => length)];
  const everything: Script = (ctx) => {
    ctx.emit('paid');
    ctx.collections.lines.set(++ctx.state, 'paid');
    ctx.send(a.ref).add(1);
    ctx.after(10, methods).add(10);
  };
  for (const count of [0, 1]) {
    const call = atomic(a, async (ctx) => {
      ctx.state += 1;
      await plain(b, () => atomic(c, everything));
      t.deepEqual(kept(), [0, 0, 0, 0, 0]);
      return count || fail();
    });
    t.deepEqual(await outcomes([call]), [count || 'no']);
    t.deepEqual([a.state - 100, ...kept()], Array(6).fill(count));
  }
});

test('later calls see the earlier ones, also a removal', async (t) => {
  const [a, b] = accounts();
  const write = () =>
    plain(b, async (ctx) => {
      ctx.collections.lines.set(++ctx.state, '');
      return (await ctx.collections.lines.list()).map(([key]) => key);
    });
  void write();
  const call = atomic(a, () => Promise.all([write(), write(), plain(b, (ctx) => ctx.remove()), b.ref.add(5), write()]));
  t.deepEqual(await call, [[101, 102], [101, 102, 103], undefined, 105, [106]]);
  t.deepEqual(await write(), [106, 107]);
});

test('an inner call that throws takes back its own inner calls, and no others', async (t) => {
  const [a, b, c] = accounts();
  const untidy = () => [c.ref.add(50), fail()];
  const all = () => outcomes([c.ref.add(1), plain(b, transfer(c, 500)), plain(b, untidy), atomic(b, transfer(c, 7))]);
  t.deepEqual(await atomic(a, all), [101, 'too little', 'no', 93]);
  t.deepEqual(states(b, c), [93, 108]);
});

test('calls without an await belong to the transaction, and their errors fail it', async (t) => {
  const [a, b, c] = accounts();
  const untidy = (amount: number) =>
    atomic(a, (ctx) => {
      void b.ref.add(amount).then(() => c.ref.add(-amount));
      return ++ctx.state;
    });
  t.deepEqual(await outcomes([untidy(500), untidy(5)]), ['too little', 101]);
  t.deepEqual(states(a, b, c), [101, 105, 95]);
});

test('code that outlasts an atomic method may only read, and so may a step that calls one', async (t) => {
  const [a, b, c] = accounts();
  let late!: Promise<unknown[]>;
  const call: Promise<unknown> = atomic(a, () => {
    late = tick()
      .then(() => call)
      .then(() => outcomes([b.ref.add(0), b.ref.add(1)]));
  });
  await call;
  t.regex((await late).join(), /^100,.*ended/);
  await t.throwsAsync(plain(a, (ctx) => ctx.step('pay', () => atomic(b, () => c.ref.add(1)))));
  t.deepEqual(states(b, c), [100, 100]);
});

test('a step, a cycle, too much time and an object in a domain each abort cleanly', async (t) => {
  const [a, b, c] = accounts();
  const { of } = await started(t, {}, { nodes: ['a', 'z'] });
  const refuses = (message: RegExp, f: Script, root = a) => {
    const call = atomic(root, () => Promise.all([c.ref.add(1), plain(b, f)]));
    return t.throwsAsync(call, { message });
  };
  await refuses(/move the step 'mail'/, (ctx) => ctx.step('mail', () => t.fail()));
  await refuses(/wait for each other: .*atomic > .*plain > .*add/, transfer(a, 1));
  await refuses(/more than 5 ms/, () => never, testObject(account, { timeLimit: 5 }));
  await refuses(/make both by testObject/, () => of('x').add(1));
  const circling = plain(a, () => atomic(b, transfer(a, 1)));
  await t.throwsAsync(circling, { code: 'cycle' });
  t.deepEqual(await Promise.all([a, b, c].map(({ ref }) => ref.add(0))), [100, 100, 100]);
});

test('an atomic timer that throws stays, and has changed nothing', async (t) => {
  const [a, b] = accounts();
  await plain(a, (ctx) => ctx.after(10, methods).atomic(script(transfer(b, 150))));
  await t.throwsAsync(a.advance(10), { message: 'too little' });
  t.deepEqual([a.timers.length, b.state], [1, 100]);
  await a.ref.add(50);
  await a.advance(0);
  t.deepEqual([a.timers.length, ...states(a, b)], [0, 0, 250]);
});

test('crossing transfers commit once, in the order of their caller, and no audit sees half of one', async (t) => {
  const all = accounts();
  const [a, b, c] = all;
  const audit: Script = async (ctx) => ctx.state + (await tick(await b.ref.add(0))) + (await c.ref.add(0));
  const rounds = upTo(12).map(async (n) => {
    const calls = all.map((from, i) =>
      atomic(from, async (ctx) => {
        ctx.emit(String(n));
        await transfer(all[(i + 1 + (n % 2)) % 3] as Account, i + 1)(ctx);
        if (n % 3 === i) await tick();
      }),
    );
    t.like(await Promise.all([atomic(a, audit), ...calls]), [300]);
  });
  await Promise.all(rounds);
  t.deepEqual(states(...all), [118, 100, 82]);
  for (const { events } of all) t.deepEqual(events, upTo(12).map(String));
});

test("an atomic method lets an ordinary one finish that calls its object, but not its caller's next call", async (t) => {
  const [a, b] = accounts();
  const calls = [plain(b, transfer(a, 10)), atomic(a, transfer(b, 1)), a.ref.add(0)];
  t.deepEqual(await Promise.all(calls), [90, 109, 109]);
  t.is(b.state, 91);
});

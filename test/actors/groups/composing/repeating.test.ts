/** A timer with `every` goes on whatever its ticks do, and no other timer ends by a throw in silence. */
import test from 'ava';
import { dispatch } from 'nact';
import { memberOf } from '../../../../actors/groups/host/registry.js';
import { outlineOf } from '../../../../actors/groups/host/replica/system-state.js';
import { explain, groupRef, read, type ReplicatedProps, type TimerOptions } from '../../../../actors/index.js';
import { type KeyedContext, spawnSharded } from '../../../../actors/sharding/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { type Ctx, type Got, gotBy, recorder, started } from './kit.js';

const beat = { name: 'beat', every: 1000 };
const ended = (log: readonly string[]) => log.filter((line) => /warn .*timer.* has ended/.test(line));

for (const from of ['a message', 'onView'] as const) {
  secondTier(`a timer from ${from} outlives throws, a crash and a restart, and keeps its phase`, async (t) => {
    let brokenUntil = Infinity;
    const act = async (message: string, ctx: Ctx): Promise<void> => {
      if (message === 'start') ctx.after(1000, 'tick', beat);
      if (message === 'stop') ctx.cancel('beat');
      if (message === 'tick' && ctx.time < brokenUntil) throw new Error('no price');
    };
    const props: ReplicatedProps<Got[], unknown> = {
      durable: true,
      onView: (got, _view, ctx) => void (from === 'onView' && got.length === 0 && ctx.after(1000, 'tick', beat)),
    };
    const domain = await started(t, {
      groups: { directory: 'data' },
      spawn: (system) => recorder(system, 'clock', act, props),
    });
    const clock = (node = 'c') => domain.node(node).actors;
    const ticks = async (node?: string) =>
      (await gotBy(domain, clock(node))).flatMap(({ message, time }) => (message === 'tick' ? time : []));
    dispatch(clock(), from === 'onView' ? 'hello' : 'start');
    await domain.advance(3500);
    dispatch(clock(), 'now');
    await domain.advance(100);
    brokenUntil = (await gotBy(domain, clock())).at(-1)!.time;
    t.deepEqual(await ticks(), []);
    await domain.advance(3000);
    t.is((await ticks()).length, 3);

    for (const node of 'abc') domain.crash(node);
    await domain.advance(60_000);
    for (const node of 'abc') domain.start(node);
    await domain.advance(10_000);
    domain.crash('a');
    await domain.advance(5000);
    domain.start('a');
    await domain.advance(5000);
    const all = await ticks('a');
    t.true(all.length > 15 && all.length < 45, `${all.length} ticks: the missed ones are left out`);
    t.is(Math.round((all.at(-1)! - all[0]!) / 100) % 10, 0);
    dispatch(clock(), 'stop');
    await domain.expectConverged();
    t.is(explain(clock()).timers, undefined);
    t.deepEqual(ended(domain.log), []);
  });
}

test('the log names a timer that ends by a throw, whatever the supervisor decides', async (t) => {
  const act = (message: string, ctx: Ctx): void => {
    ctx.after(100, 'tick', message === 'reset' ? beat : { name: 'chain' });
    if (message === 'tick') throw new Error('no price');
  };
  const domain = await started(t, {
    nodes: ['a'],
    spawn: (system) => ({
      resuming: recorder(system, 'resuming', act, { onCrash: (_message, _error, ctx) => ctx.resume }),
      resetting: recorder(system, 'resetting', act, { onCrash: (_message, _error, ctx) => ctx.reset }),
    }),
  });
  dispatch(domain.node('a').actors.resuming, 'start');
  dispatch(domain.node('a').actors.resetting, 'reset');
  await domain.advance(500);
  t.regex(ended(domain.log).join(), /the timer 'chain' of 'resuming' has ended.*every/);
  t.regex(domain.log.join('\n'), /warn .*the timers of 'resetting' end by its reset/);
});

test("a keyed actor's timer outlives a throw, and ends with the actor", async (t) => {
  type Quote = { readonly ticks: number; readonly isBroken: boolean };
  const quote = (state: Quote, message: string | TimerOptions, ctx: KeyedContext<string>): Quote | void => {
    if (typeof message === 'object') return ctx.after(1000, 'tick', message);
    if (message === 'remove') return ctx.remove();
    if (message !== 'tick') return { ...state, isBroken: message === 'break' };
    if (state.isBroken) throw new Error('no price');
    return { ...state, ticks: state.ticks + 1 };
  };
  const initialState = { ticks: 0, isBroken: false };
  const domain = await started(t, {
    spawn: (system) => spawnSharded(system, quote as never, 'quotes', { initialState, shards: 1 }),
  });
  const quotes = domain.node('a').actors;
  const tell = async (key: string, message: unknown, millis: number) => {
    dispatch(quotes.of(key), message as never);
    await domain.advance(millis);
  };
  await tell('tea', beat, 2500);
  await tell('tea', 'break', 2000);
  await tell('tea', 'mend', 3000);
  t.like(await domain.until(read(quotes.of('tea'), (state) => state)), { ticks: 5 });
  await tell('tea', 'remove', 3000);
  t.is(await domain.until(quotes.count()), 0);
  t.deepEqual(ended(domain.log), []);
  await tell('rum', 'break', 10);
  await tell('rum', { name: 'once' }, 2000);
  t.regex(ended(domain.log).join(), /the timer 'once' of key 'rum' in 'quotes/);
});

test('replicas whose timers differ only in their period are told apart', async (t) => {
  const domain = await started(t, {
    spawn: (system, node) =>
      recorder(system, 'clock', (_, ctx) => ctx.after(1e6, 'tick', node === 'c' ? { name: 'beat' } : beat)),
  });
  dispatch(domain.node('a').actors, 'start');
  await domain.advance(10_000);
  const outlineAt = (node: string) => outlineOf(memberOf(domain.node(node).actors).replica.systemState!);
  t.deepEqual(outlineAt('a'), outlineAt('b'));
  t.notDeepEqual(outlineAt('a'), outlineAt('c'));
  t.regex(domain.log.join('\n'), /differ/);
});

test('ticks that BacklogFull stops are logged, and not kept as failed', async (t) => {
  const large = new Uint8Array(4_000_000);
  const domain = await started(t, {
    nodes: ['a'],
    spawn: (system) =>
      recorder(system, 'clock', (message: string, ctx) => {
        if (message === 'start') return ctx.after(1000, 'tick', beat);
        for (;;) ctx.send(groupRef(system, 'absent'), large);
      }),
  });
  dispatch(domain.node('a').actors, 'start');
  await domain.advance(2500);
  t.is(explain(domain.node('a').actors).failed, undefined);
  t.regex(domain.log.join('\n'), /'clock' leaves out a tick .*too many sends to 'absent'/);
  dispatch(domain.node('a').actors, 'other');
  await domain.advance(100);
  t.truthy(explain(domain.node('a').actors).failed);
});

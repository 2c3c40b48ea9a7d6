/** Where `ctx.send`, `ctx.after` and `ctx.cancel` throw, and where the log warns of their plain counterparts. */
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import {
  BacklogFull,
  explain,
  groupRef,
  multicast,
  read,
  type ReplicatedProps,
  spawnMember,
  spawnReplicated,
  views,
} from '../../../../actors/index.js';
import { sendsBytesMax, timersBytesMax } from '../../../../lib/limits.js';
import { secondTier } from '../../../harness/tiers.js';
import { type Ctx, type Got, recorder, started, upTo } from './kit.js';

/** What `act` throws inside the function of a lone member, as `Name: message`. */
async function thrownBy(
  t: ExecutionContext,
  act: (ctx: Ctx, system: Ref<never>) => void,
  props?: ReplicatedProps<Got[], unknown>,
): Promise<string> {
  let thrown = 'nothing';
  const attempt = (ctx: Ctx, system: Ref<never>) => {
    try {
      act(ctx, system);
    } catch (error) {
      thrown = String(error);
    }
  };
  const domain = await started(t, {
    nodes: 1,
    spawn: (system) => recorder(system, 'it', (_, ctx) => attempt(ctx, system), props),
  });
  const { actors } = domain.node('a');
  await domain.until(multicast(actors, 'go').delivered);
  t.deepEqual([explain(actors).timers, explain(actors).sends], [undefined, undefined]);
  return thrown;
}

const calls = [(ctx: Ctx) => ctx.send(ctx.self, 1), (ctx: Ctx) => ctx.after(1, 1), (ctx: Ctx) => ctx.cancel('x')];

test('groups whose replicas could disagree refuse all three calls', async (t) => {
  for (const call of calls) {
    t.regex(
      await thrownBy(t, call, { order: 'fifo' }),
      /^EffectRefused: 'it' cannot use ctx\.\w+: .*'fifo'.*use the order 'total'/,
    );
    t.regex(await thrownBy(t, call, { order: 'causal' }), /^EffectRefused: .*'causal'/);
    t.regex(await thrownBy(t, call, { whenCut: 'both', merge: (got) => got }), /^EffectRefused: .*whenCut/);
  }
});

test('plain members, onDirect and a call that has ended refuse them', async (t) => {
  const thrown: string[] = [];
  let kept: Ctx | undefined;
  const attempt = (ctx: unknown) => void thrown.push(t.throws(() => (ctx as Ctx).after(1, 1)).message);
  const domain = await started(t, {
    nodes: 1,
    spawn: (system) => ({
      plain: spawnMember(system, (state: number, _: unknown, ctx) => (attempt(ctx), state), 'plain', {
        initialState: 0,
      }),
      it: recorder(system, 'it', (_, ctx) => (kept ? attempt(kept) : (kept = ctx)), {
        onDirect: (_state, _msg, ctx) => attempt(ctx),
      }),
    }),
  });
  const { plain, it } = domain.node('a').actors;
  await domain.until(multicast(plain, 1).delivered);
  await domain.until(multicast(it, 1).delivered);
  attempt(kept);
  await domain.until(multicast(it, 2).delivered);
  views(it)
    .subscribe(({ coordinator }) => dispatch(coordinator.ref, 'psst'))
    .unsubscribe();
  await domain.advance(10);
  t.deepEqual(
    thrown.map((message) => /spawnReplicated|has ended|onDirect/.exec(message)?.[0]),
    ['spawnReplicated', 'has ended', 'has ended', 'onDirect'],
  );
});

test('wrong arguments are named, with the remedy', async (t) => {
  const cases: [(ctx: Ctx, system: Ref<never>) => void, RegExp][] = [
    [(ctx) => ctx.send('stock' as never, 1), /^InvalidOption: ctx.send needs the ref of a group.*not ‹'stock'›/],
    [(ctx) => ctx.send(undefined as never, 1), /^InvalidOption: .*not undefined/],
    [(ctx, system) => ctx.send(system as Ref<unknown>, 1), /^InvalidOption: ctx.send needs/],
    [(ctx) => ctx.send(ctx.me.ref, { f: () => 1 }), /^NotEncodable: .*message\.f/],
    [(ctx) => ctx.after(5, 1, { every: 5 }), /^InvalidOption: ctx.after needs a name .*not { every: 5 }/],
    [(ctx) => ctx.after(5, 1, { name: 'x', every: 0 }), /^InvalidOption: .*above 0 to repeat, not .*every: 0/],
    [(ctx) => ctx.send(ctx.self, { f: () => 1 }), /^NotEncodable: .*message\.f/],
    [
      (ctx) => ctx.send(ctx.self, new Uint8Array(5_000_000)),
      /^MessageTooLarge: .*limit is 4194304; send it in parts, or keep/,
    ],
    [(ctx) => ctx.after(NaN, 1), /^InvalidOption: .*milliseconds, not NaN/],
    [(ctx) => ctx.after(Infinity, 1), /^InvalidOption: .*not ‹Infinity›/],
    [(ctx) => ctx.after('5' as never, 1), /^InvalidOption: .*not ‹'5'›/],
    [(ctx) => ctx.after(5, 1, { nam: 'x' } as never), /^InvalidOption: .*nam/],
    [(ctx) => ctx.after(5, 1, 'x' as never), /^InvalidOption: /],
    [(ctx) => ctx.after(5, 1, { name: 7 as never }), /^InvalidOption: .*as a name, not ‹7›/],
    [(ctx) => ctx.cancel('\ud800'), /^InvalidOption: ctx.cancel needs a well-formed string/],
  ];
  for (const [act, expected] of cases) t.regex(await thrownBy(t, act), expected);
});

const mebibyte = 1024 * 1024;

secondTier.serial('the bound on sends is the same at all replicas, joiners too, and names the target', async (t) => {
  const large = new Uint8Array(4 * mebibyte - 1);
  const spawn = (system: Ref<never>) =>
    spawnReplicated(
      system,
      (refused: string[], n: number, ctx) => {
        try {
          ctx.send(groupRef(system, 'absent'), large);
          return refused;
        } catch (error) {
          return [...refused, `${n} ${String(error instanceof BacklogFull && error.target)}`];
        }
      },
      'it',
      { initialState: [] },
    );
  const domain = await started(t, { nodes: 1, spawn });
  const fitting = sendsBytesMax / 2 / (4 * mebibyte);
  for (const n of upTo(2)) await domain.until(multicast(domain.node('a').actors, n).delivered);
  await domain.until(read((await domain.join('b')).actors, () => undefined));
  for (const n of upTo(fitting + 1).slice(2)) await domain.until(multicast(domain.node('a').actors, n).stable);
  for (const { actors } of domain.nodes)
    t.deepEqual(await domain.until(read(actors, (refused) => refused)), [`${fitting + 1} absent`]);
});

secondTier.serial('the bound on timers counts those of the running call', async (t) => {
  const large = new Uint8Array(4 * mebibyte - 1);
  let set = 0;
  const domain = await started(t, {
    nodes: 1,
    spawn: (system) =>
      recorder(system, 'it', (_, ctx) => {
        for (; ; set++) ctx.after(1000, large);
      }),
  });
  await domain.until(multicast(domain.node('a').actors, 1).delivered);
  t.is(set, timersBytesMax / (4 * mebibyte));
  t.regex(domain.log.join(), /'it' cannot have more timers: 128 \(536870912 bytes\) are pending; cancel/);
  t.is(explain(domain.node('a').actors).timers, undefined);
});

test('a dispatch to another group at every replica gets one warning; one behind ctx.mine gets none', async (t) => {
  const domain = await started(t, {
    nodes: 2,
    spawn: (system) => {
      const target = recorder(system, 'target');
      const outside = groupRef(system, 'target');
      return [
        recorder(system, 'plain', (n) => dispatch(target, n)),
        recorder(system, 'outside', (n) => Promise.resolve().then(() => void multicast(outside, n))),
        recorder(system, 'careful', (n, ctx) => ctx.mine && dispatch(target, n)),
      ];
    },
  });
  for (const n of upTo(100)) for (const ref of domain.node('a').actors) dispatch(ref, n);
  await domain.expectConverged();
  const warnings = domain.log.flatMap(
    (line) => /the function of '(\w+)' dispatches to 'target'.*Use ctx\.send/.exec(line)?.[1] ?? [],
  );
  t.deepEqual(warnings.sort(), ['outside', 'plain']);
});

test('calls that only one replica makes get an error in the log', async (t) => {
  const domain = await started(t, {
    nodes: 2,
    spawn: (system) => {
      const target = recorder(system, 'target');
      return ['hidden', 'right'].map((name) =>
        recorder(system, name, (n, ctx) => (name === 'right' || ctx.rank === 0) && ctx.send(target, n)),
      );
    },
  });
  for (const ref of domain.node('a').actors) dispatch(ref, 1);
  await domain.advance(100);
  const named = (pattern: RegExp) => domain.log.flatMap((line) => pattern.exec(line)?.[1] ?? []);
  t.deepEqual(named(/the replicas of '(\w+)' at a and b differ in the sends at position 1/), ['hidden']);
});

secondTier.serial('one full target leaves room for others, and all of them together have a bound', async (t) => {
  const large = new Uint8Array(4 * mebibyte - 1);
  const refused: string[] = [];
  const spawn = (system: Ref<never>) =>
    recorder(system, 'it', (target: string, ctx) => {
      try {
        ctx.send(groupRef(system, target), large);
      } catch (error) {
        refused.push(`${target} for ${String((error as BacklogFull).target)}`);
      }
    });
  const domain = await started(t, { nodes: 1, spawn });
  const { actors } = domain.node('a');
  const half = sendsBytesMax / 2 / (4 * mebibyte);
  for (const [target, count] of [
    ['x', half + 1],
    ['y', half - 1],
    ['z', 2],
  ] as const)
    for (let sent = 0; sent < count; sent++) await domain.until(multicast(actors, target).delivered);
  t.deepEqual(refused, ['x for x', 'z for x']);
  t.deepEqual(
    explain(actors).sends?.map(({ count }) => count),
    [half, half - 1, 1],
  );
});

/** Unique values as methods of each sort see them. */
// @alone because it sets OpenTelemetry's global context
import { context } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from '@opentelemetry/sdk-trace';
import test from 'ava';
import { Registry } from 'prom-client';
import { instrument } from '../../../../actors/operations/telemetry/index.js';
import { registerMetrics } from '../../../../actors/operations/telemetry/prometheus.js';
import { callAs, defineObject, NotUnique, spawnObjects } from '../../../../actors/objects/index.js';
import { refusalOf } from '../../../../actors/web/gateway/refusals.js';
import { domainOf, fail, nodes, upTo } from '../scripted.js';
import { lockOf, type Script, script, started } from './kit.js';

test.serial('the second claimant commits nothing, and learns index and value', async (t) => {
  const { domain, users, of, set, plain, verdicts, listed, expectRest } = await started(t);
  await set('ann', 'x');
  const call = plain('bob', (ctx, here) => {
    ctx.send(here.of('cat')).set('y');
    ctx.state = { email: 'X', nick: ['b', 1] };
  });
  const error = await t.throwsAsync(domain.until(call), { instanceOf: NotUnique });
  t.like(error, { index: 'email', value: 'x', message: "the value ‹x› of the unique index 'email' is taken" });
  t.like(refusalOf(users().of('bob'), error, ['NotUnique']), { code: 'refused' });
  await expectRest();
  t.is(await listed(), 'ann:x');
  t.is(await domain.until(users().count()), 1);
  const holderOf = (email: unknown) =>
    domain.until(
      users()
        .index('email')
        .get(email as string),
    );
  t.like(await holderOf('x'), { key: 'ann', state: { email: 'x' } });
  t.is(await holderOf(''), undefined);
  await t.throwsAsync(holderOf(undefined), { message: /the key to get from the index 'email'.*undefined/ });
  const name: Script = (ctx) => (ctx.state.nick = ['b', 1]);
  t.is(await verdicts(plain('ann', name)), 'ok');
  t.like(await t.throwsAsync(domain.until(plain('bob', name))), { index: 'nick', value: '["b",1]' });
  t.is(await verdicts(callAs(of('bob'), { idempotencyKey: 'k' }).set('x')), 'taken');
});

test.serial('a value is free as soon as its object drops it or goes', async (t) => {
  const { of, ways, verdicts, listed } = await started(t);
  for (const set of ways) {
    const steps = [
      () => set('ann', 'x'),
      () => set('bob', 'x'),
      () => set('ann', 'y'),
      () => set('bob', 'x'),
      () => of('bob').remove(),
      () => set('ann', 'x'),
      () => set('ann'),
    ];
    for (const [at, step] of steps.entries()) t.is(await verdicts(step()), at === 1 ? 'taken' : 'ok');
  }
  t.is(await listed(), '');
});

test.serial('only a write that gains a value waits for its lock', async (t) => {
  const { domain, set, of, plain, ways, verdicts, expectRest } = await started(t, { timeLimit: 5000 });
  await verdicts(of('ann').set('x'), of('bob').set('y'));
  const blocker = plain(lockOf('x'), (_, { sleep }) => sleep(4000));
  await domain.advance(100);
  const since = domain.now;
  for (const [at, way] of ways.entries()) t.is(await verdicts(way('ann', at % 2 ? 'x' : 'X')), 'ok');
  await set('ann');
  t.true(domain.now - since < 1000);
  t.is(await set('bob', 'x'), 'ok');
  t.true(domain.now - since > 3000);
  await domain.until(blocker);
  await expectRest();
});

test.serial('sends and timers claim too, and are tried again', async (t) => {
  const { domain, set, plain, listed } = await started(t);
  await set('ann', 'x');
  await domain.until(
    plain('bob', (ctx, { of }) => {
      ctx.send(of('cat')).set('x');
      ctx.send(of('bob')).setSoon('x');
    }),
  );
  await domain.advance(500);
  t.is(await listed(), 'ann:x');
  t.regex(domain.log.join(), /NotUnique/);
  await set('ann');
  await domain.advance(2000);
  t.regex(await listed(), /^(bob|cat):x$/);
});

test.serial('ordinary methods with journals run once, however their claims cross', async (t) => {
  const { domain, plain, verdicts, split, expectRest } = await started(t, {}, { nodes });
  await split();
  let runs = 0;
  for (const round of upTo(3)) {
    const calls = upTo(6).map((n) =>
      plain(`k${n}`, async (ctx, { of }) => {
        runs += 1;
        await ctx.step('mail', () => 1);
        await of(`friend${n}`).get();
        ctx.state = { email: `e${round}`, nick: round };
      }),
    );
    const since = domain.now;
    t.is((await verdicts(...calls)).match(/ok/g)?.length, 1);
    t.true(domain.now - since < 2000);
  }
  t.is(runs, 18);
  await expectRest();
});

const keeping: Script = (_, { of }) => of('cat').set('x');
const takeBack: Script = async (_, { of }) => {
  await of('ann').set();
  await of('cat').set('x');
  await of('ann').set('x');
};
/** Each begins with ann:x and bob:y. */
const transactions: Record<string, [root: string, after: string, Script]> = {
  'hands a value on': [
    'root',
    'ok cat:x bob:y',
    (_, { of }) =>
      of('ann')
        .remove()
        .then(() => of('cat').set('x')),
  ],
  'swaps two values': ['ann', 'ok bob:x ann:y', (ctx, { of }) => ((ctx.state.email = 'y'), of('bob').set('x'))],
  'cannot share the value of its root': ['ann', 'taken ann:x bob:y', keeping],
  'cannot share that of an inner caller': [
    'root',
    'taken ann:x bob:y',
    (_, { of }) => of('ann').plain(script(keeping)),
  ],
  'cannot take back what it has handed on': ['root', 'taken ann:x bob:y', takeBack],
  'cannot give a value twice': [
    'root',
    'taken ann:x bob:y',
    (_, { of }) => Promise.all([of('cat').set('z'), of('dan').set('z')]),
  ],
  'cannot take what it has given': [
    'dan',
    'taken ann:x bob:y',
    (ctx, { of }) => of('cat').set((ctx.state.email = 'z')),
  ],
  'rolls a claim back with its call': [
    'root',
    'ok ann:x bob:y dan:z',
    (_, { of }) =>
      of('mid')
        .plain(
          script((_, here) =>
            here
              .of('cat')
              .set('z')
              .then(() => fail()),
          ),
        )
        .catch(() => of('dan').set('z')),
  ],
  'rolls a release back with its call': [
    'root',
    'taken ann:x bob:y',
    (_, { of }) =>
      of('mid')
        .plain(
          script((_, here) =>
            here
              .of('ann')
              .set()
              .then(() => fail()),
          ),
        )
        .catch(() => of('dan').set('x')),
  ],
};

for (const [what, [root, after, f]] of Object.entries(transactions)) {
  test.serial(`a transaction ${what}`, async (t) => {
    const { of, atomic, verdicts, listed, expectRest } = await started(t, {}, { nodes: 1 });
    await verdicts(of('ann').set('x'), of('bob').set('y'));
    t.is(`${await verdicts(atomic(root, f))} ${await listed()}`, after);
    await expectRest();
  });
}

test.serial('an ordinary caller keeps its value from its own calls', async (t) => {
  const { set, plain, verdicts } = await started(t);
  await set('ann', 'x');
  t.is(
    await verdicts(
      plain('ann', (_, { of }) => of('root').atomic(script(keeping))),
      plain('ann', keeping),
    ),
    'taken taken',
  );
});

test.serial('a claim waits for a transaction that then wants its object, and neither hangs', async (t) => {
  const { domain, of, atomic, verdicts, listed, expectRest } = await started(t);
  let isClaimed = false;
  const older = atomic('root', async (_, here) => {
    await here.of('ann').set('x');
    isClaimed = true;
    await here.sleep(100);
    await here.of('bob').get();
  });
  await domain.until(() => isClaimed);
  t.is(await verdicts(older, of('bob').set('x')), 'taken ok');
  t.is(await listed(), 'bob:x');
  await expectRest();
});

test.serial('a claim gives way to an older transaction, and its method does not run again', async (t) => {
  const { domain, plain, atomic, verdicts } = await started(t);
  let runs = 0;
  const older = atomic('ann', async (ctx, { of, sleep }) => {
    await of('cat').set('x');
    await sleep(500);
    ctx.state.nick = 1;
  });
  await domain.advance(300);
  t.is(
    await verdicts(
      older,
      plain('bob', (ctx) => (ctx.state = { email: 'x', nick: 1, visits: ++runs })),
    ),
    'ok taken',
  );
  t.is(runs, 1);
});

test.serial('an initial state has its value only once it is stored', async (t) => {
  const { plain, atomic, verdicts } = await started(t, {}, {}, { unique: { email: ({ email = '' }) => email } });
  const note: Script = (ctx) => ctx.collections.notes.set(1, 'a');
  t.is(await verdicts(plain('ann', note)), 'ok');
  for (const run of [plain, atomic])
    t.is(
      await verdicts(
        run('bob', () => 1),
        run('bob', note),
        run('bob', (ctx) => (ctx.state.visits = 1)),
      ),
      'ok taken taken',
    );
});

test.serial('bad definitions and keys are refused, and no value is set before the switch', async (t) => {
  const base = { state: () => 0, methods: { f() {} } };
  t.throws(() => defineObject({ ...base, unique: ['email'] as never }), { message: /unique.*email/ });
  t.throws(() => defineObject({ ...base, indexes: { x: (n) => n }, unique: { x: (n) => n } }), {
    message: /'x' is in both/,
  });
  const { plain, atomic, verdicts } = await started(t);
  for (const run of [plain, atomic])
    await t.throwsAsync(verdicts(run('ann', (ctx) => (ctx.state.nick = NaN))), { message: /'nick' cannot take/ });
});

test.serial('unique indexes have typed names and keys beside the others', async (t) => {
  const seat = defineObject({
    state: () => ({ row: 0, guest: '' }),
    indexes: { row: ({ row }) => row },
    unique: { guest: ({ guest }) => guest || undefined },
    methods: { book: (ctx, guest: string) => void (ctx.state.guest = guest) },
  });
  const domain = await domainOf(t, { nodes: 1, spawn: (system) => spawnObjects(system, seat, 'seats') });
  const seats = domain.node('a').actors;
  await domain.until(seats.of('1').book('ann'));
  t.is(await domain.until(seats.index('guest').count({ from: 'ann', to: 'ann' })), 1);
  t.is(await domain.until(seats.index('row').count({ from: 0 })), 1);
  // @ts-expect-error its keys are strings
  t.is(await domain.until(seats.index('guest').count({ to: 1 })), 0);
});

test.serial('a run waits without its value for an inbox that has filled during its claim', async (t) => {
  const { domain, plain, set, verdicts } = await started(t, { inboxMax: 1 });
  const blockers = [plain(lockOf('x'), (_, { sleep }) => sleep(300)), plain('slow', (_, { sleep }) => sleep(2000))];
  await domain.advance(50);
  const sender = plain('ann', (ctx, { of }) => (ctx.send(of('slow')).get(), (ctx.state.email = 'x')));
  await domain.advance(50);
  await domain.until(plain('cat', (ctx, { of }) => ctx.send(of('slow')).get()));
  await domain.advance(500);
  t.is(await set('bob', 'x'), 'ok');
  t.is(await verdicts(sender, ...blockers), 'taken ok ok');
});

test.serial('queries and claims have metrics and spans', async (t) => {
  const { domain, ways, users, verdicts } = await started(t, {}, { nodes: 1 });
  const [registry, exporter] = [new Registry(), new InMemorySpanExporter()];
  const tracerProvider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
  registerMetrics(domain.node('a').system, registry);
  instrument(domain.node('a').system, { tracerProvider });
  const traced = (f: () => Promise<unknown>) =>
    verdicts(tracerProvider.getTracer('test').startActiveSpan('request', f));
  for (const [at, way] of ways.entries()) await traced(() => way(`k${at}`, 'x'));
  await traced(() => users().index('email').count());
  const figures = (await registry.metrics()).matchAll(/^\w+shards_(queries|claims).*"(\w+)"\} ([1-9]\d*)$/gm);
  t.deepEqual(Array.from(figures, (found) => found.slice(1).join(' ')).sort(), [
    'claims granted 2',
    'claims refused 2',
    'queries answered 1',
  ]);
  const spans = exporter.getFinishedSpans().filter(({ name }) => /claim|email/.test(name));
  t.deepEqual(
    spans.map(({ name, status }) => `${name} ${status.code}`),
    ['run users.set.claim 0', 'run users.atomic.claim 2', 'run users.set.claim 0', 'call users.email.count 0'],
  );
});

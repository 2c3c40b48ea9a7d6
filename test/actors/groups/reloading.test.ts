/** The option `reload`: a module that is loaded again gives its actors and workers the new code. */
import test, { type ExecutionContext } from 'ava';
import { type Ref, spawnStateless } from 'nact';
import {
  ask,
  DuplicateMember,
  environment,
  groups,
  InvalidOption,
  leave,
  multicast,
  read,
  spawnMember,
  spawnReplicated,
} from '../../../actors/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { jobs } from '../../../actors/toolkit/index.js';
import { phrases } from '../../harness/phrases.js';
import { keysUpTo } from '../sharding/kit.js';

const times = (factor: number) => (sum: number, n: number, ctx: { reply(sum: number): void }) => {
  ctx.reply(sum + factor * n);
  return sum + factor * n;
};

const kinds = {
  replicated: (system: Ref<never>, factor: number, props = {}) =>
    spawnReplicated(system, times(factor), 'sums', { initialState: 0, durable: false, ...props }),
  plain: (system: Ref<never>, factor: number, props = {}) =>
    spawnMember(system, times(factor), 'sums', { initialState: 0, ...props }),
  keyed: (system: Ref<never>, factor: number, props = {}) =>
    spawnSharded(system, times(factor), 'sums', { initialState: 0, shards: 2, durable: false, ...props }).of('ann'),
};

async function started<Actors>(t: ExecutionContext, spawn: (system: Ref<never>) => Actors, reload = true) {
  const domain = await testDomain({ nodes: 1, groups: { directory: '/data', ...(reload && { reload }) }, spawn });
  t.teardown(() => domain.stop());
  const add = async (ref: Ref<number>) => (await domain.until(ask(ref, 1, { replies: 'one' })))[0]?.value;
  const { system, actors } = domain.node('a');
  return { domain, add, system, actors };
}

for (const [kind, load] of Object.entries(kinds)) {
  test(`a ${kind} actor keeps its state and its refs, and runs the new function`, async (t) => {
    const { add, system, actors } = await started(t, (each) => load(each, 1));
    t.is(await add(actors), 1);
    t.is(await add(load(system, 10)), 11);
    load(system, 100);
    t.is(await add(actors), 111);
  });

  test(`a ${kind} actor is loaded again before it has begun`, async (t) => {
    const { add, actors } = await started(t, (each) => load(each, 1) && load(each, 10));
    t.is(await add(actors), 10);
  });

  test(`a second ${kind} actor is a duplicate without the option, or below another parent`, async (t) => {
    const [off, on] = [await started(t, (each) => load(each, 1), false), await started(t, (each) => load(each, 1))];
    t.throws(() => load(off.system, 10), { instanceOf: DuplicateMember });
    const parent = spawnStateless(on.system, () => undefined, 'parent');
    t.throws(() => load(parent, 10), { instanceOf: DuplicateMember });
    for (const other of Object.values(kinds).filter((each) => each !== load))
      t.throws(() => other(on.system, 10), { instanceOf: DuplicateMember });
  });

  if (kind === 'plain') continue;

  test(`a ${kind} actor refuses other settings, and goes on as it was`, async (t) => {
    const { add, system, actors } = await started(t, (each) => load(each, 1, { version: 1 }));
    const refused = (props: object, message: RegExp) =>
      t.throws(() => load(system, 10, props), { instanceOf: InvalidOption, message });
    refused({ version: 1, durable: true }, /durable of 'sums' from false to true: start the process again/);
    refused({}, /version of 'sums' from 1 to undefined/);
    refused({ version: 1, previous: { version: 0, f: times(1), initialState: 0 } }, /previous of 'sums'/);
    t.is(await add(actors), 1);
  });

  for (const version of [undefined, 1]) {
    test(`a durable ${kind} actor of version ${version ?? 0} replays no old message with the new function`, async (t) => {
      let factor = 1;
      const spawn = (each: Ref<never>) => load(each, factor, { durable: true, version });
      const { domain, add, system, actors } = await started(t, spawn);
      await add(actors);
      for (factor of [10, 100]) await add(spawn(system));
      await domain.advance(1000);
      await add(actors);
      domain.crash('a');
      await domain.join('a');
      t.is(await add(domain.node('a').actors), 311);
      t.notRegex(JSON.stringify(domain.log), phrases('replay differs'));
    });
  }
}

test('new keys get the new initial state, and pending timers the new function', async (t) => {
  const load = (system: Ref<never>, code: string) =>
    spawnSharded<string, string>(
      system,
      (text, message, ctx) => (message === 'set' ? (ctx.after(5000, 'ring'), text) : `${text} ${code}`),
      'alarms',
      { initialState: code, shards: 2 },
    );
  const { domain, system, actors } = await started(t, (each) => load(each, 'old'));
  await domain.until(multicast(actors.of('ann'), 'set').delivered);
  t.is(load(system, 'new'), actors);
  await domain.until(multicast(actors.of('bob'), 'set').delivered);
  await domain.advance(6000);
  const texts = ['ann', 'bob', 'cy'].map((key) => read(actors.of(key), (text) => text));
  t.deepEqual(await domain.until(Promise.all(texts)), ['old new', 'new new', 'new']);
});

test('functions among the props are replaced, and an actor that has left begins anew', async (t) => {
  const { domain, add, system, actors } = await started(t, (each) => kinds.replicated(each, 1));
  const seen: string[] = [];
  spawnReplicated(system, (): number => JSON.parse('') as number, 'sums', {
    durable: false,
    onCrash: (_message, _error, ctx) => (seen.push('crash'), ctx.resume),
    afterStop: () => void seen.push('stop'),
  });
  multicast(actors, 1);
  await domain.until(leave(actors));
  await domain.until(() => seen.length === 2);
  t.is(await add(kinds.replicated(system, 10)), 10);
});

const mails = (system: Ref<never>, code: string) =>
  jobs(system, 'mails', () => new Promise((resolve) => environment(system).after(1000, () => resolve(code))), {
    durable: false,
  });

test('a job that runs ends with the old code, and all others get the new', async (t) => {
  const { domain, system, actors } = await started(t, (each) => mails(each, 'old'));
  const done = keysUpTo(4).map((key) => actors.add(key).done);
  await domain.advance(500);
  mails(system, 'newer');
  mails(system, 'new');
  // a module that only adds jobs replaces no worker
  done.push(jobs(system, 'mails', { durable: false }).add('more').done);
  t.deepEqual(await domain.until(Promise.all(done)), ['old', 'new', 'new', 'new', 'new']);
  await domain.until(actors.close());
});

test('without the option two workers share a queue', async (t) => {
  const { domain, system } = await started(t, (each) => mails(each, 'old'), false);
  const queue = mails(system, 'new');
  const done = keysUpTo(4).map((key) => queue.add(key).done);
  t.deepEqual(new Set(await domain.until(Promise.all(done))), new Set(['old', 'new']));
});

test('reload is a flag', (t) => {
  t.throws(() => groups({ domain: 'd', reload: 'yes' as never }), { message: /reload must be true or false.*yes/ });
});

/** A failure says where to look: in the log, in the list of failed messages, and in `explain`. */
import test from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { type Environment, explain } from '../../../actors/index.js';
import { BrokenInvariant, isBrokenInvariant } from '../../../actors/objects/model/assert.js';
import { forUser } from '../../../actors/objects/model/describing.js';
import { callAs, CallFailed, collection, defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { areas, under } from '../../../actors/objects/replica/rows/areas.js';
import { layersOf } from '../../../actors/objects/spawn.js';
import { chore } from '../../../actors/objects/serving/chore.js';
import { ProtocolBug } from '../../../lib/assert.js';
import { askingAt } from '../groups/admin/asking.js';
import { coldProps } from './cold/rows.js';
import { domainOf, never, nodes, script, spawnLists, started, upTo } from './scripted.js';

const label = (key: string): string => `${key.slice(0, 2)}…`;

function chargeCard(): never {
  throw new TypeError('no card');
}

/** Matches an entry of the log that has this text, and then a frame of {@link chargeCard}. */
function withStack(text: string): RegExp {
  return new RegExp(`${text.replace(/[.()]/g, '\\$&')}[^]*\\n {4}at .*chargeCard `);
}

function entryWith(log: readonly string[], text: string): string {
  return log.find((entry) => entry.includes(text)) ?? `no entry has '${text}', among:\n${log.join('\n')}`;
}

test('a user appears by its id alone', (t) => {
  const ann = { id: 'ann', token: 'secret' };
  t.deepEqual([undefined, { id: '' }, ann].map(forUser), ['', '', " for the user 'ann'"]);
  const cut = forUser({ id: `a${'😀'.repeat(100)}` });
  t.true(cut.length < 100 && Buffer.from(cut).toString() === cut);
});

test('the log names the method of a failing send, timer and tick, and has its stack', async (t) => {
  const { domain, act } = await started(t, { attempts: 2, label });
  const charge = script(chargeCard);
  await domain.until(
    act('secret', (ctx, { self }) => {
      ctx.send(self).act(charge);
      ctx.after(5000, self, { name: 'beat', every: 60_000 }).act(charge);
    }),
  );
  await domain.advance(6000);
  const title = "lists.of('se…').act";
  for (const start of [`a send of ${title} has failed, and runs again`, `a send of ${title} has failed for good`])
    t.regex(entryWith(domain.log, start), withStack('TypeError: no card'));
  t.regex(entryWith(domain.log, 'next tick'), withStack(`the timer 'beat' of ${title} has failed`));
  t.notRegex(domain.log.join('\n'), /secret/);
});

test('only a failure asks for a label', async (t) => {
  let asked = 0;
  const counted = (key: string): string => {
    asked += 1;
    return label(key);
  };
  const { domain, act } = await started(t, { label: counted });
  await domain.until(act('secret', async () => await Promise.resolve(1)));
  t.is(asked, 0);
});

test('many failing sends take few lines', async (t) => {
  const { domain, act } = await started(t, { attempts: 3 });
  const charge = script(chargeCard);
  await domain.until(act('k', (ctx, { lists }) => upTo(50).forEach((n) => ctx.send(lists.of(`k${n}`)).act(charge))));
  await domain.advance(1000);
  t.true(domain.log.filter((entry) => entry.includes('no card')).length < 10);
});

test('the log and the failed list name the user of a call whose caller has gone', async (t) => {
  const spawn = (system: Ref<never>, node: string) => spawnLists(system, node, { label, replica: node === 'a' });
  const { domain, lists } = await started(t, {}, { nodes: ['a', 'y', 'z'], spawn });
  const pay = script(async (_, here) => {
    await here.lists.of('till').add(1);
    await here.sleep(5000);
    chargeCard();
  });
  const user = { id: 'ann', token: 'secret' };
  void callAs(lists.of('secret'), { user })
    .act(pay)
    .catch(() => undefined);
  await domain.advance(100);
  domain.crash('z');
  await domain.advance(10_000);
  const title = "lists.of('se…').act for the user 'ann'";
  t.regex(entryWith(domain.log, 'its caller has gone'), withStack(`${title} has failed`));
  t.notRegex(domain.log.join('\n'), /secret/);
  const { group } = explain(domain.node('a').actors.of('secret'));
  const { rows } = await askingAt(domain, 'a')(group, 'failed.list', { offset: 0 });
  t.true(rows[0]?.why.includes(`\n    in ${title}`), rows[0]?.why);
});

test('the log names both methods of an unawaited call that fails after a takeover', async (t) => {
  const { domain, lists, coordinator } = await started(t, { label }, { nodes });
  const charge = script((_, { node }) => (node === coordinator ? never : chargeCard()));
  const order = script(async (_, here) => {
    await Promise.race([callAs(here.lists.of('till'), { user: { id: 'ann' } }).act(charge), here.sleep(50)]);
  });
  await domain.until(lists.of('secret').act(order));
  domain.crash(coordinator);
  await domain.advance(10_000);
  const text = "lists.of('se…').act has not awaited a call of lists.of('ti…').act for the user 'ann' that has failed";
  t.regex(entryWith(domain.log, 'has not awaited'), withStack(text));
});

test('the log has the stack of a failing upgrade and index function, and explain has none', async (t) => {
  const methods = { set: (ctx: { state: number }, n: number): void => void (ctx.state = n) };
  const first = defineObject({ state: () => 0, methods });
  const upgraded = defineObject({ state: () => 0, methods, version: 1, upgrade: (): number => chargeCard() });
  const indexed = defineObject({ state: () => 0, methods, indexes: { byCard: (): number => chargeCard() } });
  let isNew = false;
  const props = { shards: 1, durable: true, label };
  const spawn = (system: Ref<never>) => ({
    tills: spawnObjects(system, isNew ? upgraded : first, 'tills', props),
    shops: spawnObjects(system, isNew ? indexed : first, 'shops', props),
  });
  const domain = await domainOf(t, { nodes: ['a'], spawn, groups: { directory: 'data' } });
  for (const each of Object.values(domain.node('a').actors)) await domain.until(each.of('secret').set(1));
  domain.crash('a');
  isNew = true;
  const { tills } = domain.start('a').actors;
  await t.throwsAsync(domain.until(tills.of('secret').set(2)));
  await domain.advance(2000);
  t.regex(entryWith(domain.log, 'upgrade has thrown'), withStack("tills.of('se…') has version 0"));
  t.regex(entryWith(domain.log, 'byCard'), withStack("the index 'byCard' cannot take the state of shops.of('se…')"));
  t.regex(explain(tills).waiting.join(), /^[^\n]*upgrade has thrown[^\n]*$/);
});

for (const [where, props] of [
  ['memory', {}],
  ['a store', coldProps()],
] as const) {
  test(`each holder explains a send that keeps failing, until it succeeds, with rows in ${where}`, async (t) => {
    const { domain, act, coordinator, cohorts } = await started(t, { ...props, label }, { nodes });
    const failingAt = (node: string): string[][] => {
      const { actors } = domain.node(node);
      return [actors, actors.of('secret')].map((ref) => explain(ref).waiting.filter((line) => /has failed/.test(line)));
    };
    let isBroken = true;
    const charge = script(() => isBroken && chargeCard());
    await domain.until(act('secret', (ctx, { self }) => void ctx.send(self).act(charge)));
    await domain.advance(1200);
    const line = "a send of lists.of('se…').act has failed 4 times, and runs again: TypeError: no card";
    for (const node of [coordinator, ...cohorts]) t.deepEqual(failingAt(node), [[line], [line]]);
    domain.crash(coordinator);
    await domain.advance(5000);
    t.regex(failingAt(cohorts[0]).join(), /has failed [5-9] times/);
    isBroken = false;
    await domain.advance(15_000);
    for (const node of cohorts) t.deepEqual(failingAt(node), [[], []]);
  });
}

test('explain forgets a failing timer that is cancelled, and a send that has failed for good', async (t) => {
  const { domain, act } = await started(t, { attempts: 5 });
  const waiting = (): string => explain(domain.node('a').actors).waiting.join('\n');
  const charge = script(chargeCard);
  await domain.until(
    act('k', (ctx, { self }) => {
      ctx.after(1, self, { name: 'bell' }).act(charge);
      ctx.send(self).act(charge);
    }),
  );
  await domain.advance(500);
  t.regex(waiting(), /the timer 'bell' of lists.of\('k'\).act has failed 3 times/);
  await domain.until(act('k', (ctx) => ctx.cancel('bell')));
  t.notRegex(waiting(), /bell/);
  await domain.advance(3000);
  t.notRegex(waiting(), /runs again/);
  t.regex(waiting(), /has failed messages/);
});

test('a chore reports its failure, and runs again when it is asked', async (t) => {
  const errors: unknown[] = [];
  let runs = 0;
  const start = chore(
    async () => void (++runs === 1 && chargeCard()),
    (error) => errors.push(String(error)),
  );
  for (const _ of upTo(2)) {
    start();
    await new Promise((resolve) => setImmediate(resolve));
  }
  t.deepEqual([runs, errors], [2, ['TypeError: no card']]);
});

test('an erasure that fails is logged, and goes on by itself', async (t) => {
  let isBroken = false;
  const shelf = defineObject({
    state: () => 0,
    collections: { books: collection<number, number>() },
    methods: {
      fill: (ctx) => upTo(3).forEach((n) => ctx.collections.books.set(n, n)),
      clear: (ctx) => ctx.remove(),
    },
  });
  const spawn = (system: Ref<never>) => spawnObjects(system, shelf, 'shelves', { shards: 1, ...coldProps([0]) });
  const domain = await domainOf(t, { nodes: ['a'], spawn });
  const { actors, system } = domain.node('a');
  await domain.until(actors.of('k').fill());
  const [layer] = layersOf(system);
  const { items } = layer!.store.rowsOf(sharedAt(system));
  const range = items.range.bind(items);
  let reads = 0;
  items.range = (span) => {
    if (span.from !== under(areas.dead).from) return range(span);
    reads += 1;
    return isBroken ? chargeCard() : range(span);
  };
  isBroken = true;
  await domain.until(actors.of('k').clear());
  await domain.advance(1000);
  t.regex(entryWith(domain.log, 'no card'), withStack("'shelves' has failed to erase"));
  isBroken = false;
  reads = 0;
  await domain.advance(31_000);
  t.true(reads > 0);
});

for (const bug of [new ProtocolBug('a row was read without a load'), new BrokenInvariant('a row is lost')]) {
  test(`a method cannot catch a ${bug.name} from its collections, nor commit after it`, async (t) => {
    const caught: unknown[] = [];
    let isBroken = false;
    const onGet = (key: string): void => {
      if (isBroken && key.includes('books')) throw bug;
    };
    const shelf = defineObject({
      state: () => 0,
      collections: { books: collection<number, number>() },
      methods: {
        fill: (ctx) => ctx.collections.books.set(1, 1),
        async count(ctx) {
          await ctx.collections.books.get(1).catch((error: unknown) => caught.push(error));
          return ++ctx.state;
        },
      },
    });
    const spawn = (system: Ref<never>) =>
      spawnObjects(system, shelf, 'shelves', { shards: 1, ...coldProps([0], { onGet }) });
    const domain = await domainOf(t, { nodes: ['a'], spawn });
    const { actors, system } = domain.node('a');
    const uncaught = catchUncaught(layersOf(system)[0]!.env);
    await domain.until(actors.of('k').fill());
    isBroken = true;
    const message = /shelves.of\('k'\).count has met a bug in nact-groups, and commits nothing/;
    await t.throwsAsync(domain.until(actors.of('k').count()), { instanceOf: CallFailed, code: 'unavailable', message });
    await domain.advance(10);
    t.false(caught.some(isBrokenInvariant));
    t.deepEqual(uncaught, [bug]);
    isBroken = false;
    t.is(await domain.until(actors.of('k').count()), 1);
  });
}

/** A list that gets what would end the process, if it is thrown in `soon`. */
function catchUncaught(env: Environment): unknown[] {
  const uncaught: unknown[] = [];
  const { soon } = env;
  const guarded = (run: () => void): void => {
    try {
      run();
    } catch (error) {
      uncaught.push(error);
    }
  };
  Object.assign(env, { soon: (run: () => void) => soon(() => guarded(run)) });
  return uncaught;
}

/** `ctx.shared` of the only shard of `shelves`. */
function sharedAt(system: Ref<never>): object {
  return (hostOf(system).members.get('shelves+0of1')?.replica.state as { shared: object }).shared;
}

test('a state or a result that cannot be committed names its method and its user', async (t) => {
  const { domain, lists } = await started(t, { stateBytesMax: 1000 });
  const mistakes = [
    script(() => chargeCard),
    script((ctx) => void ctx.state.push(chargeCard)),
    script((ctx) => void ctx.state.push('x'.repeat(2000))),
  ];
  for (const mistake of mistakes)
    await t.throwsAsync(domain.until(callAs(lists.of('k'), { user: { id: 'ann' } }).act(mistake)), {
      message: /; at the end of lists\.of\('k'\)\.act for the user 'ann'$/,
    });
});

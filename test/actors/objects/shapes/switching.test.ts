/** Old and new code never meet in silence. */
import test from 'ava';
import type { Ref } from 'nact';
import { z } from 'zod';
import { read, switchVersion } from '../../../../actors/index.js';
import { collection, defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import type { Code } from '../../../../actors/objects/model/code.js';
import { testObject } from '../../../../actors/testkit/index.js';
import { domainOf } from '../scripted.js';

type Card = Record<string, string>;

const plain = {
  state: (): Card => ({}),
  methods: { put: (ctx: { state: Card }, card: Card) => void (ctx.state = card) },
};
const upgrade = ({ due = '' }: Card): Card => ({ dueAt: due });
const oldCopy = defineObject(plain);
const newCopy = defineObject({ ...plain, version: 1, upgrade, previous: oldCopy });
/** It has no versions, and passes a call on. */
const relay = defineObject({
  state: () => 0,
  methods: { put: (ctx, card: Card): Promise<void> => ctx.objects(oldCopy).of(ctx.key).put(card) },
});

const issueWith = (field: string) =>
  defineObject({
    state: (): Card => ({}),
    atomic: ['create'],
    methods: {
      async create(ctx, isRelayed: boolean) {
        ctx.state = { [field]: 'June' };
        const target = isRelayed ? ctx.objects(relay) : ctx.objects(oldCopy);
        await target
          .of(ctx.key)
          .put(ctx.state)
          .catch(() => undefined);
      },
    },
  });
const oldIssue = issueWith('due');
const newIssue = defineObject({ ...issueWith('dueAt'), version: 1, upgrade, previous: oldIssue });

function program(issue: typeof oldIssue, copy: typeof oldCopy) {
  const props = { shards: 1, durable: true, switchWhen: 'told' } as const;
  return (system: Ref<never>) => ({
    issues: spawnObjects(system, issue, 'issues', props),
    copies: spawnObjects(system, copy, 'copies', props),
    relays: spawnObjects(system, relay, 'relays', props),
  });
}

const start = { nodes: 1, groups: { directory: 'data' }, spawn: program(oldIssue, oldCopy) };

for (const [early, late] of [
  ['issues', 'copies'],
  ['copies', 'issues'],
] as const)
  test(`a transaction waits for ${late} if ${early} of the same release have switched`, async (t) => {
    const domain = await (await domainOf(t, start)).deploy(program(newIssue, newCopy), { atOnce: true });
    const { actors } = domain.node('a');
    await domain.until(switchVersion(actors[early]));
    await t.throwsAsync(domain.until(actors.issues.of('late').create(false), 30_000), {
      code: 'busy',
      message: new RegExp(`for the switch to version 1 of '${late}', and commits nothing`),
    });
    const created = Promise.all([false, true].map((isRelayed) => actors.issues.of(`${isRelayed}`).create(isRelayed)));
    await domain.advance(3000);
    await domain.until(Promise.all([switchVersion(actors[late]), created]));
    const copies = await domain.until(
      Promise.all(['late', 'false', 'true'].map((key) => read(actors.copies.of(key), (card) => card))),
    );
    t.deepEqual(copies, [{}, { dueAt: 'June' }, { dueAt: 'June' }]);
  });

test('a transaction also waits if all processes have restarted between the two switches', async (t) => {
  const before = await (await domainOf(t, start)).deploy(program(newIssue, newCopy), { atOnce: true });
  await before.until(switchVersion(before.node('a').actors.copies));
  const domain = await before.deploy(program(newIssue, newCopy), { atOnce: true });
  await t.throwsAsync(domain.until(domain.node('a').actors.issues.of('k').create(false), 30_000), { code: 'busy' });
});

test('a transaction waits for a type whose holder has no new code yet', async (t) => {
  let [issue, copy] = [oldIssue, oldCopy];
  const props = { shards: 1, durable: true };
  const domain = await domainOf(t, {
    nodes: ['a', 'b'],
    groups: { directory: 'data' },
    spawn: (system, node) => ({
      issues: node === 'a' ? spawnObjects(system, issue, 'issues', props) : undefined,
      copies: spawnObjects(system, copy, 'copies', { ...props, replica: node === 'b' }),
    }),
  });
  const create = (key: string) => domain.node('a').actors.issues!.of(key).create(false);
  await domain.until(create('early'));
  [issue, copy] = [newIssue, newCopy];
  await domain.leave('a');
  domain.start('a');
  await domain.advance(4000);
  const created = create('k');
  await domain.advance(1000);
  await domain.leave('b');
  domain.start('b');
  await domain.until(created);
  t.deepEqual(await domain.until(read(domain.node('a').actors.copies.of('k'), (card) => card)), { dueAt: 'June' });
});

test('a type that has kept its previous since an earlier release makes no transaction wait', async (t) => {
  const earlier = await (await domainOf(t, start)).deploy(program(oldIssue, newCopy), { atOnce: true });
  await earlier.until(switchVersion(earlier.node('a').actors.copies));
  const domain = await earlier.deploy(program(newIssue, newCopy), { atOnce: true });
  await t.notThrowsAsync(domain.until(domain.node('a').actors.issues.of('k').create(false), 1000));
});

test('previous refuses a write of the new field, and one that clears it', async (t) => {
  const methods = { update: (ctx: { state: object }, patch: object) => void Object.assign(ctx.state, patch) };
  const [title, day] = [z.string().default(''), z.string().optional()];
  const old = defineObject({ state: () => ({ title: '' }), methods });
  const renamed = defineObject({
    version: 1,
    schema: z.object({ title, dueAt: day }),
    upgrade: ({ due, ...rest }: { due?: string }) => ({ ...rest, dueAt: due }),
    previous: { ...old, schema: z.object({ title, due: day }) },
    methods,
  });
  const props = { shards: 1, durable: true, switchWhen: 'told' } as const;
  const first = await domainOf(t, { ...start, spawn: (system) => spawnObjects(system, old, 'issues', props) });
  await first.until(first.node('a').actors.of('k').update({ title: 'Login' }));
  const domain = await first.deploy((system) => spawnObjects(system, renamed, 'issues', props), { atOnce: true });
  const issues = domain.node('a').actors;
  for (const key of ['k', 'new'])
    await t.throwsAsync(domain.until(issues.of(key).update({ dueAt: 'June' })), {
      message: /state\.dueAt is ‹'June'› .*no such field/,
    });
  await t.throwsAsync(domain.until(issues.of('k').update({ dueAt: undefined })), { message: /dueAt is undefined/ });
  await domain.until(issues.of('k').update({ due: 'July' }));
  t.deepEqual(await domain.until(read(issues.of('k'), (state) => state)), { title: 'Login', dueAt: 'July' });
});

test('no upgrade overwrites a new field that an old process without a schema has stored', async (t) => {
  const day = z.string().optional();
  const [schema, former] = [z.object({ dueAt: day }), z.object({ due: day })];
  const objectWith = (convert: (old: Card) => object, old: object) => {
    const definition = defineObject({
      version: 1,
      schema,
      upgrade: convert,
      collections: { notes: collection({ schema, upgrade: convert }) },
      previous: { schema: former, collections: { notes: collection({ schema: former }) } },
      methods: { day: (ctx) => ctx.state.dueAt, notes: (ctx) => ctx.collections.notes.list() },
    });
    const withRow = testObject(definition, { stored: { version: 0, state: {}, rows: { notes: [[1, old]] } } });
    return { day: testObject(definition, { stored: { version: 0, state: old } }).ref.day, notes: withRow.ref.notes };
  };
  for (const old of [{ due: 'May', dueAt: 'June' }, { dueAt: 'June' }]) {
    const careless = objectWith(({ due }) => ({ dueAt: due }), old);
    await t.throwsAsync(careless.day(), { message: /state\.dueAt is ‹'June'› .*let upgrade keep it/ });
    await t.throwsAsync(careless.notes(), { message: /value\.dueAt is ‹'June'› .*let upgrade keep it/ });
    t.is(await objectWith(({ due, dueAt }) => ({ dueAt: dueAt ?? due }), old).day(), 'June');
  }
  const forgetting = objectWith(({ due }) => (due ? { dueAt: due } : {}), { dueAt: 'June' });
  await t.throwsAsync(forgetting.day(), { message: /let upgrade keep it/ });
  t.is(await objectWith(({ due }) => ({ dueAt: String(due) }), { due: 5 }).day(), '5');
  const dropping = objectWith(({ due }) => ({ dueAt: due, legacy: undefined }), { due: 'May', legacy: 1 });
  t.is(await dropping.day(), 'May');
});

test('that holds for each item of a list or a map, whatever the other items have', async (t) => {
  const day = z.string().optional();
  const shapeOf = (item: z.ZodType) => z.object({ list: z.array(item), map: z.map(z.number(), item) });
  type Old = { list: Card[]; map: Map<number, Card> };
  const definition = defineObject({
    version: 1,
    schema: shapeOf(z.strictObject({ dueAt: day })),
    state: () => ({ list: [], map: new Map() }),
    upgrade: ({ list, map }: Old) => ({
      list: list.map(upgrade),
      map: new Map(Array.from(map, ([key, item]) => [key, upgrade(item)])),
    }),
    previous: { schema: shapeOf(z.object({ due: day })) },
    methods: { size: (ctx) => ctx.state.map.size },
  });
  const sizeOf = (state: object) => testObject(definition, { stored: { version: 0, state } }).ref.size();
  await t.throwsAsync(sizeOf({ list: [{ dueAt: 'June' }, { dueAt: null }], map: new Map() }), {
    message: /state\.list\[\d\]\.dueAt is .*let upgrade keep it/,
  });
  const map = new Map<number, object>(Array.from({ length: 20_000 }, (_, n) => [n + 1, { due: 'May', legacy: n }]));
  t.is(await sizeOf({ list: [], map }), 20_000);
  await t.throwsAsync(sizeOf({ list: [], map: map.set(8, { dueAt: 'May' }) }), { message: /map\[7\]\.dueAt/ });
});

test('a strict schema keeps an unknown field below a key that is a number', async (t) => {
  const schema = z.record(z.enum({ low: 1 }), z.strictObject({ size: z.number() }));
  const definition = defineObject({ schema, state: () => ({ 1: { size: 0 } }), methods: { get: (ctx) => ctx.state } });
  const state = { 1: { size: 2, legacy: true } };
  t.deepEqual(await testObject(definition, { stored: { version: 0, state } }).ref.get(), state);
});

test('a call may clear a field of a row that it has set and read itself', async (t) => {
  const [open, closed] = [z.object({ is: z.literal('open') }), z.object({ is: z.literal('closed'), at: z.number() })];
  const definition = defineObject({
    state: () => 0,
    collections: { tasks: collection({ schema: z.discriminatedUnion('is', [open, closed]) }) },
    methods: {
      async toggleTwice({ collections: { tasks } }) {
        await tasks.get(1);
        tasks.set(1, { is: 'closed', at: 5 });
        const reopened = { ...(await tasks.get(1)), is: 'open', at: undefined } as const;
        tasks.set(1, reopened);
      },
    },
  });
  await t.notThrowsAsync(testObject(definition, { initialRows: { tasks: [[1, { is: 'open' }]] } }).ref.toggleTwice());
});

test('an index that previous lacks reads the upgraded state, so its values stay unique before the switch', async (t) => {
  const text = z.string().optional();
  const [former, schema] = [z.object({ mail: text }), z.object({ email: text })];
  const old = defineObject({
    schema: former,
    unique: { email: { by: (s) => s.mail, revision: 1 } },
    methods: { set: (ctx, to: string) => void (ctx.state.mail = to) },
  });
  const renamed = defineObject({
    version: 1,
    schema,
    unique: { email: { by: (s) => s.email, revision: 1 } },
    upgrade: ({ mail }: { mail?: string }) => ({ email: mail }),
    methods: { set: (ctx, to: string) => void (ctx.state.email = to) },
    previous: { schema: former, methods: { set: (ctx, to: string) => void (ctx.state.mail = to) } },
  });
  const props = { shards: 2, durable: true, switchWhen: 'told' } as const;
  const first = await domainOf(t, { ...start, nodes: 3, spawn: (system) => spawnObjects(system, old, 'users', props) });
  await first.until(first.node('a').actors.of('ann').set('a@x'));
  const domain = await first.deploy((system) => spawnObjects(system, defineObject({ ...renamed }), 'users', props));
  const users = domain.node('a').actors;
  await domain.advance(5000);
  await domain.until(users.of('bob').set('b@x'));
  await t.throwsAsync(domain.until(users.of('eve').set('a@x')), { name: 'NotUnique' });
  const { items } = await domain.until(users.index('email').list());
  t.deepEqual(
    items.map(({ state }) => state.email),
    ['a@x', 'b@x'],
  );
});

test('a definition with a schema needs the schema of previous, for its state and for upgraded rows', (t) => {
  const schema = z.object({ dueAt: z.string().default('') });
  const present = { version: 1, schema, upgrade: () => ({}), methods: { f: () => 1 } };
  for (const previous of [{}, { state: () => 0 }, oldCopy])
    t.throws(() => defineObject({ ...present, previous }), { message: /previous\.schema is missing.*the old state/ });
  const withRows = (notes: object | undefined) =>
    defineObject({
      ...present,
      collections: { notes: collection({ schema, upgrade: () => ({}) }) },
      previous: { schema, collections: { notes } },
    });
  t.throws(() => withRows(collection()), { message: /schema of previous\.collections\.notes is missing/ });
  for (const notes of [collection({ schema }), undefined]) t.notThrows(() => withRows(notes));
});

test('previous gets from the present definition what it does not give itself', (t) => {
  const [schema, old] = [z.object({ dueAt: z.string().default('') }), z.object({ due: z.string().default('') })];
  const [kept, changed, former] = [() => 1, () => 2, () => 3];
  const present = {
    version: 2,
    schema,
    upgrade: () => ({}),
    collections: { notes: collection() },
    indexes: { kept, changed, added: changed },
    atomic: ['kept', 'added'],
    formerly: { added: 'gone' },
    methods: { kept, changed, added: changed },
  };
  const previousOf = (previous: object) => (defineObject({ ...present, previous }) as Code).previous as Code;
  const changes = { changed: former, added: undefined };
  const previous = previousOf({ schema: old, methods: { ...changes, gone: former }, indexes: changes });
  t.like(previous, { version: 1, schema: old, upgrade: undefined, atomic: ['kept'], collections: present.collections });
  t.deepEqual(
    [previous.methods, previous.indexes],
    [
      { kept, changed: former, gone: former },
      { kept, changed: former },
    ],
  );
  t.deepEqual(previous.state({ key: '' }), {});
  const state = () => ({ dueAt: 'June' });
  t.is((defineObject({ ...present, state, previous: { schema } }) as Code).previous?.state, state);
  const collections = { notes: collection({ upgrade: () => 1 }) };
  t.throws(() => defineObject({ ...present, collections, previous: { schema } }), {
    message: /give previous\.collections\.notes/,
  });
  const whole = defineObject({ schema: old, methods: { kept } });
  t.is(previousOf(whole), whole);
  t.throws(() => previousOf({ method: {} }), { message: /previous has no option 'method'/ });
});

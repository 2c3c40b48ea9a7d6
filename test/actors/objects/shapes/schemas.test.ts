/** A schema fills new fields, refuses what does not fit, and loses no field that it does not know. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { type } from 'arktype';
import test from 'ava';
import * as v from 'valibot';
import { z } from 'zod';
import { InvalidOption } from '../../../../actors/index.js';
import { type Collection, collection, defineObject } from '../../../../actors/objects/index.js';
import { testObject } from '../../../../actors/testkit/index.js';

/** A state or a row as a method with untidy types sees it. */
interface Loose {
  [field: string]: unknown;
  views: number;
  tags: unknown[];
  owner: { id: number };
  byId: Map<string, unknown>;
  inner: { list: number[] };
}

/** Its context. */
interface Context {
  get state(): Loose;
  set state(state: object);
  readonly collections: { readonly lines: Collection<number, Record<string, unknown>> };
}

/** An object with this schema for its state and its rows, whose `act` runs the function that it was last given. */
function objectOf(schema: StandardSchemaV1, state?: unknown, rows: [number, unknown][] = []) {
  let script: (ctx: Context) => unknown = () => undefined;
  const definition = defineObject({
    schema,
    state: () => ({}),
    collections: { lines: collection<number>({ schema }) },
    methods: { act: (ctx) => script(ctx as Context) },
  });
  const stored = state === undefined ? undefined : { version: 0, state, rows: { lines: rows } };
  const object = testObject(definition, { key: 'k', ...(stored && { stored }) });
  const act = (f: typeof script): Promise<unknown> => {
    script = f;
    return object.ref.act();
  };
  return { object, act };
}

const zodOf = (object: typeof z.object | typeof z.strictObject) =>
  object({
    title: z.string().default(''),
    views: z.number().default(0),
    note: z.string().optional(),
    tags: z.array(object({ name: z.string(), isHot: z.boolean().default(false) })).default([]),
  });
const valibotOf = (object: typeof v.object) =>
  object({
    title: v.optional(v.string(), ''),
    views: v.optional(v.number(), 0),
    note: v.optional(v.string()),
    tags: v.optional(v.array(object({ name: v.string(), isHot: v.optional(v.boolean(), false) })), []),
  });

const schemas: Record<string, StandardSchemaV1> = {
  Zod: zodOf(z.object),
  'strict Zod': zodOf(z.strictObject),
  Valibot: valibotOf(v.object),
  'strict Valibot': valibotOf(v.strictObject as never),
  ArkType: type({
    title: "string = ''",
    views: 'number = 0',
    'note?': 'string',
    tags: type({ name: 'string', isHot: 'boolean = false' })
      .array()
      .default(() => []),
  }),
};
const blank = { title: '', views: 0, tags: [] };

for (const [name, schema] of Object.entries(schemas)) {
  test(`${name} fills the defaults of new objects, old states and old rows`, async (t) => {
    const fresh = objectOf(schema);
    t.deepEqual(await fresh.act((ctx) => ctx.state), blank);
    t.false(fresh.object.exists);
    const { object, act } = objectOf(schema, { tags: [{ name: 'a' }] }, [[1, { title: 'row' }]]);
    t.is(await act((ctx) => ++ctx.state.views), 1);
    t.deepEqual(object.state, { title: '', views: 1, tags: [{ name: 'a', isHot: false }] });
    t.deepEqual(await act((ctx) => ctx.collections.lines.get(1)), { ...blank, title: 'row' });
  });

  test(`${name} refuses a commit, and names key, path and value`, async (t) => {
    const { object, act } = objectOf(schema, blank);
    const mistakes: [(ctx: Context) => unknown, RegExp][] = [
      [(ctx) => (ctx.state.views = NaN), /of\('k'\): state\.views is NaN/],
      [(ctx) => (ctx.state.note = 5), /of\('k'\): state\.note is ‹5›/],
      [(ctx) => ctx.state.tags.push({ name: 7 }), /of\('k'\): state\.tags\[0\]\.name is ‹7›/],
      [(ctx) => (ctx.state.due = 'June'), /of\('k'\): state\.due is ‹'June'› \(the schema has no such field\)/],
      [(ctx) => (ctx.state.due = undefined), /of\('k'\): state\.due is undefined/],
      [(ctx) => ctx.state.tags.push({ name: '', hue: 1 }), /state\.tags\[0\]\.hue is ‹1› \(the schema has no/],
      [(ctx) => ctx.collections.lines.set(3, { views: 'x' }), /the row 3 in 'lines' of .*'k'\): value\.views is ‹'x'›/],
      [(ctx) => ctx.collections.lines.set(3, { due: 1 }), /value\.due is ‹1› \(the schema has no such field\)/],
    ];
    for (const [mistake, message] of mistakes)
      await t.throwsAsync(act(mistake), { instanceOf: InvalidOption, message });
    t.deepEqual([object.state, object.collections.lines], [blank, []]);
  });

  test(`${name} keeps the stored fields that it does not know`, async (t) => {
    const tags = [
      { name: 'a', isHot: false, hue: 1 },
      { name: 'b', isHot: false, hue: 2 },
    ];
    const later = { ...blank, tags, due: 'June', owner: { id: 1 } };
    const { object, act } = objectOf(schema, later, [[1, later]]);
    await act((ctx) => ctx.state.tags.shift());
    t.deepEqual(object.state, { ...later, tags: tags.slice(1) });
    await act((ctx) => (ctx.state = { title: 'new' }));
    t.deepEqual(object.state, { ...blank, title: 'new', due: 'June', owner: { id: 1 } });
    await t.throwsAsync(
      act((ctx) => (ctx.state.owner.id = 2)),
      { message: /state\.owner is ‹{ id: 2 }›/ },
    );
    await act((ctx) => (ctx.state.due = undefined));
    await act((ctx) => ++ctx.state.views);
    await act((ctx) => delete ctx.state.due);
    t.false('due' in (object.state as object));
    await act(async ({ collections: { lines } }) => {
      const row = await lines.get(1);
      lines.set(1, { title: `${String(row?.title)}!` });
      lines.set(2, row!);
    });
    t.deepEqual(object.collections.lines, [
      [1, { ...blank, title: '!', due: 'June', owner: { id: 1 } }],
      [2, later],
    ]);
  });

  test(`${name} lets no method see a stored value that it refuses`, async (t) => {
    await t.throwsAsync(
      objectOf(schema, { note: 5 }).act(() => t.fail()),
      {
        code: 'unknown',
        message: /of\('k'\) is stored in a shape that its schema refuses: state\.note is ‹5›.*upgrade/,
      },
    );
    await t.throwsAsync(
      objectOf(schema, {}, [[1, { views: 'x' }]]).act((ctx) => ctx.collections.lines.list()),
      {
        message: /the row 1 in 'lines' .* value\.views is ‹'x'›/,
      },
    );
  });
}

test('a schema that allows further fields stores them', async (t) => {
  const { object, act } = objectOf(z.looseObject({}));
  await act((ctx) => (ctx.state.any = 1));
  t.deepEqual(object.state, { any: 1 });
});

test('dates, maps and sets pass a schema, with their defaults and unknown fields', async (t) => {
  const item = z.object({ n: z.number().default(0) });
  const schema = z.object({ at: z.date(), byId: z.map(z.string(), item), all: z.set(z.string()), views: z.number() });
  const stored = { at: new Date(5), byId: new Map([['a', { later: 1 }]]), all: new Set(['a']), views: 0 };
  const { object, act } = objectOf(schema, stored);
  await act((ctx) => ++ctx.state.views);
  t.deepEqual(object.state, { ...stored, byId: new Map([['a', { later: 1, n: 0 }]]), views: 1 });
  await t.throwsAsync(
    act((ctx) => ctx.state.byId.set('b', { n: 'x' })),
    { message: /state\.byId\.b\.n is ‹'x'›/ },
  );
});

test('a method that only reads stores no defaults, and one that assigns a default stores it', async (t) => {
  const schema = z.object({ theme: z.string().default('light') });
  const reading = objectOf(schema);
  await reading.act((ctx) => ctx.state.theme);
  t.false(reading.object.exists);
  await reading.act((ctx) => (ctx.state.theme = 'light'));
  t.true(reading.object.exists);
});

test('a method cannot change the constant of a default', async (t) => {
  const list: number[] = [];
  const { act } = objectOf(z.object({ inner: z.any().default({ list }) }), {});
  await act((ctx) => ctx.state.inner.list.push(1));
  t.deepEqual(list, []);
});

test('a new state may break a rule of its schema until it is stored', async (t) => {
  const note = defineObject({
    schema: z.object({ title: z.string().min(1), views: z.number().default(0) }),
    state: () => ({ title: '' }),
    methods: { write: (ctx, title: string) => void (ctx.state.title = title), view: (ctx) => ++ctx.state.views },
  });
  const object = testObject(note);
  await t.throwsAsync(object.ref.view(), {
    message: /filled no defaults into the new state, where state\.title is ‹''›/,
  });
  await object.ref.write('tea');
  t.deepEqual(object.state, { title: 'tea', views: 0 });
});

test('a schema that is async, random or changes its own result is refused with its cause', async (t) => {
  let count = 0;
  const faults: [StandardSchemaV1, RegExp][] = [
    [z.object({ n: z.number().refine(() => Promise.resolve(true)) }), /the schema is async/],
    [z.object({ n: z.number(), id: z.number().default(() => ++count) }), /state\.id .*another value each time/],
    [
      z.object({ n: z.number(), tags: z.array(z.string()).default([]), at: z.date().default(() => new Date()) }),
      /state\.at .*another value/,
    ],
    [z.object({ n: z.number().transform((n) => 100 * n) }), /state\.n is ‹1› .*remove its transform/],
  ];
  for (const [schema, message] of faults)
    await t.throwsAsync(
      objectOf(schema).act((ctx) => (ctx.state.n = 1)),
      { message },
    );
  t.throws(() => collection({ schema: z.object({}), defaults: {} }), { message: /left out beside a schema/ });
  t.throws(() => objectOf({ parse: () => 1 } as never), { message: /schema must be a Standard Schema/ });
});

test('no upgrade gives a state or a row that the schema refuses', async (t) => {
  const schema: StandardSchemaV1 = z.object({ dueAt: z.string(), views: z.number().default(0) });
  const objectWith = (upgrade: (old: Loose) => object) => {
    const collections = { lines: collection<number>({ schema, upgrade }) };
    const definition = defineObject({
      version: 1,
      schema,
      state: () => ({ dueAt: '' }),
      upgrade,
      collections,
      methods: { view: (ctx) => ++(ctx.state as Loose).views, rows: (ctx) => ctx.collections.lines.list() },
    });
    const old = { due: 'June', legacy: 1 };
    return testObject(definition, { stored: { version: 0, state: old, rows: { lines: [[1, old]] } } });
  };
  const right = objectWith(({ due, ...rest }) => ({ ...rest, dueAt: due }));
  await right.ref.view();
  t.deepEqual(right.state, { dueAt: 'June', legacy: 1, views: 1 });
  t.deepEqual(await right.ref.rows(), [[1, { dueAt: 'June', legacy: 1, views: 0 }]]);
  await t.throwsAsync(objectWith((old) => old).ref.view(), {
    message: /refuses the result of upgrade: state\.dueAt is undefined/,
  });
  await t.throwsAsync(objectWith(({ due }) => ({ dueAt: due, typo: 1 })).ref.view(), { message: /state\.typo is ‹1›/ });
});

test('no upgrade leaves out a stored field, so that its default would replace it', async (t) => {
  const viewsAfter = (upgrade: () => object, views: number) => {
    const schema = z.object({ stats: z.object({ views: z.number().default(0) }).prefault({}) });
    const definition = defineObject({ version: 1, schema, upgrade, methods: { get: (ctx) => ctx.state.stats.views } });
    return testObject(definition, { stored: { version: 0, state: { stats: { views } } } }).ref.get();
  };
  await t.throwsAsync(
    viewsAfter(() => ({ stats: {} }), 500),
    { message: /state\.stats\.views is ‹500› .*leaves it out/ },
  );
  await t.throwsAsync(
    viewsAfter(() => ({}), 500),
    { message: /state\.stats is ‹{ views: 500 }› .*leaves it out/ },
  );
  t.is(await viewsAfter(() => ({}), 0), 0);
  t.is(await viewsAfter(() => ({ stats: { views: 0 } }), 500), 0);
});

test('a default gets the defaults of its own fields', async (t) => {
  const owner = z.object({ id: z.number().default(7) }).default({} as never);
  t.deepEqual(await objectOf(z.object({ owner }), {}).act((ctx) => ctx.state), { owner: { id: 7 } });
  const shrinking = z.object({ n: z.number().transform((n) => Math.floor(n / 100)) });
  await t.throwsAsync(
    objectOf(shrinking, { n: 500 }).act((ctx) => ctx.state),
    { message: /remove its transform/ },
  );
});

test('an item moves to another list with its unknown fields', async (t) => {
  const list = z.array(z.object({ name: z.string() }));
  const { object, act } = objectOf(z.object({ tags: list, done: list }), { tags: [{ name: 'a', later: 1 }], done: [] });
  await act(({ state }) => (state.done = state.tags.splice(0)));
  t.deepEqual(object.state, { tags: [], done: [{ name: 'a', later: 1 }] });
});

test("ArkType's union without a tag keeps stored fields, and lets no call add one", async (t) => {
  const schema = type({ part: type({ name: 'string' }).or({ size: 'number' }) });
  const { object, act } = objectOf(schema, { part: { name: 'nut', later: 1 }, due: 'June' });
  await act((ctx) => (ctx.state = { part: { name: 'bolt' } }));
  t.deepEqual(object.state, { part: { name: 'bolt', later: 1 }, due: 'June' });
  await t.throwsAsync(
    act((ctx) => (ctx.state.typo = 1)),
    { message: /state\.typo is ‹1›/ },
  );
  await t.throwsAsync(
    objectOf(schema, { part: { later: 1 } }).act(() => t.fail()),
    { message: /schema refuses/ },
  );
});

test('a call may clear a field as it changes to another member of a union', async (t) => {
  const schema = z.discriminatedUnion('status', [
    z.object({ status: z.literal('open') }),
    z.object({ status: z.literal('closed'), closedAt: z.string() }),
  ]);
  const closed = { status: 'closed', closedAt: 'June' };
  const reopened = (old: object | undefined) => ({ ...old, status: 'open', closedAt: undefined });
  const { object, act } = objectOf(schema, closed, [[1, closed]]);
  await act(async (ctx) => {
    ctx.state = reopened(ctx.state);
    ctx.collections.lines.set(1, reopened(await ctx.collections.lines.get(1)));
  });
  t.deepEqual([object.state, object.collections.lines], [reopened({}), [[1, reopened({})]]]);
});

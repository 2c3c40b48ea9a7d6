/**
 * A program that changes what it has read or received does not make its replica differ. Changes that the actor's own
 * function makes still count.
 */
import { isDeepStrictEqual } from 'node:util';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { dispatch, query, type Ref } from 'nact';
import {
  deliveries,
  digestOf,
  flush,
  memoryHub,
  multicast,
  read,
  spawnReplicated,
  type Context,
  type GroupRef,
  type MemoryHub,
} from '../../../actors/index.js';
import { testDomain, type TestDomain } from '../../../actors/testkit/index.js';
import { rememberingLogger, system, viewOf } from '../../harness/systems.js';
import { secondTier } from '../../harness/tiers.js';
import { eventually } from '../../harness/waiting.js';

interface Item {
  readonly id: number;
  tags: string[];
}
interface State {
  items: Item[];
  byId: Map<number, Item>;
  seen: Set<number>;
  at: Date;
  bytes: Buffer;
  more?: unknown;
}

const empty = (): State => ({
  items: [],
  byId: new Map(),
  seen: new Set(),
  at: new Date(0),
  bytes: Buffer.from('abc'),
});

/** Changes its state in place. */
const inPlace = (state: State, item: Item): State => {
  state.items.push(item);
  state.byId.set(item.id, item);
  state.seen.add(item.id);
  state.at.setTime(item.id);
  return state;
};

/** Makes a new state each time. */
const anew = (state: State, item: Item): State => ({
  ...state,
  items: [...state.items, item],
  byId: new Map(state.byId).set(item.id, item),
  seen: new Set(state.seen).add(item.id),
  at: new Date(item.id),
});

interface Pair {
  readonly hub: MemoryHub;
  readonly a: GroupRef<Item, State>;
  readonly b: GroupRef<Item, State>;
  readonly lines: readonly string[];
}

async function pair(t: ExecutionContext, f: typeof inPlace): Promise<Pair> {
  const hub = memoryHub();
  const { logger, lines } = rememberingLogger();
  const [a, b] = ['a', 'b'].map((name) =>
    spawnReplicated(system(t, hub, name, { logger }), f, 'g', { initialStateFunc: empty }),
  ) as [GroupRef<Item, State>, GroupRef<Item, State>];
  await viewOf(a, 2);
  for (const id of [3, 1, 2]) await multicast(a, { id, tags: ['x'] }).stable;
  return { hub, a, b, lines };
}

const digests = (...refs: readonly GroupRef<Item, State>[]) => Promise.all(refs.map((ref) => read(ref, digestOf)));

class Session {
  user = 'ann';
}

test('a program cannot make its replica differ by changing what it has read', async (t) => {
  const changes: readonly ((state: State) => unknown)[] = [
    (state) => state.items.push({ id: 9, tags: [] }),
    (state) => state.items.sort((x, y) => x.id - y.id),
    (state) => state.items[0]?.tags.push('mine'),
    (state) => state.byId.delete(1),
    (state) => state.seen.add(9),
    (state) => state.at.setTime(99),
    (state) => state.bytes.fill(0),
    (state) => (state.more = new Session()),
    (state) => Object.freeze(state.items),
  ];
  for (const f of [inPlace, anew]) {
    const { hub, a, b, lines } = await pair(t, f);
    const [before] = await digests(b);
    for (const change of changes) {
      change(await read(a, (state) => state));
      t.deepEqual(await digests(a, b), [before, before], `after the read: ${String(change)}`);
      await read(a, (state) => void change(state));
      t.deepEqual(await digests(a, b), [before, before], `in the read: ${String(change)}`);
    }
    (await read(a, ({ items }) => items)).push({ id: 9, tags: [] });
    await multicast(a, { id: 4, tags: [] }).stable;
    const c = spawnReplicated(system(t, hub, 'c'), f, 'g', { initialStateFunc: empty });
    const all = await digests(a, b, c);
    t.is(new Set(all).size, 1);
    t.deepEqual(await read(c, ({ items }) => items.map(({ id }) => id)), [3, 1, 2, 4]);
    await eventually(() => lines.some((line) => /^error what a read of 'g' gave was changed/.test(line)), 'its line');
  }
});

test('a read that sorts a list returns the sorted list', async (t) => {
  const { a } = await pair(t, inPlace);
  const sorted = await read(a, ({ items }) => items.sort((x, y) => x.id - y.id));
  t.deepEqual(
    sorted.map(({ id }) => id),
    [1, 2, 3],
  );
  t.deepEqual(await read(a, ({ items }) => items.map(({ id }) => id)), [3, 1, 2]);
});

test('each read returns the same object while only the function changes the state', async (t) => {
  const { a } = await pair(t, inPlace);
  const held = await read(a, (state) => state);
  for (const id of [4, 5]) await multicast(a, { id, tags: [] }).stable;
  t.is(await read(a, (state) => state), held);
  t.is(held.byId.size, 5);
});

test("a function's later changes to its state stay", async (t) => {
  const hub = memoryHub();
  const timers: (() => void)[] = [];
  // as a cache forgets
  const f = (state: Map<string, { readonly n: number }>, key: string) => {
    timers.push(() => state.delete(key));
    return state.set(key, { n: 1 });
  };
  const ref = spawnReplicated(system(t, hub, 'a'), f, 'g', { initialState: new Map() });
  for (const key of ['x', 'y']) await multicast(ref, key).delivered;
  t.deepEqual(await read(ref, (state) => state.get('x')), { n: 1 });
  timers[0]?.();
  await multicast(ref, 'z').delivered;
  t.deepEqual(await read(ref, (state) => [...state.keys()]), ['y', 'z']);
});

secondTier('a replica fetches a large state anew if a reader changed it', async (t) => {
  const hub = memoryHub();
  type Rows = Record<string, { n: number }>;
  const initialState: Rows = Object.fromEntries(Array.from({ length: 20_000 }, (_, i) => [`k${i}`, { n: i }]));
  const f = (state: Rows, key: string): Rows => ({ ...state, [key]: { n: -1 } });
  const [a, b] = ['a', 'b'].map((name) => spawnReplicated(system(t, hub, name), f, 'g', { initialState })) as [
    GroupRef<string, Rows>,
    GroupRef<string, Rows>,
  ];
  await viewOf(a, 2);
  const row = await read(b, (state) => state['k7'] as { n: number });
  await multicast(b, 'k1').stable;
  row.n = 100;
  const left = viewOf(a, 1);
  await multicast(b, 'k2').stable;
  await left;
  await viewOf(a, 2);
  t.deepEqual(await read(b, (state) => state['k7'], { linearizable: true }), { n: 7 });
});

interface Users {
  readonly users: { readonly id: number; name: string; mail: string }[];
  readonly last?: number;
}

const usersOf = (n: number): Users => ({
  users: Array.from({ length: n }, (_, id) => ({ id, name: `n${id}`, mail: 'm' })),
});

async function usersAt(t: ExecutionContext, n: number) {
  const hub = memoryHub();
  const { logger, lines } = rememberingLogger();
  const f = (state: Users, last: number): Users => ({ ...state, last });
  const props = { initialState: usersOf(n) };
  const [a] = ['a', 'b'].map((name) => spawnReplicated(system(t, hub, name, { logger }), f, 'g', props)) as [
    GroupRef<number, Users>,
  ];
  await viewOf(a, 2);
  const isLogged = () => lines.some((line) => line.startsWith("error what a read of 'g' gave was changed"));
  return { a, isLogged };
}

secondTier.serial('the library notices changes to a large state at any depth, and in long lists', async (t) => {
  for (const n of [2000, 20_000]) {
    for (const change of [
      (users: Users['users']) => users.sort((x, y) => y.id - x.id),
      (users: Users['users']) => users.push({ id: -1, name: 'new', mail: 'm' }),
      (users: Users['users']) => ((users[1] as { name: string }).name = 'changed'),
    ]) {
      const { a, isLogged } = await usersAt(t, n);
      change(await read(a, ({ users }) => users));
      await multicast(a, 1).stable;
      t.true(isDeepStrictEqual(await read(a, ({ users }) => users), usersOf(n).users), `${n}: ${String(change)}`);
      await eventually(isLogged, 'its line');
    }
    const { a, isLogged } = await usersAt(t, n);
    const user = await read(a, ({ users }) => users.at(-1) as Users['users'][0]);
    user.name = 'changed';
    await multicast(a, 1).stable;
    t.is(await read(a, ({ users }) => users.at(-1)?.name), `n${n - 1}`);
    await eventually(isLogged, 'its line');
  }
});

test.serial('the library notices changes to the items of a list that is read very often', async (t) => {
  const { a, isLogged } = await usersAt(t, 2000);
  for (let i = 0; i < 20; i++) {
    await read(a, ({ users }) => users);
    await multicast(a, i).delivered;
  }
  (await read(a, ({ users }) => users)).sort((x, y) => y.id - x.id);
  await multicast(a, 1).stable;
  t.is(await read(a, ({ users }) => users[0]?.id), 0);
  await eventually(isLogged, 'its line');
});

test.serial('a read may change a list that it has made itself', async (t) => {
  for (const n of [10, 20_000]) {
    const { a, isLogged } = await usersAt(t, n);
    const held = await read(a, ({ users }) => users);
    const own = await read(a, ({ users }) => users.slice(-5));
    await multicast(a, 1).stable;
    own.reverse();
    await multicast(a, 2).stable;
    t.is(await read(a, ({ users }) => users), held);
    t.false(isLogged());
  }
});

test('onDirect cannot change a replicated state', async (t) => {
  const hub = memoryHub();
  const [a] = ['a', 'b'].map((name) =>
    spawnReplicated(system(t, hub, name), inPlace, 'g', {
      initialStateFunc: empty,
      onDirect: async (state) => {
        state.seen.add(77);
        await Promise.resolve();
        state.seen.add(78);
      },
    }),
  ) as [GroupRef<Item, State>];
  const { members } = await viewOf(a, 2);
  dispatch(members[0]?.ref as Ref<unknown>, 'x');
  await multicast(a, { id: 1, tags: [] }).stable;
  await eventually(async () => (await read(a, ({ seen }) => seen.size)) === 1, 'one item');
  t.deepEqual(await read(a, ({ seen }) => [...seen]), [1]);
});

// serial: the timeout of a query runs in real time, and the simulations below would hold up the event loop
test.serial("a query's answer is a copy", async (t) => {
  const hub = memoryHub();
  const f = (state: Item[], item: Item, ctx: Context<Item, Item[]>) => {
    ctx.reply(state);
    return [...state, item];
  };
  const ref = spawnReplicated(system(t, hub, 'a'), f, 'g', { initialState: [{ id: 1, tags: [] }] });
  await viewOf(ref, 1);
  const answer = (await query(ref, () => ({ id: 2, tags: [] }), 10_000)) as Item[];
  t.deepEqual(answer, [{ id: 1, tags: [] }]);
  answer[0]?.tags.push('mine');
  t.deepEqual(await read(ref, ([one]) => one?.tags), []);
});

test('an observer of deliveries may change the message that it gets', async (t) => {
  const { a, b } = await pair(t, inPlace);
  let seen = 0;
  deliveries(a).subscribe(({ message }) => {
    message.tags.push('seen');
    seen = message.tags.length;
  });
  await multicast(a, { id: 4, tags: ['x'] }).stable;
  await eventually(() => seen === 2, 'the delivery');
  t.deepEqual(await read(a, ({ byId }) => byId.get(4)), { id: 4, tags: ['x'] });
  const [one, other] = await digests(a, b);
  t.is(one, other);
});

secondTier('acknowledgements do not use up the credit for guarding a large state', async (t) => {
  const domain = await rowsIn(20_000);
  const { actors } = domain.node('b');
  const row = await read(actors, (state) => state['k7'] as { n: number });
  for (let round = 0; round < 10; round++) await domain.until(flush(actors));
  row.n = 100;
  multicast(domain.node('a').actors, 'next');
  await t.notThrowsAsync(domain.expectConverged());
  domain.stop();
});

type Rows = Record<string, { n: number }>;

/** Two replicas of so many rows, which no message changes. */
function rowsIn(length: number): Promise<TestDomain<GroupRef<unknown, Rows>>> {
  const initialState: Rows = Object.fromEntries(Array.from({ length }, (_, i) => [`k${i}`, { n: i }]));
  return testDomain({
    nodes: 2,
    spawn: (node) => spawnReplicated(node, (state: Rows) => state, 'g', { initialState }),
  });
}

for (const burst of [9, 40]) {
  for (const where of ['later', 'in a read']) {
    test(`after a burst of ${burst} messages and a pause, a change ${where} is undone`, async (t) => {
      const domain = await rowsIn(2000);
      const [a, b] = [domain.node('a').actors, domain.node('b').actors];
      const held = await read(b, (state) => state);
      for (let sent = 0; sent < burst; sent++) {
        multicast(a, sent);
        await domain.advance(2);
      }
      await domain.advance(5000);
      if (where === 'later') (held['k1900'] as { n: number }).n = -1;
      else await read(b, (state) => (state['k1900'] as { n: number }).n++);
      multicast(a, 'next');
      await t.notThrowsAsync(domain.expectConverged());
      t.regex(domain.log.join(), /was changed/);
      domain.stop();
    });
  }
}

test("expectConverged does not blame the function for a reader's change", async (t) => {
  const domain = await rowsIn(10);
  (await read(domain.node('b').actors, (state) => state['k7'] as { n: number })).n = 100;
  await t.notThrowsAsync(domain.expectConverged());
  t.regex(domain.log.join(), /was changed/);
  domain.stop();
});

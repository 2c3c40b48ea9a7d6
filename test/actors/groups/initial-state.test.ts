/** Each group has an initial state of its own. It is there before the first message, however long it takes to make. */
import test from 'ava';
import { dispatch } from 'nact';
import {
  explain,
  memoryHub,
  read,
  spawnMember,
  spawnReplicated,
  status,
  type ReplicatedProps,
} from '../../../actors/index.js';
import { first, rememberingLogger, system, viewOf } from '../../harness/systems.js';
import { eventually } from '../../harness/waiting.js';

type Counts = Record<string, number>;

/** Changes its state in place. */
const count = (state: Counts, key: string): Counts => {
  state[key] = (state[key] ?? 0) + 1;
  return state;
};

/** As from a database. */
const load = async (): Promise<Counts> => {
  await new Promise((resolve) => setImmediate(resolve));
  return { loaded: 1 };
};

test('messages and joiners wait for a slow initial state', async (t) => {
  const hub = memoryHub();
  const props: ReplicatedProps<Counts, string> = { initialStateFunc: load };
  const a = spawnReplicated(system(t, hub, 'a'), count, 'g', props);
  dispatch(a, 'loaded');
  const b = spawnReplicated(system(t, hub, 'b'), count, 'g', props);
  t.deepEqual(await read(a, (state) => ({ ...state })), { loaded: 2 });
  await viewOf(b, 2);
  t.deepEqual(await read(b, (state) => ({ ...state }), { linearizable: true }), { loaded: 2 });
  const plain = spawnMember(system(t, hub, 'c'), count, 'plain', { initialStateFunc: load });
  dispatch(plain, 'loaded');
  t.deepEqual(await read(plain, (state) => state), { loaded: 2 });
});

test('a member whose initial state cannot be loaded says why', async (t) => {
  const fail = async (): Promise<Counts> => Promise.reject(new Error('no database'));
  for (const spawn of [spawnReplicated, spawnMember]) {
    const ref = spawn(system(t, memoryHub(), 'a'), count, 'g', { initialStateFunc: fail });
    await first(status(ref), (value) => value === 'left');
    t.regex(explain(ref).why, /Error: no database$/);
  }
});

test('the log reports no lost state if the first member never had one', async (t) => {
  const hub = memoryHub();
  const { logger, lines } = rememberingLogger();
  let fail: ((why: Error) => void) | undefined;
  const initialStateFunc = () => new Promise<Counts>((_, reject) => (fail = reject));
  spawnReplicated(system(t, hub, 'a'), count, 'g', { initialStateFunc });
  await eventually(() => fail !== undefined, 'the first member');
  const b = spawnReplicated(system(t, hub, 'b', { logger }), count, 'g', { initialStateFunc: load });
  await first(status(b), (value) => value === 'transferring');
  fail?.(new Error('no database'));
  t.deepEqual(await read(b, (state) => state), { loaded: 1 });
  const line = "error no member with the state of 'g' is left, if there ever was one; it starts from the initial state";
  t.deepEqual(
    lines.filter((each) => each.includes('initial state')),
    [line],
  );
});

test('reset waits for the initial state too', async (t) => {
  const f = (state: Counts, key: string) => {
    if (key === 'bad') throw new Error(key);
    return count(state, key);
  };
  const props: ReplicatedProps<Counts, string> = { initialStateFunc: load, onCrash: (_msg, _error, ctx) => ctx.reset };
  const ref = spawnReplicated(system(t, memoryHub(), 'a'), f, 'g', props);
  for (const key of ['x', 'bad', 'y']) dispatch(ref, key);
  t.deepEqual(await read(ref, (state) => state), { loaded: 1, y: 1 });
});

test('two actors that begin with one object get a state each, and the object stays unchanged', async (t) => {
  const node = system(t, memoryHub(), 'a');
  const shared: Counts = { a: 0 };
  const ways: readonly ReplicatedProps<Counts, string>[] = [
    { initialState: shared },
    { initialStateFunc: () => shared },
    { initialStateFunc: () => Promise.resolve(shared) },
  ];
  for (const [i, props] of ways.entries()) {
    const refs = ['g', 'h'].map((name) => spawnReplicated(node, count, `${name}${i}`, props));
    for (const ref of refs) dispatch(ref, 'a');
    for (const ref of refs) t.deepEqual(await read(ref, (state) => state), { a: 1 });
    t.deepEqual(shared, { a: 0 });
  }
});

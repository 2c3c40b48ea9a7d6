/** A function that returns nothing leaves the state as it is, unless the state began as undefined. */
import test from 'ava';
import type { ExecutionContext } from 'ava';
import {
  memoryHub,
  multicast,
  read,
  spawnMember,
  spawnReplicated,
  type GroupFunc,
  type GroupRef,
  type ReplicatedProps,
} from '../../../actors/index.js';
import { rememberingLogger, system, viewOf } from '../../harness/systems.js';
import { phrases } from '../../harness/phrases.js';

type Add = { readonly type: 'add' | 'of a newer version'; readonly n: number };

/** Two members, and what they log. */
async function pair<State>(
  t: ExecutionContext,
  f: GroupFunc<State, Add>,
  props: ReplicatedProps<State, Add>,
): Promise<{ readonly refs: readonly GroupRef<Add, State>[]; readonly lines: readonly string[] }> {
  const hub = memoryHub();
  const { logger, lines } = rememberingLogger();
  const refs = ['a', 'b'].map((name) => spawnReplicated(system(t, hub, name, { logger }), f, 'g', props as never));
  await Promise.all(refs.map((ref) => viewOf(ref, 2)));
  return { refs, lines };
}

const add = { type: 'add', n: 1 } as const;
const unknown = { type: 'of a newer version', n: 1 } as const;

async function statesAfter<State>(refs: readonly GroupRef<Add, State>[], messages: readonly Add[]): Promise<unknown[]> {
  for (const message of messages) await multicast(refs[0] as GroupRef<Add>, message).stable;
  return Promise.all(refs.map((ref) => read(ref, (state) => state)));
}

test('a function that ignores an unknown message keeps the state, and the log says so once in a while', async (t) => {
  const apply = (state: number, { type, n }: Add) => {
    // as a `switch` without a case for it
    if (type === 'add') return state + n;
    return undefined as unknown as number;
  };
  const later = async (state: number, message: Add) => Promise.resolve(apply(state, message));
  for (const f of [apply, later]) {
    const { refs, lines } = await pair<number>(t, f, { initialState: 1 });
    t.deepEqual(await statesAfter(refs, [add, unknown, unknown, add, ...Array<Add>(10).fill(unknown)]), [3, 3]);
    const said = lines.filter((line) => /^warn .*returned nothing/.test(line));
    t.is(said.length, 2 * 4, 'the 1st, the 2nd, the 4th and the 8th time, at each');
    t.regex(said[0] ?? '', /^warn the function of 'g' has returned nothing.*: its state stays as it was/);
  }
});

test('a state that was changed in place and not returned keeps its changes', async (t) => {
  const f = (state: Map<number, number>, { n }: Add) => void state.set(n, state.size) as never;
  const { refs } = await pair<Map<number, number>>(t, f, { initialState: new Map() });
  t.deepEqual(
    await statesAfter(refs, [add, { type: 'add', n: 7 }]),
    Array(2).fill(
      new Map([
        [1, 0],
        [7, 1],
      ]),
    ),
  );
});

test('a default value of the state parameter counts as an initial state', async (t) => {
  const f = ((state = 5, { type, n }: Add) => (type === 'add' ? state + n : undefined)) as GroupFunc<number, Add>;
  const { refs } = await pair<number>(t, f, {});
  t.deepEqual(await statesAfter(refs, [add, unknown, add]), [7, 7]);
});

test('a state that begins as undefined may become undefined again, without a log line', async (t) => {
  const f: GroupFunc<number | undefined, Add> = (_state, { type, n }) => (type === 'add' ? n : undefined);
  const holder = await pair<number | undefined>(t, f, {});
  t.deepEqual(await statesAfter(holder.refs, [add, unknown]), [undefined, undefined]);
  t.is(holder.lines.filter((line) => /^warn .*returned nothing/.test(line)).length, 2, 'once at each');
  const stateless = await pair<undefined>(t, (_state, _message) => undefined, {});
  t.deepEqual(await statesAfter(stateless.refs, [add, add]), [undefined, undefined]);
  t.deepEqual(
    stateless.lines.filter((line) => phrases('returned nothing').test(line)),
    [],
  );
});

test("a plain member's state is what its function returns, as in nact", async (t) => {
  const node = system(t, memoryHub(), 'a');
  const ref = spawnMember(node, (_state: number | undefined, _message: number) => undefined, 'g', { initialState: 1 });
  await multicast(ref, 1).delivered;
  t.is(await read(ref, (state) => state), undefined);
});

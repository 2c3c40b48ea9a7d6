/**
 * Checks that the function of a replicated actor depends only on state, message and context.
 *
 * It applies the same messages several times and changes one thing each time that may differ between replicas: the
 * process, its working directory and the names of its machine and user, its clock, its time zone and locale, what the
 * module has seen before, the member's identity, a state that came by a transfer, and the order of messages as far as
 * the group's order allows. If the states differ, the function depends on that thing.
 *
 * Random numbers and clocks are found by their calls, because a few messages may not show their effect. So are a
 * plain `dispatch` and a timer, which each replica repeats. `ctx.send`, `ctx.after` and `ctx.cancel` count as state.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { createRandom, pick, type SimulationRandom } from '../../transport/simulation/random.js';
import type { GroupOrder } from '../../lib/membership/configuration.js';
import { encode } from '../storage/codec/encoder.js';
import { noRefs } from '../storage/codec/wire-format.js';
import { Misused, NotDeterministic, show } from './errors.js';
import type { Load } from './replay-process.js';
import type { Replay, Replayed, ReplayStep, Outcome } from './replay.js';
import { seedOf } from './seeds.js';
import type { Call } from './calls.js';

/**
 * Options of {@link expectDeterministic}.
 *
 * @example
 * ```ts
 * const check: DeterminismCheck<Change> = {
 *   module: new URL('./stock.js', import.meta.url),
 *   name: 'apply', // export const apply = (state, change, ctx) => ...
 *   initialState: {},
 *   messages: [{ sku: 'tea', n: 5 }, { sku: 'tea', n: -2 }],
 * };
 * await expectDeterministic(check);
 * ```
 */
export interface DeterminismCheck<Msg = unknown> {
  /**
   * The module that exports the function, such as `new URL('./stock.js', import.meta.url)`. Each process loads it anew.
   */
  readonly module: URL;
  /** Name of the export; default `default`. */
  readonly name?: string | undefined;
  /** Initial state; default undefined, as for an actor. */
  readonly initialState?: unknown;
  /**
   * For the function of `spawnSharded`: the key to which a message goes. Each key then has a state of its own, and the
   * context has `key` and `remove`.
   */
  readonly key?: ((message: Msg, index: number) => string) | undefined;
  /** With `key`: makes the state with which an actor begins, in place of `initialState`. */
  readonly initialStateFunc?: ((actor: { readonly key: string }) => unknown) | undefined;
  /** The messages, in an order in which a group could deliver them. */
  readonly messages: readonly Msg[];
  /** The sender of a message: `a`, `b` or `c`. Default: the three in turn. */
  readonly from?: ((message: Msg, index: number) => 'a' | 'b' | 'c') | undefined;
  /** The group's order, or the order of each message if some ask for a stronger one; default `total`. */
  readonly order?: GroupOrder | ((message: Msg, index: number) => GroupOrder) | undefined;
  /**
   * For causal order: the indices of the messages that the sender had received before it sent this one. Default: only
   * its own.
   */
  readonly after?: ((message: Msg, index: number) => readonly number[]) | undefined;
  /** For `fifo` and `causal`: number of other orders to try; default 20. */
  readonly orders?: number | undefined;
  /** Seed for the choice of the other orders. Default: `NACT_GROUPS_SEED`, else 1. */
  readonly seed?: number | undefined;
  /**
   * Calls to accept, by the names in the error: `['performance.now']` for a function that measures its own duration,
   * `['dispatch', 'setTimeout']` if each replica is meant to tell an actor of its own process. Default: none.
   */
  readonly allow?: readonly string[] | undefined;
  /** Options of Node.js for the processes, for modules that need a loader. Default: those of this process. */
  readonly execArgv?: readonly string[] | undefined;
}

const members = ['a', 'b', 'c'] as const;
const ordersDefault = 20;
/** `Date.now()` in most replays, and in those at another time. */
const clock = 1_700_000_000_000;
const otherClock = clock + 400 * 24 * 60 * 60 * 1000 + 12_345_678;
/**
 * The environment of most replays, and that of replays elsewhere. There x sorts after h, a comma separates the
 * decimals, and the clock is 5:45 hours ahead.
 */
const place = { TZ: 'UTC', LANG: 'en_US', LC_ALL: 'en_US' };
const otherMachine = { ...place, HOSTNAME: 'another-host', USER: 'another-user' };
const otherPlace = { TZ: 'Asia/Kathmandu', LANG: 'az_AZ', LC_ALL: 'az_AZ' };

/**
 * Applies the messages in several processes, and twice in one of them, and compares the states. Rejects with
 * {@link NotDeterministic}, which says what the function depends on, or with {@link Misused}.
 *
 * @example
 * await expectDeterministic({ module: new URL('./stock.js', import.meta.url), name: 'stock', messages: changes });
 */
export async function expectDeterministic<Msg>(check: DeterminismCheck<Msg>): Promise<void> {
  const { module, name = 'default', execArgv = process.execArgv } = check;
  if (!(module instanceof URL)) {
    throw new Misused(`module must be a URL, such as new URL('./stock.js', import.meta.url), not ${show(module)}`);
  }
  if (module.protocol === 'file:' && !existsSync(module)) {
    throw new Misused(`module: there is no file ${fileURLToPath(module)}`);
  }
  const children: ChildProcess[] = [];
  const at = (now: number, where = place, directory: string | null = null) =>
    replicaOf({ module: module.href, name, clock: now, directory }, where, execArgv, children);
  const [one, two] = [at(clock), at(clock, otherMachine, tmpdir())];
  const [late, joiner, abroad] = [at(otherClock), at(clock), at(clock, otherPlace)];
  try {
    const steps = stepsOf(check);
    const state = encode(check.key ? new Map() : check.initialState, noRefs);
    const whole: Replay = { steps, members, rank: 0, lag: 0, state };
    const first = await one(whole);
    await refuseCalls(check, first, () => two({ ...whole, rank: 1 }));
    refuseStateless(first);
    refuseUnordered(steps, first);
    const compare = comparisonOf(check.messages, first);
    compare(
      await two(whole),
      'Two processes that applied the same messages have different states: the function uses random values, or something ' +
        'that differs from process to process (its number, a measured time, the working directory, HOSTNAME or USER of the environment).',
    );
    compare(
      await late(whole),
      'At another time the same messages lead to a different state: the function reads the clock.',
    );
    compare(
      await abroad(whole),
      'In another time zone and locale the same messages lead to a different state: the function uses those of its machine. Use the methods of ' +
        "Date with UTC in their names, or toISOString(), and give locale and time zone to the others: toLocaleString('en', { timeZone: 'UTC' }).",
    );
    compare(
      await one(whole),
      'The same messages, applied once more in the same process, lead to a different state: the function keeps something outside of its ' +
        'state (a variable of its module, say), which a replica that joins later does not have.',
    );
    compare(
      await two({ ...whole, rank: 1 }),
      'At another member the same messages lead to a different state: the function stores what differs between members ' +
        '(ctx.me, ctx.rank, ctx.mine).',
    );
    compare(
      await two({ ...whole, lag: otherClock - clock }),
      'At another ctx.time the same messages lead to a different state. Members agree on ctx.time in total order only: put the time into the message.',
    );
    await checkTransfer(check.messages, whole, one, joiner);
    await checkOrders(check, whole, two);
  } finally {
    for (const child of children) child.kill();
  }
}

/** The messages with their senders, in the given order. */
function stepsOf<Msg>(check: DeterminismCheck<Msg>): readonly ReplayStep[] {
  const { messages, from, order = 'total' } = check;
  if (messages.length === 0) throw new Misused('messages is empty: give at least one message to check');
  return messages.map((message, index) => ({
    index,
    from: from?.(message, index) ?? (members[index % members.length] as string),
    order: typeof order === 'function' ? order(message, index) : order,
    message: encode(message, noRefs),
    actor: actorOf(check, message, index),
  }));
}

/** The keyed actor that gets a message; undefined if the function is not keyed. */
function actorOf<Msg>(check: DeterminismCheck<Msg>, message: Msg, index: number): ReplayStep['actor'] {
  const { key: keyOf, initialState, initialStateFunc, order = 'total' } = check;
  if (keyOf === undefined) {
    if (initialStateFunc) throw new Misused('initialStateFunc is for keyed actors: give key too, or give initialState');
    return undefined;
  }
  if (typeof keyOf !== 'function')
    throw new Misused(`key must be a function from a message to its key, not ${show(keyOf)}`);
  if (order !== 'total') throw new Misused('keyed actors get their messages in total order: remove order');
  const key: unknown = keyOf(message, index);
  if (typeof key !== 'string') throw new Misused(`key must return a string, not ${show(key)} for message ${index}`);
  return { key, initial: encode(initialStateFunc ? initialStateFunc({ key }) : initialState, noRefs) };
}

/**
 * Throws if the function makes a call whose result differs between replicas: a few messages may not show the effect.
 * Also if two replicas make the same plain `dispatch` or set the same timer at one message. Behind `if (ctx.mine)` only
 * one does.
 */
async function refuseCalls<Msg>(
  { messages, allow = [] }: DeterminismCheck<Msg>,
  { outcomes }: Replayed,
  atAnotherMember: () => Promise<Replayed>,
): Promise<void> {
  const refuse = (step: number, { name, where }: Call, harm: string, excuse: string): void => {
    const because = `The function calls ${name}()${harm}. The call is at ${where}. If ${excuse}, set allow: ['${name}'].`;
    throw new NotDeterministic(because, step, messages[step], null);
  };
  for (const [step, { calls }] of outcomes.entries()) {
    for (const call of calls.filter(({ name }) => !allow.includes(name))) {
      const harm = `, whose result differs between replicas: use ${call.instead}`;
      refuse(step, call, harm, 'its result does not get into the state');
    }
  }
  let other: Replayed | undefined;
  for (const [step, { outward }] of outcomes.entries()) {
    for (const call of outward.filter(({ name }) => !allow.includes(name))) {
      other ??= await atAnotherMember();
      if (!other.outcomes[step]?.outward.some(({ where }) => where === call.where)) continue;
      const harm =
        call.name === 'dispatch' || call.name === 'multicast'
          ? 'so the target gets the message several times: use ctx.send, which delivers it once'
          : 'and a joiner or a restarted replica lacks the timer: use ctx.after, whose timer fires once for the group';
      refuse(step, call, ` at every replica, ${harm}`, 'each replica is meant to do this for its own process');
    }
  }
}

/** Throws if the function sends or keeps a timer in a group that would refuse it. */
function refuseUnordered(steps: readonly ReplayStep[], { outcomes }: Replayed): void {
  const weaker = steps.find(({ order }) => order !== 'total');
  const step = outcomes.findIndex(({ effects }) => effects.length > 0);
  if (!weaker || step < 0) return;
  throw new Misused(
    `at message ${step} the function calls ${String(outcomes[step]?.effects[0]?.shown)}, which needs a group in total order, not '${weaker.order}'`,
  );
}

/**
 * Throws if the function never returned a state, as there would be nothing to compare. It may refuse single messages.
 */
function refuseStateless({ outcomes }: Replayed): void {
  const waitedAt = outcomes.findIndex(({ hasWaited }) => hasWaited);
  if (waitedAt >= 0) {
    throw new Misused(
      `at message ${waitedAt} the function waits for Date, which stands still in this check: use ctx.time`,
    );
  }
  if (outcomes.some(({ thrown }) => thrown === null)) {
    if (outcomes.some(({ thrown, shown }) => thrown === null && shown !== 'undefined')) return;
    throw new Misused('the function returned undefined whenever it returned: it must return the new state');
  }
  throw new Misused(
    `the function throws at every message, so there are no states to compare: ${String(outcomes[0]?.thrown)}. Give it an initialState and ` +
      'messages that it can take',
  );
}

/** Compares replays of the same steps, from `first` on, with the first replay. */
function comparisonOf(messages: readonly unknown[], one: Replayed) {
  const effectsOf = ({ effects }: Outcome, part: 'digest' | 'shown') => effects.map((each) => each[part]).join(', ');
  const withEffects = (each: Outcome): string => `${each.shown} with ${effectsOf(each, 'shown') || 'no send or timer'}`;
  return (other: Replayed, because: string, first = 0): void => {
    for (let at = first; at < messages.length; at++) {
      const [a, b] = [one.outcomes[at], other.outcomes[at - first]] as [Outcome, Outcome];
      if (a.digest !== b.digest) throw new NotDeterministic(because, at, messages[at], [a.shown, b.shown]);
      if (effectsOf(a, 'digest') === effectsOf(b, 'digest')) continue;
      const why = `The sends or timers differ, and they are a part of the state. ${because}`;
      throw new NotDeterministic(why, at, messages[at], [withEffects(a), withEffects(b)]);
    }
  };
}

/** Checks a joiner that receives the state in the middle and continues from there. */
async function checkTransfer(
  messages: readonly unknown[],
  whole: Replay,
  one: Replica,
  joiner: Replica,
): Promise<void> {
  const middle = Math.ceil(whole.steps.length / 2);
  const { state, outcomes } = await one({ ...whole, steps: whole.steps.slice(0, middle) });
  if (typeof state === 'string') {
    throw new NotDeterministic(
      `The state cannot be sent to a joiner: ${state}. Give the actor the props 'snapshot' and 'restore', or keep plain values.`,
      middle - 1,
      messages[middle - 1],
      [outcomes.at(-1)?.shown as string, 'none'],
    );
  }
  comparisonOf(messages, await one(whole))(
    await joiner({ ...whole, steps: whole.steps.slice(middle), state, rank: 2 }),
    'A replica that joined in the middle and received the state ends with a different one: the function keeps something ' +
      'outside of its state, or the state changes when it is sent (an instance of a class, for example, arrives as a plain object).',
    middle,
  );
}

/** Checks that other orders which the group's order allows lead to the same state. */
async function checkOrders<Msg>(check: DeterminismCheck<Msg>, whole: Replay, replica: Replica): Promise<void> {
  const { messages, orders = ordersDefault } = check;
  const loose = (['fifo', 'causal'] as const).find((order) => whole.steps.some((step) => step.order === order));
  if (loose === undefined) return;
  const random = createRandom(seedOf(check.seed));
  const first = (await replica(whole)).outcomes.at(-1) as Outcome;
  for (let i = 0; i < orders; i += 1) {
    const steps = reordered(whole.steps, (index) => check.after?.(messages[index] as Msg, index) ?? [], random);
    const other = (await replica({ ...whole, steps })).outcomes.at(-1) as Outcome;
    if (other.digest === first.digest) continue;
    const spelled = steps.map(({ index }) => index).join(', ');
    throw new NotDeterministic(
      `'${loose}' order does not fix the order of messages from different senders, and the order ${spelled} leads to a different state. ` +
        'Use total order, or a function that gives the same state in any order (the order of entries in a Map or Set counts too).',
      messages.length - 1,
      messages.at(-1),
      [first.shown, other.shown],
    );
  }
}

/**
 * True if all members deliver these two messages in the same order: they have the same sender, or both are in total
 * order.
 */
function isFixed(one: ReplayStep, other: ReplayStep): boolean {
  if (one.order === 'total' && other.order === 'total') return true;
  // the fifo messages of a sender and its other messages are two separate streams
  return one.from === other.from && (one.order === 'fifo') === (other.order === 'fifo');
}

/** Another order that the dependencies between the messages allow. */
function reordered(
  steps: readonly ReplayStep[],
  after: (index: number) => readonly number[],
  random: SimulationRandom,
): readonly ReplayStep[] {
  const waiting = [...steps];
  // no message waits for a fifo message
  const done = new Set(steps.filter(({ order }) => order === 'fifo').map(({ index }) => index));
  const result: ReplayStep[] = [];
  while (waiting.length > 0) {
    const heads = waiting.filter((step, i) => waiting.findIndex((other) => isFixed(other, step)) === i);
    const free = heads.filter(({ index, order }) => order === 'fifo' || after(index).every((other) => done.has(other)));
    if (free.length === 0)
      throw new Misused('after: some messages wait for each other, or for one that does not exist');
    const next = pick(random, free);
    waiting.splice(waiting.indexOf(next), 1);
    done.add(next.index);
    result.push(next);
  }
  return result;
}

/** Replays in a process with the function, which starts when it is first needed. */
type Replica = (what: Replay) => Promise<Replayed>;

/** `place` has variables of the environment, such as the time zone. The process is added to `children`. */
function replicaOf(load: Load, place: object, execArgv: readonly string[], children: ChildProcess[]): Replica {
  let running: { readonly child: ChildProcess; readonly ended: Promise<never> } | undefined;
  const start = () => {
    const child = fork(new URL('./replay-process.js', import.meta.url), [], {
      serialization: 'advanced',
      execArgv: [...execArgv],
      env: { ...process.env, ...place },
      // parent-watch.ts uses the last one
      stdio: ['inherit', 'inherit', 'inherit', 'ipc', 'pipe'],
    });
    children.push(child);
    const ended = once(child, 'exit').then(([code]): never => {
      throw new Misused(`the process with the function has ended (${String(code)}): its output says why`);
    });
    ended.catch(() => undefined);
    return { child, ended };
  };
  return async (what) => {
    const { child, ended } = (running ??= start());
    const answer = once(child, 'message') as Promise<[Replayed | { readonly error: string }]>;
    child.send([load, what]);
    const [replayed] = await Promise.race([answer, ended]);
    if ('error' in replayed) throw new Misused(replayed.error);
    return replayed;
  };
}

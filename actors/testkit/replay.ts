/**
 * Applies messages to a function as one replica does, and computes a digest of the state after each. This part of
 * `expectDeterministic` runs in a process of its own.
 *
 * In that process `Date` is frozen at a given time. So a function that reads the clock gives equal states in replays at
 * one time and different states at another, while one that uses random numbers gives different states in any case.
 */
import { Nobody, type ActorPath, type Logger, type Ref } from 'nact';
import type { GroupOrder } from '../../lib/membership/configuration.js';
import { decode } from '../storage/codec/decoder.js';
import { digestWith } from '../storage/codec/digest.js';
import { encode } from '../storage/codec/encoder.js';
import { spies } from '../groups/host/callbacks/calls.js';
import type { NactRef } from '../groups/host/nact/nact-internals.js';
import { hosts, memberBehind } from '../groups/host/registry.js';
import { createRandom } from '../groups/member/calling/random.js';
import { multicast } from '../groups/api/members.js';
import { type ReplicatedContext, sendTo, type SendTarget } from '../groups/types/composing.js';
import type { Context } from '../groups/types/context.js';
import type { Member, View } from '../groups/types/views.js';
import { noRefs, type RefCodec } from '../storage/codec/wire-format.js';
import { type Call, type Calls, noteCall, noteOutward, watched, wrapSources } from './calls.js';
import { show } from './errors.js';

/** A message of a replay, with the parts of its context that are the same at all members. */
export interface ReplayStep {
  /** Its index among all messages. */
  readonly index: number;
  readonly from: string;
  readonly order: GroupOrder;
  readonly message: Uint8Array;
  /** For a keyed function: the key, and the encoded state with which its actor begins. The replay's state maps keys to states. */
  readonly actor?: { readonly key: string; readonly initial: Uint8Array } | undefined;
}

/** One replay. */
export interface Replay {
  readonly steps: readonly ReplayStep[];
  /** Names of the members, oldest first. */
  readonly members: readonly string[];
  /** The rank of this replica. */
  readonly rank: number;
  /** Delay in ctx.time of messages that are not in total order, compared to other replicas, in milliseconds. */
  readonly lag: number;
  /** The encoded state before the first step. */
  readonly state: Uint8Array;
}

/** A call of `ctx.send`, `ctx.after` or `ctx.cancel`. */
interface RecordedEffect {
  /** Equal for equal calls. */
  readonly digest: string;
  readonly shown: string;
}

/** What has happened in one step. */
export interface Outcome {
  /** The digest of the state after it, and that state as text. */
  readonly digest: string;
  readonly shown: string;
  /** The sends, timers and cancellations. A step that throws has none. */
  readonly effects: readonly RecordedEffect[];
  /** The plain messages, and the timers that were still pending when the function returned. */
  readonly outward: readonly Call[];
  /** What the function threw, or null if it returned a state. */
  readonly thrown: string | null;
  /** True if the function waited for `Date`. */
  readonly hasWaited: boolean;
  /** The first call of each kind whose result differs between replicas. */
  readonly calls: Calls['ambient'];
}

/** The result of a replay. */
export interface Replayed {
  readonly outcomes: readonly Outcome[];
  /** The last state, encoded; or the reason why it cannot be sent. */
  readonly state: Uint8Array | string;
}

/** The function of an actor, as a user writes it. */
export type Reducer = (state: unknown, message: unknown, ctx: ReplicatedContext<unknown>) => unknown;

/** `ctx.time` of the first message, and the time from one message to the next, in milliseconds. */
const timeOfFirst = 1_700_000_000_000;
const timeStep = 1000;

/**
 * How often a step, or the loading of the module, may read the stopped clock. Only code that waits for the clock reads
 * it so often.
 */
const looksMax = 100_000;

let looks = 0;

/** Stops `Date` at this time. Call this before the module with the function loads. */
export function holdClock(at: number): void {
  looks = 0;
  const held = (): number => {
    looks += 1;
    if (looks > looksMax) {
      throw new Error(
        `Date was read more than ${looksMax} times in one step. It stands still in this check, so a function that waits ` +
          'for it never ends: use ctx.time, and do not wait',
      );
    }
    return at;
  };
  const now = (): number => {
    noteCall('Date.now', 'ctx.time', now);
    return held();
  };
  const construct = (target: DateConstructor, args: unknown[], self: NewableFunction): object => {
    if (args.length > 0) return Reflect.construct(target, args, self) as object;
    noteCall('new Date', 'new Date(ctx.time)', construct);
    return new target(held());
  };
  const apply = (target: DateConstructor): string => {
    noteCall('Date', 'new Date(ctx.time)', apply);
    return new target(held()).toString();
  };
  globalThis.Date = new Proxy(Date, {
    construct,
    apply,
    get: (target, key) => (key === 'now' ? now : (Reflect.get(target, key) as unknown)),
  });
}

/** Applies all messages. If the function throws at a message, the state stays as it was. */
export async function replay(f: Reducer, what: Replay): Promise<Replayed> {
  const unwrap = wrapSources();
  spies.multicast = () => noteOutward(multicast, { name: 'multicast' });
  try {
    return await replaySteps(f, what);
  } finally {
    spies.multicast = undefined;
    unwrap();
  }
}

async function replaySteps(f: Reducer, { steps, members, rank, lag, state }: Replay): Promise<Replayed> {
  const view = viewOf(members, rank);
  const outcomes: Outcome[] = [];
  let now = decode(state, noRefs);
  for (const [place, { index, from, order, message, actor }] of steps.entries()) {
    const isTotal = order === 'total';
    const position = isTotal ? index + 1 : 0;
    const time = timeOfFirst + (isTotal ? timeStep * index : timeStep * place + lag);
    const asked: RecordedEffect[] = [];
    const ctx = { ...contextOf(view, from, index, position, time), ...recordingInto(asked) };
    const calls: Calls = { ambient: [], outward: [] };
    const g = actor ? keyed(f, actor) : f;
    let result: Omit<Outcome, 'outward' | 'hasWaited' | 'calls'>;
    looks = 0;
    try {
      now = await watched.run(calls, () => g.call(ctx, now, decode(message, noRefs), ctx));
      result = { digest: digestWith(noRefs, now), shown: show(now), effects: [...asked], thrown: null };
    } catch (error) {
      const thrown = String(error);
      result = { digest: `threw ${thrown}`, shown: `it threw ${thrown}; state ${show(now)}`, effects: [], thrown };
    }
    const outward = calls.outward.filter((call) => !isHarmless(call, ctx)).map(({ name, where }) => ({ name, where }));
    outcomes.push({ ...result, outward, hasWaited: looks > looksMax, calls: [...calls.ambient] });
  }
  try {
    return { outcomes, state: encode(now, noRefs) };
  } catch (error) {
    return { outcomes, state: String(error) };
  }
}

/** Applies a keyed actor's function to its entry in the states of all keys, as a shard does. */
function keyed(f: Reducer, { key, initial }: NonNullable<ReplayStep['actor']>): Reducer {
  return async (state, message, ctx) => {
    const actors = state as Map<string, unknown>;
    const before = actors.has(key) ? actors.get(key) : decode(initial, noRefs);
    let isRemoved = false;
    const own = { ...ctx, key, name: key, remove: () => void (isRemoved = true) };
    const result = await f.call(own, before, message, own);
    if (isRemoved) actors.delete(key);
    else actors.set(key, result === undefined ? before : result);
    return actors;
  };
}

/**
 * True for a timer that is over, a reply, and a message to an actor that surely belongs to this process alone. An actor
 * of a system without a domain may stand in for a group.
 */
function isHarmless({ target, isOver }: Calls['outward'][number], { sender, parent }: Context): boolean {
  if (isOver) return isOver();
  if (target === sender || target === parent) return true;
  const ref = target as NactRef | undefined;
  return ref?.type === 'actor' && hosts.has(ref.system.name) && memberBehind(ref) === undefined;
}

/** Refs by their names: the rest of a ref differs from process to process. */
const refsByName: RefCodec = { ...noRefs, isRef: (value) => 'system' in value && 'type' in value, pack: nameOf };

function nameOf(target: unknown): string {
  const { name, type } = Object(target) as { readonly name?: unknown; readonly type?: unknown };
  return [target, name, type].find((each) => typeof each === 'string') ?? 'a target';
}

/**
 * `ctx.send`, `ctx.after` and `ctx.cancel`. They only record their arguments, so that replays can be compared, and throw at a
 * message that cannot be encoded, as the real ones do. A module may have no refs in this check, so any target will do.
 */
function recordingInto(effects: RecordedEffect[]): Pick<ReplicatedContext<unknown>, 'send' | 'after' | 'cancel'> {
  const record = (call: string, ...args: unknown[]): void => {
    encode(args, refsByName);
    effects.push({ digest: digestWith(refsByName, [call, args]), shown: `ctx.${call}(${args.map(show).join(', ')})` });
  };
  return {
    send(target, message) {
      const redirected = (target as Partial<SendTarget<unknown>> | undefined)?.[sendTo]?.(message);
      if (redirected) record('send', redirected.group, redirected.message);
      else record('send', nameOf(target), message);
    },
    after: (millis, message, { name, every } = {}) =>
      record('after', millis, message, ...(name === undefined ? [] : [{ name, ...(every && { every }) }])),
    cancel: (name) => record('cancel', name),
  };
}

function viewOf(names: readonly string[], rank: number): View {
  const members = names.map((name): Member => ({ name, id: `${name}#1`, ref: new Nobody() }));
  return Object.freeze({
    id: '1',
    group: 'checked',
    members,
    rank,
    coordinator: members[0] as Member,
    joined: members,
    left: [],
    cause: 'founded',
    primary: true,
    previous: null,
  });
}

const logMethods = ['trace', 'debug', 'info', 'warn', 'error', 'critical', 'event', 'exception', 'metric'];
const silent = Object.fromEntries(logMethods.map((name) => [name, () => undefined])) as unknown as Logger;

function contextOf(view: View, from: string, index: number, position: number, time: number): Context<unknown> {
  const nobody = new Nobody() as Ref<unknown>;
  return {
    parent: nobody,
    path: { parts: ['checked'], system: 'checked' } as unknown as ActorPath,
    self: new Nobody(),
    name: view.group,
    children: new Map(),
    sender: nobody,
    log: silent,
    view,
    from: view.members.find(({ name }) => name === from) as Member,
    client: null,
    position,
    time,
    random: createRandom(`checked ${index}`),
    rank: view.rank,
    me: view.members[view.rank] as Member,
    mine: view.members[view.rank]?.name === from,
    reply: () => undefined,
  };
}

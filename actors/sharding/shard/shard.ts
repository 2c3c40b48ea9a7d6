/** A shard is a replicated actor. Its function hands each message to the keyed actor that it is for. */
import { inspect } from 'node:util';
import { must } from '../../../lib/assert.js';
import { copyOfValue } from '../../codec/copying.js';
import { isPromise } from '../../host/callbacks/calls.js';
import { nextRound } from '../../host/runtime/run-loop.js';
import { cancelAll, cancelTimer, systemStateOf } from '../../member/composing/effects.js';
import { memberOfCall } from '../../member/context.js';
import type { ReplicatedContext, ReplicatedFunc } from '../../types/composing.js';
import { InvalidOption } from '../../types/errors.js';
import type { ReplicatedProps } from '../../types/props.js';
import { afterView } from '../history.js';
import type { Settings } from '../settings.js';
import type { KeyedFunc } from '../types.js';
import { KeyedCall } from './context.js';
import { pageOf } from './listing.js';
import { emptyShard, type KeyedMessage, type ShardCommand, type ShardState, snapshotOf } from './state.js';
import { dropTimer, nameInShard, timersOf } from './timers.js';
import { setKeysAside, unsendableOf } from './unsendable-keys.js';
import { digestOf } from '../../api/digest-of.js';

/** A message of a shard's group. */
export type ShardMessage = KeyedMessage | ShardCommand;

/** The reply to `read`: the position, and the actor's state and version if it has begun. */
export type ReadReply = readonly [position: number, state?: unknown, version?: number];

/** The keys that have had messages since the last digest or view. A shard keeps its index of timers in an upgrade. */
const touched = new WeakMap<ShardState['timers'], Set<string>>();

function digestOfTouched({ actors, timers }: ShardState): string {
  const states = Array.from(touched.get(timers) ?? [], (key) => actors.get(key));
  touched.get(timers)?.clear();
  return digestOf([actors.size, states]);
}

/** The state with which an actor begins. */
export function initialOf({ initialState, initialStateFunc, isImmutable }: Settings, key: string): unknown {
  const state = initialStateFunc ? initialStateFunc({ key }) : initialState;
  if (isPromise(state)) throw new InvalidOption('initialStateFunc of keyed actors must return a state, not a promise');
  return isImmutable ? state : copyOfValue(state);
}

/** The function of every shard of these actors. */
export function shardFunction(
  f: KeyedFunc<unknown, unknown>,
  settings: Settings,
  watch?: (key: string | undefined, ctx: ReplicatedContext<ShardMessage>) => void,
): ReplicatedFunc<ShardState, ShardMessage> {
  return (state, message, ctx) => {
    if (settings.layer) state.shared ??= settings.layer.shared();
    if (!isKeyed(message)) {
      if (Array.isArray(message) && ['clear', 'purge', 'claim'].includes(message[1])) watch?.(undefined, ctx);
      return obey(state, message, ctx, settings);
    }
    const [key, given, timer, termId, number] = message;
    const { term } = state;
    const isCommit = term !== undefined && termId === term.id && ctx.from.id === term.node && ctx.client === null;
    if (termId !== undefined && !(isCommit && number === term.commits + 1)) return state;
    if (timer !== undefined && !memberOfCall(ctx).membership.systemState?.timers.named(nameInShard(key, timer))?.every)
      dropTimer(state.timers, key, timer);
    state.isWritten = true;
    watch?.(key, ctx);
    if (settings.digests > 0) touched.get(state.timers)?.add(key);
    let actor = state.actors.get(key);
    if (actor === undefined && !state.actors.has(key)) actor = initialOf(settings, key);
    const call = new KeyedCall(state, ctx, key, message.length > 2);
    if (isCommit) {
      const committed = settings.layer?.commit(actor, given, call as never);
      term.commits += 1;
      return KeyedCall.commit(call, actor, committed);
    }
    if (state.history?.isPurging) {
      const called = new Promise((resolve) => resolve(f.call(call, actor, given, call)));
      // a function that throws may have changed the state in place
      return commitLater(call, actor, called).finally(() =>
        purge(state, [[key, state.actors.get(key)]], ctx, settings),
      );
    }
    const result = f.call(call, actor, given, call);
    return isPromise(result) ? commitLater(call, actor, result) : KeyedCall.commit(call, actor, result);
  };
}

function isKeyed(message: unknown): message is KeyedMessage {
  return Array.isArray(message) && typeof message[0] === 'string';
}

async function commitLater(call: KeyedCall, before: unknown, result: unknown): Promise<ShardState> {
  return KeyedCall.commit(call, before, await result);
}

/** Removes those of these actors whose states cannot be sent. Each later message is checked too, until a joiner has come. */
async function purge(
  state: ShardState,
  actors: Iterable<readonly [string, unknown]>,
  ctx: ReplicatedContext<ShardMessage>,
  settings: Settings,
): Promise<ShardState> {
  const member = memberOfCall(ctx);
  const search = unsendableOf(actors, member.host.refs);
  let step = search.next();
  for (; !step.done; step = search.next()) await nextRound(member.host.runtime.scheduler);
  if (step.value.size === 0) return state;
  for (const key of step.value.keys()) {
    for (const name of timersOf(state.timers, key)) cancelTimer(member, nameInShard(key, name));
    const call = new KeyedCall(state, ctx, key);
    call.remove();
    KeyedCall.commit(call, undefined, undefined);
  }
  if (state.history && !state.history.isPurging) state.history = { ...state.history, isPurging: true };
  if (!ctx.recovering) setKeysAside(member, step.value, settings);
  return state;
}

function obey(
  state: ShardState,
  command: ShardCommand,
  ctx: ReplicatedContext<ShardMessage>,
  settings: Settings,
): ShardState | Promise<ShardState> {
  const { actors } = state;
  const misfit = () => new InvalidOption(`a shard takes messages through .of(key), not ${inspect(command)}`);
  // anybody can send to the group by its name
  if ((command as Partial<ShardCommand> | null)?.[0] !== null) throw misfit();
  switch (command[1]) {
    case 'read':
      ctx.reply(actors.has(command[2]) ? [ctx.position, actors.get(command[2]), ctx.version] : [ctx.position]);
      break;
    case 'keys':
      ctx.reply(pageOf(actors, command[2], command[3]));
      break;
    case 'count':
      ctx.reply(actors.size);
      break;
    case 'clear':
      if (settings.layer) throw misfit();
      cancelAll(memberOfCall(ctx));
      state.timers.clear();
      actors.clear();
      break;
    case 'claim':
      state.term = { id: (state.term?.id ?? 0) + 1, node: ctx.from.id, commits: 0 };
      break;
    case 'purge':
      return purge(state, actors, ctx, settings);
    default:
      throw misfit();
  }
  return state;
}

/** The props of every shard of these actors. */
export function shardProps(settings: Settings): ReplicatedProps<ShardState, ShardMessage> {
  const { isDurable, snapshotEvery, isImmutable, digests } = settings;
  return {
    initialStateFunc: emptyShard,
    onView(state, { joined }, ctx) {
      const member = memberOfCall(ctx);
      const { id } = must(member.membership.viewInfo, 'the view of a call');
      // a joiner knows no earlier keys
      if (digests > 0) touched.set(state.timers, new Set());
      const history = afterView(state.history, systemStateOf(member).epoch, id);
      state.history = state.history?.isPurging && joined.length === 0 ? { ...history, isPurging: true } : history;
      return state;
    },
    isEmpty: ({ isWritten }) => !isWritten,
    setAside: ({ actors }) => (actors.size > 0 ? actors : undefined),
    ...(digests > 0 && { digests, digest: digestOfTouched }),
    ...(isDurable && { durable: true, snapshotEvery }),
    ...(isImmutable && !settings.layer && { snapshot: snapshotOf }),
  };
}

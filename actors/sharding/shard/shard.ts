/** A group of shards is a replicated actor. Its function hands each message to the keyed actor that it is for. */
import { inspect } from 'node:util';
import { asContents } from '../../../lib/contents.js';
import { must } from '../../../lib/assert.js';
import { copyOfValue } from '../../storage/codec/copying.js';
import { unawaited } from '../../groups/host/runtime/unawaited.js';
import { isPromise } from '../../groups/host/callbacks/calls.js';
import { nextRound } from '../../groups/host/runtime/run-loop.js';
import { cancelTimer, systemStateOf } from '../../groups/member/composing/effects.js';
import { memberOfCall, requestOfCall } from '../../groups/member/calling/context.js';
import { sendVerdict } from '../../groups/messages/replies.js';
import type { ReplicatedContext, ReplicatedFunc } from '../../groups/types/composing.js';
import { InvalidOption } from '../../groups/errors/errors.js';
import type { ReplicatedProps } from '../../groups/types/props.js';
import { afterView } from '../history.js';
import type { Settings } from '../settings.js';
import type { KeyedFunc } from '../types.js';
import { KeyedCall } from './context.js';
import { convert } from './converting.js';
import { snapshotFor } from './snapshot.js';
import { LookAhead } from './look-ahead.js';
import {
  emptyShard,
  isKeyed,
  type KeyedMessage,
  type Part,
  partAt,
  partsOf,
  type ShardCommand,
  type ShardState,
} from './state.js';
import { mayLag, replyFrom, storeOf } from './store.js';
import { dropTimer, nameInShard, namesInShard, timersOf } from './timers.js';
import { setKeysAside, unsendableOf } from './unsendable-keys.js';
import { KnownShards, type ShardName } from '../../../lib/shard-names.js';
import { shardOf } from '../keys.js';
import { dropParting, split, takeBequest, withRange } from './splitting.js';
import type { TouchedKeys } from './touched-keys.js';
import { onHold } from '../../groups/member/composing/hold-deadlines.js';
import { holdShards } from './holding.js';
import { noteUnclaimed } from './kinds.js';

/** A message of a shard's group. */
export type ShardMessage = KeyedMessage | ShardCommand;

/** The reply to `read`: the position, and the actor's state and version if it has begun. */
export type ReadReply = readonly [position: number, state?: unknown, version?: number];

/**
 * Wraps the reply to `read`, `count` or `keys` if the shard may lack a committed transaction. The reader then waits and
 * asks again, so that the group need not block.
 */
export interface Lagging {
  readonly lagging: unknown;
}

/** The state with which an actor begins. */
export function initialOf({ initialState, initialStateFunc, isImmutable }: Settings, key: string): unknown {
  const state = initialStateFunc ? unawaited(initialStateFunc({ key })) : initialState;
  if (isPromise(state)) throw new InvalidOption('initialStateFunc of keyed actors must return a state, not a promise');
  return isImmutable ? state : copyOfValue(state);
}

/** Called as a member begins to apply a message for a key of a shard, or a command that may concern all keys. */
export type Watch = (ctx: ReplicatedContext<ShardMessage>, shard: number, key?: string, commit?: unknown) => void;

const watchedCommands: readonly unknown[] = ['clear', 'purge', 'claim', 'split', 'parted'];

/** The function of every group of these actors. */
export function shardFunction(
  f: KeyedFunc<unknown, unknown>,
  settings: Settings,
  watch?: Watch,
  touched?: TouchedKeys,
): ReplicatedFunc<ShardState, ShardMessage> {
  const known = new KnownShards();
  const { layer } = settings;
  const ahead = new LookAhead(settings);
  const apply = (
    isLoaded: boolean,
    state: ShardState,
    message: ShardMessage,
    ctx: ReplicatedContext<ShardMessage>,
  ): ShardState | Promise<ShardState> => {
    const { group, host } = memberOfCall(ctx);
    const name = known.nameOf(group);
    if (layer && !state.term && state.parentEpoch === undefined) noteUnclaimed(host, settings, state, message);
    if (layer && state.shared === undefined) for (const part of partsOf(state)) part.shared ??= layer.shared();
    if (!isKeyed(message)) {
      if (Array.isArray(message) && watchedCommands.includes(message[1])) watch?.(ctx, name.shard);
      return obey(state, message, ctx, settings, name);
    }
    const [key, given, timer, termId, number, committedAt = 0] = message;
    const { term } = state;
    const isCommit = term !== undefined && termId === term.id && ctx.from.id === term.node && ctx.client === null;
    if (termId !== undefined && !(isCommit && number === term.commits + 1)) return state;
    const offset = isCommit ? committedAt : shardOf(key, name.shards) - name.shard;
    const part = partAt(state, offset);
    if (!part) {
      // a split has taken the shard away. Its commit still counts, so that those of the other shards stay consecutive
      if (isCommit) term.commits += 1;
      else refuseAsMoved(ctx);
      return state;
    }
    const store = isLoaded ? undefined : storeOf(settings, part);
    if (store) {
      const next = store.load({ key, message: given, isCommit }, apply.bind(undefined, true, state, message, ctx));
      if (isPromise(next)) ahead.look(state, ctx, name);
      return next;
    }
    confirmAsHeld(ctx, offset);
    if (timer !== undefined && !memberOfCall(ctx).replica.systemState?.timers.named(nameInShard(key, timer))?.every)
      dropTimer(part.timers, key, timer);
    state.isWritten = true;
    watch?.(ctx, name.shard + offset, key, isCommit ? given : undefined);
    if (settings.digests > 0) touched?.add(state, key);
    let actor = part.actors.get(key);
    if (actor === undefined && !part.actors.has(key)) actor = initialOf(settings, key);
    const call = new KeyedCall(state, part, ctx, key, message.length > 2);
    if (isCommit) {
      const committed = layer?.commit(actor, given, call as never);
      term.commits += 1;
      return KeyedCall.commit(call, actor, committed);
    }
    if (state.history?.isPurging) {
      const called = new Promise((resolve) => resolve(f.call(call, actor, given, call)));
      // a function that throws may have changed the state in place
      return commitLater(call, actor, called).finally(() =>
        purge(state, part, [[key, part.actors.get(key)]], ctx, settings),
      );
    }
    const result = f.call(call, actor, given, call);
    return isPromise(result) ? commitLater(call, actor, result) : KeyedCall.commit(call, actor, result);
  };
  return (state, message, ctx) => apply(false, state, message, ctx);
}

/** Tells a client that this group does not hold the shard of its request. */
function refuseAsMoved(ctx: ReplicatedContext<ShardMessage>): void {
  const request = requestOfCall(ctx);
  if (!request) throw new InvalidOption(`'${ctx.name}' does not hold the shard of this message`);
  sendVerdict(memberOfCall(ctx), request, 'moved', ctx.mine);
}

/** Tells a client that wants no reply that its request is at the right group, whatever the function then does. */
function confirmAsHeld(ctx: ReplicatedContext<ShardMessage>, offset: number): void {
  const request = requestOfCall(ctx);
  if (request && !request.wantsReply && (request.wantsOne || offset > 0))
    sendVerdict(memberOfCall(ctx), request, 'held', ctx.mine);
}

async function commitLater(call: KeyedCall, before: unknown, result: unknown): Promise<ShardState> {
  return KeyedCall.commit(call, before, await result);
}

/**
 * Removes those of these actors whose states cannot be serialized. Later results are checked too, until a member has
 * joined.
 */
async function purge(
  state: ShardState,
  part: Part,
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
    for (const name of timersOf(part.timers, key)) cancelTimer(member, nameInShard(key, name));
    const call = new KeyedCall(state, part, ctx, key);
    call.remove();
    KeyedCall.commit(call, undefined, undefined);
  }
  if (state.history && !state.history.isPurging) state.history = { ...state.history, isPurging: true };
  if (!ctx.recovering) setKeysAside(member, step.value, settings);
  return state;
}

async function purgeAll(
  state: ShardState,
  ctx: ReplicatedContext<ShardMessage>,
  settings: Settings,
): Promise<ShardState> {
  for (const part of partsOf(state)) await purge(state, part, part.actors, ctx, settings);
  return state;
}

/** The shard that a command is for. */
function addresseeOf(command: ShardCommand, { shard, shards }: ShardName): number {
  if (command[1] === 'read') return shardOf(command[2], shards);
  if (command[1] === 'keys') return command[4] ?? shard;
  return (command[1] === 'count' || command[1] === 'clear' ? command[2] : undefined) ?? shard;
}

function obey(
  state: ShardState,
  command: ShardCommand,
  ctx: ReplicatedContext<ShardMessage>,
  settings: Settings,
  name: ShardName,
): ShardState | Promise<ShardState> {
  const misfit = () =>
    new InvalidOption(`a shard takes messages through .of(key), not ${asContents(inspect(command))}`);
  // anybody can send to the group by its name
  if ((command as Partial<ShardCommand> | null)?.[0] !== null) throw misfit();
  const offset = addresseeOf(command, name) - name.shard;
  const part = partAt(state, offset);
  if (!part) {
    refuseAsMoved(ctx);
    return state;
  }
  confirmAsHeld(ctx, offset);
  const store = storeOf(settings, part);
  const lags = mayLag(settings, part, command[1] === 'read' ? command[2] : undefined);
  const show = (found: unknown): void => ctx.reply(lags ? ({ lagging: found } satisfies Lagging) : found);
  const late = store && replyFrom(store, command, ctx);
  if (late) return late.then(show).then(() => state);
  const { actors } = part;
  switch (command[1]) {
    case 'read':
      show(actors.has(command[2]) ? [ctx.position, actors.get(command[2]), ctx.version] : [ctx.position]);
      break;
    case 'keys':
      show(memberOfCall(ctx).replica.listings.pageOf(actors, command[2], command[3]));
      break;
    case 'count':
      show(actors.size);
      break;
    case 'clear':
      if (settings.layer) throw misfit();
      for (const timer of namesInShard(part.timers)) cancelTimer(memberOfCall(ctx), timer);
      part.timers.clear();
      actors.clear();
      break;
    case 'claim':
      state.term = { id: (state.term?.id ?? 0) + 1, node: ctx.from.id, commits: 0 };
      return command[2] && ctx.client === null ? convert(memberOfCall(ctx), settings, state) : state;
    case 'split':
      split(memberOfCall(ctx), state, name, command[2]);
      ctx.reply(undefined);
      break;
    case 'parted':
      if (ctx.client !== null) throw misfit();
      dropParting(state, command[2]);
      break;
    case 'purge':
      return purgeAll(state, ctx, settings);
    default:
      throw misfit();
  }
  return state;
}

/** The actors of all parts; undefined if there are none. */
function actorsIn(state: ShardState): Part['actors'] | undefined {
  const parts = [...partsOf(state), ...(state.parting?.parts ?? [])];
  const actors = parts.length > 1 ? new Map(parts.flatMap((part) => [...part.actors])) : state.actors;
  return actors.size > 0 ? actors : undefined;
}

/** The props of every shard of these actors. */
export function shardProps(settings: Settings, touched?: TouchedKeys): ReplicatedProps<ShardState, ShardMessage> {
  const { isDurable, snapshotEvery, digests } = settings;
  const snapshot = snapshotFor(settings);
  return {
    initialStateFunc: emptyShard,
    onView(state, { joined }, ctx) {
      const member = memberOfCall(ctx);
      const { id } = must(member.replica.viewInfo, 'the view of a call');
      // a joiner knows no earlier keys
      if (digests > 0) touched?.reset(state);
      takeBequest(member, state);
      systemStateOf(member).width = partsOf(state).length;
      const history = withRange(afterView(state.history, systemStateOf(member).epoch, id), state);
      state.history = state.history?.isPurging && joined.length === 0 ? { ...history, isPurging: true } : history;
      return state;
    },
    isEmpty: ({ isWritten }) => !isWritten,
    setAside: actorsIn,
    ...(isDurable && { [onHold]: holdShards }),
    ...(digests > 0 && touched && { digests, digest: (state: ShardState) => touched.takeDigest(state) }),
    durable: isDurable,
    ...(isDurable && { snapshotEvery }),
    ...(snapshot && { snapshot }),
  };
}

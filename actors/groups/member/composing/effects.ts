/**
 * `ctx.send`, `ctx.after` and `ctx.cancel`. A call only stages its effect. When the user's function has returned, the
 * effects go into the *system state*, the part of the replicated state that holds the timers and the transactional
 * outbox (host/replica/system-state.ts). If the function throws, they are dropped.
 *
 * Invariant: whether a call throws depends only on the replicated state and the call's arguments.
 */
import { inspect } from 'node:util';
import { must } from '../../../../lib/assert.js';
import { asContents } from '../../../../lib/contents.js';
import type { Delivery, ViewInfo } from '../../../../lib/events.js';
import {
  effectBytesMax,
  sendsBytesMax,
  sendsMax,
  timerNameLengthMax,
  timersBytesMax,
  timersMax,
} from '../../../../lib/limits.js';
import { none } from '../../../../lib/lists.js';
import { hashOfBytes } from '../../../storage/codec/fingerprint.js';
import { contextIfFits } from '../../../storage/codec/trace-context.js';
import { encodeValue } from '../../../storage/codec/values.js';
import { predatesEffects, predatesRepeats, whyNoEffects } from '../../../legacy/views.js';
import { sendTo, type SendTarget, type TimerOptions } from '../../types/composing.js';
import { BacklogFull, EffectRefused, InvalidOption, MessageTooLarge, NotEncodable } from '../../errors/errors.js';
import { SendLog, tagOf, weightOf } from '../../queues/send-log.js';
import { PendingTimer, weightOfTimer } from '../../queues/timers.js';
import type { Host } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import { checkKeys } from '../../host/options/options.js';
import type { Staged, StagedEffect } from '../../host/replica/effect-state.js';
import { followView, outboxSharesOf, SystemState, unnumbered } from '../../host/replica/system-state.js';
import { traceContextOf } from '../../messages/payload.js';
import { groupBehind, isActor } from '../../messages/references.js';
import { isRecorded, noteEffects } from '../comparing/recording.js';
import { tellingOf } from './actor-sends.js';
import { traceEntered, traceSend, traceTimer } from './tracing.js';

/**
 * Throws {@link EffectRefused} unless the call with this context may have effects. Returns those that it has so far.
 */
export function stagedFor(
  member: LocalMember,
  ctx: object,
  call: EffectRefused['call'],
  reason: 'message' | 'view' | 'direct',
): Staged {
  const { replica } = member;
  if (replica.call === ctx && replica.staged) return replica.staged;
  const why = obstacleTo(member, ctx, reason === 'direct');
  if (why !== undefined) throw new EffectRefused(member.group, call, why);
  return (replica.staged = {
    effects: [],
    isOfView: reason === 'view',
    sends: 0,
    sendsWeight: 0,
    timers: 0,
    timersWeight: 0,
  });
}

function obstacleTo(member: LocalMember, ctx: object, isDirect: boolean): string | undefined {
  if (member.settings.kind === 'plain') return 'its members have no common state; spawn it with spawnReplicated';
  if (member.settings.order !== 'total')
    return `its replicas may differ in the order '${member.settings.order}'; use the order 'total'`;
  if (member.merging) return "with whenCut: 'both' each side of a partition would do it again; remove that prop";
  if (isDirect) return 'onDirect runs at one replica only; multicast a message, and make the call in the function';
  if (member.replica.call !== ctx) return 'the call that got this context has ended; make it before you return';
  return replaysWithoutEffects(member) ? whyNoEffects : undefined;
}

/** True while the member replays a part of an old log whose rules allowed no sends and timers. */
export function replaysWithoutEffects({ replica: { systemState, view } }: LocalMember): boolean {
  return systemState === undefined && (view === undefined || predatesEffects(view));
}

/** The group's system state. Creates it on first use. */
export function systemStateOf({ replica }: LocalMember): SystemState {
  return (replica.systemState ??= new SystemState(must(replica.viewInfo, 'the view of a call')));
}

/** Applies a view to the system state, if there is one. Called before `onView`. */
export function enterView(member: LocalMember, info: ViewInfo): void {
  const { systemState, composing } = member.replica;
  if (!systemState) return;
  followView(systemState, info);
  composing.inherited = new Map(systemState.numbers);
  // the relay of the new view reports any backpressure again
  composing.heldBy = undefined;
  traceEntered(member, info);
}

/** Removes a timer at once, even if the open call then throws. */
export function cancelTimer(member: LocalMember, name: string): void {
  const timer = member.replica.systemState?.timers.named(name);
  if (!timer) return;
  systemStateOf(member).timers.remove(timer);
  traceTimer(member, 'cancel', timer);
}

/** Removes all pending timers. */
export function cancelAll(member: LocalMember): void {
  const timers = member.replica.systemState?.timers;
  for (let first = timers?.first; first; first = timers?.first) {
    timers?.remove(first);
    traceTimer(member, 'cancel', first);
  }
}

/** Stages a `ctx.send`. `cause` is the message for which the function runs. */
export function stageSend(member: LocalMember, staged: Staged, to: unknown, given: unknown, cause?: Delivery): void {
  const { host, group, replica } = member;
  if (isActor(to) && !predatesRepeats(replica.view))
    return void (staged.tellings ??= []).push(tellingOf(member, to, checked(encodeValue(given, host.refs)), cause));
  const { group: target, message: sent } = addressOf(host, to, given);
  // not in the target's codec: a replica without a member of the target does not know it
  const message = checked(encodeValue(sent, host.refs));
  const count = (replica.systemState?.unconfirmed ?? 0) + staged.sends;
  const weight = (replica.systemState?.unconfirmedWeight ?? 0) + staged.sendsWeight;
  const shares = staged.passesLimits ? Infinity : outboxSharesOf(replica.systemState);
  if (count >= sendsMax * shares || weight + message.length > sendsBytesMax * shares)
    throw noted(staged, new BacklogFull(group, 'sends', count, weight, slowestTarget(replica.systemState) ?? target));
  checkTarget(member, staged, target, message.length);
  staged.sends += 1;
  staged.sendsWeight += message.length;
  staged.effects.push({
    kind: 'send',
    target,
    message: inTrace(member, target, message, cause),
    hash: hashOfBytes(message),
  });
}

/** The group that gets a send, and the form in which it does. Throws {@link InvalidOption}. */
export function addressOf(host: Host, to: unknown, given: unknown): { group: string; message: unknown } {
  const { group, message } = (isSendTarget(to) && to[sendTo](given)) || {
    group: groupBehind(host, to),
    message: given,
  };
  if (typeof group === 'string' && group !== '') return { group, message };
  const kinds = 'the ref of a group in this domain, a jobs queue or a topic';
  throw new InvalidOption(`ctx.send needs ${kinds}, not ${asContents(inspect(to, { depth: 0 }))}`);
}

/** One target may take half of the outbox, so that it cannot block the others. All sends of the call count for it. */
function checkTarget({ group, replica }: LocalMember, staged: Staged, target: string, bytes: number): void {
  let { sends: count, sendsWeight: weight } = staged;
  for (const log of replica.systemState?.outboxes.get(target) ?? none) {
    count += log.count;
    weight += log.weight;
  }
  const shares = staged.passesLimits ? Infinity : outboxSharesOf(replica.systemState);
  if (2 * count >= sendsMax * shares || 2 * (weight + bytes) > sendsBytesMax * shares)
    throw noted(staged, new BacklogFull(group, 'sends', count, weight, target));
}

/** The function may wrap the error in one of its own, so the overflow is also noted in the call's staged effects. */
function noted(staged: Staged, error: BacklogFull): BacklogFull {
  staged.overflow = error.target === undefined ? 'too many timers' : `too many sends to '${error.target}'`;
  return error;
}

function isSendTarget(to: unknown): to is SendTarget<unknown> {
  return typeof (to as Partial<SendTarget<unknown>> | null | undefined)?.[sendTo] === 'function';
}

/**
 * Adds a trace context to a send. Each replica has its own span, and the span of the transmitting replica becomes the
 * parent at the target. A replica without telemetry, or in a log replay, passes on the context of the causing message.
 */
function inTrace({ host }: LocalMember, target: string, message: Uint8Array, cause: Delivery | undefined): Uint8Array {
  const span = host.observers.tracing?.begin(target, 'send');
  span?.end();
  const context = span?.context ?? (cause && traceContextOf(cause));
  return context ? contextIfFits(context, message, Infinity) : message;
}

function checked(message: Uint8Array): Uint8Array {
  if (message.length > effectBytesMax) throw new MessageTooLarge(message.length, effectBytesMax, 'effect');
  if (message.length === 0) throw new NotEncodable('message', 'the codec gave no bytes');
  return message;
}

/** The target with the most unconfirmed sends. */
function slowestTarget(systemState: SystemState | undefined): string | undefined {
  let slowest: { readonly target: string; readonly weight: number } | undefined;
  for (const [target, logs] of systemState?.outboxes ?? []) {
    const weight = logs.reduce((sum, log) => sum + log.weight, 0);
    if (weight > (slowest?.weight ?? 0)) slowest = { target, weight };
  }
  return slowest?.target;
}

/** Stages a `ctx.after`. `time` is undefined in `onView`, whose time may be long ago. */
export function stageTimer(
  member: LocalMember,
  staged: Staged,
  time: number | undefined,
  [millis, given, options]: readonly [number, unknown, TimerOptions | undefined],
): void {
  const { group, codec, replica } = member;
  if (typeof millis !== 'number' || !Number.isFinite(millis))
    throw new InvalidOption(`ctx.after needs a finite number of milliseconds, not ${asContents(inspect(millis))}`);
  const { name, every } = checkedOptions(member, options);
  const bytes = checked(codec.encode(given));
  const timers = replica.systemState?.timers;
  const replaced = name === undefined ? undefined : timers?.named(name);
  const count = (timers?.size ?? 0) + staged.timers;
  const weight = (timers?.weight ?? 0) + staged.timersWeight;
  const added = Math.max(
    0,
    weightOfTimer(name, bytes.length) - weightOfTimer(replaced?.name, replaced?.message.length ?? 0),
  );
  if ((count >= timersMax && !replaced) || weight + added > timersBytesMax)
    throw noted(staged, new BacklogFull(group, 'timers', count, weight));
  staged.timers += replaced ? 0 : 1;
  staged.timersWeight += added;
  const delay = Math.max(0, Math.ceil(millis));
  const message = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
  staged.effects.push({ kind: 'after', at: time === undefined ? -1 - delay : time + delay, name, message, every });
}

/** Returns the options of a `ctx.after`. Throws {@link InvalidOption}. */
export function checkedOptions(member: LocalMember, options: TimerOptions | undefined): TimerOptions {
  if (options === undefined) return {};
  checkKeys('ctx.after', options, predatesRepeats(member.replica.view) ? ['name'] : ['name', 'every']);
  const { name, every } = options;
  if (every !== undefined && !(Number.isSafeInteger(every) && every > 0 && name !== undefined))
    throw new InvalidOption(`ctx.after needs a name and whole milliseconds above 0 to repeat, not ${inspect(options)}`);
  return { name: name === undefined ? undefined : checkedName('ctx.after', name), every };
}

/** Stages a `ctx.cancel`. */
export function stageCancel(staged: Staged, name: unknown): void {
  staged.effects.push({ kind: 'cancel', name: checkedName('ctx.cancel', name) });
}

/** Returns the name of a timer. Throws {@link InvalidOption}. */
export function checkedName(call: string, name: unknown): string {
  if (typeof name === 'string' && name.length <= timerNameLengthMax && name.isWellFormed()) return name;
  const shown = asContents(inspect(name, { depth: 0, maxStringLength: 40 }));
  throw new InvalidOption(
    `${call} needs a well-formed string of up to ${timerNameLengthMax} characters as a name, not ${shown}`,
  );
}

/** Puts the staged effects of a call that has returned into the system state. */
export function commitEffects(member: LocalMember, { effects, isOfView, tellings, sendsOfBackup = 0 }: Staged): void {
  const { comparing, call } = member.replica;
  // a view has the position of the last message before it, so its effects count for the next position
  const position = (call?.position ?? 0) + (isOfView ? 1 : 0);
  if (!isOfView && isRecorded(comparing)) noteEffects(comparing, position, effects);
  const held = member.replica.systemState?.held;
  for (const effect of effects) {
    if (held && effect.kind === 'send' && sendsOfBackup-- > 0)
      holdSend(
        held.getOrInsertComputed(effect.target, () => []),
        effect.message,
      );
    else commit(member, effect, position);
  }
  for (const tell of tellings ?? none) tell();
}

function holdSend(logs: SendLog[], message: Uint8Array): void {
  if (logs.at(-1)?.epoch !== unnumbered) logs.push(new SendLog(unnumbered, 0));
  logs.at(-1)?.append(message);
}

function commit(member: LocalMember, effect: StagedEffect, position: number): void {
  if (effect.kind === 'send') return commitSend(member, effect.target, effect.message, tagOf(position, effect.hash));
  if (effect.name !== undefined) cancelTimer(member, effect.name);
  if (effect.kind === 'cancel') return;
  const { timers } = systemStateOf(member);
  const timer = new PendingTimer(effect.at, ++timers.made, effect.name, effect.message, effect.every);
  timers.add(timer);
  traceTimer(member, 'set', timer);
}

/** Appends an encoded message to the outbox, in the present epoch. */
export function commitSend(member: LocalMember, target: string, message: Uint8Array, tag: number): void {
  const systemState = systemStateOf(member);
  const { epoch, numbers, outboxes } = systemState;
  let log = outboxes.get(target)?.at(-1);
  if (log?.epoch !== epoch) {
    log = new SendLog(epoch, numbers.get(target) ?? 0);
    outboxes.set(target, [...(outboxes.get(target) ?? []), log]);
  }
  log.append(message, tag);
  numbers.set(target, log.last);
  systemState.unconfirmed += 1;
  systemState.unconfirmedWeight += weightOf(message);
  traceSend(member, target, log, message);
}

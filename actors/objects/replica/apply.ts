/** What every replica of a shard does with its messages and commits. It is deterministic, and no user's code runs here. */
import { type Codec, sendTo } from '../../index.js';
import type { KeyedContext } from '../../sharding/index.js';
import { pack, type Packed, sizeOf, unpack } from '../../common/packing.js';
import type { Answer } from '../answer.js';
import { assertNever, must } from '../assert.js';
import { partsOf } from '../origin.js';
import { expireClients, noteSerial } from '../receipts/clients.js';
import { expireReceipts, putReceipt } from '../receipts/table.js';
import { applyToJournals, dropFailedJournal, expireJournals, hasJournal } from './journals.js';
import {
  discardFailed,
  endLetter,
  failLetter,
  hasLetter,
  put,
  removeTimers,
  retryFailed,
  setTimer,
} from './mailboxes.js';
import type { Control, Effect, EffectOf, Shared } from './records.js';

/** A shard keeps about so many bytes of events. */
export const eventBytesMax = 256 * 1024;

/** Applies a message that is no commit. */
export function receive(codec: Codec, state: Packed | undefined, message: unknown, ctx: KeyedContext): void {
  const shared = ctx.shared as Shared;
  const control = message as Control | undefined;
  if (state === undefined) ctx.remove();
  if (control?.$object === 'has') {
    const { id } = control;
    ctx.reply(typeof id === 'string' ? hasJournal(shared, id) : hasLetter(shared, ctx.key, id));
  } else if (control?.$object === 'retry') {
    ctx.reply(retryFailed(shared, control.id, control.isAfresh ? ctx.stamp() : undefined));
  } else if (control?.$object === 'discard') {
    ctx.reply(discardFailed(shared, control.id));
  } else {
    // anybody can send this form, so its call is packed here
    const sent = control?.$object === 'send' ? control : { source: ctx.source, call: message, trace: undefined };
    const { source, call, trace } = sent;
    shared.lastLetter = ctx.stamp();
    put(shared.inboxes, ctx.key, {
      id: shared.lastLetter,
      call: pack(codec, call),
      source: typeof source === 'string' ? source : '',
      at: 0,
      failures: 0,
      ...(trace instanceof Uint8Array && Array.isArray(call) && { trace }),
    });
    ctx.reply(undefined);
  }
}

/** Applies a commit. Only a send can throw, so the sends come before any change. */
export function commit(
  codec: Codec,
  state: Packed | undefined,
  effects: readonly Effect[],
  ctx: KeyedContext,
): Packed | undefined {
  for (const effect of effects) if (effect.kind === 'send') send(effect.group, unpack(codec, effect.message), ctx);
  for (const effect of effects) {
    if (effect.kind === 'state') state = effect.data;
    else if (effect.kind === 'remove') state = undefined;
    apply(ctx.shared as Shared, effect, ctx);
  }
  if (state === undefined) ctx.remove();
  return state;
}

function send(group: string, message: unknown, ctx: KeyedContext): void {
  if (group === '') ctx.send(...(message as Parameters<KeyedContext['send']>));
  else ctx.send({ [sendTo]: () => ({ group, message }) }, message);
}

function apply(shared: Shared, effect: Effect, ctx: KeyedContext): void {
  switch (effect.kind) {
    case 'state':
    case 'send':
      return;
    case 'answer':
      return keepAnswer(shared, effect);
    case 'forget':
      return forgetAnswers(shared, effect);
    case 'remove':
      return removeTimers(shared, ctx.key);
    case 'after':
      return setTimer(shared, effect, ctx);
    case 'take':
      return endLetter(shared, effect, ctx.key);
    case 'fail':
      return failLetter(shared, effect, ctx);
    case 'emit':
      return keepEvent(shared, ctx.key, effect.event);
    case 'memo':
      shared.memos.set(effect.id, { ...effect.memo, until: shared.tick + effect.memo.ticks });
      return;
    case 'release':
      return releaseMemo(shared, effect.id);
    case 'drop':
      for (const id of effect.ids) if (dropMemo(shared, id)) shared.memos.delete(partsOf(id).series);
      return;
    case 'drop-tickets':
      for (const [id, ticket] of effect.tickets) if (shared.memos.get(id)?.ticket === ticket) dropMemo(shared, id);
      return;
    case 'receipt':
      return keepReceipt(shared, effect);
    case 'serial':
      return noteSerial(must(shared.receipts, 'a serial follows a receipt'), effect, shared.tick);
    case 'tick':
      return sweep(shared, effect.absent);
    case 'journal-open':
    case 'journal-entry':
    case 'journal-fail':
    case 'journal-orphan':
    case 'journal-close':
    case 'straggler':
    case 'straggler-end':
      return applyToJournals(shared, effect, ctx);
    default:
      return assertNever(effect);
  }
}

function keepAnswer({ sessions, tick }: Shared, { client, number, lowest, answer }: EffectOf<'answer'>): void {
  const session = sessions.get(client) ?? { answers: new Map<number, Answer>(), tick };
  for (const known of session.answers.keys()) {
    if (known >= lowest) break;
    session.answers.delete(known);
  }
  session.answers.set(number, answer);
  session.tick = tick;
  sessions.set(client, session);
}

function forgetAnswers({ sessions }: Shared, { client, lowest }: EffectOf<'forget'>): void {
  const answers = sessions.get(client)?.answers;
  if (!answers) return;
  for (const known of answers.keys()) if (known < lowest) answers.delete(known);
  if (answers.size === 0) sessions.delete(client);
}

function keepEvent({ events }: Shared, key: string, event: Packed): void {
  events.count += 1;
  events.last.push([key, event]);
  events.bytes += bytesOfEvent(key, event);
  while (events.bytes > eventBytesMax)
    events.bytes -= bytesOfEvent(...must(events.last.shift(), 'bytes have an event'));
}

/** What an event counts towards {@link eventBytesMax}. */
export function bytesOfEvent(key: string, event: Packed): number {
  return 64 + key.length + sizeOf(event);
}

function keepReceipt(shared: Shared, { user, id, receipt }: EffectOf<'receipt'>): void {
  shared.receipts ??= { bytes: 0, byUser: new Map() };
  putReceipt(shared.receipts, user, id, {
    digest: receipt.digest,
    answer: receipt.answer,
    until: shared.tick + receipt.until,
  });
}

/** Nobody depends on the memo any more. It still has to outlast the calls that are under way. */
function releaseMemo({ memos, tick }: Shared, id: string): void {
  const memo = memos.get(id);
  if (memo) memos.set(id, { ...memo, root: undefined, until: tick + (memo.lastTicks ?? memo.ticks) });
}

function dropMemo(shared: Shared, id: string): boolean {
  dropFailedJournal(shared, id);
  return shared.memos.delete(id);
}

function sweep(shared: Shared, absent: readonly string[]): void {
  const { memos, sessions, receipts, tick } = shared;
  for (const [id, { until, root }] of memos) if (until <= tick && root === undefined) dropMemo(shared, id);
  for (const [client, session] of sessions)
    if (session.tick < tick - 1 && absent.includes(client)) sessions.delete(client);
  if (receipts) {
    expireReceipts(receipts, tick);
    expireClients(receipts, tick);
  }
  expireJournals(shared);
  shared.tick += 1;
}

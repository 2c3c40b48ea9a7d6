/** What every replica of a shard does with its messages and commits. It is deterministic, and no user's code runs here. */
import { type Codec, sendTo } from '../../groups/api/index.js';
import { pack, type Packed, unpack } from '../../storage/codec/packed.js';
import type { KeyedContext } from '../../sharding/index.js';
import { assertNever } from '../model/assert.js';
import { partsOf } from '../model/origin.js';
import { expireClients, noteSerial } from './client-records.js';
import { inCopy } from './copies.js';
import { keepEvent } from './events.js';
import { applyIndexing } from './index-entries.js';
import { applyErasing, endDraft, removeItems, writeItems } from './items.js';
import { applyToJournals, dropFailedJournal, expireJournals, hasJournal } from './journals.js';
import { addLastingReceipt, dropLastingReceipt, expireLastingReceipts, isLastingHolder } from './lasting-receipts.js';
import { applyAtomic } from './locks.js';
import { discardFailed, endLetter, failLetter, hasLetter, removeTimers, retryFailed, setTimer } from './mailboxes.js';
import { applyAll } from './outliving.js';
import { addReceipt, expireReceipts, putReceipt } from './receipts.js';
import type { Control, Effect, EffectOf, Shared } from './records/shard.js';
import { moveBackReference } from './rows/back-references.js';
import { MemoryRows } from './rows/memory.js';
import type { Rows } from './rows/rows.js';

/** The rows for a caller without a running system. */
function rowsIn({ shared }: KeyedContext): Rows {
  return new MemoryRows(shared as Shared);
}

/** Applies a message that is no commit. */
export function receive(
  codec: Codec,
  state: Packed | undefined,
  message: unknown,
  ctx: KeyedContext,
  rows = rowsIn(ctx),
): void {
  const control = message as Control | undefined;
  if (state === undefined) ctx.remove();
  if (control?.$object === 'has') {
    const { id } = control;
    ctx.reply(typeof id === 'string' ? hasJournal(rows, id) : hasLetter(rows, ctx.key, id));
  } else if (control?.$object === 'retry') {
    ctx.reply(retryFailed(rows, control.id, control.isAfresh ? ctx.stamp() : undefined));
  } else if (control?.$object === 'discard') {
    ctx.reply(discardFailed(rows, control.id));
  } else {
    // anybody can send this form, so its call is packed here
    const sent = control?.$object === 'send' ? control : { source: ctx.source, call: message, trace: undefined };
    const { source, call, trace } = sent;
    const id = ctx.stamp();
    rows.counters.lastLetter = id;
    rows.inboxes.add(ctx.key, id, {
      id,
      call: pack(codec, call),
      source: typeof source === 'string' ? source : '',
      at: 0,
      failures: 0,
      ...(trace instanceof Uint8Array && Array.isArray(call) && { trace }),
    });
    ctx.reply(undefined);
  }
}

/** Applies a commit, and returns the keyed actor's state. Only a send can throw, so the sends come before any change. */
export function commit(
  codec: Codec,
  state: Packed | undefined,
  effects: readonly Effect[],
  ctx: KeyedContext,
  rows = rowsIn(ctx),
): Packed | undefined {
  // a decided transaction cannot be refused any more
  if (effects.some(({ kind }) => kind === 'unlock') && effects.some(({ kind }) => kind === 'send'))
    (ctx as KeyedContext & { passLimits(): void }).passLimits();
  for (const effect of effects) if (effect.kind === 'send') send(effect.group, unpack(codec, effect.message), ctx);
  let isRemoved = false;
  for (const effect of effects) {
    isRemoved ||= effect.kind === 'remove';
    if (effect.kind === 'state' && !rows.states) state = effect.data;
    else if (effect.kind === 'remove') state = undefined;
  }
  effects = inCopy(effects, ctx, rows);
  applyAll(codec, rows, effects, ctx, apply);
  // only now, since an import that overwrites adopts its draft behind the removal
  if (isRemoved) endDraft(codec, rows, ctx.key, { kind: 'end-draft', isAdopted: false });
  if (state === undefined) ctx.remove();
  return state;
}

function send(group: string, message: unknown, ctx: KeyedContext): void {
  if (group === '') ctx.send(...(message as Parameters<KeyedContext['send']>));
  else ctx.send({ [sendTo]: () => ({ group, message }) }, message);
}

function apply(codec: Codec, rows: Rows, effect: Effect, ctx: KeyedContext): void {
  switch (effect.kind) {
    case 'state':
      return rows.states?.put(ctx.key, effect.data);
    case 'send':
    case 'outlived':
    case 'claim':
      return;
    case 'answer':
      return keepAnswer(rows, effect);
    case 'forget':
      return forgetAnswers(rows, effect.client, effect.lowest);
    case 'remove':
      rows.states?.delete(ctx.key);
      removeItems(codec, rows, ctx.key);
      return removeTimers(rows, ctx.key);
    case 'items':
    case 'draft-items':
      return writeItems(rows, ctx.key, effect);
    case 'end-draft':
      return endDraft(codec, rows, ctx.key, effect);
    case 'listing':
    case 'catalog':
      return applyIndexing(rows, effect, ctx.key);
    case 'erase':
    case 'reap':
    case 'erase-events':
    case 'erase-memos':
    case 'erase-answers':
    case 'forget-others':
      return applyErasing(codec, rows, effect, ctx.key);
    case 'lock':
    case 'unlock':
    case 'decide':
    case 'forget-decision':
      return applyAtomic(rows, effect, ctx.key);
    case 'after':
      return setTimer(rows, effect, ctx);
    case 'take':
      return endLetter(rows, effect, ctx.key);
    case 'fail':
      return failLetter(rows, effect, ctx);
    case 'emit':
      return keepEvent(rows, ctx.key, effect.event);
    case 'memo':
      moveBackReference(rows, rows.memos.get(effect.id)?.lead, effect.memo.lead);
      return rows.memos.put(effect.id, { ...effect.memo, until: rows.counters.tick + effect.memo.ticks });
    case 'release':
      return releaseMemo(rows, effect.id);
    case 'drop':
      for (const id of effect.ids) if (dropMemo(rows, id)) rows.memos.delete(partsOf(id).series);
      return;
    case 'drop-tickets':
      for (const [id, ticket] of effect.tickets) if (rows.memos.get(id)?.ticket === ticket) dropMemo(rows, id);
      return;
    case 'count':
      return rows.states?.count(effect.more);
    case 'expire':
      return expire(codec, rows, rows.counters.tick - 1);
    case 'receipt':
    case 'new-receipt':
      return keepReceipt(codec, rows, effect);
    case 'serial':
      return noteSerial(rows, effect);
    case 'tick':
      return sweep(codec, rows, effect.absent);
    case 'rested':
      rows.counters.tick += effect.ticks;
      return;
    case 'journal-open':
    case 'journal-fail':
    case 'journal-entry':
    case 'journal-orphan':
    case 'journal-close':
    case 'straggler':
    case 'straggler-end':
      return applyToJournals(codec, rows, effect, ctx);
    default:
      return assertNever(effect);
  }
}

function keepAnswer(
  { sessions, answers, counters }: Rows,
  { client, number, lowest, answer }: EffectOf<'answer'>,
): void {
  const { tick } = counters;
  if (sessions.get(client)?.tick !== tick) sessions.put(client, { tick });
  for (const [known] of answers.range(client)) {
    if (known >= lowest) break;
    answers.delete(client, known);
  }
  answers.put(client, number, answer);
}

function forgetAnswers({ sessions, answers }: Rows, client: string, lowest: number): void {
  for (const [known] of answers.range(client)) if (known < lowest) answers.delete(client, known);
  if (answers.sizeOf(client) === 0) sessions.delete(client);
}

function keepReceipt(codec: Codec, rows: Rows, effect: EffectOf<'receipt' | 'new-receipt'>): void {
  const { user, id, receipt } = effect;
  const kept = {
    digest: receipt.digest,
    answer: receipt.answer,
    until: rows.counters.tick + receipt.until,
    ...(receipt.lead !== undefined && { lead: receipt.lead }),
    ...(receipt.reserved !== undefined && { reserved: receipt.reserved }),
  };
  if (isLastingHolder(user)) {
    if (effect.kind === 'receipt') dropLastingReceipt(codec, rows, id);
    addLastingReceipt(codec, rows, user, id, kept);
  } else if (effect.kind === 'receipt') putReceipt(rows, user, id, kept);
  else addReceipt(rows, user, id, kept, effect.isPaged);
}

/** Nobody depends on the memo any more. It still has to outlast the calls that are under way. */
function releaseMemo({ memos, counters }: Rows, id: string): void {
  const memo = memos.get(id);
  if (memo) memos.put(id, { ...memo, root: undefined, until: counters.tick + (memo.lastTicks ?? memo.ticks) });
}

function dropMemo(rows: Rows, id: string): boolean {
  const memo = rows.memos.get(id);
  moveBackReference(rows, memo?.lead);
  dropFailedJournal(rows, id);
  rows.memos.delete(id);
  return memo !== undefined;
}

function sweep(codec: Codec, rows: Rows, absent: readonly string[]): void {
  const { tick } = rows.counters;
  for (const client of absent)
    if ((rows.sessions.get(client)?.tick ?? tick) < tick - 1) forgetAnswers(rows, client, Infinity);
  expire(codec, rows, tick);
  rows.counters.tick += 1;
}

function expire(codec: Codec, rows: Rows, tick: number): void {
  for (const { name } of rows.derived.indexes.memos.upTo(tick, undefined, rows.sweepMax)) dropMemo(rows, name);
  expireReceipts(rows, tick);
  expireLastingReceipts(codec, rows, tick);
  expireClients(rows, tick);
  expireJournals(rows, tick);
}

/**
 * What every replica of a shard keeps and does. Logs and snapshots hold these forms, and no user's code runs here.
 * A keyed actor's state is just the bytes of its object; all else is in what the shard's keys share.
 */
import { type Codec, sendTo } from '../index.js';
import type { KeyedContext, Term } from '../sharding/index.js';
import { pack, type Packed, sizeOf, unpack } from '../common/packing.js';

/** A method's result, or what it has thrown. */
export type Answer = readonly [kind: 'result' | 'error', data: Packed];

/** A send or timer that waits for its method. */
export interface Letter {
  readonly id: number;
  /** The method's name and arguments. */
  readonly call: Packed;
  /** Null for a timer. */
  readonly source: string | null;
  /** When it is due, in milliseconds since 1970. */
  readonly at: number;
  readonly failures: number;
  /** The context of its sender's span. */
  readonly trace?: Uint8Array;
  /** The period of a timer that repeats, and when this tick was first due. */
  readonly repeat?: readonly [every: number, since: number];
}

/** A letter's place in its box: a timer's name, or else the id. */
export type Slot = string | number;

/**
 * The answer to a call that a method has made. That of a series is the number up to which none runs again, and its
 * `attempt` is that of its last conflict.
 */
export interface Memo {
  readonly digest: string;
  readonly answer: Answer;
  /** True if the call, or one that it has made, has had effects. */
  readonly hasEffects?: boolean;
  /** Unless it has returned with effects: the last attempt of its caller for which the answer holds. */
  readonly attempt: number | undefined;
  /** It is kept for so many ticks, and as many after the end of the letter at its root, if there is one. */
  readonly ticks: number;
  readonly root: Packed | undefined;
}

/** A call with an idempotency key that has committed or was repeated. It is kept `until` a tick; a commit counts that from its own. */
export interface Receipt {
  readonly digest: string;
  readonly answer: Answer;
  readonly until: number;
}

/** What the objects of a shard share. */
export interface Shared {
  /** The waiting sends, and the timers, by key. */
  readonly inboxes: Map<string, Map<Slot, Letter>>;
  readonly timers: Map<string, Map<Slot, Letter>>;
  readonly failed: Map<number, Letter & { readonly key: string; readonly why: string; readonly name?: string }>;
  /** The failed timers that have names. Whatever ends a pending one of that name ends them too. */
  named?: Map<string, Map<Slot, Letter>>;
  lastLetter: number;
  /** By node: the answers that it may not have yet, and the tick of the last. */
  readonly sessions: Map<string, { readonly answers: Map<number, Answer>; tick: number }>;
  readonly memos: Map<string, Memo & { readonly until: number }>;
  /** The receipts of each user, the oldest first, and their sizes. */
  receipts?: { bytes: number; readonly byUser: Map<string, { bytes: number; readonly calls: Map<string, Receipt> }> };
  /** Counts the coordinators' sweeps. No clock can make it jump. */
  tick: number;
  /** The last events, for subscribers whose coordinator changes, and the number of all. */
  readonly events: { readonly last: (readonly [key: string, event: Packed])[]; bytes: number; count: number };
}

/** One part of a commit. */
export type Effect =
  | readonly ['state', data: Packed]
  | readonly ['remove']
  | readonly ['send', group: string, message: Packed]
  | readonly ['after', at: number, call: Packed, name: string | undefined, every?: number]
  | readonly ['emit', event: Packed]
  | readonly ['take', box: 'inboxes' | 'timers', slot: Slot]
  | readonly ['fail', box: 'inboxes' | 'timers', slot: Slot, why: string, retryAt: number | undefined, name?: string]
  | readonly ['answer', client: string, number: number, lowest: number, ...Answer]
  | readonly ['forget', client: string, lowest: number]
  | readonly ['memo', id: string, memo: Memo]
  | readonly ['release', id: string]
  | readonly ['receipt', user: string, id: string, receipt: Receipt]
  | readonly ['drop', ...ids: string[]]
  | readonly ['tick', ...absent: string[]];

/** A term of a shard of objects. */
export type ObjectTerm = Term<Packed | undefined, Shared, readonly Effect[]>;

/** A message other than `[method, ...args]`: an object's send, a question whether a letter lives, an operator's word. */
export type Control =
  | { readonly $object: 'send'; readonly source: string; readonly call: unknown; readonly trace?: Uint8Array }
  | { readonly $object: 'has' | 'retry' | 'discard'; readonly id: number };

/** A shard keeps about so many bytes of events. */
const eventBytesMax = 256 * 1024;

/** For a box that a coordinator has searched: none of its letters is due before this time. It is not replicated. */
export const quietUntil = new WeakMap<Map<Slot, Letter>, number>();

/** What the objects of a new shard share. */
export function emptyShared(): Shared {
  const letters = { inboxes: new Map(), timers: new Map(), failed: new Map(), lastLetter: 0 };
  return { ...letters, sessions: new Map(), memos: new Map(), tick: 0, events: { last: [], bytes: 0, count: 0 } };
}

function put(boxes: Shared['inboxes'], key: string, letter: Letter, slot: Slot = letter.id): void {
  const box = boxes.get(key) ?? new Map<Slot, Letter>();
  boxes.set(key, box.set(slot, letter));
  if (letter.at < (quietUntil.get(box) ?? -Infinity)) quietUntil.set(box, letter.at);
}

function take(boxes: Shared['inboxes'], key: string, slot: Slot): void {
  if (boxes.get(key)?.delete(slot) && boxes.get(key)?.size === 0) boxes.delete(key);
}

/** Forgets the failed timer of this name, if there is one. */
function dropFailed({ failed, named }: Shared, key: string, name: Slot | undefined): void {
  const letter = named?.get(key)?.get(name as Slot);
  if (named && letter && failed.delete(letter.id)) take(named, key, name as Slot);
}

/** The effect that ends a letter. A repeating timer makes way for its first tick after `now`. */
export function endOf(box: 'inboxes' | 'timers', slot: Slot, { call, repeat }: Letter, now: number): Effect {
  if (!repeat) return ['take', box, slot];
  const [every, since] = repeat;
  return ['after', since + every * (1 + Math.floor(Math.max(0, now - since) / every)), call, String(slot), every];
}

/** Applies a message that is no commit. */
export function receive(codec: Codec, state: Packed | undefined, message: unknown, ctx: KeyedContext): void {
  const [shared, control] = [ctx.shared as Shared, message as Control | undefined];
  const { inboxes, timers, failed } = shared;
  if (state === undefined) ctx.remove();
  if (control?.$object === 'has') {
    const isIn = (box?: Map<Slot, Letter>): boolean => [...(box?.values() ?? [])].some(({ id }) => id === control.id);
    ctx.reply(failed.has(control.id) || inboxes.get(ctx.key)?.has(control.id) === true || isIn(timers.get(ctx.key)));
  } else if (control?.$object === 'retry' || control?.$object === 'discard') {
    const letter = failed.get(control.id);
    if (letter && control.$object === 'retry') {
      const { key, id, call, failures, name } = letter;
      put(name === undefined ? inboxes : timers, key, { id, call, source: null, at: 0, failures: failures + 1 }, name);
      shared.lastLetter = Math.max(shared.lastLetter, id);
    }
    if (letter) dropFailed(shared, letter.key, letter.name);
    failed.delete(control.id);
    ctx.reply(letter !== undefined);
  } else {
    // anybody can send this form, so its call is packed here
    const sent = control?.$object === 'send' ? control : { source: ctx.source, call: message, trace: undefined };
    const { source, call, trace } = sent;
    put(inboxes, ctx.key, {
      id: (shared.lastLetter = ctx.stamp()),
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
  for (const effect of effects) {
    if (effect[0] !== 'send') continue;
    const [group, message] = [effect[1], unpack(codec, effect[2])];
    if (group === '') ctx.send(...(message as Parameters<KeyedContext['send']>));
    else ctx.send({ [sendTo]: () => ({ group, message }) }, message);
  }
  for (const effect of effects) {
    if (effect[0] === 'state' || effect[0] === 'remove') state = effect[1];
    apply(ctx.shared as Shared, effect, ctx);
  }
  if (state === undefined) ctx.remove();
  return state;
}

function apply(shared: Shared, effect: Effect, ctx: KeyedContext): void {
  const { key } = ctx;
  const { timers, sessions, memos, events, tick } = shared;
  switch (effect[0]) {
    case 'state':
    case 'send':
      return;
    case 'remove':
      for (const name of shared.named?.get(key)?.keys() ?? []) dropFailed(shared, key, name);
      return void timers.delete(key);
    case 'after': {
      const [, at, call, name, every] = effect;
      const letter = { id: ctx.stamp(), call, source: null, at, failures: 0 };
      dropFailed(shared, key, name);
      return put(timers, key, every ? { ...letter, repeat: [every, at] } : letter, name);
    }
    case 'take':
      dropFailed(shared, key, effect[2]);
      return take(shared[effect[1]], key, effect[2]);
    case 'fail': {
      const [, box, slot, why, at, name] = effect;
      const letter = shared[box].get(key)?.get(slot);
      if (letter && at !== undefined)
        return put(shared[box], key, { ...letter, at, failures: letter.failures + 1 }, slot);
      if (letter) shared.failed.set(letter.id, { ...letter, at: ctx.time, key, why, ...(name && { name }) });
      if (letter && name) put((shared.named ??= new Map()), key, letter, name);
      return take(shared[box], key, slot);
    }
    case 'emit': {
      const weightOf = (event: (typeof events.last)[number]): number => 64 + event[0].length + sizeOf(event[1]);
      events.count += 1;
      events.last.push([key, effect[1]]);
      for (events.bytes += weightOf([key, effect[1]]); events.bytes > eventBytesMax;)
        events.bytes -= weightOf(events.last.shift() as (typeof events.last)[number]);
      return;
    }
    case 'answer': {
      const [, client, number, lowest, kind, data] = effect;
      const session = sessions.get(client) ?? { answers: new Map<number, Answer>(), tick };
      for (const known of session.answers.keys()) if (known >= lowest || !session.answers.delete(known)) break;
      session.answers.set(number, [kind, data]);
      session.tick = tick;
      return void sessions.set(client, session);
    }
    case 'forget': {
      const answers = sessions.get(effect[1])?.answers;
      for (const known of answers?.keys() ?? []) if (known < effect[2]) answers?.delete(known);
      return void (answers?.size === 0 && sessions.delete(effect[1]));
    }
    case 'memo':
      return void memos.set(effect[1], { ...effect[2], until: tick + effect[2].ticks });
    case 'release': {
      const memo = memos.get(effect[1]);
      return void (memo && memos.set(effect[1], { ...memo, root: undefined, until: tick + memo.ticks }));
    }
    case 'receipt': {
      const [, user, id, receipt] = effect;
      const receipts = (shared.receipts ??= { bytes: 0, byUser: new Map() });
      const own = receipts.byUser.get(user) ?? { bytes: 0, calls: new Map<string, Receipt>() };
      own.calls.set(id, { ...receipt, until: tick + receipt.until });
      for (const each of [own, receipts]) each.bytes += bytesOf(receipt);
      return void receipts.byUser.set(user, own);
    }
    case 'drop':
      for (const id of effect.slice(1)) if (memos.delete(id)) memos.delete(id.slice(0, id.indexOf('.')));
      return;
    case 'tick':
      for (const [id, { until, root }] of memos) if (until <= tick && root === undefined) memos.delete(id);
      for (const [client, session] of sessions)
        if (session.tick < tick - 1 && effect.includes(client)) sessions.delete(client);
      if (shared.receipts) dropReceipts(shared.receipts, tick);
      shared.tick += 1;
  }
}

function bytesOf({ answer }: Receipt): number {
  return 200 + sizeOf(answer[1]);
}

function dropReceipts(receipts: NonNullable<Shared['receipts']>, tick: number): void {
  for (const [user, own] of receipts.byUser) {
    for (const [id, receipt] of own.calls) {
      if (receipt.until > tick) break;
      own.calls.delete(id);
      for (const each of [own, receipts]) each.bytes -= bytesOf(receipt);
    }
    if (own.calls.size === 0) receipts.byUser.delete(user);
  }
}

/**
 * What every replica of a shard keeps, and the effects that change it. Snapshots hold these forms.
 * A keyed actor's state is just the bytes of its object; all else is in what the shard's keys share.
 */
import type { Packed } from '../../../storage/codec/packed.js';
import type { Answer } from '../../model/answer.js';
import type { KeyUse } from '../../model/origin.js';
import type { ClaimEffect } from './claims.js';
import type { JournalEffect, JournalRecord, Straggler, Verdict } from './journals.js';
import type { LastingTotals, Receipt, ReceiptTable, SerialEffect } from './receipts.js';
import type { Attempt, Decision, Tip } from './transactions.js';

/** The least time between two ticks, in milliseconds. */
export const tickMillis = 30_000;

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
  /** The id of its journal, which ends with it. */
  readonly journal?: string;
  /** An operator has retried it afresh: a journal of a lower generation is void. */
  readonly generation?: number;
  /** With a journal: the failures before an operator's last retry. */
  readonly retriedAt?: number;
}

/** A letter that has failed for good. */
export type FailedLetter = Letter & {
  readonly key: string;
  readonly why: string;
  readonly name?: string;
  readonly lead?: string;
};

/** A letter's place in its box: a timer's name, or else the id. */
export type Slot = string | number;

/** The sends or the timers of one key. */
type Box = Map<Slot, Letter>;

/** The two boxes of a key. */
export type BoxName = 'inboxes' | 'timers';

/** The outcome of a call that a method has made. legacy/memos.ts says what those without a ticket mean. */
export interface Memo {
  readonly digest: string;
  readonly answer: Answer;
  /** True if the call, or one that it has made, has had effects. */
  readonly hasEffects?: boolean;
  /** Without a ticket, unless it has returned with effects: the last attempt of its caller for which the answer holds. */
  readonly attempt: number | undefined;
  /** It is kept for so many ticks, and as many after the end of those who depend on it. */
  readonly ticks: number;
  /** Its dependents, packed: see `dependentsIn`. It has nothing to do with the root of a transaction. */
  readonly root: Packed | undefined;
  /** The rest is only for a call with a journal. No call with this ticket or a lower one runs any more. */
  readonly ticket?: number;
  /** After the end of its dependents it only has to outlast the calls that are under way, for so many ticks. */
  readonly lastTicks?: number;
  readonly verdict?: Verdict;
  /** True if the call has not run with this ticket. */
  readonly isFence?: boolean;
  readonly isFinal?: boolean | undefined;
  readonly keyUse?: KeyUse | undefined;
  /** See replica/rows/back-references.ts. */
  readonly lead?: string | undefined;
}

/** A memo, and the tick at which its time is up. */
export type KeptMemo = Memo & { readonly until: number };

/** An event that is kept for subscribers whose coordinator changes. That of a removed object has only the tag of its key. */
export type KeptEvent = readonly [key: string, event: Packed | null, withheldBytes?: number];

/** A write of a collection's row. Null deletes it. */
export type Write = readonly [key: string, value: Packed | null];

/** Some neighbouring rows of an ordered table. */
export interface SortedPage<Value> {
  readonly keys: string[];
  readonly values: Value[];
}

/** The effects of one inner call, which has run on those of the intent `base`. */
export interface Intent {
  readonly id: string;
  readonly base: string;
  readonly effects: readonly Effect[];
}

/** The lock of one object. */
export interface LockRow {
  readonly attempt: Attempt;
  readonly intents: readonly Intent[];
}

/** The rows of a shard as plain data. replica/rows/rows.ts explains them, and only replica/rows/memory.ts changes them. */
export interface Shared {
  readonly inboxes: Map<string, Box>;
  readonly timers: Map<string, Box>;
  readonly failed: Map<number, FailedLetter>;
  named?: Map<string, Box>;
  lastLetter: number;
  readonly sessions: Map<string, { readonly answers: Map<number, Answer>; readonly tick: number }>;
  readonly memos: Map<string, KeptMemo>;
  journals?: Map<string, JournalRecord>;
  stragglers?: Map<string, Straggler & { readonly key: string }>;
  locks?: Map<string, LockRow>;
  decisions?: Map<string, Decision>;
  receipts?: ReceiptTable;
  lasting?: LastingTotals | undefined;
  items?: SortedPage<Packed>[];
  tick: number;
  readonly events: { readonly last: KeptEvent[]; bytes: number; count: number };
}

/** The parts of a commit that concern transactions. */
export type AtomicEffect =
  | { readonly kind: 'lock'; readonly attempt: Attempt; readonly intent: Intent | undefined }
  | { readonly kind: 'unlock' }
  | { readonly kind: 'decide'; readonly id: string; readonly tips: readonly Tip[] }
  | { readonly kind: 'forget-decision'; readonly id: string };

/** The parts of a commit that concern letters. */
export type LetterEffect =
  | {
      readonly kind: 'after';
      readonly at: number;
      readonly call: Packed;
      readonly name: string | undefined;
      readonly every: number | undefined;
    }
  | { readonly kind: 'take'; readonly box: BoxName; readonly slot: Slot }
  | {
      readonly kind: 'fail';
      readonly box: BoxName;
      readonly slot: Slot;
      readonly why: string;
      /** Undefined if it has failed for good. */
      readonly retryAt: number | undefined;
      readonly name: string | undefined;
      readonly lead?: string | undefined;
    };

/** The parts of a commit that take away what a removed object has left. */
export type ErasingEffect =
  | { readonly kind: 'erase' }
  | { readonly kind: 'reap' }
  | { readonly kind: 'erase-events'; readonly counts: readonly number[] }
  | { readonly kind: 'erase-memos'; readonly leads: readonly string[] }
  | { readonly kind: 'erase-answers'; readonly absent: readonly string[] }
  | {
      readonly kind: 'forget-others';
      readonly client: string;
      readonly below: number;
      readonly open: readonly number[];
    };

/** Only for stored shards: what saves each replica a read, and the rest of the last tick's sweep. */
type StoredEffect =
  | { readonly kind: 'count'; readonly more: 1 | -1 }
  | {
      readonly kind: 'new-receipt';
      readonly user: string;
      readonly id: string;
      readonly receipt: Receipt;
      /** Only in old logs: see legacy/receipt-pages.ts. */
      readonly isPaged?: true;
    }
  | { readonly kind: 'expire' };

/** One part of a commit. */
export type Effect =
  | { readonly kind: 'state'; readonly data: Packed }
  | { readonly kind: 'remove' }
  | { readonly kind: 'send'; readonly group: string; readonly message: Packed }
  | { readonly kind: 'emit'; readonly event: Packed }
  | {
      readonly kind: 'answer';
      readonly client: string;
      readonly number: number;
      readonly lowest: number;
      readonly answer: Answer;
    }
  | { readonly kind: 'forget'; readonly client: string; readonly lowest: number }
  | { readonly kind: 'memo'; readonly id: string; readonly memo: Memo }
  | { readonly kind: 'release'; readonly id: string }
  | { readonly kind: 'drop'; readonly ids: readonly string[] }
  | { readonly kind: 'drop-tickets'; readonly tickets: ReadonlyMap<string, number> }
  | { readonly kind: 'receipt'; readonly user: string; readonly id: string; readonly receipt: Receipt }
  | StoredEffect
  | { readonly kind: 'tick'; readonly absent: readonly string[] }
  /** Counts the ticks for which the sweeper has rested. */
  | { readonly kind: 'rested'; readonly ticks: number }
  | { readonly kind: 'items'; readonly revision: string; readonly writes: readonly Write[] }
  /** These two belong to imports: see executor/importing.ts. */
  | { readonly kind: 'draft-items'; readonly revision: string; readonly writes: readonly Write[] }
  | { readonly kind: 'end-draft'; readonly isAdopted: boolean }
  | { readonly kind: 'listing'; readonly before: string; readonly after: string }
  | { readonly kind: 'catalog'; readonly text: string | undefined }
  | ClaimEffect
  | ErasingEffect
  /** Says that a call has outlived its object, where no journal may show that: see outliving.ts. */
  | { readonly kind: 'outlived'; readonly id: string }
  | SerialEffect
  | AtomicEffect
  | LetterEffect
  | JournalEffect;

/** The effect of one kind. */
export type EffectOf<Kind extends Effect['kind']> = Extract<Effect, { kind: Kind }>;

/** A message other than `[method, ...args]`: an object's send, a question whether a dependent lives, an operator's word. */
export type Control =
  | { readonly $object: 'send'; readonly source: string; readonly call: unknown; readonly trace?: Uint8Array }
  | { readonly $object: 'has'; readonly id: number | string }
  | { readonly $object: 'retry' | 'discard'; readonly id: number; readonly isAfresh?: boolean };

/** What the objects of a new shard share. */
export function emptyShared(): Shared {
  const letters = { inboxes: new Map(), timers: new Map(), failed: new Map(), lastLetter: 0 };
  return { ...letters, sessions: new Map(), memos: new Map(), tick: 0, events: { last: [], bytes: 0, count: 0 } };
}

/** The number of ticks that surely lasts so many milliseconds. */
export function ticksFor(millis: number): number {
  return Math.ceil(millis / tickMillis) + 1;
}

/** What effects, or their parts, count towards the size of a commit. */
export function weightOf(part: unknown): number {
  if (typeof part === 'string') return part.length < 32 ? 3 * part.length : Buffer.byteLength(part);
  if (typeof part !== 'object' || part === null) return 0;
  if (part instanceof Uint8Array) return part.length;
  let bytes = 32;
  if (Array.isArray(part) || part instanceof Map) for (const each of part) bytes += weightOf(each);
  else for (const name in part) bytes += weightOf(part[name as never]);
  return bytes;
}

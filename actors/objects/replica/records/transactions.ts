/** What replicas keep of transactions, and what coordinators say of them: see docs/internals/transactions.md. */
import type { Packed } from '../../../storage/codec/packed.js';
import type { Answer } from '../../model/answer.js';
import type { VisitOrigin } from '../../model/origin.js';
import type { ClaimEffect } from './claims.js';

/** An object of this domain. */
export interface ObjectId {
  /** The name of its type. */
  readonly kind: string;
  readonly key: string;
}

/** One run of an atomic method, as all its objects know it. */
export interface Attempt {
  /** No other attempt has it. */
  readonly id: string;
  /** Its age: when the first attempt began, in milliseconds since 1970, and for a tie the id of the call. */
  readonly since: number;
  readonly call: string;
  /** The object that decides, and its method. */
  readonly root: ObjectId;
  readonly method: string;
  /** `Term.firstEpoch` of the root. */
  readonly epoch: string;
  /** See replica/copies.ts. */
  readonly copyMark?: string;
}

/** As a base or a tip, it stands for an object as it is committed. */
export const noIntent = '';

/** The tip from a root that has lost its memory of the attempt. No intent has this id, so it aborts too. */
export const inDoubt = '?';

/** An object, and the last of its intents that counts. */
export interface Tip {
  readonly place: ObjectId;
  readonly tip: string;
}

/** An attempt that has committed, until the objects that it changes have heard so. */
export interface Decision {
  readonly tips: readonly Tip[];
}

/** What all inner calls of an attempt share. */
export interface AttemptOptions {
  readonly attempt: Attempt;
  /** For so many milliseconds a lock is awaited behind an ordinary method. */
  readonly patience: number;
  /** True if each run makes its calls one at a time. */
  readonly isSerial: boolean;
  /** True if it gives way rather than send to a full inbox. */
  readonly heedsInboxes?: boolean;
}

/** Locks an object, and then calls it, reads it, or does no more. `tips` are by the addresses of objects. */
export interface Visit extends AttemptOptions {
  readonly kind: 'visit';
  readonly tips: ReadonlyMap<string, string>;
  /** The root's caller waits for `millis` in all, and has so many `left`. Without this, no lock refuses the visit. See `Deadline`. */
  readonly callerTime?: { readonly left: number; readonly millis: number; readonly isUnderWay?: boolean } | undefined;
  /**
   * `read-back` reads an object whose own run waits for this visit. `read-rival` is a claim's read, for which a pin will do.
   * `claimants` locks a unique value as a claim does, but adds no claimant.
   */
  readonly work:
    | { readonly call: Packed; readonly origin: Omit<VisitOrigin, 'kind'> }
    | 'read'
    | 'read-back'
    | 'read-rival'
    | 'lock'
    | 'claimants'
    | ClaimEffect;
}

/** An object that a visit has locked: the intent that it has found there, and the size of all its intents. */
export interface LockedObject extends Tip {
  readonly base: string;
  readonly bytes: number;
  /** True if only a `get` of a unique index has locked it, so that it counts towards no limit (rule UQ10). */
  readonly isUncounted?: boolean | undefined;
  /** Set if it has found one of its values taken: the stamps of its unique indexes at that time (rule UQ9). */
  readonly contest?: string | undefined;
}

/**
 * Why an attempt gives way to the next. The metric `shards.reruns` has these words, and packets call it a `retreat`.
 *
 * - `wounded`: an older attempt wants one of its locks.
 * - `overlap`: parallel calls have used one object. The next attempt makes one call at a time.
 * - `unlocked`: what it has relied on is gone: a lock with its term, the indexes in force, or a lack of a service.
 * - `full`: it would send to a full inbox.
 * - `held`: it has been a probe, and would have written. It has no next.
 * - `blocked`: it has waited too long behind an ordinary method.
 * - `switching`: it has met code from before a switch of versions, and code from after it.
 */
export type RestartReason =
  | { readonly why: 'wounded' | 'overlap' | 'unlocked' | 'full' | 'held' }
  /** The next attempt locks `at` first. A claim's rival is not named. */
  | { readonly why: 'blocked'; readonly at?: ObjectId }
  /** Only a root finds it, so no packet has it. */
  | { readonly why: 'switching'; readonly awaited: string }
  /** An overloaded lock has refused it. The call fails with this text. */
  | { readonly why: 'busy'; readonly text: string };

/** Some code has run before or after a type's switch to its newest version: see transactions/sides.ts. */
export interface Side {
  /** Names that switch. */
  readonly name: string;
  readonly isBefore: boolean;
  /** Before it: the switches of the same release. Undefined while they are unknown, so that any may be one. */
  readonly partners?: readonly string[] | undefined;
}

/** The reply to a visit. For `queuedAgo` see `Delay`. `sides` are those of its call, at any depth. */
export type VisitReply = {
  readonly touched: readonly LockedObject[];
  readonly queuedAgo?: number;
  readonly sides?: readonly Side[];
} & ({ readonly answer: Answer } | { readonly retreat: RestartReason });

/** The root's word on one object. The reply says that it is applied. */
export interface Settle {
  readonly kind: 'settle';
  readonly id: string;
  readonly tip: string;
}

/** Asks the root for that word. The reply is the tip, and comes when the attempt has ended. */
export interface Inquiry {
  readonly kind: 'inquiry';
  readonly id: string;
  readonly epoch: string;
  readonly about: ObjectId;
  /** True if an older attempt waits for the lock. */
  readonly wounds: boolean;
}

/** Asks the root whether an attempt still runs. The reply does not wait for its end. */
export interface Peek {
  readonly kind: 'peek';
  readonly id: string;
}

/** Asks for the `Delay` at a key. `id` is that of the asker's attempt, or ''. */
export interface DelayQuestion {
  readonly kind: 'delay';
  readonly id: string;
}

/** Comes from a reader that has found an intent, at the key or anywhere in the shard: see transactions/catching-up.ts. */
interface CatchUp {
  readonly kind: 'catch-up';
  readonly isForShard: boolean;
}

/** What one coordinator asks of another. */
export type Message = Visit | Settle | Inquiry | Peek | CatchUp;

/** True if both name one object. */
export function isSameObject(one: ObjectId, other: ObjectId): boolean {
  return one.key === other.key && one.kind === other.kind;
}

/** The answer to a read. An object whose method waits has a state before it exists. */
export type Seen = readonly [state: Packed | undefined, exists: boolean];

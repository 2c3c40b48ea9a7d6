/**
 * Claims the values of an ordinary method that has returned (rule UQ3). It is the root of a small transaction that only
 * locks them. If that gives way, the claim begins again and the method does not.
 *
 * Invariant: a value is unlocked only when the run's commit is safe, or has been ruled out under this attempt.
 */
import { isDeparture } from '../client/shard-client.js';
import { assert } from '../model/assert.js';
import { CallFailed } from '../model/errors.js';
import { NotUnique } from '../model/not-unique.js';
import type { ClaimEffect } from '../replica/records/claims.js';
import { type Attempt, noIntent, type ObjectId, type VisitReply } from '../replica/records/transactions.js';
import type { Run } from '../run/run.js';
import type { RunningAttempt, TransactionContext } from '../transactions/context.js';
import type { IndexSet } from './index-set.js';
import type { Indexer } from './indexer.js';
import { ownersOf, patienceOf } from './unique-lookup.js';
import { lockKeyOf, shownAt, type Value } from './unique-values.js';

/** What a run may commit with, or why it may not. */
type Result = readonly ClaimEffect[] | Error;

/** The end of a claim. Its values stay locked until `release`. */
export interface Claim {
  /** Those by which it has found the values. */
  readonly indexes: IndexSet;
  /** What the run commits with, unless there is an error. */
  readonly effects: readonly ClaimEffect[];
  readonly error: Error | undefined;
  /** Call it once, when the run's commit is staged or ruled out. */
  release(): void;
}

/** Resolves also if the term is over first. Never rejects. */
export async function claimValues(
  context: TransactionContext,
  indexer: Indexer,
  indexes: IndexSet,
  run: Run,
  values: readonly Value[],
): Promise<Claim> {
  const { env, type, term } = context.coordinator;
  assert(run.phase === 'returned' && !run.isAtomic, 'only an ordinary run that has returned claims by itself');
  const age = { since: env.now(), call: run.origin.id, root: { kind: type.name, key: run.key }, method: run.method };
  const millis = Math.max(type.limits.timeLimit, type.limits.timeout - type.limits.timeLimit);
  const isPatient = patienceOf(indexer, millis / 2);
  const count = indexer.runtime.metrics.claim(run.method, run.origin.trace);
  let latest: ClaimAttempt | undefined;
  const cancelAlarm = env.after(millis, () => {
    const why = `could not claim its unique values within ${millis} ms, and commits nothing: see explain`;
    latest?.decide(new CallFailed('busy', `${run.title} ${why}`));
  });
  for (;;) {
    const id = context.freshId();
    const attempt = new ClaimAttempt(context, indexer, { ...age, id, epoch: term.firstEpoch }, values, isPatient);
    latest = attempt;
    context.addAttempt(id, attempt);
    const result = await attempt.decided;
    if (!result) continue;
    const error = result instanceof Error ? result : undefined;
    cancelAlarm();
    count(error);
    return { indexes, effects: result instanceof Error ? [] : result, error, release: () => attempt.release() };
  }
}

/** One attempt: locking, then looking, then decided, then over. A wound ends only one that is locking. */
class ClaimAttempt implements RunningAttempt {
  #resolveDecision!: (result: Result | undefined) => void;
  #resolveEnd!: () => void;
  /** Undefined if it has given way. */
  readonly decided = new Promise<Result | undefined>((resolve) => {
    this.#resolveDecision = resolve;
  });
  readonly ended = new Promise<void>((resolve) => {
    this.#resolveEnd = resolve;
  });
  #phase: 'locking' | 'looking' | 'decided' | 'over' = 'locking';
  readonly #locks: readonly ObjectId[];

  constructor(
    private readonly context: TransactionContext,
    private readonly indexer: Indexer,
    private readonly attempt: Attempt,
    private readonly values: readonly Value[],
    private readonly isPatient: () => boolean,
  ) {
    this.#locks = values.map((value) => ({ kind: attempt.root.kind, key: lockKeyOf(value) }));
    this.#begin().catch((error: Error) => this.#fail(error));
  }

  /** With all its locks it waits for no transaction that runs, and so need not give way. */
  onWound(): void {
    if (this.#phase !== 'locking') return;
    this.#phase = 'over';
    this.#unlock();
    this.#resolveEnd();
    this.#resolveDecision(undefined);
  }

  abort(): void {
    this.decide(new CallFailed('ended', 'another coordinator runs this method again'));
  }

  decide(result: Result): void {
    if (this.#phase === 'decided' || this.#phase === 'over') return;
    assert(this.#phase === 'looking' || result instanceof Error, 'a value is found free only under its lock');
    this.#phase = 'decided';
    this.#resolveDecision(result);
  }

  release(): void {
    assert(this.#phase === 'decided', 'a claim is released once, after its decision');
    this.#phase = 'over';
    this.context.messenger.safely(() => this.#unlock());
    this.#resolveEnd();
  }

  async #begin(): Promise<void> {
    if (this.context.coordinator.isOver) return this.abort();
    await Promise.all(this.#locks.map((object) => this.#lock(object)));
    if (this.#phase !== 'locking') return;
    this.#phase = 'looking';
    this.decide(await Promise.all(this.values.map((value) => this.#check(value))));
  }

  async #lock(object: ObjectId): Promise<void> {
    const options = { attempt: this.attempt, patience: Infinity, isSerial: false };
    const visit = { kind: 'visit', ...options, tips: new Map(), work: 'lock' } as const;
    const reply = await this.context.messenger.request<VisitReply>(object, visit);
    if (reply instanceof CallFailed) throw reply;
    if ('retreat' in reply) this.onWound();
  }

  async #check(value: Value): Promise<ClaimEffect> {
    const { index, position } = value;
    const { key } = this.attempt.root;
    const { keys, isComplete } = await ownersOf(this.indexer.runtime, value, this.isPatient);
    if (keys.some((holder) => holder !== key)) throw new NotUnique(index.name, shownAt(position));
    return { kind: 'claim', key, position, stamp: isComplete ? index.stamp : undefined };
  }

  #fail(error: Error): void {
    if (!(error instanceof CallFailed)) return this.decide(error);
    // the term is about to end, and the next one runs the method
    if (isDeparture(error)) return;
    const { root, method } = this.attempt;
    const what = `${this.context.coordinator.type.title(root.key)}.${method} could not claim its unique values, and commits nothing`;
    const own = this.#phase === 'looking' ? error.message : 'a shard has not answered; see explain';
    const why = error.cause instanceof Error ? error.cause.message : own;
    this.decide(new CallFailed('unavailable', `${what}: ${why}`, false, { cause: error.cause }));
  }

  /** A value that does not hear this asks. */
  #unlock(): void {
    const settle = { kind: 'settle', id: this.attempt.id, tip: noIntent } as const;
    for (const object of this.#locks) void this.context.messenger.request(object, settle);
  }
}

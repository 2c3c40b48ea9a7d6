/**
 * Claims the values of an ordinary method that has returned (rule UQ3). It is the root of a small transaction that only
 * locks them. If that gives way, the claim begins again and the method does not.
 *
 * Invariant: a value is unlocked only when the run's commit is safe, or has been ruled out under this attempt.
 */
import { type Attempt, noIntent, type ObjectId, type VisitReply } from '../replica/records/transactions.js';
import type { TransactionContext } from '../transactions/context.js';
import { isDeparture } from '../client/shard-client.js';
import { CallFailed } from '../model/errors.js';
import type { Run } from '../run/run.js';
import { holdersOf, patienceOf } from './unique-lookup.js';
import { NotUnique } from '../model/not-unique.js';
import type { ClaimEffect } from '../replica/records/claims.js';
import { lockKeyOf, shownAt, type Value } from './unique-values.js';

/** What a run may commit with, or why it may not. */
export type ClaimResult = readonly ClaimEffect[] | Error;

/** What a root keeps of a running attempt. */
export interface Running {
  readonly ended: Promise<unknown>;
  onWound(): void;
  abort(): void;
}

/** A value, with the patience of its lookups. */
interface Wish extends Value {
  readonly isPatient: () => boolean;
}

/** Calls `end` once, also if the term is over first. The values stay locked until its result has settled. */
export async function claimValues(
  context: TransactionContext,
  running: Map<string, Running>,
  run: Run,
  values: readonly Value[],
  end: (verdict: ClaimResult) => Promise<void> | void,
): Promise<void> {
  const { env, type, runtime } = context.coordinator;
  const age = { since: env.now(), call: run.origin.id, root: { kind: type.name, key: run.key }, method: run.method };
  const millis = Math.max(type.limits.timeLimit, type.limits.timeout - type.limits.timeLimit);
  const isPatient = patienceOf(context.coordinator, millis / 2);
  const wishes = values.map((value) => ({ ...value, isPatient }));
  const count = runtime.metrics.claim(run.method, run.origin.trace);
  const countAndEnd: typeof end = (verdict) => {
    count(verdict instanceof Error ? verdict : undefined);
    return end(verdict);
  };
  let claim: Claim | undefined;
  const cancelAlarm = env.after(millis, () => {
    const why = `could not claim its unique values within ${millis} ms, and commits nothing: see explain`;
    claim?.decide(new CallFailed('busy', `${run.title} ${why}`));
  });
  for (let isDone = false; !isDone;) {
    const id = context.freshId();
    claim = new Claim(context, { ...age, id, epoch: context.coordinator.term.firstEpoch }, wishes, countAndEnd);
    running.set(id, claim);
    isDone = await claim.ended;
    running.delete(id);
  }
  cancelAlarm();
}

/** One attempt. */
class Claim implements Running {
  #resolve!: (isDone: boolean) => void;
  /** False if it has given way. */
  readonly ended = new Promise<boolean>((resolve) => {
    this.#resolve = resolve;
  });
  #phase: 'locking' | 'looking' | 'over' = 'locking';
  readonly #places: readonly ObjectId[];

  constructor(
    private readonly context: TransactionContext,
    private readonly attempt: Attempt,
    private readonly wishes: readonly Wish[],
    private readonly end: (verdict: ClaimResult) => Promise<void> | void,
  ) {
    this.#places = wishes.map((wish) => ({ kind: attempt.root.kind, key: lockKeyOf(wish) }));
    this.#begin().catch((error: Error) => this.#fail(error));
  }

  /** With all its locks it waits for no transaction that runs, and so need not give way. */
  onWound(): void {
    if (this.#phase !== 'locking') return;
    this.#phase = 'over';
    this.#unlock();
    this.#resolve(false);
  }

  abort(): void {
    this.decide(new CallFailed('ended', 'another coordinator runs this method again'));
  }

  decide(verdict: ClaimResult): void {
    if (this.#phase === 'over') return;
    this.#phase = 'over';
    const release = (): void => {
      this.context.messenger.safely(() => this.#unlock());
      this.#resolve(true);
    };
    const pending = this.end(verdict);
    if (pending) void pending.then(release);
    else release();
  }

  async #begin(): Promise<void> {
    if (this.context.coordinator.isOver) return this.abort();
    await Promise.all(this.#places.map((place) => this.#lock(place)));
    if (this.#phase !== 'locking') return;
    this.#phase = 'looking';
    this.decide(await Promise.all(this.wishes.map((wish) => this.#check(wish))));
  }

  async #lock(place: ObjectId): Promise<void> {
    const terms = { attempt: this.attempt, patience: Infinity, isSerial: false };
    const reply = await this.context.messenger.request<VisitReply>(place, {
      kind: 'visit',
      ...terms,
      tips: new Map(),
      work: 'lock',
    });
    if (reply instanceof CallFailed) throw reply;
    if ('retreat' in reply) this.onWound();
  }

  async #check(wish: Wish): Promise<ClaimEffect> {
    const { index, position, isPatient } = wish;
    const { key } = this.attempt.root;
    const { keys, isComplete } = await holdersOf(this.context.coordinator.runtime, wish, isPatient);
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
    for (const place of this.#places) void this.context.messenger.request(place, settle);
  }
}

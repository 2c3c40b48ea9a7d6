/** What the roots and the participants of one term share. */
import { randomBytes } from 'node:crypto';
import type { Packed } from '../../storage/codec/packed.js';
import type { Activation } from '../coordinator/activation.js';
import type { Backpressure } from '../coordinator/backpressure.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import type { Invocation } from '../coordinator/invocation.js';
import type { Tip, VisitReply } from '../replica/records/transactions.js';
import type { Branch } from './atomic-calls.js';
import { Lock } from './lock.js';
import type { Messenger } from './messenger.js';
import { Pins } from './pins.js';

/** An attempt that runs at its root. */
export interface RunningAttempt {
  /** Resolves when it has staged its decision, or never will. */
  readonly ended: Promise<unknown>;
  /** An older attempt waits for one of its locks. */
  onWound(): void;
  abort(): void;
  /** Answers a read of the root. */
  readBack?(): VisitReply;
}

/** What transactions need of the layers above them. */
export interface TransactionHooks {
  /** Takes a participant's call through the executor. */
  runVisit(activation: Activation, invocation: Invocation, branch: Branch): void;
  /** Undefined if the indexes can take this state now. Otherwise ask again after the result. */
  prepareEntries(key: string, state: Packed): Promise<unknown> | undefined;
}

/** The locks, pins and running attempts of one term. */
export class TransactionContext {
  readonly coordinator: Coordinator;
  readonly pins = new Pins((key) => this.#locks.get(key)?.offerPin());
  readonly #locks = new Map<string, Lock>();
  readonly #attempts = new Map<string, RunningAttempt>();
  /** It is random, since a restore or a lost shard takes back every counter. Never sort or hash ids: simulations must repeat. */
  #prefix: string | undefined;
  #ids = 0;

  constructor(
    readonly messenger: Messenger,
    readonly backpressure: Backpressure,
    readonly hooks: TransactionHooks,
  ) {
    this.coordinator = messenger.coordinator;
  }

  /** By key: those that anybody has or wants. */
  get locks(): ReadonlyMap<string, Lock> {
    return this.#locks;
  }

  /** By id. */
  get attempts(): ReadonlyMap<string, RunningAttempt> {
    return this.#attempts;
  }

  /** Use the result at once: a lock that nobody wants is dropped. */
  lockOf(key: string): Lock {
    const locks = this.#locks;
    const drop = (): unknown => locks.get(key) === lock && locks.delete(key);
    const lock: Lock = locks.get(key) ?? new Lock(this.coordinator, this.pins, key, drop);
    locks.set(key, lock);
    this.messenger.report.noteUse();
    return lock;
  }

  /** Says what keeps the calls and the visits of a key waiting. Undefined if nothing is known to. */
  causeOfDelayAt(key: string): string | undefined {
    const { coordinator, messenger } = this;
    const { holder, length = 0 } = this.#locks.get(key) ?? {};
    const queue = length > 0 ? `, and the queue of that lock has ${length} more` : '';
    const occupation = holder ? messenger.report.describeLock(key, holder) + queue : coordinator.occupationOf(key);
    return [occupation, coordinator.commitDelay].filter(Boolean).join('; ') || undefined;
  }

  /** Answers for an attempt until it has ended. */
  addAttempt(id: string, attempt: RunningAttempt): void {
    this.#attempts.set(id, attempt);
    this.messenger.report.noteUse();
    void attempt.ended.then(() => this.#attempts.delete(id));
  }

  /** An id for an attempt or an intent. */
  freshId(): string {
    this.#prefix ??= randomBytes(9).toString('base64url');
    return this.#prefix + (++this.#ids).toString(36);
  }

  /** Brings a safe decision to the objects that it changes, and forgets it when all have it (rule Y4). */
  async announce(id: string, tips: readonly Tip[]): Promise<void> {
    await Promise.all(tips.map(({ place, tip }) => this.messenger.insist(place, { kind: 'settle', id, tip })));
    if (!this.coordinator.isOver) this.coordinator.stageForShard({ kind: 'forget-decision', id });
  }
}

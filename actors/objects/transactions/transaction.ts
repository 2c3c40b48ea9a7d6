/** The call of an atomic method, through all its attempts. Each abort teaches the next attempt something (rules Y3 and Y7). */
import { doubled } from '../../../lib/backoff.js';
import { sleep } from '../../groups/host/runtime/sleep.js';
import type { Activation } from '../coordinator/activation.js';
import type { Invocation } from '../coordinator/invocation.js';
import { type Deadline, inForce } from '../coordinator/shedding.js';
import { assert } from '../model/assert.js';
import { CallFailed } from '../model/errors.js';
import { chainOf, isOfLetter } from '../model/origin.js';
import { type Attempt, isSameObject, type ObjectId, type RestartReason } from '../replica/records/transactions.js';
import type { TransactionContext } from './context.js';
import type { Lock, Root } from './lock.js';
import { RootAttempt } from './root-attempt.js';

/** The first wait for a lock behind an ordinary method, in milliseconds. */
const firstPatience = 50;
/** The pause after an attempt that has met a full inbox or a switch of versions, in milliseconds. */
const pauseMillis = 200;

/** Make it in the task of its root. That gives the key to the root's lock until {@link end}. */
export class Transaction implements Root {
  readonly caller: string | undefined;
  /** What all its attempts have in common. */
  readonly #identity: Omit<Attempt, 'id'>;
  readonly #begunAt: number;
  readonly #lock: Lock;
  readonly #batch: Promise<void> | undefined;
  #current: RootAttempt | undefined;
  /** The objects that an attempt locks before its method runs. */
  #order: readonly ObjectId[];
  #patience = firstPatience;
  #isSerial = false;
  /** The time that its earlier attempts have spent in the moving queues of locks. */
  #queuedMillis = 0;
  /** Set if the last attempt has given way to a switch of versions. */
  #awaitedSwitch: string | undefined;
  /** Set once a lock has refused it. */
  #busy: CallFailed | undefined;

  constructor(
    private readonly context: TransactionContext,
    private readonly activation: Activation,
    private readonly invocation: Invocation,
    method: string,
  ) {
    const { env, type, term } = context.coordinator;
    const root = { kind: type.name, key: activation.key };
    this.caller = chainOf(invocation.origin).at(-1)?.[0];
    this.#identity = { since: env.now(), call: invocation.origin.id, root, method, epoch: term.firstEpoch };
    this.#begunAt = env.elapsed();
    this.#order = [root];
    this.#lock = context.lockOf(activation.key);
    this.#batch = this.#lock.addRoot(this, activation);
  }

  get method(): string {
    return this.#identity.method;
  }

  /** Its latest attempt. */
  get current(): RootAttempt | undefined {
    return this.#current;
  }

  get letsPass(): Root['letsPass'] {
    return this.#current?.letsPass;
  }

  /** Begins the next attempt. Resolves when that has its first locks, or is over. */
  async beginAttempt(): Promise<void> {
    const { context, activation } = this;
    const reason = this.#current?.restartReason;
    assert(!this.#current || reason !== undefined, 'an attempt follows only one that has given way');
    this.#queuedMillis += this.#current?.queuedMillis ?? 0;
    if (reason) this.#learnFrom(reason);
    this.#awaitedSwitch = reason?.why === 'switching' ? reason.awaited : undefined;
    if (reason?.why === 'full' || reason?.why === 'switching') await this.#pause();
    if (context.coordinator.isOver) return;
    const attempt = { id: context.freshId(), ...this.#identity };
    const options = {
      attempt,
      patience: this.#patience,
      isSerial: this.#isSerial,
      heedsInboxes: this.#mayWait(),
    };
    this.#current = new RootAttempt(context, activation, this.#lock, options, this.#deadline);
    context.addAttempt(attempt.id, this.#current);
    await this.#current.lockAll(this.refusal() ? [attempt.root] : this.#order);
  }

  /** Why no further run may begin. */
  refusal(): CallFailed | undefined {
    const { env, type } = this.context.coordinator;
    const { timeout, timeLimit } = type.limits;
    const millis = Math.max(timeLimit, timeout - timeLimit);
    const now = env.elapsed();
    const counted = now - this.#begunAt - this.#queuedMillis - (this.#current?.queuedMillis ?? 0);
    if (this.#busy || (counted <= millis && now <= (this.#deadline?.until ?? now))) return this.#busy;
    const [cause, remedy] =
      this.#awaitedSwitch === undefined
        ? ['locks or full inboxes', 'explain names them']
        : [`the switch to ${this.#awaitedSwitch}`, 'other objects in it have switched, so finish that deploy'];
    const why = `has waited ${Math.min(millis, Math.round(now - this.#begunAt))} ms for ${cause}, and commits nothing: ${remedy}`;
    return new CallFailed('busy', `${type.title(this.activation.key)}.${this.method} ${why}`);
  }

  /** Call it when the last attempt is over. The task must keep its key for as long as the result. */
  end(): Promise<void> | undefined {
    assert(this.#current?.isOver !== false, 'a transaction ends after its attempts');
    this.#lock.removeRoot(this);
    return this.#batch;
  }

  get #deadline(): Deadline | undefined {
    return inForce(this.invocation.deadline);
  }

  #learnFrom(reason: RestartReason): void {
    const { reruns } = this.context.messenger.report;
    if (reason.why === 'busy') {
      const title = `${this.context.coordinator.type.title(this.activation.key)}.${this.method}`;
      if (this.#deadline) this.#busy = new CallFailed('busy', `${title} commits nothing, since ${reason.text}`);
      return;
    }
    reruns[reason.why] = (reruns[reason.why] ?? 0) + 1;
    this.#isSerial ||= reason.why === 'overlap';
    if (reason.why !== 'blocked') return;
    const { at } = reason;
    if (at) this.#order = [at, ...this.#order.filter((object) => !isSameObject(object, at))];
    this.#patience = doubled(this.#patience, Infinity);
  }

  #pause(): Promise<void> {
    this.invocation.onWait?.();
    return sleep(this.context.coordinator.env, pauseMillis);
  }

  /** As in rule B6: a key that others may be waiting for does not wait for an inbox, and a letter not for long. */
  #mayWait(): boolean {
    const { activation, context } = this;
    const { env, type } = context.coordinator;
    if (activation.isAwaited || context.backpressure.holdsBackFor(activation.key)) return false;
    return !isOfLetter(this.invocation.origin) || env.now() - this.#identity.since < type.limits.timeLimit / 2;
  }
}

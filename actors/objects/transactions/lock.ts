/**
 * Shares one object among transactions, by wound-wait (rules Y6 and Y7).
 *
 * The lock takes the key from the ordinary queue as one task, a *batch*. That lasts until the requests that it has found
 * are served, and until the atomic method that has begun it has ended. While that method waits for another object, the
 * inner calls of ordinary methods may *pass* it.
 *
 * While an ordinary method has the key, the requests for which a pin will do get that in turn, by the same rule (UQ8).
 *
 * Invariants: the lock is only held within a batch. At most one of holder, pin and passing call is there at a time,
 * except that a passing call may be pinned.
 */
import type { Activation, Task, Work } from '../coordinator/activation.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { type Deadline, type Sheddable, Shedder, waitedFor } from '../coordinator/shedding.js';
import { assert, must } from '../model/assert.js';
import type { Attempt } from '../replica/records/transactions.js';
import type { Pins } from './pins.js';

/** An attempt's wish for the lock. */
export interface LockRequest {
  readonly attempt: Attempt;
  /** True if an earlier term has granted it. */
  readonly isInherited?: boolean;
  /** True if a pin will do. */
  readonly mayPin?: boolean;
  /** It has the lock or the pin now. This must not call the lock. */
  onGrant(activation: Activation): void;
  /** An older request waits for it. This may be called again. */
  onWound(): void;
  /** Its patience with ordinary work has ended. */
  onBlocked(): void;
  /** The queue has shed it, and does not have it any more. This must not call the lock. */
  onRefused?(why: string): void;
}

/** A call of one of this object's atomic methods, which is at the head of its queue. */
export interface Root {
  /** See `Task.awaitedBy`. */
  readonly caller: string | undefined;
  /** While it waits for others: whose ordinary methods' inner calls may pass it. */
  readonly letsPass: ((caller: string) => boolean) | undefined;
}

interface Waiting extends Sheddable {
  readonly request: LockRequest;
  /** True if the present batch has to serve it. */
  isDue: boolean;
  cancelAlarm?: () => void;
}

function isOlder({ attempt: one }: LockRequest, { attempt: other }: LockRequest): boolean {
  return one.since === other.since ? one.call < other.call : one.since < other.since;
}

/** The lock of one key, while anybody wants it. */
export class Lock {
  #holder: LockRequest | undefined;
  #pin: { readonly request: LockRequest; readonly end: () => void } | undefined;
  #passing: Task | undefined;
  /** Passing calls and requests take turns. */
  #hasLetPass = false;
  /** The oldest first. */
  readonly #waiting: Waiting[] = [];
  readonly #roots = new Set<Root>();
  #batch: { readonly activation: Activation; readonly end: () => void } | undefined;
  #isQueued = false;
  #grantedAt = -Infinity;
  readonly #shedder = new Shedder(() => this.coordinator.noteOverload(this.key));

  constructor(
    private readonly coordinator: Coordinator,
    private readonly pins: Pins,
    private readonly key: string,
    private readonly onIdle: () => void,
  ) {}

  /** The attempt that has the lock or the pin. */
  get holder(): Attempt | undefined {
    return (this.#holder ?? this.#pin?.request)?.attempt;
  }

  /** The number of requests that wait. */
  get length(): number {
    return this.#waiting.length;
  }

  /** When its queue has last moved, by `Environment.elapsed`. */
  get grantedAt(): number {
    return this.#grantedAt;
  }

  /** Asks for the lock. `patience` is in milliseconds. With a deadline, the request may be refused. */
  acquire(request: LockRequest, patience: number, deadline?: Deadline): void {
    assert(this.#holder !== request && !this.isPinnedBy(request), 'no attempt asks for a lock that it has');
    const waiting: Waiting = { request, deadline, isDue: false };
    const isBefore = (each: Waiting): boolean => each.request.isInherited === true || !isOlder(request, each.request);
    this.#waiting.splice(this.#waiting.findLastIndex(isBefore) + 1, 0, waiting);
    if (patience < Infinity) this.#watch(waiting, patience);
    if (this.#waiting.length > 1) this.#shed(deadline && request);
    this.advance();
  }

  /** Takes the pin that an earlier term has granted. The pinned method goes on from its journal when that has ended. */
  inheritPin(request: LockRequest): void {
    assert(!this.#batch && !this.#pin, 'a term inherits its pins before any other work');
    this.#pin = { request, end: this.pins.pin(this.key) };
    this.coordinator.enqueueFirst(this.key, (activation) => {
      request.onGrant(activation);
      return this.pins.endOf(this.key);
    });
  }

  /** True if this request has only the pin, not the lock. */
  isPinnedBy(request: LockRequest): boolean {
    return this.#pin?.request === request;
  }

  /** True if this request has the lock or the pin. */
  isHeldBy(request: LockRequest): boolean {
    return this.#holder === request || this.isPinnedBy(request);
  }

  /** Frees the lock or the pin, or takes back the wish for it. */
  release(request: LockRequest): void {
    if (this.#holder === request) {
      this.#holder = undefined;
      this.#shedder.noteEnd(this.coordinator.env.elapsed());
    } else if (this.#pin?.request === request) {
      this.#pin.end();
      this.#pin = undefined;
    } else this.#takeOut(request);
    this.advance();
  }

  /** A task gives its key to the lock, until {@link removeRoot}. The task must then last as long as the result. */
  addRoot(root: Root, activation: Activation): Promise<void> | undefined {
    assert(!this.#batch || this.#passing !== undefined, 'within a batch, only a passing call can be a new root');
    this.#roots.add(root);
    this.#passing = undefined;
    return this.#batch ? undefined : this.#beginBatch(activation);
  }

  /** Call it when the root's last attempt has ended. */
  removeRoot(root: Root): void {
    this.#roots.delete(root);
    this.advance();
  }

  /** Gives the key to whoever comes next. */
  advance(): void {
    const batch = this.#batch;
    if (this.coordinator.isOver) return;
    this.offerPin();
    if (this.#passing) return;
    if (!batch) return this.#queue();
    if (!this.#holder) this.#shed();
    if (!this.#holder && this.#roots.size === 0 && !this.#waiting.some(({ isDue }) => isDue)) {
      this.#batch = undefined;
      batch.end();
      return this.#queue();
    }
    if (!this.#holder && !this.#letPass(batch.activation)) this.#grant(batch.activation);
    const [next] = this.#waiting;
    if (this.#holder && next && isOlder(next.request, this.#holder)) this.#holder.onWound();
  }

  /** Gives the pin to the oldest request for which it will do, if an ordinary method can be pinned. */
  offerPin(): void {
    if (!this.#pin && !this.pins.isPinnable(this.key)) return;
    const next = this.#waiting.find(({ request }) => request.mayPin)?.request;
    if (!next) return;
    if (this.#pin) return isOlder(next, this.#pin.request) ? this.#pin.request.onWound() : undefined;
    const activation = this.coordinator.activations.get(this.key);
    assert(activation?.isBusy === true && !this.#holder, 'only an ordinary method that has the key is pinned');
    this.#takeOut(next);
    this.#pin = { request: next, end: this.pins.pin(this.key) };
    next.onGrant(activation);
  }

  #takeOut(request: LockRequest): void {
    const place = this.#waiting.findIndex((each) => each.request === request);
    if (place >= 0) this.#waiting.splice(place, 1)[0]?.cancelAlarm?.();
  }

  /** Refuses those that would come too late, and the surplus of an overload. So it does a new one beyond `callsMax`. */
  #shed(added?: LockRequest): void {
    const { env, type } = this.coordinator;
    const now = env.elapsed();
    const next = (): Waiting | undefined => this.#shedder.takeRefused(this.#waiting, now);
    for (let waiting = next(); waiting; waiting = next()) {
      const waited = waitedFor(must(waiting.deadline, 'only a request with a deadline is refused'), now);
      waiting.cancelAlarm?.();
      waiting.request.onRefused?.(`this call has waited ${waited} ms, last for its lock`);
    }
    if (!added || this.#waiting.length <= type.limits.callsMax) return;
    this.#takeOut(added);
    added.onRefused?.(`${type.limits.callsMax} transactions wait for its lock; raise callsMax`);
  }

  #queue(): void {
    if (this.#isQueued) return;
    if (this.#waiting.length === 0) return this.#pin ? undefined : this.onIdle();
    this.#isQueued = true;
    this.coordinator.enqueue(this.key, this.#work);
  }

  readonly #work: Work = (activation) => {
    this.#isQueued = false;
    return this.#beginBatch(activation);
  };

  #beginBatch(activation: Activation): Promise<void> {
    assert(!this.#batch && !this.#holder, 'a key has one batch at a time');
    for (const waiting of this.#waiting) waiting.isDue = true;
    return new Promise((end) => {
      this.#batch = { activation, end };
      this.advance();
    });
  }

  #grant(activation: Activation): void {
    assert(activation.isBusy && !this.#pin && !this.#passing, 'a holder has its object to itself');
    const next = this.#waiting.shift();
    next?.cancelAlarm?.();
    this.#hasLetPass = false;
    this.#holder = next?.request;
    if (!next) return;
    this.#grantedAt = this.coordinator.env.elapsed();
    this.#shedder.noteBegin(this.#grantedAt, true);
    next.request.onGrant(activation);
  }

  #letPass(activation: Activation): boolean {
    const roots = [...this.#roots];
    if (!roots.some(({ letsPass }) => letsPass) || (this.#hasLetPass && this.#waiting.length > 0)) return false;
    // the calls of one object keep their order
    const mayPass = ({ awaitedBy }: Task): boolean =>
      awaitedBy !== undefined &&
      roots.some(({ letsPass }) => letsPass?.(awaitedBy)) &&
      roots.every(({ caller }) => caller !== awaitedBy);
    const task = activation.takeFirst(mayPass);
    if (!task) return false;
    this.#passing = task;
    this.#hasLetPass = true;
    this.coordinator.env.soon(() => void this.#runPassing(task, activation));
    return true;
  }

  async #runPassing(task: Task, activation: Activation): Promise<void> {
    if (!this.coordinator.isOver) await task.work(activation);
    // an atomic one has become a root
    if (this.#passing !== task) return;
    this.#passing = undefined;
    this.advance();
  }

  #watch(waiting: Waiting, patience: number): void {
    waiting.cancelAlarm = this.coordinator.env.after(patience, () => {
      const rival = this.#holder ?? (waiting.request.mayPin && this.#pin);
      if (rival || this.coordinator.isNext(this.key, this.#work)) this.#watch(waiting, patience);
      else waiting.request.onBlocked();
    });
  }
}

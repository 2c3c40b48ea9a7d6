/**
 * Shares one object among transactions, by wound-wait (rules Y6 and Y7). It takes the key from the ordinary queue as one
 * task, a *tenancy*. That lasts until the claims that it has found are served, and the atomic method that has begun it has ended.
 *
 * While an ordinary method has the key, the claims for which a pin will do get it in turn, by the same rule (UQ8).
 *
 * Invariant: in a tenancy at most one claim or one guest has the key.
 */
import type { Activation, Coordinator, Task } from '../coordinator/coordinator.js';
import { pin } from './pins.js';
import type { Attempt } from '../replica/records/transactions.js';

/** An attempt's wish for the lock. */
export interface LockRequest {
  readonly attempt: Attempt;
  /** True if an earlier term has granted it. */
  readonly isInherited?: boolean;
  /** True if a pin will do. */
  readonly mayPin?: boolean;
  /** It has the lock or the pin now. This must not call the lock. */
  onGrant(activation: Activation): void;
  /** An older claim waits for it. This may be called again. */
  onWound(): void;
  /** Its patience with ordinary work has ended. */
  onBlocked(): void;
}

/** An atomic method of this object that is at the head of the queue. */
export interface Host {
  /** See `Task.awaitedBy`. */
  readonly caller: string | undefined;
  /** While it waits for others: whose ordinary methods' inner calls may pass it as *guests*. */
  admits: ((caller: string) => boolean) | undefined;
}

interface Waiting {
  readonly claim: LockRequest;
  /** True if the present tenancy has to serve it. */
  isDue: boolean;
  cancelAlarm?: () => void;
}

function isOlder({ attempt: one }: LockRequest, { attempt: other }: LockRequest): boolean {
  return one.since === other.since ? one.call < other.call : one.since < other.since;
}

/** The lock of one key, while anybody wants it. */
export class Lock {
  #holder: LockRequest | undefined;
  #pin: { readonly claim: LockRequest; readonly end: () => void } | undefined;
  #guest: Task | undefined;
  /** Guests and claims take turns. */
  #wasGuest = false;
  /** The oldest first. */
  readonly #waiting: Waiting[] = [];
  readonly #hosts = new Set<Host>();
  #tenancy: { readonly activation: Activation; readonly end: () => void } | undefined;
  #isQueued = false;

  constructor(
    private readonly coordinator: Coordinator,
    private readonly key: string,
    private readonly onIdle: () => void,
  ) {}

  /** Asks for the lock. `patience` is in milliseconds. */
  claim(claim: LockRequest, patience: number): void {
    const waiting: Waiting = { claim, isDue: false };
    const place = this.#waiting.findLastIndex((each) => each.claim.isInherited === true || !isOlder(claim, each.claim));
    this.#waiting.splice(place + 1, 0, waiting);
    if (patience < Infinity) this.#watch(waiting, patience);
    this.advance();
  }

  /** Takes the pin that an earlier term has granted. The pinned method goes on from its journal when that has ended. */
  inheritPin(claim: LockRequest, activation: Activation): void {
    this.#pin = { claim, end: pin(activation) };
    this.coordinator.enqueueFirst(this.key, () => {
      claim.onGrant(activation);
      return activation.pin;
    });
  }

  /** True if this claim has only the pin, not the lock. */
  isPinnedBy(claim: LockRequest): boolean {
    return this.#pin?.claim === claim;
  }

  /** Frees the lock or the pin, or takes back the wish for it. */
  release(claim: LockRequest): void {
    const place = this.#waiting.findIndex((each) => each.claim === claim);
    if (place >= 0) this.#waiting.splice(place, 1)[0]?.cancelAlarm?.();
    else if (this.#holder === claim) this.#holder = undefined;
    else if (this.#pin?.claim === claim) {
      this.#pin.end();
      this.#pin = undefined;
    }
    this.advance();
  }

  /** A task gives its key to the lock, and runs `work`, which may claim it. The task must last as long as the result. */
  async host(activation: Activation, host: Host, work: () => Promise<void>): Promise<void> {
    this.#hosts.add(host);
    // within a tenancy, that task can only be the guest
    this.#guest = undefined;
    const tenancy = this.#tenancy ? undefined : this.#begin(activation);
    await work();
    this.#hosts.delete(host);
    this.advance();
    return tenancy;
  }

  /** Gives the key to whoever comes next. */
  advance(): void {
    const tenancy = this.#tenancy;
    if (this.coordinator.isOver) return;
    this.offerPin();
    if (this.#guest) return;
    if (!tenancy) return this.#queue();
    if (!this.#holder && this.#hosts.size === 0 && !this.#waiting.some(({ isDue }) => isDue)) {
      this.#tenancy = undefined;
      tenancy.end();
      return this.#queue();
    }
    if (!this.#holder && !this.#admitGuest(tenancy.activation)) this.#grant(tenancy.activation);
    const [next] = this.#waiting;
    if (this.#holder && next && isOlder(next.claim, this.#holder)) this.#holder.onWound();
  }

  /** Gives the pin to the oldest claim for which it will do, if an ordinary method can be pinned. */
  offerPin(): void {
    const next = this.#waiting.find(({ claim }) => claim.mayPin);
    if (!next) return;
    if (this.#pin && isOlder(next.claim, this.#pin.claim)) return this.#pin.claim.onWound();
    const activation = this.coordinator.activations.get(this.key);
    if (this.#pin || !activation?.isPinnable) return;
    this.#waiting.splice(this.#waiting.indexOf(next), 1);
    next.cancelAlarm?.();
    this.#pin = { claim: next.claim, end: pin(activation) };
    next.claim.onGrant(activation);
  }

  #queue(): void {
    if (this.#isQueued) return;
    if (this.#waiting.length === 0) return this.#pin ? undefined : this.onIdle();
    this.#isQueued = true;
    this.coordinator.enqueue(this.key, this.#task);
  }

  readonly #task: Task = (activation) => {
    this.#isQueued = false;
    return this.#begin(activation);
  };

  #begin(activation: Activation): Promise<void> {
    for (const waiting of this.#waiting) waiting.isDue = true;
    return new Promise((end) => {
      this.#tenancy = { activation, end };
      this.advance();
    });
  }

  #grant(activation: Activation): void {
    const next = this.#waiting.shift();
    next?.cancelAlarm?.();
    this.#wasGuest = false;
    this.#holder = next?.claim;
    next?.claim.onGrant(activation);
  }

  #admitGuest(activation: Activation): boolean {
    const hosts = [...this.#hosts];
    if (!hosts.some(({ admits }) => admits) || (this.#wasGuest && this.#waiting.length > 0)) return false;
    // the calls of one object keep their order
    const mayPass = ({ awaitedBy }: Task): boolean =>
      awaitedBy !== undefined &&
      hosts.some(({ admits }) => admits?.(awaitedBy)) &&
      hosts.every((host) => host.caller !== awaitedBy);
    const place = activation.tasks.findIndex(mayPass);
    const [guest] = place < 0 ? [] : activation.tasks.splice(place, 1);
    if (!guest) return false;
    this.#guest = guest;
    this.#wasGuest = true;
    this.coordinator.env.soon(() => void this.#runGuest(guest, activation));
    return true;
  }

  async #runGuest(guest: Task, activation: Activation): Promise<void> {
    if (!this.coordinator.isOver) await guest(activation);
    if (this.#guest !== guest) return;
    this.#guest = undefined;
    this.advance();
  }

  #watch(waiting: Waiting, patience: number): void {
    waiting.cancelAlarm = this.coordinator.env.after(patience, () => {
      const rival = this.#holder ?? (waiting.claim.mayPin && this.#pin);
      if (rival || this.coordinator.isNext(this.key, this.#task)) this.#watch(waiting, patience);
      else waiting.claim.onBlocked();
    });
  }
}

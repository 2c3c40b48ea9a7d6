/** The receipt of a multicast of this node. receipts.ts tells it what becomes of the multicast. */
import { inspect } from 'node:util';
import type { Queue } from '../../lib/queue.js';
import { InvalidOption, MulticastFailed } from '../types/errors.js';
import type { Receipt } from '../types/multicasts.js';
import { deferred, type Deferred } from './deferred.js';

/** Keeps a group's function from awaiting something that cannot happen before the function returns. */
export interface Guard {
  /** False if no member's function is running, so that there is nothing to check. */
  isOn(): boolean;
  /** Returns an error if the caller must not await this. Calls `refuse` if that shows only later. */
  check(group: string, what: string, refuse: (error: Error) => void): Error | undefined;
}

/** What a receipt needs of its outbox. */
export interface Issuer {
  /** The node's id, the first half of the ids of its multicasts. */
  readonly node: string;
  readonly group: string;
  /** All up to this number are accepted or have failed. */
  accepted: number;
  /** Receipts that are delivered and not durable yet, by position. Undefined unless the group is durable. */
  unconfirmed: Queue<OwnReceipt> | undefined;
  /** Says why a promise must not be awaited at the place where it is requested. */
  readonly guard: Guard;
}

/** The error for a caller who waits for the disk in a group that has none. */
export function notDurable(group: string): InvalidOption {
  return new InvalidOption(`'${group}' is not durable: spawn its members with durable: true, or await 'stable'`);
}

/**
 * Why one multicast has failed. Its error is made when somebody looks: an exclusion may fail a hundred thousand
 * multicasts at once, and their stack traces would stall the node for longer than the failure detector's timeout.
 */
export class Failure {
  private error: MulticastFailed | undefined = undefined;

  constructor(
    readonly mayHaveBeenDelivered: boolean,
    private readonly why: string,
  ) {}

  /** The error for the multicast's receipt, the same one each time. */
  errorOf({ id }: Receipt): MulticastFailed {
    return (this.error ??= new MulticastFailed(id, this.mayHaveBeenDelivered, this.why));
  }
}

/** The promises of a receipt that were requested so far. */
interface Promises {
  accepted?: Deferred<void>;
  delivered?: Deferred<number>;
  stable?: Deferred<void>;
  durable?: Deferred<void>;
}

/** A receipt as text. It tells a user who awaits the receipt itself that the promises are in its fields. */
export function printedReceipt({ id }: Receipt): string {
  return `Receipt ${id} { accepted, delivered, stable: promises }`;
}

/** A receipt. Creates its promises only on request; most are never needed. */
export class OwnReceipt implements Receipt {
  /** Undefined until the multicast is delivered here. */
  position: number | undefined = undefined;
  /** True once `accepted` has resolved. */
  private isAccepted = false;
  private isStable = false;
  /** True once the multicast is durable, or the reason why nobody will say so. */
  private onDisk: true | Failure | undefined = undefined;
  private failure: Failure | undefined = undefined;
  private promises: Promises | undefined = undefined;

  constructor(
    private outbox: Issuer,
    public number: number,
  ) {}

  /** Moves the receipt of a multicast that was never sent to its new number. */
  move(outbox: Issuer, number: number): void {
    this.outbox = outbox;
    this.number = number;
  }

  [inspect.custom](): string {
    return printedReceipt(this);
  }

  get id(): string {
    return `${this.outbox.node}:${this.number}`;
  }

  get accepted(): Promise<void> {
    const promises = (this.promises ??= {});
    if (promises.accepted) return promises.accepted.promise;
    promises.accepted = deferred();
    // a multicast that others may have delivered was accepted before it failed, unless it was still held back
    const isOut = this.number <= this.outbox.accepted;
    if (this.failure && !this.isStable && !(this.failure.mayHaveBeenDelivered && isOut))
      promises.accepted.reject(this.failure.errorOf(this));
    else if (isOut) this.settleAccepted();
    return promises.accepted.promise;
  }

  get delivered(): Promise<number> {
    if (this.position !== undefined) return Promise.resolve(this.position);
    const promises = (this.promises ??= {});
    if (promises.delivered) return promises.delivered.promise;
    const asked = deferred<number>();
    const refused = this.outbox.guard.isOn() && this.check('delivered', 'the delivery', asked);
    if (refused) return Promise.reject(refused);
    promises.delivered = asked;
    if (this.failure) asked.reject(this.failure.errorOf(this));
    return asked.promise;
  }

  get stable(): Promise<void> {
    return this.isStable ? Promise.resolve() : this.promiseOf('stable', 'the stability', this.failure);
  }

  get durable(): Promise<void> {
    if (this.onDisk === true) return Promise.resolve();
    if (!this.outbox.unconfirmed) return Promise.reject(notDurable(this.outbox.group));
    return this.promiseOf('durable', 'the disk', this.onDisk);
  }

  private promiseOf(name: 'stable' | 'durable', what: string, failure: Failure | undefined): Promise<void> {
    const promises = (this.promises ??= {});
    if (promises[name]) return promises[name].promise;
    const asked = deferred<void>();
    const refused = this.outbox.guard.isOn() && this.check(name, what, asked);
    if (refused) return Promise.reject(refused);
    promises[name] = asked;
    if (failure) asked.reject(failure.errorOf(this));
    return asked.promise;
  }

  private check(name: keyof Promises, what: string, asked: Pick<Deferred, 'reject'>): Error | undefined {
    const { outbox, promises } = this;
    return outbox.guard.check(outbox.group, what, (error) => {
      // a later request from outside the function gets a new promise
      if (promises?.[name] === asked) delete promises[name];
      asked.reject(error);
    });
  }

  settleAccepted(): void {
    if (!this.promises?.accepted) return;
    this.isAccepted = true;
    this.promises.accepted.resolve();
  }

  settleDelivered(position: number): void {
    this.position = position;
    this.promises?.delivered?.resolve(position);
  }

  settleStable(): void {
    this.isStable = true;
    this.settleAccepted();
    this.promises?.stable?.resolve();
  }

  settleDurable(failure?: Failure): void {
    this.onDisk ??= failure ?? true;
    if (failure) this.promises?.durable?.reject(failure.errorOf(this));
    else this.promises?.durable?.resolve();
  }

  fail(failure: Failure): void {
    this.settleDurable(failure);
    if (this.isStable && this.position !== undefined) return;
    this.failure = failure;
    // a promise that has resolved needs no error
    if (!this.isAccepted) this.promises?.accepted?.reject(failure.errorOf(this));
    if (this.position === undefined) this.promises?.delivered?.reject(failure.errorOf(this));
    this.promises?.stable?.reject(failure.errorOf(this));
  }
}

/** The receipt of a multicast of this node. receipts.ts tells it what becomes of the multicast. */
import { inspect } from 'node:util';
import type { Queue } from '../../../lib/queue.js';
import type { Receipt } from '../types/multicasts.js';
import { InvalidOption, MulticastFailed } from '../errors/errors.js';
import { deferred, type Deferred } from './deferred.js';

/** Keeps a group's function from awaiting something that cannot happen before the function returns. */
export interface Guard {
  /** False if no member's function is running, so that there is nothing to check. */
  isOn(): boolean;
  /** Returns an error if the caller must not await this. Calls `refuse` if that shows only later. */
  check(group: string, what: string, refuse: (error: Error) => void): Error | undefined;
}

/** What a receipt needs of its member's multicasts. */
export interface Issuer {
  /** The node's id, the first half of the ids of its multicasts. */
  readonly node: string;
  readonly group: string;
  /** Receipts that are delivered and not durable yet, by position. Undefined unless the group is durable. */
  unconfirmed?: Queue<OwnReceipt> | undefined;
  /** Says why a promise must not be awaited at the place where it is requested. */
  readonly guard: Guard;
}

/** The error for a caller who waits for the disk in a group that has none. */
export function notDurable(group: string): InvalidOption {
  return new InvalidOption(
    `'${group}' is not durable: give its processes a directory and leave out durable: false, or await 'stable'`,
  );
}

/**
 * Why one multicast has failed. Its error is created lazily: an exclusion may fail a hundred thousand multicasts at
 * once, and their stack traces would stall the node for longer than the failure detector's timeout.
 */
export class Failure {
  private error: MulticastFailed | undefined = undefined;

  constructor(
    private readonly mayHaveBeenDelivered: boolean,
    private readonly why: string,
  ) {}

  /** The error for the multicast's receipt, the same one each time. */
  errorOf({ id }: Receipt): Error {
    return (this.error ??= new MulticastFailed(id, this.mayHaveBeenDelivered, this.why));
  }
}

/** The stages of a multicast. It may be stable before it is delivered here. */
const Stage = { accepted: 0, delivered: 1, stable: 2, durable: 3 } as const;
/** By stage: its name in the `WouldDeadlock` error of a group's function that awaits it. */
const awaited = [undefined, 'the delivery', 'the stability', 'the disk'];

/** A receipt. Creates its promises only on request; most are never needed. */
export class OwnReceipt implements Receipt {
  /** Undefined until the multicast is delivered here. */
  position: number | undefined = undefined;
  /** A bit for each stage that the multicast has reached. */
  protected reached = 0;
  /** By stage: why the multicast will not reach it, and its promise. */
  private failures: Pick<Failure, 'errorOf'>[] | undefined = undefined;
  private promises: (Deferred<unknown> | undefined)[] | undefined = undefined;

  constructor(
    protected issuer: Issuer,
    public number: number,
  ) {}

  /** Moves the receipt of a multicast that was never sent to its new number. */
  move(issuer: Issuer, number: number): void {
    this.issuer = issuer;
    this.number = number;
  }

  /** Tells a user who awaits the receipt itself that the promises are in its fields. */
  [inspect.custom](): string {
    return `Receipt ${this.id} { accepted, delivered, stable: promises }`;
  }

  get id(): string {
    return `${this.issuer.node}:${this.number}`;
  }

  get accepted(): Promise<void> {
    return this.promiseOf(Stage.accepted);
  }

  get delivered(): Promise<number> {
    return this.promiseOf(Stage.delivered, this.position);
  }

  get stable(): Promise<void> {
    return this.promiseOf(Stage.stable);
  }

  get durable(): Promise<void> {
    return this.issuer.unconfirmed ? this.promiseOf(Stage.durable) : Promise.reject(notDurable(this.issuer.group));
  }

  settleAccepted(): void {
    this.reach(Stage.accepted);
  }

  settleDelivered(position: number): void {
    this.position = position;
    this.reach(Stage.delivered, position);
  }

  settleStable(): void {
    this.reach(Stage.accepted);
    this.reach(Stage.stable);
  }

  settleDurable(failure?: Failure): void {
    if (failure) this.fail(failure, Stage.durable);
    else this.reach(Stage.durable);
  }

  /** Fails the stages from `first` on that the multicast has not reached. */
  fail(failure: Pick<Failure, 'errorOf'>, first: number = Stage.accepted): void {
    for (let stage = first; stage <= Stage.durable; stage++) {
      if (this.reached & (1 << stage)) continue;
      (this.failures ??= new Array(awaited.length))[stage] = failure;
      this.promises?.[stage]?.reject(failure.errorOf(this));
    }
  }

  private reach(stage: number, value?: number): void {
    this.reached |= 1 << stage;
    this.promises?.[stage]?.resolve(value);
  }

  private promiseOf<T>(stage: number, value?: T): Promise<T> {
    if (this.reached & (1 << stage)) return Promise.resolve(value as T);
    return (this.promises?.[stage] ?? this.defer(stage)).promise as Promise<T>;
  }

  private defer(stage: number): Deferred<unknown> {
    const { guard, group } = this.issuer;
    const promises = (this.promises ??= new Array(awaited.length));
    const asked = (promises[stage] = deferred<unknown>());
    const refuse = (error: Error): void => {
      // a later request from outside the function gets a new promise
      if (promises[stage] === asked) promises[stage] = undefined;
      asked.reject(error);
    };
    const refusal = awaited[stage] && guard.isOn() && guard.check(group, awaited[stage], refuse);
    if (refusal) refuse(refusal);
    else if (this.failures?.[stage]) asked.reject(this.failures[stage].errorOf(this));
    return asked;
  }
}

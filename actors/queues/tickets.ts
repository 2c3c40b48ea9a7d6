/**
 * Receipts for the multicasts of a burst. Their callers look at few of them. Yet the outbox would keep each until it is
 * stable, which is long enough to burden the garbage collector. So the caller gets a *ticket*, which the outbox does
 * not keep. It keeps one *roll* for many tickets. Without tickets, a process that floods takes 30 to 50 MB more memory
 * (`npm run bench -- rates`).
 *
 * Invariant: a ticket shows what a receipt would. It becomes one when somebody looks at it, and before the outbox does
 * anything but accept, deliver in order, and make stable: see {@link redeemAll}.
 */
import { inspect } from 'node:util';
import { LazyMap } from '../../lib/lazy-map.js';
import { Queue } from '../../lib/queue.js';
import type { Receipt } from '../types/multicasts.js';
import type { NumberRing } from './number-ring.js';
import { type Issuer, OwnReceipt, printedReceipt } from './own-receipt.js';

/** A multicast gets a ticket if more than so many are not stable yet. */
const burstLength = 64;
/** A ticket keeps its whole roll in memory. */
const rollLengthMax = 1024;

/** What tickets need of their outbox. */
export interface TicketOffice extends Issuer {
  /** All up to this number are stable or have failed. */
  stable: number;
  /** Receipts that are still in use, oldest first. */
  readonly receipts: NumberRing<OwnReceipt>;
  /** The receipts of a burst. Undefined before the first one. */
  tickets: Tickets | undefined;
}

/** The tickets of an outbox that are not done. They have one class, so they are delivered in the order of their numbers. */
export interface Tickets {
  kind: number;
  readonly undelivered: Queue<TicketRange>;
  readonly unstable: Queue<TicketRange>;
  /** The roll that may still grow: it is the last of both queues. */
  open: TicketRange | undefined;
}

/** The tickets of the numbers from `first` to `last`. */
class TicketRange {
  last: number;
  /** The first number that is not delivered, and the position that would continue the last stretch. */
  next: number;
  nextPosition = -1;
  /** Where each stretch of consecutive positions begins. */
  readonly stretches: { readonly number: number; readonly position: number }[] = [];
  readonly #outbox: TicketOffice;
  readonly #receipts = new LazyMap<number, OwnReceipt>();

  constructor(
    outbox: TicketOffice,
    readonly first: number,
  ) {
    this.#outbox = outbox;
    this.last = this.next = first;
  }

  /** The receipt that a ticket stands for. */
  readonly redeem = (number: number): OwnReceipt => {
    const known = this.#receipts.get(number);
    if (known) return known;
    const outbox = this.#outbox;
    const receipt = new OwnReceipt(outbox, number);
    this.#receipts.set(number, receipt);
    const stretch = number < this.next ? this.stretches.findLast((each) => each.number <= number) : undefined;
    // only total order has positions
    if (stretch) receipt.settleDelivered(stretch.position === 0 ? 0 : stretch.position + number - stretch.number);
    if (number <= outbox.stable) receipt.settleStable();
    if (!stretch || number > outbox.stable) outbox.receipts.add(number, receipt);
    return receipt;
  };
}

/** It has no private field and refers to no object, so that it works through a proxy. */
class Ticket implements Receipt {
  constructor(
    private readonly redeem: TicketRange['redeem'],
    private readonly number: number,
  ) {}

  [inspect.custom](): string {
    return printedReceipt(this);
  }

  get id(): string {
    return this.redeem(this.number).id;
  }

  get accepted(): Promise<void> {
    return this.redeem(this.number).accepted;
  }

  get delivered(): Promise<number> {
    return this.redeem(this.number).delivered;
  }

  get stable(): Promise<void> {
    return this.redeem(this.number).stable;
  }

  get durable(): Promise<void> {
    return this.redeem(this.number).durable;
  }
}

/** The receipt for a multicast that has just got its number. `kind` is its class. */
export function receiptFor(outbox: TicketOffice, number: number, kind: number): Receipt {
  const { tickets } = outbox;
  const open = tickets?.open;
  if (open?.last !== number - 1 || tickets?.kind !== kind || number - open.first === rollLengthMax)
    return firstReceiptFor(outbox, number, kind);
  open.last = number;
  return new Ticket(open.redeem, number);
}

function firstReceiptFor(outbox: TicketOffice, number: number, kind: number): Receipt {
  const { stable, unconfirmed } = outbox;
  const isOfOtherClass = outbox.tickets?.undelivered.first !== undefined && outbox.tickets.kind !== kind;
  if (number - stable <= burstLength || unconfirmed || isOfOtherClass) {
    const receipt = new OwnReceipt(outbox, number);
    outbox.receipts.add(number, receipt);
    return receipt;
  }
  const roll = new TicketRange(outbox, number);
  const tickets = (outbox.tickets ??= { kind, undelivered: new Queue(), unstable: new Queue(), open: undefined });
  tickets.kind = kind;
  tickets.open = roll;
  tickets.undelivered.push(roll);
  tickets.unstable.push(roll);
  return new Ticket(roll.redeem, number);
}

/** Notes the position of a delivered multicast, if it has a ticket. */
export function markDelivered(outbox: TicketOffice, tickets: Tickets, number: number, position: number): void {
  const roll = tickets.undelivered.first;
  if (roll === undefined || number < roll.next) return;
  // an earlier multicast was passed over
  if (number > roll.next) return redeemAll(outbox);
  if (position !== roll.nextPosition) roll.stretches.push({ number, position });
  roll.nextPosition = position === 0 ? 0 : position + 1;
  if (roll.next++ === roll.last) close(tickets, tickets.undelivered);
}

/** Lets go of the rolls that are stable up to this number. */
export function markStable(tickets: Tickets, number: number): void {
  while ((tickets.unstable.first?.last ?? Infinity) <= number) close(tickets, tickets.unstable);
}

function close(tickets: Tickets, queue: Queue<TicketRange>): void {
  if (queue.shift() === tickets.open) tickets.open = undefined;
}

/** Puts a receipt into the outbox for each ticket that is not done. Must come before multicasts fail or move. */
export function redeemAll(outbox: TicketOffice): void {
  const { tickets } = outbox;
  if (!tickets) return;
  outbox.tickets = undefined;
  for (const roll of new Set([...tickets.undelivered, ...tickets.unstable]))
    for (let number = roll.first; number <= roll.last; number++) roll.redeem(number);
}

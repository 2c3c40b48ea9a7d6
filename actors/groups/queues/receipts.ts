/**
 * The progress of this node's own multicasts in a group, by number: accepted by flow control, delivered here, stable,
 * or failed.
 *
 * A few counters hold it, so that a `dispatch` needs no object. `multicast` adds a receipt (own-receipt.ts).
 * Numbers count up from 1 in each group and incarnation of the node.
 */
import type { Order } from '../../../lib/membership/configuration.js';
import { Queue } from '../../../lib/queue.js';
import { zeros } from '../../../lib/lists.js';
import { NumberRing } from './number-ring.js';
import { Failure, type Guard, type Issuer, OwnReceipt } from './own-receipt.js';
import { WaitingRoom } from './waiting.js';

/**
 * Number of classes. Multicasts with the same order and uniformity are delivered first in, first out; those of
 * different classes may overtake each other.
 */
const classes = 7;

/** The class of a multicast, from 0 to 6. */
export function classOf(order: Order, uniform: boolean): number {
  if (order === 'barrier') return 6;
  return (order === 'fifo' ? 0 : order === 'causal' ? 1 : 2) + (uniform ? 3 : 0);
}

/** The order and uniformity of a class; the inverse of {@link classOf}. */
export function ofClass(kind: number): { readonly order: Order; readonly uniform: boolean } {
  if (kind === 6) return { order: 'barrier', uniform: false };
  return { order: (['fifo', 'causal', 'total'] as const)[kind % 3] as Order, uniform: kind >= 3 };
}

/** This node's multicasts in one group during one incarnation of the node. */
export class Outbox implements Issuer {
  /** All up to this number are accepted or have failed. */
  accepted = 0;
  /** All up to this number are stable or have failed. */
  stable = 0;
  /** The last number in use. */
  last = 0;
  /** All up to this number are finished, in whichever way. */
  failed = 0;
  /** The last multicast that was never sent because its member had ended. */
  unsent = 0;
  /** By class: the last number in use, and the last that was delivered here. */
  readonly sentByClass = zeros(classes);
  readonly deliveredByClass = zeros(classes);
  /** Total bytes up to and including a number, in a ring whose length is a power of two. It grows with the queue. */
  sizes = zeros(2);
  /** nact's senders of own messages, to whom replies go, by number. */
  readonly senders = new Map<number, unknown>();
  unconfirmed: Issuer['unconfirmed'] = undefined;
  /** Receipts that are still in use, oldest first. */
  readonly receipts = new NumberRing<OwnReceipt>();
  /** The user's multicasts that flow control holds back; a new incarnation may still send them. */
  readonly waiting = new WaitingRoom();
  /** Messages that are not stable yet, oldest first, if their member wants to know what was not sent. */
  readonly kept = new Queue<{ readonly number: number; readonly message: unknown }>();

  constructor(
    readonly node: string,
    readonly group: string,
    readonly guard: Guard,
  ) {}
}

/** Bytes of multicasts that flow control holds back. */
export function queuedBytes(outbox: Outbox): number {
  const { sizes, last, accepted } = outbox;
  const mask = sizes.length - 1;
  return (sizes[last & mask] as number) - (sizes[accepted & mask] as number);
}

/** Assigns the next number. */
export function nextNumber(outbox: Outbox, bytes: number, kind: number): number {
  // doubles the ring: with two copies in a row, each number finds its total at its new place
  if (outbox.last + 1 - outbox.accepted >= outbox.sizes.length) outbox.sizes = outbox.sizes.concat(outbox.sizes);
  const { sizes } = outbox;
  const before = sizes[outbox.last & (sizes.length - 1)] as number;
  outbox.last += 1;
  sizes[outbox.last & (sizes.length - 1)] = before + bytes;
  outbox.sentByClass[kind] = outbox.last;
  return outbox.last;
}

/** The receipt for a multicast that has just got its number. */
export function receiptFor(outbox: Outbox, number: number): OwnReceipt {
  const receipt = new OwnReceipt(outbox, number);
  outbox.receipts.add(number, receipt);
  return receipt;
}

/** Notes that own multicasts up to `number` are accepted. */
export function noteAccepted(outbox: Outbox, number: number): void {
  const from = outbox.accepted;
  if (number <= from) return;
  outbox.accepted = number;
  outbox.waiting.release(number);
  outbox.receipts.forEach(from + 1, number, (receipt) => receipt.settleAccepted());
}

/** Notes that this node's actor has applied an own multicast. */
export function noteDelivered(outbox: Outbox, number: number, kind: number, position: number): void {
  outbox.deliveredByClass[kind] = number;
  if (outbox.senders.size > 0) outbox.senders.delete(number);
  const receipt = outbox.receipts.get(number);
  if (!receipt) return;
  receipt.settleDelivered(position);
  outbox.unconfirmed?.push(receipt);
  if (number <= outbox.stable) outbox.receipts.delete(number);
}

/** Notes that own multicasts up to `number` are stable. */
export function noteStable(outbox: Outbox, number: number): void {
  noteAccepted(outbox, number);
  const from = outbox.stable;
  if (number <= from) return;
  outbox.stable = number;
  while (outbox.kept.first && outbox.kept.first.number <= number) outbox.kept.shift();
  outbox.receipts.forEach(from + 1, number, (receipt) => {
    receipt.settleStable();
    if (receipt.position !== undefined) outbox.receipts.delete(receipt.number);
  });
}

/**
 * Notes that own multicasts `first` to `last` have failed. The first `maybeDelivered` of them may have been delivered.
 */
export function noteFailed(outbox: Outbox, first: number, last: number, maybeDelivered: number, why: string): void {
  outbox.failed = Math.max(outbox.failed, last);
  if (first <= outbox.accepted + 1) outbox.accepted = Math.max(outbox.accepted, last);
  if (first <= outbox.stable + 1) outbox.stable = Math.max(outbox.stable, last);
  failReceipts(outbox, first, last, maybeDelivered, why);
  outbox.waiting.drop(first, last);
  for (const number of outbox.senders.keys()) if (number >= first && number <= last) outbox.senders.delete(number);
}

function failReceipts({ receipts }: Outbox, first: number, last: number, maybeDelivered: number, why: string): void {
  receipts.forEach(first, last, (receipt) => {
    receipt.fail(new Failure(receipt.number < first + maybeDelivered, why));
    receipts.delete(receipt.number);
  });
}

/** Notes that all members have the multicasts up to this position on disk. */
export function noteDurable({ unconfirmed }: Outbox, position: number): void {
  while ((unconfirmed?.first?.position ?? Infinity) <= position) unconfirmed?.shift()?.settleDurable();
}

/** Notes that this node will never hear whether its delivered multicasts have become durable. */
export function failUnconfirmed({ unconfirmed }: Outbox, why: string): void {
  for (let receipt = unconfirmed?.shift(); receipt; receipt = unconfirmed?.shift())
    receipt.settleDurable(new Failure(true, why));
}

/** Notes that an own multicast was numbered but never sent, because its member had ended. */
export function failUnsent(outbox: Outbox, number: number, why: string): void {
  failReceipts(outbox, number, number, 0, why);
  outbox.senders.delete(number);
  outbox.waiting.drop(number, number);
  outbox.unsent = number;
}

/** A new membership begins: ends the numbers of earlier ones that the core never received. */
export function closeUnsent(outbox: Outbox): void {
  closeTo(outbox, outbox.unsent);
}

function closeTo(outbox: Outbox, number: number): void {
  outbox.accepted = Math.max(outbox.accepted, number);
  outbox.stable = Math.max(outbox.stable, number);
  outbox.failed = Math.max(outbox.failed, number);
  outbox.waiting.release(outbox.accepted);
}

/**
 * Gives a multicast that no other node has seen a new number in a later membership, perhaps in a new incarnation. Its
 * receipt and its sender move along. If both outboxes are the same, call {@link closeAll} first.
 */
export function renumber(former: Outbox, old: number, outbox: Outbox, bytes: number, kind: number): number {
  const number = nextNumber(outbox, bytes, kind);
  const receipt = former.receipts.get(old);
  if (receipt) {
    former.receipts.delete(old);
    receipt.move(outbox, number);
    outbox.receipts.add(number, receipt);
  }
  if (former.senders.has(old)) {
    outbox.senders.set(number, former.senders.get(old));
    former.senders.delete(old);
  }
  return number;
}

/** Finishes all numbers in use. Multicasts that are still to be sent get new ones. */
export function closeAll(outbox: Outbox): void {
  closeTo(outbox, outbox.last);
}

/**
 * Ends the outbox with the node's incarnation. Fails every multicast that is not stable, and every stable one that was
 * not delivered here.
 */
export function failRest(outbox: Outbox, why: string): void {
  const first = outbox.stable + 1;
  if (first <= outbox.last) noteFailed(outbox, first, outbox.last, Math.max(0, outbox.accepted - outbox.stable), why);
  failUndelivered(outbox, why);
  outbox.failed = outbox.last;
}

/** By class: the last number that must be delivered here before a read that begins now. */
export type ReadMark = readonly number[];

/** Fails the multicasts that are stable but not delivered here, because this node's actor applies nothing more. */
export function failUndelivered(outbox: Outbox, why: string): void {
  failUnconfirmed(outbox, why);
  failReceipts(outbox, 1, outbox.stable, Infinity, why);
}

/** Marks the multicasts so far. */
export function markSent(outbox: Outbox): ReadMark {
  return outbox.sentByClass.slice();
}

/** True if every multicast before the mark is delivered here, or never will be. */
export function sentBefore(outbox: Outbox, mark: ReadMark): boolean {
  for (let kind = 0; kind < classes; kind++) {
    const number = mark[kind] as number;
    if (number > (outbox.deliveredByClass[kind] as number) && number > outbox.failed) return false;
  }
  return true;
}

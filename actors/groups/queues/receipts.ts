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
export class OwnMulticasts implements Issuer {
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
export function queuedBytes(multicasts: OwnMulticasts): number {
  const { sizes, last, accepted } = multicasts;
  const mask = sizes.length - 1;
  return (sizes[last & mask] as number) - (sizes[accepted & mask] as number);
}

/** Assigns the next number. */
export function nextNumber(multicasts: OwnMulticasts, bytes: number, kind: number): number {
  // doubles the ring: with two copies in a row, each number finds its total at its new place
  if (multicasts.last + 1 - multicasts.accepted >= multicasts.sizes.length)
    multicasts.sizes = multicasts.sizes.concat(multicasts.sizes);
  const { sizes } = multicasts;
  const before = sizes[multicasts.last & (sizes.length - 1)] as number;
  multicasts.last += 1;
  sizes[multicasts.last & (sizes.length - 1)] = before + bytes;
  multicasts.sentByClass[kind] = multicasts.last;
  return multicasts.last;
}

/** The receipt for a multicast that has just got its number. */
export function receiptFor(multicasts: OwnMulticasts, number: number): OwnReceipt {
  const receipt = new OwnReceipt(multicasts, number);
  multicasts.receipts.add(number, receipt);
  return receipt;
}

/** Notes that own multicasts up to `number` are accepted. */
export function noteAccepted(multicasts: OwnMulticasts, number: number): void {
  const from = multicasts.accepted;
  if (number <= from) return;
  multicasts.accepted = number;
  multicasts.waiting.release(number);
  multicasts.receipts.forEach(from + 1, number, (receipt) => receipt.settleAccepted());
}

/** Notes that this node's actor has applied an own multicast. */
export function noteDelivered(multicasts: OwnMulticasts, number: number, kind: number, position: number): void {
  multicasts.deliveredByClass[kind] = number;
  if (multicasts.senders.size > 0) multicasts.senders.delete(number);
  const receipt = multicasts.receipts.get(number);
  if (!receipt) return;
  receipt.settleDelivered(position);
  multicasts.unconfirmed?.push(receipt);
  if (number <= multicasts.stable) multicasts.receipts.delete(number);
}

/** Notes that own multicasts up to `number` are stable. */
export function noteStable(multicasts: OwnMulticasts, number: number): void {
  noteAccepted(multicasts, number);
  const from = multicasts.stable;
  if (number <= from) return;
  multicasts.stable = number;
  while (multicasts.kept.first && multicasts.kept.first.number <= number) multicasts.kept.shift();
  multicasts.receipts.forEach(from + 1, number, (receipt) => {
    receipt.settleStable();
    if (receipt.position !== undefined) multicasts.receipts.delete(receipt.number);
  });
}

/**
 * Notes that own multicasts `first` to `last` have failed. The first `maybeDelivered` of them may have been delivered.
 */
export function noteFailed(
  multicasts: OwnMulticasts,
  first: number,
  last: number,
  maybeDelivered: number,
  why: string,
): void {
  multicasts.failed = Math.max(multicasts.failed, last);
  if (first <= multicasts.accepted + 1) multicasts.accepted = Math.max(multicasts.accepted, last);
  if (first <= multicasts.stable + 1) multicasts.stable = Math.max(multicasts.stable, last);
  failReceipts(multicasts, first, last, maybeDelivered, why);
  multicasts.waiting.drop(first, last);
  for (const number of multicasts.senders.keys())
    if (number >= first && number <= last) multicasts.senders.delete(number);
}

function failReceipts(
  { receipts }: OwnMulticasts,
  first: number,
  last: number,
  maybeDelivered: number,
  why: string,
): void {
  receipts.forEach(first, last, (receipt) => {
    receipt.fail(new Failure(receipt.number < first + maybeDelivered, why));
    receipts.delete(receipt.number);
  });
}

/** Notes that all members have the multicasts up to this position on disk. */
export function noteDurable({ unconfirmed }: OwnMulticasts, position: number): void {
  while ((unconfirmed?.first?.position ?? Infinity) <= position) unconfirmed?.shift()?.settleDurable();
}

/** Notes that this node will never hear whether its delivered multicasts have become durable. */
export function failUnconfirmed({ unconfirmed }: OwnMulticasts, why: string): void {
  for (let receipt = unconfirmed?.shift(); receipt; receipt = unconfirmed?.shift())
    receipt.settleDurable(new Failure(true, why));
}

/** Notes that an own multicast was numbered but never sent, because its member had ended. */
export function failUnsent(multicasts: OwnMulticasts, number: number, why: string): void {
  failReceipts(multicasts, number, number, 0, why);
  multicasts.senders.delete(number);
  multicasts.waiting.drop(number, number);
  multicasts.unsent = number;
}

/** A new membership begins: ends the numbers of earlier ones that the core never received. */
export function closeUnsent(multicasts: OwnMulticasts): void {
  closeTo(multicasts, multicasts.unsent);
}

function closeTo(multicasts: OwnMulticasts, number: number): void {
  multicasts.accepted = Math.max(multicasts.accepted, number);
  multicasts.stable = Math.max(multicasts.stable, number);
  multicasts.failed = Math.max(multicasts.failed, number);
  multicasts.waiting.release(multicasts.accepted);
}

/**
 * Gives a multicast that no other node has seen a new number in a later membership, perhaps in a new incarnation. Its
 * receipt and its sender move along. If both records are the same, call {@link closeAll} first.
 */
export function renumber(
  former: OwnMulticasts,
  old: number,
  multicasts: OwnMulticasts,
  bytes: number,
  kind: number,
): number {
  const number = nextNumber(multicasts, bytes, kind);
  const receipt = former.receipts.get(old);
  if (receipt) {
    former.receipts.delete(old);
    receipt.move(multicasts, number);
    multicasts.receipts.add(number, receipt);
  }
  if (former.senders.has(old)) {
    multicasts.senders.set(number, former.senders.get(old));
    former.senders.delete(old);
  }
  return number;
}

/** Finishes all numbers in use. Multicasts that are still to be sent get new ones. */
export function closeAll(multicasts: OwnMulticasts): void {
  closeTo(multicasts, multicasts.last);
}

/**
 * Ends the own multicasts with the node's incarnation. Fails every multicast that is not stable, and every stable one that was
 * not delivered here.
 */
export function failRest(multicasts: OwnMulticasts, why: string): void {
  const first = multicasts.stable + 1;
  if (first <= multicasts.last)
    noteFailed(multicasts, first, multicasts.last, Math.max(0, multicasts.accepted - multicasts.stable), why);
  failUndelivered(multicasts, why);
  multicasts.failed = multicasts.last;
}

/** By class: the last number that must be delivered here before a read that begins now. */
export type ReadMark = readonly number[];

/** Fails the multicasts that are stable but not delivered here, because this node's actor applies nothing more. */
export function failUndelivered(multicasts: OwnMulticasts, why: string): void {
  failUnconfirmed(multicasts, why);
  failReceipts(multicasts, 1, multicasts.stable, Infinity, why);
}

/** Marks the multicasts so far. */
export function markSent(multicasts: OwnMulticasts): ReadMark {
  return multicasts.sentByClass.slice();
}

/** True if every multicast before the mark is delivered here, or never will be. */
export function sentBefore(multicasts: OwnMulticasts, mark: ReadMark): boolean {
  for (let kind = 0; kind < classes; kind++) {
    const number = mark[kind] as number;
    if (number > (multicasts.deliveredByClass[kind] as number) && number > multicasts.failed) return false;
  }
  return true;
}

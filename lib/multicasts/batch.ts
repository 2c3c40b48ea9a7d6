/**
 * A batch: small multicasts that enter the core together. Its *entries* follow one ordinary multicast, the *head*. They
 * have the head's order and the next message numbers.
 *
 * The entries are encoded as records already. So a burst takes a few objects and copies on its way into a frame, and
 * not a few for each multicast. No other node can tell that multicasts have come in a batch.
 *
 * Invariant: a batch's memory is only lent. A slice of it leaves this file only to be copied into a frame, and the core
 * reads nothing of it once it has ended the loan.
 */
import { locate } from './record.js';

/** `count` records from `start` to `end`. Each is a whole multicast below `largeMulticastBytes`, and no barrier. */
export interface MulticastBatch {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  readonly count: number;
  /** The core ends it when it has copied the last record. */
  readonly loan?: { isEnded: boolean } | undefined;
}

const place = { start: 0, end: 0 };

/** Copies of a batch's payloads, in their order. */
export function payloadsOf({ bytes, start, end }: MulticastBatch): Uint8Array[] {
  const payloads: Uint8Array[] = [];
  for (let at = start; at < end; at = place.end) {
    locate(bytes, at, place);
    payloads.push(bytes.slice(place.start, place.end));
  }
  return payloads;
}

/** The longest beginning of a batch within both limits. It may be empty. */
export function frontOf(batch: MulticastBatch, bytesMax: number, countMax: number): MulticastBatch {
  const { bytes, start } = batch;
  if (batch.end - start <= bytesMax && batch.count <= countMax) return batch;
  let end = start;
  let count = 0;
  for (; count < Math.min(batch.count, countMax); count++, end = place.end) {
    locate(bytes, end, place);
    if (place.end - start > bytesMax) break;
  }
  return { bytes, start, end, count };
}

/**
 * What is left of a batch behind its front, which is in a frame by now: the payload of a new head, and its batch.
 * Undefined if nothing is left.
 */
export function behind(
  batch: MulticastBatch,
  front: MulticastBatch,
): { payload: Uint8Array; batch: MulticastBatch | undefined } | undefined {
  const { bytes, end, loan } = batch;
  const count = batch.count - front.count - 1;
  let rest: ReturnType<typeof behind>;
  if (count >= 0) {
    locate(bytes, front.end, place);
    rest = {
      payload: bytes.slice(place.start, place.end),
      batch: count === 0 ? undefined : { bytes, start: place.end, end, count, loan },
    };
  }
  if (loan && count <= 0) loan.isEnded = true;
  return rest;
}

/** The bytes of a batch's payloads, without the headers of their records. */
export function payloadBytesOf({ bytes, start, end }: MulticastBatch): number {
  let sum = 0;
  for (let at = start; at < end; at = place.end) {
    locate(bytes, at, place);
    sum += place.end - place.start;
  }
  return sum;
}

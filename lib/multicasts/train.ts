/**
 * A train: small multicasts that follow another one, their *leader*. They have its order and the next numbers.
 *
 * They are records already. So a burst takes a few objects and copies on its way into a frame, and not a few for each
 * multicast. No other node can tell that multicasts have come in a train.
 *
 * Invariant: a train's memory is only lent. No view of it leaves this file but to be copied into a frame, and the core
 * reads nothing of it once it has ended the loan.
 */
import { locate } from './record.js';

/** `count` records from `start` to `end`. Each is a whole multicast below `largeMulticastBytes`, and no barrier. */
export interface Train {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  readonly count: number;
  /** The core ends it when it has copied the last record. */
  readonly loan?: { isEnded: boolean } | undefined;
}

const place = { start: 0, end: 0 };

/** Copies of a train's payloads, in their order. */
export function payloadsOf({ bytes, start, end }: Train): Uint8Array[] {
  const payloads: Uint8Array[] = [];
  for (let at = start; at < end; at = place.end) {
    locate(bytes, at, place);
    payloads.push(bytes.slice(place.start, place.end));
  }
  return payloads;
}

/** The longest beginning of a train within both limits. It may be empty. */
export function frontOf(train: Train, bytesMax: number, countMax: number): Train {
  const { bytes, start } = train;
  if (train.end - start <= bytesMax && train.count <= countMax) return train;
  let end = start;
  let count = 0;
  for (; count < Math.min(train.count, countMax); count++, end = place.end) {
    locate(bytes, end, place);
    if (place.end - start > bytesMax) break;
  }
  return { bytes, start, end, count };
}

/**
 * What is left of a train behind its front, which is in a frame by now: the payload of a new leader, and its train.
 * Undefined if nothing is left.
 */
export function behind(train: Train, front: Train): { payload: Uint8Array; train: Train | undefined } | undefined {
  const { bytes, end, loan } = train;
  const count = train.count - front.count - 1;
  let rest: ReturnType<typeof behind>;
  if (count >= 0) {
    locate(bytes, front.end, place);
    rest = {
      payload: bytes.slice(place.start, place.end),
      train: count === 0 ? undefined : { bytes, start: place.end, end, count, loan },
    };
  }
  if (loan && count <= 0) loan.isEnded = true;
  return rest;
}

/** The bytes of a train's payloads, without the heads of their records. */
export function payloadBytesOf({ bytes, start, end }: Train): number {
  let sum = 0;
  for (let at = start; at < end; at = place.end) {
    locate(bytes, at, place);
    sum += place.end - place.start;
  }
  return sum;
}

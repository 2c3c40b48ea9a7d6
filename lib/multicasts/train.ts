/**
 * A train: small multicasts that follow another one, their *leader*. They have its order and the next numbers.
 *
 * They are records already. So a burst takes a few objects and copies on its way into a frame, and not a few for each
 * multicast. No other node can tell that multicasts have come in a train.
 */
import { locate } from './record.js';

/** `count` records from `start` to `end`. Each is a whole multicast below `largeMulticastBytes`, and no barrier. */
export interface Train {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  readonly count: number;
}

const place = { start: 0, end: 0 };

/** The payloads of a train, in their order. They share its memory. */
export function payloadsOf({ bytes, start, end }: Train): Uint8Array[] {
  const payloads: Uint8Array[] = [];
  for (let at = start; at < end; at = place.end) {
    locate(bytes, at, place);
    payloads.push(bytes.subarray(place.start, place.end));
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

/** What is left of a train behind its front: the payload of a new leader, and its train. Something must be left. */
export function behind(train: Train, front: Train): { payload: Uint8Array; train: Train | undefined } {
  const { bytes, end } = train;
  const count = train.count - front.count - 1;
  locate(bytes, front.end, place);
  return {
    payload: bytes.subarray(place.start, place.end),
    train: count === 0 ? undefined : { bytes, start: place.end, end, count },
  };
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

/**
 * Couples the small multicasts of a burst into trains, on their way to the core: see lib/multicasts/train.ts.
 *
 * Invariant: a train grows only while its leader is the last event in the inbox. So the core gets all events in their
 * order, and never sees a train change.
 */
import type { NodeEvent } from '../../lib/events.js';
import { largeMulticastBytes } from '../../lib/limits.js';
import type { Order } from '../../lib/membership/state.js';
import { firstByteOf } from '../../lib/multicasts/record.js';
import { asRecord, canExtend, extend } from '../codec/pool.js';
import { Marker } from '../codec/wire-format.js';
import type { NumberedTrain } from '../queues/waiting.js';

/** A longer train would save little more. */
const followersMax = 127;
/** The trains of a durable group are short, so that a burst can be halved evenly: see node/staggering.ts. */
const durableFollowersMax = 15;

class GrowingTrain implements NumberedTrain {
  count = 0;
  end: number;

  constructor(
    readonly first: number,
    readonly bytes: Uint8Array,
    readonly start: number,
  ) {
    this.end = start;
  }
}

/** A multicast that may lead a train. A class, for the reason that lib/multicasts/queued.ts gives. */
export class Leader {
  readonly kind = 'multicast';
  train: GrowingTrain | undefined = undefined;

  constructor(
    readonly group: string,
    readonly message: number,
    readonly payload: Uint8Array,
    readonly order: Order,
    readonly uniform: boolean,
    readonly isDurable = false,
  ) {}
}

/** The last event of an inbox, if a multicast of this kind can follow it. */
export function leaderIn(
  inbox: readonly NodeEvent[],
  group: string,
  order: Order,
  uniform: boolean,
): Leader | undefined {
  const last = inbox.length > 0 ? inbox[inbox.length - 1] : undefined;
  if (!(last instanceof Leader) || order === 'barrier') return undefined;
  return last.group === group && last.order === order && last.uniform === uniform ? last : undefined;
}

/** True if a payload of this length may follow a leader's train under this number. */
function mayFollow({ message, train, isDurable }: Leader, number: number, length: number): boolean {
  const count = train?.count ?? 0;
  const most = isDurable ? durableFollowersMax : followersMax;
  return length < largeMulticastBytes && count < most && number === message + count + 1;
}

/** Adds a multicast to a leader's train, and returns the train. Undefined if the multicast has to go alone. */
export function couple(leader: Leader, number: number, payload: Uint8Array): NumberedTrain | undefined {
  if (!mayFollow(leader, number, payload.length)) return undefined;
  const record = asRecord(firstByteOf(leader.order, leader.uniform), payload);
  if (!record) return undefined;
  const train = (leader.train ??= new GrowingTrain(number, record.bytes, record.start));
  if (train.bytes !== record.bytes || train.end !== record.start) return undefined;
  train.end = record.end;
  train.count += 1;
  return train;
}

/** True if a message that is a byte array can be encoded straight into a leader's train. `length`: that of its payload. */
export function hasRoom(leader: Leader, number: number, length: number): boolean {
  return leader.train !== undefined && mayFollow(leader, number, length) && canExtend(leader.train, length);
}

/** As {@link couple}, for a byte array for which the train {@link hasRoom}. It saves an array for the payload. */
export function coupleBytes(leader: Leader, message: Uint8Array): NumberedTrain {
  const train = leader.train as GrowingTrain;
  extend(train, firstByteOf(leader.order, leader.uniform), Marker.raw, message);
  train.count += 1;
  return train;
}

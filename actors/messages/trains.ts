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
import { asRecord } from '../codec/pool.js';
import type { NumberedTrain } from '../queues/waiting.js';

/** A longer train would save little more, and a burst could not be halved as evenly: see node/staggering.ts. */
const followersMax = 15;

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

/** Adds a multicast to a leader's train, and returns the train. Undefined if the multicast has to go alone. */
export function couple(leader: Leader, number: number, payload: Uint8Array): NumberedTrain | undefined {
  const count = leader.train?.count ?? 0;
  if (payload.length >= largeMulticastBytes || count === followersMax || number !== leader.message + count + 1)
    return undefined;
  const record = asRecord(firstByteOf(leader.order, leader.uniform), payload);
  if (!record) return undefined;
  const train = (leader.train ??= new GrowingTrain(number, record.bytes, record.start));
  if (train.bytes !== record.bytes || train.end !== record.start) return undefined;
  train.end = record.end;
  train.count += 1;
  return train;
}

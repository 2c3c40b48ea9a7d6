/**
 * Packs the small multicasts of a burst into one event for the core, a train: see lib/multicasts/train.ts. Without trains,
 * four members deliver a quarter to two fifths fewer messages of 100 bytes a second. Receivers cannot tell.
 *
 * Invariant: a train grows only while its leader is the last event in the inbox. So the core gets all events in their
 * order, and never sees a train change.
 *
 * Trains wait for flow control, often through several minor collections. V8 would then free their memory only by marking
 * the whole heap, which takes a third of the rate if all members send. So their memory comes from a pool.
 *
 * Invariant: memory goes back to the pool only when both the core and queues/waiting.ts are done with its train. If
 * either never is, the memory goes to the garbage collector.
 */
import type { NodeEvent } from '../../lib/events.js';
import { largeMulticastBytes } from '../../lib/limits.js';
import type { Order } from '../../lib/membership/state.js';
import { firstByteOf } from '../../lib/multicasts/record.js';
import { createArena, letGo, type Slab, slabWithRoom } from '../../lib/multicasts/arena.js';
import { Marker } from '../codec/wire-format.js';
import type { NumberedTrain } from '../queues/waiting.js';

/** A longer train would save little more. */
const followersMax = 127;
/** The trains of a durable group are short, so that a burst can be halved evenly: see node/staggering.ts. */
const durableFollowersMax = 15;

/** The head of a record in a train: one byte, and a length of one or two. */
const headBytesMax = 3;

/** The memory of all trains in this thread. */
const arena = createArena(64 * 1024);

class GrowingTrain implements NumberedTrain {
  readonly loan = { isEnded: false };
  readonly bytes: Uint8Array;
  readonly start: number;
  count = 0;
  end: number;

  constructor(
    readonly first: number,
    readonly slab: Slab,
  ) {
    this.bytes = slab.bytes;
    this.start = this.end = slab.used;
    slab.kept += 1;
  }

  release(): void {
    if (this.loan.isEnded) letGo(arena, this.slab);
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

/** True if a payload of this length may follow a leader and its train under this number. */
export function mayFollow({ message, train, isDurable }: Leader, number: number, length: number): boolean {
  const count = train?.count ?? 0;
  const most = isDurable ? durableFollowersMax : followersMax;
  if (length >= largeMulticastBytes || count >= most || number !== message + count + 1) return false;
  return !train || (train.end === train.slab.used && train.end + headBytesMax + length <= train.bytes.length);
}

/** Adds a copy of a payload for which {@link mayFollow} holds to a leader's train, and returns the train. */
export function couple(leader: Leader, payload: Uint8Array): NumberedTrain {
  const train = extended(leader, payload.length);
  train.bytes.set(payload, train.end - payload.length);
  return train;
}

/** As {@link couple}, for a byte array that is not encoded yet. It saves an array for the payload. */
export function coupleBytes(leader: Leader, message: Uint8Array): NumberedTrain {
  const train = extended(leader, message.length + 1);
  const at = train.end - message.length;
  train.bytes[at - 1] = Marker.raw;
  train.bytes.set(message, at);
  return train;
}

/** A leader's train with one more record, whose payload is still to be written. */
function extended(leader: Leader, length: number): GrowingTrain {
  const train = (leader.train ??= new GrowingTrain(leader.message + 1, slabWithRoom(arena, headBytesMax + length)));
  const { bytes } = train;
  let at = train.end;
  bytes[at++] = firstByteOf(leader.order, leader.uniform);
  if (length >= 0x80) bytes[at++] = length | 0x80;
  bytes[at++] = length >= 0x80 ? length >> 7 : length;
  train.slab.used = train.end = at + length;
  train.count += 1;
  return train;
}

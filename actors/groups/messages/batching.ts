/**
 * Packs the small multicasts of a burst into one event for the core, a batch: see lib/multicasts/batch.ts. Without
 * batches, four members deliver a quarter to two fifths fewer messages of 100 bytes a second. Receivers cannot tell.
 *
 * Invariant: a batch grows only while its head is the last event in the inbox. So the core gets all events in their
 * order, and never sees a batch change.
 *
 * Batches wait for flow control, often through several minor collections. V8 would then free their memory only by
 * marking the whole heap, which takes a third of the rate if all members send. So their memory comes from a pool.
 *
 * Invariant: memory goes back to the pool only when both the core and queues/waiting.ts are done with its batch. If
 * either never is, the memory goes to the garbage collector.
 */
import type { NodeEvent } from '../../../lib/events.js';
import { largeMulticastBytes } from '../../../lib/limits.js';
import type { Order } from '../../../lib/membership/configuration.js';
import { firstByteOf } from '../../../lib/multicasts/record.js';
import { createArena, letGo, type Slab, slabWithRoom } from '../../../lib/multicasts/arena.js';
import { FirstByte } from '../../storage/codec/wire-format.js';
import type { NumberedBatch } from '../queues/waiting.js';

/** A longer batch would save little more. */
const batchEntriesMax = 127;
/** The batches of a durable group are shorter. */
const durableBatchEntriesMax = 15;

/** The header of a record in a batch: one byte, and a length of one or two. */
const headBytesMax = 3;

/** The memory of all batches in this thread. */
const arena = createArena(64 * 1024);

class GrowingBatch implements NumberedBatch {
  readonly loan = { isEnded: false };
  readonly bytes: Uint8Array;
  readonly start: number;
  count = 0;
  end: number;
  #isFreed = false;

  constructor(
    readonly first: number,
    readonly slab: Slab,
  ) {
    this.bytes = slab.bytes;
    this.start = this.end = slab.used;
    slab.kept += 1;
  }

  release(): void {
    if (this.#isFreed) return;
    if (this.loan.isEnded) {
      this.#isFreed = true;
      letGo(arena, this.slab);
    }
  }
}

/** A multicast that may become the head of a batch. A class, for the reason that lib/multicasts/queued.ts gives. */
export class BatchHead {
  readonly kind = 'multicast';
  batch: GrowingBatch | undefined = undefined;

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
export function headIn(
  inbox: readonly NodeEvent[],
  group: string,
  order: Order,
  uniform: boolean,
): BatchHead | undefined {
  const last = inbox.length > 0 ? inbox[inbox.length - 1] : undefined;
  if (!(last instanceof BatchHead) || order === 'barrier') return undefined;
  return last.group === group && last.order === order && last.uniform === uniform ? last : undefined;
}

/** True if a payload of this length may follow a head and its batch under this number. */
export function mayFollow({ message, batch, isDurable }: BatchHead, number: number, length: number): boolean {
  const count = batch?.count ?? 0;
  const most = isDurable ? durableBatchEntriesMax : batchEntriesMax;
  if (length >= largeMulticastBytes || count >= most || number !== message + count + 1) return false;
  return !batch || (batch.end === batch.slab.used && batch.end + headBytesMax + length <= batch.bytes.length);
}

/** Adds a copy of a payload for which {@link mayFollow} holds to a head's batch, and returns the batch. */
export function appendEntry(head: BatchHead, payload: Uint8Array): NumberedBatch {
  const batch = extended(head, payload.length);
  batch.bytes.set(payload, batch.end - payload.length);
  return batch;
}

/** As {@link appendEntry}, for a byte array that is not encoded yet. It saves an array for the payload. */
export function appendBytes(head: BatchHead, message: Uint8Array): NumberedBatch {
  const batch = extended(head, message.length + 1);
  const at = batch.end - message.length;
  batch.bytes[at - 1] = FirstByte.raw;
  batch.bytes.set(message, at);
  return batch;
}

/** A head's batch with one more record, whose payload is still to be written. */
function extended(head: BatchHead, length: number): GrowingBatch {
  const batch = (head.batch ??= new GrowingBatch(head.message + 1, slabWithRoom(arena, headBytesMax + length)));
  const { bytes } = batch;
  let at = batch.end;
  bytes[at++] = firstByteOf(head.order, head.uniform);
  if (length >= 0x80) bytes[at++] = length | 0x80;
  bytes[at++] = length >= 0x80 ? length >> 7 : length;
  batch.slab.used = batch.end = at + length;
  batch.count += 1;
  return batch;
}

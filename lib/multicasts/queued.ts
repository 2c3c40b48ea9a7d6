/** A multicast of this member that waits to be sent. */
import type { RequestId } from '../events.js';
import type { MessageNumber } from '../ids.js';
import type { Order } from '../membership/configuration.js';
import { type MulticastBatch, payloadsOf } from './batch.js';

/**
 * A class, not an object literal: after a burst, V8 would allocate a literal's objects in its old generation
 * (pretenuring). There each would keep its payload alive until a major collection.
 */
export class QueuedMulticast {
  /** Bytes already sent as fragments in this view. */
  offset = 0;
  /** True if the trace has its `send` record, and those of its batch. */
  traced = false;

  constructor(
    readonly message: MessageNumber,
    readonly order: Order,
    readonly uniform: boolean,
    readonly payload: Uint8Array,
    /** The request that it carries, if any. The payload then begins with the request's head, of `headBytes` bytes. */
    readonly request: RequestId | null,
    readonly headBytes: number,
    /** The multicasts that follow it in the same place of the queue. */
    readonly batch?: MulticastBatch,
  ) {}
}

/** The multicasts of a head's batch, or of its front, one by one. */
export function entriesOf({ message, order, uniform }: QueuedMulticast, batch: MulticastBatch): QueuedMulticast[] {
  return payloadsOf(batch).map((payload, i) => new QueuedMulticast(message + 1 + i, order, uniform, payload, null, 0));
}

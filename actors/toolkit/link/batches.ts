/**
 * The link to a tool that is one group. The calls of one turn share a message, a *batch*: a message for each call would
 * cost four times the CPU time. Results come back in the order of the calls.
 */
import { ignore } from '../base/waiting.js';
import type { ToolCall } from './calls.js';
import { envelopeBytes, ToolLink } from './link.js';
import type { Machine } from './machine.js';
import { batchBytesMax, type EncodedOperations, encodeOperations } from './operations.js';

const batchCalls = 256;
/**
 * Bounds the calls whose outcome a partition can leave unknown. Later ones stay queued, so they fail cleanly or go out
 * in the next session. This is not flow control: the member's window would take every call until the partition is
 * noticed.
 */
const uncertainBatchesMax = 64;

/** What the links of replicas and of clients have in common. */
export abstract class BatchLink<M extends Machine> extends ToolLink<M> {
  /** The number of the session's last batch. A replica ends the session at a gap: see sessions.ts. */
  #batches = 0;

  protected abstract transmit(session: string, number: number, ops: EncodedOperations): void;

  protected get hasRoom(): boolean {
    const oldest = this.calls.sent.first;
    return !oldest || this.#batches + 1 - oldest.batch < uncertainBatchesMax;
  }

  protected override open(session: string): void {
    this.#batches = 0;
    super.open(session);
  }

  protected sendNext(first: ToolCall): void {
    const batch = [first];
    let room = Math.min(batchBytesMax, this.env.messageBytesMax - envelopeBytes) - first.bytes;
    for (let call = first.next; call && call.bytes <= room && batch.length < batchCalls; call = call.next) {
      // a queue hands out its jobs after each batch, and a survey has to show that
      if ((call.op?.[0] === 'counts' || call.op?.[0] === 'list') && call.op[0] !== first.op?.[0]) break;
      room -= call.bytes;
      batch.push(call);
    }
    this.sendBatch(batch);
  }

  protected probe(resolve: () => void): void {
    const call = this.calls.add(null, 0, 'session', { resolve, reject: ignore });
    this.calls.queued.remove(call);
    this.sendBatch([call]);
  }

  /** Sends the session's next batch. If that throws, the calls stay where they are. */
  protected sendBatch(calls: readonly ToolCall[]): void {
    this.transmit(this.session as string, this.#batches + 1, encodeOperations(calls.map(({ op }) => op)));
    this.#batches += 1;
    for (const call of calls) {
      call.batch = this.#batches;
      this.calls.sent.push(call);
    }
  }
}

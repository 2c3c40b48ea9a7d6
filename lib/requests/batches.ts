/** Requests and answers with consecutive numbers share a message (R10). */
import type { NodeId } from '../ids.js';
import { batchCallsMax, pieceBytesMax } from '../limits.js';
import type { CallMessage, LinkMessage } from '../links/messages.js';
import { postP2pMessage } from '../p2p/sending.js';
import type { Node } from '../state/node.js';
import { concat, Malformed } from '../wire/bytes.js';

/** Sends a message with the first payload, and the same for the next numbers. False if the node cannot be reached. */
export function postBatch(
  node: Node,
  to: NodeId,
  message: CallMessage,
  payloads: readonly Uint8Array[],
  wantsOne = false,
): boolean {
  for (let start = 0, end = 1; start < payloads.length; start = end++) {
    let last = payloads[start] as Uint8Array;
    const lengths = [last.length];
    for (let bytes = last.length; end < payloads.length && lengths.length < batchCallsMax; end++) {
      const next = payloads[end] as Uint8Array;
      if ((bytes += next.length) > pieceBytesMax) break;
      lengths.push((last = next).length);
    }
    const number = message.number + start;
    const first = start === 0 ? message : { ...message, number, previous: number - 1 };
    const payload = lengths.length === 1 ? last : concat(payloads.slice(start, end - 1), last);
    const posted: LinkMessage = { kind: 'batches', batches: [{ first, wantsOne, lengths }] };
    if (!postP2pMessage(node, to, posted, payload)) return false;
  }
  return true;
}

/** Throws {@link Malformed} unless batches fit into so many bytes, and their numbers are whole. */
export function checkBatches({ batches }: LinkMessage & { kind: 'batches' }, bytes: number): void {
  for (const { first, lengths } of batches) {
    for (const length of lengths) bytes -= length;
    if (bytes < 0 || !Number.isSafeInteger(first.number + lengths.length))
      throw new Malformed('a batch beyond its bytes or numbers');
  }
}

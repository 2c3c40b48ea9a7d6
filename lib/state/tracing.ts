/** Trace records of when a node takes in its multicasts and when it sends them. */
import { must } from '../assert.js';
import type { Group } from './group.js';
import { type QueuedMulticast, entriesOf } from '../multicasts/queued.js';
import { type Node, trace } from './node.js';
import { digest } from '../wire/digest.js';

/** Records that a multicast is sent in view `v` or, if `v` is null, that the node has taken it in. */
function traceSend(node: Node, group: Group, next: QueuedMulticast, v: string | null): void {
  const { message, order, uniform, payload, request, headBytes } = next;
  trace(node, {
    e: 'send',
    g: group.name,
    id: `${node.self}:${message}`,
    o: order,
    u: uniform,
    v,
    h: digest(headBytes === 0 ? payload : payload.subarray(headBytes)),
    ...(request ? { r: `${request.client}:${request.number}` } : {}),
  });
}

/** Records once that the node has taken a multicast in. A later record names the view of its last fragment. */
export function traceQueuedOne(node: Node, group: Group, next: QueuedMulticast): void {
  if (next.traced || !node.options.trace) return;
  traceSend(node, group, next, null);
  if (next.batch) for (const each of entriesOf(next, next.batch)) traceSend(node, group, each, null);
  next.traced = true;
}

/** Records that a multicast has gone out in the current view. `isTraced`: the trace has its `send` record already. */
export function traceSent(node: Node, group: Group, sent: QueuedMulticast, isTraced: boolean): void {
  const v = String(must(group.current, 'current').view.id);
  if (isTraced) trace(node, { e: 'xmit', g: group.name, id: `${node.self}:${sent.message}`, v });
  else traceSend(node, group, sent, v);
}

/** Records, for each multicast that stays in the queue, that the node has taken it in. */
export function traceQueued(node: Node, group: Group): void {
  let from = group.queue.length;
  while (from > 0 && !must(group.queue.at(from - 1), 'queued multicast').traced) from--;
  for (; from < group.queue.length; from++) traceQueuedOne(node, group, must(group.queue.at(from), 'queued multicast'));
}

/** Trace records of when a node takes in its multicasts and when it sends them. */
import { must } from '../assert.js';
import type { Group } from './group.js';
import type { QueuedMulticast } from '../multicasts/queued.js';
import { type Node, trace } from './node.js';
import { digest } from '../wire/digest.js';

/** Records that a multicast is sent in view `v` or, if `v` is null, that the node has taken it in. */
export function traceSend(node: Node, group: Group, next: QueuedMulticast, v: string | null): void {
  if (!node.options.trace) return;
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

/** Records once that the node has taken a multicast in. The view in which the last fragment goes out is recorded later. */
export function traceQueuedOne(node: Node, group: Group, next: QueuedMulticast): void {
  if (!next.traced) traceSend(node, group, next, null);
  next.traced = true;
}

/** Records, for each multicast that stays in the queue, that the node has taken it in. */
export function traceQueued(node: Node, group: Group): void {
  let from = group.queue.length;
  while (from > 0 && !must(group.queue.at(from - 1), 'queued multicast').traced) from--;
  for (; from < group.queue.length; from++) traceQueuedOne(node, group, must(group.queue.at(from), 'queued multicast'));
}

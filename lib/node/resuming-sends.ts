/**
 * After a wedge, a node waits a moment before it sends the multicasts that it has kept (rule D13).
 *
 * The first packets after a partition may be old ones that a connection has kept. They restore the quorum, although the
 * others have excluded this node meanwhile. A multicast that it sent now would be lost, while one that waits reaches
 * its next incarnation.
 */
import { lagsBehind } from '../membership/suspicion.js';
import type { Node } from '../state/node.js';

/** The quorum is back. A wedge on one machine is a stall, after which a node reads all its packets first (E6). */
export function holdSends(node: Node): void {
  if (node.domain?.rules.quorum === 'majority') node.sendsHeldUntil = node.now + 2 * node.options.heartbeat;
}

/** Lets the multicasts go when the wait is over, unless this node has heard of a later configuration. */
export function resumeSends(node: Node): void {
  if (node.sendsHeldUntil === null || node.now < node.sendsHeldUntil || lagsBehind(node.membership)) return;
  node.sendsHeldUntil = null;
  for (const group of node.queueing) node.dirty.add(group);
}
